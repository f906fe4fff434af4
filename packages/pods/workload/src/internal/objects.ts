/** For Revoada's own packages: the object model and its conventions, which need no Node module. Any release may change it. */
export {
  type AccessEntry,
  accessLabel,
  accessObject,
  type AccessRecord,
  accessRecordName,
  composeServiceOf,
  emptyAccess,
  hasAccess,
  isAccessRecord,
  isUsualWebPort,
  openEntry,
  ownMiddlewaresAnnotation,
  parseAccess,
  portListOf,
  predecessorsOf,
  type ProjectIngress,
  restricts,
  routingOf,
  withLiveAccess,
  withPortList,
} from "../contract/access-record.ts";
export { activeSelectors } from "../contract/active-kinds.ts";
export {
  type AddressOffer,
  addressOfferKey,
  encodeAddressOffer,
  isInSubnet,
  mayHoldAddress,
  readAddressOffer,
} from "../contract/address-offer.ts";
export {
  type AddressPool,
  addressPoolRef,
  apiAddressReason,
  apiPortsOf,
  presentAddress,
  readAddressPool,
} from "../contract/address-pool.ts";
export { admittedNetworks, allowAnnotation, lanOf, lanWord, portRangesOf } from "../contract/allowed-networks.ts";
export { copyLabel, copyPolicyName } from "../contract/app-copy.ts";
export {
  type AppHistory,
  type AppPoint,
  historyGroup,
  type HistoryOrder,
  historyPointAnnotation,
  type HistoryRequest,
  type HistoryRequestStatus,
  type Requester,
} from "../contract/app-history.ts";
export { matchesBothDaysAnnotation, skipsOverlapsAnnotation } from "../contract/cron-options.ts";
export { resumeAfterAnnotation } from "../contract/delayed-job.ts";
export {
  type DnsScope,
  dnsScopesAnnotation,
  networkLabelPrefix,
  sharedNetworkLabelPrefix,
} from "../contract/dns-scopes.ts";
export {
  addressOfAnnotation,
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
} from "../contract/docker-options.ts";
export { dormantAnnotation } from "../contract/dormant.ts";
export {
  endedAnnotation,
  type Ending,
  endingsOf,
  isAtRest,
  parseEndings,
  restartAnnotation,
} from "../contract/endings.ts";
export {
  attachedVolumeAnnotation,
  fencingAnnotation,
  fencingModes,
  grantedAnnotation,
  isVolumeGranted,
  uniqueVolumeName,
} from "../contract/external-volume.ts";
export { forwardAuthFault, type Reachable } from "../contract/forward-auth.ts";
export {
  guardAnnotation,
  guardLabel,
  guardOf,
  type GuardOption,
  guardOptions,
  guardsFeature,
  type GuardStep,
  stepPrefix,
  traefikClass,
  withGuard,
} from "../contract/guards.ts";
export {
  choosePoint,
  chooseRollback,
  markedPoint,
  type RollbackChoice,
  type RollbackWish,
} from "../contract/history-choice.ts";
export type { HistoryTier } from "../contract/history-schedule.ts";
export {
  describeEmpty,
  describePoint,
  describeRepeat,
  describeSetAside,
  pointTable,
  undoFlags,
} from "../contract/history-text.ts";
export { formatPointTime } from "../contract/history-time.ts";
export { isViewer } from "../contract/history-viewer.ts";
export {
  filesRollbackPrefix,
  type History,
  type HistoryPoint,
  type PastRollback,
  type PointReason,
} from "../contract/history.ts";
export { type MachinePath, machinePathsOf } from "../contract/host-paths.ts";
export {
  currentTagsAnnotation,
  fullImageName,
  type ImagePins,
  pinsAnnotation,
  pinsOf,
  withPins,
} from "../contract/image-pins.ts";
export { type ImageRequest, takesImageRequests } from "../contract/image-requests.ts";
export { isInterruption } from "../contract/interruptions.ts";
export { gitVersionOf, kubernetesVersion } from "../contract/kubernetes-version.ts";
export {
  choosesVolume,
  isDefaultClass,
  isLocalClass,
  isPlaceholder,
  isReclaimable,
  localClass,
  localProvisioner,
  isProvisioned,
  localStorageClass,
  localVolume,
  localVolumeName,
  nodeOfClaim,
  nodeOfVolume,
  pathOfVolume,
  placeOfVolume,
  selectedNodeAnnotation,
  statedClassOf,
  storageClassRef,
  whyNoDirectory,
} from "../contract/local-volume.ts";
export { agentStartedKey, lostSessionOf, sessionEndedReason } from "../contract/lost-session.ts";
export { hasLastingNetworkFault, networkTaint } from "../contract/network-fault.ts";
export { identityOfPod, type PodIdentity, policyModeKey } from "../contract/network-policies.ts";
export { nodePortBlock, nodePortRange } from "../contract/node-ports.ts";
export {
  diskPressureTaint,
  memoryPressureTaint,
  nodeProblemKeys,
  notReadyRuntimeKey,
  notReadyTaint,
  shuttingDown,
  unreachableTaint,
} from "../contract/node-problems.ts";
export { encodePathReport, type PathOutcome, podPathsKey } from "../contract/path-report.ts";
export { patienceKey, patienceRange } from "../contract/patience.ts";
export { isLeaving, isRebooting, leavingAnnotation, rebootingAnnotation } from "../contract/planned-reboot.ts";
export {
  isBuiltInRuntime,
  isSingletonPod,
  isStaticUid,
  mirrorAnnotation,
  processAnnotation,
  reachedPort,
  runtimeOfPod,
  singletonAnnotation,
  singletonGroupAnnotation,
  workerAnnotation,
} from "../contract/pod-marks.ts";
export { PodPaths } from "../contract/pod-paths.ts";
export type { PodUsage } from "../contract/pod-usage.ts";
export { isHeldWithProject, projectHoldRef } from "../contract/project-hold.ts";
export {
  firstIdOf,
  isMemberNode,
  machineIdsOf,
  providerPrefix,
  registeredNode,
  runtimeProblemOf,
  withRuntimeProblem,
} from "../contract/registered-node.ts";
export { describeLoss, ifGone, lossIn, splitRemedy, toAcceptLoss, toRestore } from "../contract/remedies.ts";
export { restoredDigestsOf, restoredImagesAnnotation } from "../contract/restored-images.ts";
export {
  claimRange,
  encodeClaim,
  encodeSession,
  parseClaim,
  sessionTtlMs,
  sessionVersion,
  subjectOfKey,
  workloadKeys,
} from "../contract/session.ts";
export {
  adjustedParameters,
  convertToAnnotation,
  maxLossAnnotation,
  noCopyAnnotation,
  type RequestState,
  requestStateAnnotation,
  requestStateOf,
  sizeLimitAnnotation,
  standbyFeature,
  wishOf,
} from "../contract/claim-requests.ts";
export { earlierComposeMaxLoss } from "../migrations/compose-classes.ts";
export {
  asStandbyVolume,
  failoversAnnotation,
  isAdjustable,
  isStandbyReclaimable,
  leastMaxLossMs,
  limitBytesFor,
  limitBytesOf,
  type FailoverRule,
  lostWritesAnnotation,
  maxLossWarning,
  nextStandbyId,
  nodesOfStandby,
  noLimitBytes,
  parseStandbySettings,
  primaryOf,
  replacedPoolAnnotation,
  seedOf,
  standbyIdAt,
  standbyIdOf,
  standbyKind,
  standbyParametersOf,
  standbyPlace,
  standbyProvisioner,
  type StandbySettings,
  volumeWaitAnnotation,
  withoutStandby,
  withStandbyParameters,
} from "../contract/standby-volume.ts";
export { unsoundMark } from "../contract/unsound-mark.ts";
export {
  entrancesOf,
  externalAddressOf,
  noEntranceCondition,
  suitsPool,
  visitorAddressOf,
} from "../contract/visitor-addresses.ts";
export { failoversOf, type VolumeFailover, withFailover } from "../contract/volume-failovers.ts";
export { holdAnnotation, holdRef, type VolumeHold, volumeHoldKind, whyHeld } from "../contract/volume-hold.ts";
export {
  compareQuantities,
  type ExactQuantity,
  readQuantity,
  writeQuantity,
} from "../core/admission/exact-quantity.ts";
export { afterDeletion } from "../core/controllers/lifecycle.ts";
export { architectureOf, hasPinnedImages, type MissingImage, missingImages } from "../core/images/availability.ts";
export { foreignImage, isArchitectureRefusal, refusedRequests, uncheckedImage } from "../core/images/platforms.ts";
export { withDefaults } from "../defaults/with-defaults.ts";
export { countedEvent, eventName, eventNamespace, type EventRecord } from "../events/event-record.ts";
export { isSame } from "../helpers/canonical.ts";
export { conditionOf, isConditionTrue, withCondition } from "../helpers/conditions.ts";
export { parseCronSchedule } from "../helpers/cron-schedule.ts";
export { resolveIntOrPercent } from "../helpers/int-or-string.ts";
export { controllerOf, groupOf, referenceTo, refOf, refText, refTo, valueOf } from "../helpers/objects.ts";
export { containersOf, containerStatusOf, isPodActive, isPodFinished } from "../helpers/pods.ts";
export { qosClassOf } from "../helpers/qos-class.ts";
export { formatSelector, hasLabels } from "../helpers/selectors.ts";
export { timeOf, timestamp } from "../helpers/time.ts";
export { keepImages } from "../images/keep-images.ts";
export { policyView, policyViewRanges, servedPolicyView } from "../node-rights/policy-view.ts";
export {
  type RevisionCondition,
  catalogLeases,
  fencedObjects,
  type HeldProject,
  holdProject,
  isProject,
} from "../operations/catalog-leases.ts";
export { HeldLease } from "../operations/held-lease.ts";
export {
  describeOperation,
  fenceParameter,
  isProjectLease,
  leaseOf,
  leaseTimings,
  microTime,
  type Operation,
  operationAnnotation,
  operationOf,
  type ProjectLease,
  projectLeaseRef,
} from "../operations/project-lease.ts";
export { awaitTurn, type LeaseStore, runningOperation, takeLease, type Turn } from "../operations/take-lease.ts";
export type { Cache, StoredProgram } from "../programs/face-reader.ts";
export { at, conditionIn, labelsOf, listAt, maxListLength, numberAt, ownerOf, textAt } from "../programs/fields.ts";
export { describeExit, type State, stateIfLost, stateOfPod, statusOf } from "../programs/pod-state.ts";
export { type Route, routesOf } from "../programs/routes.ts";
export type { RowState, Instance, Labels, Program, ProgramName, Tone } from "../programs/rows.ts";
export type { Deployment, ReplicaSet, StatefulSet } from "../types/apps.ts";
export type { CustomMetricSource, HorizontalPodAutoscaler, MetricSpec } from "../types/autoscaling.ts";
export type { CronJob, CronJobSpec, Job } from "../types/batch.ts";
export type {
  Container,
  ContainerPort,
  LifecycleHandler,
  Probe,
  ResourceRequirements,
  SecurityContext,
  VolumeMount,
} from "../types/container.ts";
export type { ConfigMap, Event, Namespace, Node, Secret } from "../types/core.ts";
export type { Condition, ObjectMeta, Quantity } from "../types/meta.ts";
export type { ContainerStatus, NodeSelectorRequirement, PodAffinityTerm, PodTemplateSpec } from "../types/pod.ts";
export type { PodDisruptionBudget } from "../types/policy.ts";
export type { Endpoints, Service, ServicePort } from "../types/service.ts";
export type { CsiNode, PersistentVolume, StorageClass, VolumeAttachment } from "../types/storage.ts";
export type { KeyToPath, PersistentVolumeClaim, Volume } from "../types/volume.ts";
