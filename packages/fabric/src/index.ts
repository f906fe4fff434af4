/**
 * The vocabulary of Revoada: the interfaces between the layers, ids, errors, and the parts of a declaration.
 *
 * Every other package depends on this one, and this one on none. Shared code is under `/util`, `/cbor`, `/formation` and `/objects`. Contract tests
 * for implementations are under `/contract/*`, in-memory implementations under `/memory`, those of the host under `/node`.
 *
 * @packageDocumentation
 */
export { parseFace } from "./declaration/face-parse.ts";
export type { FabricFace, FaceKind } from "./declaration/face.ts";
export { proveLiveness } from "./declaration/liveness.ts";
export {
  prescribedDatacenter,
  prescribedHomelab,
  prescribedKubernetes,
  prescribedSolo,
  prescribedStrategies,
} from "./declaration/prescribed.ts";
export { parseStrategy } from "./declaration/strategy-parse.ts";
export {
  type AttestationStrategy,
  type AutopilotStrategy,
  type ConsensusStrategy,
  type ContentStrategy,
  type FabricStrategy,
  type MembershipStrategy,
  type PlacementStrategy,
  quorumSizeOf,
  type SessionStrategy,
} from "./declaration/strategy.ts";
export { FabricError, type FabricErrorOptions, InvalidValueError, InvariantError, isFabricError } from "./errors.ts";
export type {
  Admission,
  Assignment,
  Candidate,
  Declared,
  Formation,
  FormationCommand,
  LimitedRole,
  NodeFlag,
  NodeRecord,
  NodeState,
  OperatorSignature,
  ReplicaKind,
  ReplicationView,
  Role,
  ShiftDecision,
  Transition,
  TransitionVerb,
} from "./formation/formation.ts";
export { replicasOf } from "./formation/replicas.ts";
export {
  type Branded,
  type ClusterId,
  type ContentHash,
  type Generation,
  type Hash,
  type LogIndex,
  type NodeId,
  parseClusterId,
  parseContentHash,
  parseGeneration,
  parseHash,
  parseLogIndex,
  parseNodeId,
  parseRevision,
  parseStoreId,
  parseTerm,
  type Revision,
  type StoreId,
  type Term,
} from "./ids.ts";
export type { ResourceFormat, ResourceRef, ResourceSelector } from "./objects/resource.ts";
export type { AgentAccess, AgentCall, AgentFrame, AgentStream, FaceUser, PodName } from "./seams/agent.ts";
export {
  type App,
  type AppBackup,
  type AppChange,
  type AppFault,
  type AppProgram,
  appsKey,
  type AppsQuestion,
  type AppsReport,
  type AppState,
  type AppSurvival,
  type AppUrl,
  type ClusterApps,
} from "./seams/apps.ts";
export type { ArchivedSegment, ArchiveOrder, ArchiveSink, DutyChain } from "./seams/archive.ts";
export type {
  ApprovalAttestor,
  ApprovalStatement,
  Attestor,
  Block,
  BlockAttestor,
  BlockInput,
  ChainAttestor,
  ChainBase,
  ChainFault,
  ChainFollower,
  ChainHead,
  ChainHop,
  ChainRecord,
  ChainRecovery,
  ChainState,
  ChainStretch,
  ChainTip,
  ChainVerdict,
  Cosignature,
  ExportVerdict,
  FollowOptions,
  Genesis,
  GenesisInput,
  JoinToken,
  OperatorVerdict,
  Seal,
  SealAttestor,
  SealSignature,
  Signer,
  TokenAttestor,
  TokenInput,
  TokenRecord,
} from "./seams/attestor.ts";
export type { AuditEvent, Auditor, AuditOutcome } from "./seams/audit.ts";
export type {
  Catalog,
  CatalogEntry,
  CatalogEvent,
  CatalogOperation,
  CatalogTransaction,
  Compare,
  Consistency,
  OperationResult,
  PrivateCatalog,
  RangeRequest,
  RangeResult,
  ReadOptions,
  RestoredEntry,
  RestoreOptions,
  TransactionResult,
  WatchBatch,
} from "./seams/catalog.ts";
export type { Clock, Random, WaitOptions } from "./seams/clock.ts";
export type {
  AnnexRecord,
  AnnexStateMachine,
  AppliedEntry,
  Committed,
  Configuration,
  Consensus,
  ConsensusRole,
  ConsensusStatus,
  MachinePosition,
  MachineSnapshot,
  ProposeOptions,
  ReplicaId,
  ReplicaProgress,
  ResultDetail,
  StateMachine,
} from "./seams/consensus.ts";
export type { ContentRouter, ContentStore } from "./seams/content-store.ts";
export type { Control, ControlHandler } from "./seams/control.ts";
export type {
  DeviceAllocator,
  DeviceContext,
  DeviceCount,
  DeviceGrant,
  DevicePod,
  DeviceRequest,
  DeviceSource,
} from "./seams/device-source.ts";
export type { AddressHint, Discovery } from "./seams/discovery.ts";
export type { Disk, DiskFile, DiskRoom } from "./seams/disk.ts";
export type { DnsForward, DnsHost, DnsRewrite, DnsRules } from "./seams/dns-rules.ts";
export type { Duty, DutyCatalog, DutyContext, DutyKind } from "./seams/duty.ts";
export type { FaceFile, FaceFileContent, FaceFileFormat, FaceFileReader, FileResources } from "./seams/face-files.ts";
export type { FaceKinds, FaceKindsContext, ListedKind, ResourceReader, ResourceReview } from "./seams/face-kinds.ts";
export type {
  FaceBootFiles,
  FaceControllerContext,
  FaceControllerModule,
  FacePlugin,
  FacePluginModule,
} from "./seams/face-plugin.ts";
export {
  type AppliedResource,
  type Face,
  type FaceComponents,
  type FaceFactory,
  type FaceLeases,
  type FaceManifest,
  type FaceReadOptions,
  type LeasePage,
  type LeaseResourcePage,
  noFaceLeases,
  type ResourceList,
  type StoredResource,
} from "./seams/face.ts";
export type { FormatAdapter, FormatRegistry, PlainValue, ResourceDocument } from "./seams/format-adapter.ts";
export { type HealthChecks, healthChecksKey, type IssuedCredential } from "./seams/health-checks.ts";
export type { Identity, SignatureVerifier } from "./seams/identity.ts";
export type { Incident, IncidentBlock, IncidentProgram, IncidentVolume } from "./seams/incident.ts";
export {
  type KeySpace,
  keySpaceLimits,
  type SpaceBatch,
  type SpaceCompare,
  type SpaceEntry,
  type SpaceEvent,
  type SpaceOperation,
  type SpaceOutcome,
  type SpacePage,
  type SpaceQuery,
  type SpaceRange,
  type SpaceReadOptions,
  type SpaceResult,
  type SpaceStatus,
  type SpaceTransaction,
  type SpaceWatch,
  type SpaceWatchRequest,
} from "./seams/key-space.ts";
export {
  type Fence,
  type FencingToken,
  type HeldDuty,
  type Leadership,
  type Lease,
  type LeaseId,
  type LeaseOptions,
  type LeaseRequest,
  type Leases,
  type LeaseStatus,
  LeasesUnsupportedError,
  noLeases,
  parseDutyName,
  parseFence,
  parseLeaseId,
} from "./seams/lease.ts";
export type { HardState, LogBase, LogBatch, LogEntry, LogStore, RecoveredLog } from "./seams/log-store.ts";
export { type LogFields, type Logger, type Metrics, silentLogger, silentMetrics } from "./seams/logger.ts";
export type {
  ApplyContext,
  MachineStore,
  Spool,
  StoreRange,
  StoreReader,
  StoreReplacement,
  StoreTransaction,
  StoreView,
  SubCommand,
  SubMachine,
} from "./seams/machine-store.ts";
export type {
  DeathEvidence,
  LocalHealth,
  Member,
  Membership,
  MembershipChange,
  MembershipView,
  MemberStatus,
} from "./seams/membership.ts";
export { overviewKey, type PodAccess } from "./seams/node-keys.ts";
export type { LimitedPeer, NodePolicy } from "./seams/node-policy.ts";
export type {
  CatalogObject,
  ObjectCatalog,
  ObjectChange,
  ObjectListOptions,
  ObjectPage,
  ObjectTransaction,
  ObjectTransactionResult,
  ObjectValue,
  ObjectWatchBatch,
  ObjectWrite,
} from "./seams/objects.ts";
export type {
  ClusterOverview,
  OverviewAddress,
  OverviewBackup,
  OverviewClaimBackup,
  OverviewHealth,
  OverviewPathBackup,
  OverviewRepository,
  OverviewVolume,
} from "./seams/overview.ts";
export {
  type HeldPod,
  type ImageStock,
  type MemoryMountOptions,
  type PodNetwork,
  type PodRuntime,
  PodRuntimeError,
  type PodRuntimeErrorCode,
  type PodRuntimeManifest,
  type RequestedUser,
  type RunExecOptions,
  type RunImageMount,
  type RunLimits,
  type RunLogOptions,
  type RunMount,
  type RunPod,
  type RunPort,
  type RunProcess,
  type RunResizeOptions,
  type RunSpec,
  type RunStartOptions,
  type RunStatus,
  type RuntimeLifecycle,
  type RuntimeResources,
  type RuntimeStorage,
  type RuntimeStreams,
  type RuntimeWatchdog,
  type RunUsage,
  type RunUser,
  type StockedImage,
} from "./seams/pod-runtime.ts";
export type {
  ImageHealthCheck,
  RegistryCredential,
  RunContainer,
  RunDockerExec,
  RunDockerOptions,
  RunIsolation,
  RunPathRule,
  RunSandbox,
  RunSecurity,
  SandboxDns,
  SecurityProfile,
} from "./seams/pod-sandbox.ts";
export { type PresentReboot, type Reboots, rebootsKey } from "./seams/reboots.ts";
export {
  type ClusterRisks,
  type Risk,
  type RiskDoubt,
  type RiskReport,
  risksKey,
  type RiskWarning,
} from "./seams/risks.ts";
export type {
  ClusterAccess,
  ClusterNode,
  ClusterNodes,
  FaceEndpoint,
  FaceNode,
  ServedFace,
  ServedFaceContext,
  ServedFaceManifest,
  ServedFacePackage,
  ServedFaceSettings,
  ServerCertificate,
  StartedFace,
} from "./seams/served-face.ts";
export type { ServiceCluster, ServiceHost } from "./seams/service-host.ts";
export { type ServiceKey, serviceKey, type ServiceOffer } from "./seams/service-key.ts";
export type {
  AuditFacts,
  MethodAudit,
  NodeService,
  ServiceCall,
  ServiceInstance,
  ServiceMethod,
  ServiceModule,
  ServiceProblem,
  ServiceStatus,
  StopReason,
} from "./seams/service.ts";
export type {
  TopologyPackage,
  TopologyPackageOptions,
  TopologyStrategy,
  TopologyViolation,
} from "./seams/topology-strategy.ts";
export type {
  Address,
  AdmissionPolicy,
  Duplex,
  Messenger,
  PeerContext,
  PeerStatistics,
  ProbeResult,
  Protocol,
  ProtocolHandler,
  ReceiveOptions,
  Transport,
  TransportChannel,
  TransportEvent,
} from "./seams/transport.ts";
export type {
  MountedVolume,
  VolumeContext,
  VolumeMounter,
  VolumePlugin,
  VolumeRequest,
  VolumeUsage,
} from "./seams/volume-plugin.ts";
