/**
 * The keys, annotations and objects by which controllers, agents and faces talk to each other: sessions, Nodes, local volumes, addresses.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export {
  type AddressOffer,
  addressOfferKey,
  encodeAddressOffer,
  isInSubnet,
  mayHoldAddress,
  readAddressOffer,
} from "./contract/address-offer.ts";
export {
  type AddressPool,
  addressPoolRef,
  apiAddressReason,
  apiPortsOf,
  presentAddress,
  readAddressPool,
} from "./contract/address-pool.ts";
export { copyLabel, copyPolicyName } from "./contract/app-copy.ts";
export { matchesBothDaysAnnotation, skipsOverlapsAnnotation } from "./contract/cron-options.ts";
export { lacksNamespaceUsers } from "./contract/namespace-users.ts";
export { resumeAfterAnnotation } from "./contract/delayed-job.ts";
export {
  type DnsScope,
  dnsScopesAnnotation,
  networkLabelPrefix,
  sharedNetworkLabelPrefix,
} from "./contract/dns-scopes.ts";
export {
  addressOfAnnotation,
  dependencyWaitReason,
  dnsAliasesAnnotation,
  dockerExecCommand,
  type DockerExecOptions,
  type DockerOptions,
  dockerOptionsAnnotation,
  dockerOptionsHandler,
  failedDependencyMark,
  type HealthTimings,
  healthTimingsAnnotation,
  imageTimingsCondition,
  publishStartedAnnotation,
  startAfterAnnotation,
  type StartDependency,
  umaskHandler,
} from "./contract/docker-options.ts";
export { awakened, dormant, dormantAnnotation, isDormant } from "./contract/dormant.ts";
export {
  endedAnnotation,
  type Ending,
  endingsHandler,
  endingsOf,
  isAtRest,
  parseEndings,
  restartAnnotation,
} from "./contract/endings.ts";
export {
  attachedVolumeAnnotation,
  fencingAnnotation,
  fencingModes,
  grantedAnnotation,
  isVolumeGranted,
  isVolumeInUse,
  uniqueVolumeName,
} from "./contract/external-volume.ts";
export { gitVersionOf, kubernetesVersion } from "./contract/kubernetes-version.ts";
export {
  choosesVolume,
  isDefaultClass,
  isLocalClass,
  isPlaceholder,
  isReclaimable,
  localClass,
  localProvisioner,
  localStorageClass,
  localVolume,
  localVolumeName,
  nodeOfClaim,
  nodeOfVolume,
  pathOfVolume,
  type PersistentVolume,
  placeOfVolume,
  selectedNodeAnnotation,
  statedClassOf,
  type StorageClass,
  storageClassRef,
  whyNoDirectory,
} from "./contract/local-volume.ts";
export { identityOfPod, type PodIdentity, policyModeKey } from "./contract/network-policies.ts";
export { nodePortBlock, nodePortRange } from "./contract/node-ports.ts";
export { patienceKey, patienceRange } from "./contract/patience.ts";
export { isLeaving, isRebooting, leavingAnnotation, rebootingAnnotation } from "./contract/planned-reboot.ts";
export { isStaticUid } from "./contract/pod-marks.ts";
export {
  firstIdOf,
  isMemberNode,
  machineIdsOf,
  type NodeRegistration,
  providerPrefix,
  registeredNode,
  runtimeProblemOf,
  withExtendedResources,
  withRuntimeProblem,
} from "./contract/registered-node.ts";
export {
  claimKey,
  claimRange,
  encodeClaim,
  encodeSession,
  epochKey,
  epochNumber,
  fencingToken,
  type NodeSession,
  parseClaim,
  parseSession,
  type PodClaim,
  sessionKey,
  sessionKillMs,
  sessionRange,
  sessionRenewMs,
  sessionRestartTtlMs,
  sessionStopMs,
  sessionTtlMs,
  sessionVersion,
  subjectOfKey,
  workloadKeys,
} from "./contract/session.ts";
export {
  asStandbyVolume,
  failoversAnnotation,
  isStandbyReclaimable,
  leastMaxLossMs,
  lostWritesAnnotation,
  maxLossWarning,
  nextStandbyId,
  nodesOfStandby,
  parseStandbySettings,
  primaryOf,
  replacedPoolAnnotation,
  seedOf,
  standbyIdAt,
  standbyIdOf,
  standbyKind,
  standbyParametersOf,
  standbyPlace,
  type StandbyPlacement,
  standbyProvisioner,
  type StandbySettings,
  volumeWaitAnnotation,
  withStandbyParameters,
  withoutStandby,
} from "./contract/standby-volume.ts";
export { failoversOf, type VolumeFailover, withFailover } from "./contract/volume-failovers.ts";
export {
  entrancesOf,
  externalAddressOf,
  noEntranceCondition,
  suitsPool,
  visitorAddressOf,
} from "./contract/visitor-addresses.ts";
export type { HistoryTier } from "./contract/history-schedule.ts";
export { holdAnnotation, holdRef, type VolumeHold, volumeHoldKind, whyHeld } from "./contract/volume-hold.ts";
export { type MachinePath, machinePathsOf } from "./contract/host-paths.ts";
export { activeSelectors } from "./contract/active-kinds.ts";
export { policyView, policyViewRanges, servedPolicyView } from "./node-rights/policy-view.ts";
