// The records behind the API. Capitalized fields are served as they are; the others are internal.
import type { ImagePins } from "@revoada/workload/internal/objects";
import type { Fields } from "../decode.ts";
import type { JobSpec } from "../job/types.ts";

/** Indexes are revisions of the catalog. */
export interface Indexed {
  readonly CreateIndex: number;
  readonly ModifyIndex: number;
}

/** In a top-level `…Index` field, stands for the revision at which the record will be committed. */
export const commitIndex = -1;
export const newRecord: Indexed = { CreateIndex: commitIndex, ModifyIndex: commitIndex };

/** A record as it reads after it was committed at `index`. */
export function atIndex<Row>(row: Row, index: number): Row {
  const resolved: Record<string, unknown> = { ...(row as Fields), ModifyIndex: index };
  for (const key of Object.keys(resolved))
    if (resolved[key] === commitIndex && key.endsWith("Index")) resolved[key] = index;
  return resolved as Row;
}

export interface OfJob {
  readonly Namespace: string;
  readonly JobID: string;
}

export interface Job extends JobSpec, Indexed {
  readonly Status: "pending" | "running" | "dead";
  readonly StatusDescription: string;
  readonly Stable: boolean;
  readonly Version: number;
  readonly SubmitTime: number;
  readonly JobModifyIndex: number;
  /** Identifies this version. Version numbers start over when a purged job is registered again. */
  readonly versionId: string;
  /** Shared by all versions until the job is purged. */
  readonly lineageId: string;
  /** The digest of the manifest's `spec` that was last registered. */
  readonly manifestDigest: string;
}

/** The source file of a job version. */
export interface Submission extends OfJob, Indexed {
  readonly Source: string;
  readonly Format: string;
  readonly Variables: string;
  readonly VariableFlags: Fields<string>;
  readonly Version: number;
  readonly JobModifyIndex: number;
  readonly versionId: string;
}

export interface GroupSummary {
  readonly Queued: number;
  readonly Complete: number;
  readonly Failed: number;
  readonly Running: number;
  readonly Starting: number;
  readonly Lost: number;
  readonly Unknown: number;
}

export interface JobSummary extends OfJob, Indexed {
  readonly Summary: Fields<GroupSummary>;
  readonly Children: { readonly Pending: number; readonly Running: number; readonly Dead: number };
}

export interface ScalingEvent {
  readonly Time: number;
  readonly PreviousCount: number;
  readonly CreateIndex: number;
  readonly Count: number | null;
  readonly Message: string;
  readonly Error: boolean;
  readonly Meta: Fields;
  readonly EvalID: string | null;
}

export interface JobActivity extends OfJob, Indexed {
  /** By group, newest first. */
  readonly scalingEvents?: Fields<readonly ScalingEvent[]>;
  /** When a periodic job was last due. */
  readonly launchedMs?: number;
}

export interface TaskEvent {
  readonly Type: string;
  readonly DisplayMessage: string;
  readonly Time: number;
  readonly Details: Fields<string>;
  readonly FailsTask: boolean;
  readonly ExitCode: number;
  readonly Signal: number;
  readonly Message?: string;
  readonly RestartReason?: string;
  readonly DriverError?: string;
  readonly SetupError?: string;
  readonly DownloadError?: string;
  readonly ValidationError?: string;
  readonly KillReason?: string;

  readonly FailedSibling?: string;
  readonly StartDelay?: number;
  readonly KillTimeout?: number;
}

export interface TaskState {
  readonly State: "pending" | "running" | "dead";
  readonly Failed: boolean;
  readonly Restarts: number;
  readonly LastRestart: string | null;
  readonly StartedAt: string | null;
  readonly FinishedAt: string | null;
  readonly Events: readonly TaskEvent[];
}

export const pendingTask: TaskState = {
  State: "pending",
  Failed: false,
  Restarts: 0,
  LastRestart: null,
  StartedAt: null,
  FinishedAt: null,
  Events: [],
};

/** Why a node was chosen, or why none was. */
export interface PlacementMetrics {
  readonly NodesEvaluated: number;
  readonly NodesFiltered: number;
  readonly NodesExhausted: number;
  readonly NodesInPool: number;
  readonly CoalescedFailures: number;
  readonly AllocationTime: number;
  readonly NodesAvailable: Fields<number>;
  readonly ClassFiltered: Fields<number>;
  readonly ConstraintFiltered: Fields<number>;
  readonly ClassExhausted: Fields<number>;
  readonly DimensionExhausted: Fields<number>;
  readonly QuotaExhausted?: readonly string[];
  readonly ScoreMetaData: readonly {
    readonly NodeID: string;
    readonly Scores: Fields<number>;
    readonly NormScore: number;
  }[];
}

export interface AllocatedPort {
  readonly Label: string;
  readonly HostIP: string;
  readonly Value: number;
  readonly To: number;
}

export interface RescheduleEvent {
  readonly RescheduleTime: number;
  readonly Delay: number;
  readonly PrevAllocID: string;
  readonly PrevNodeID: string;
}

export type ClientStatus = "pending" | "running" | "complete" | "failed" | "lost" | "unknown";

export const clientDescriptions: Readonly<Record<ClientStatus, string>> = {
  pending: "No tasks have started",
  running: "Tasks are running",
  complete: "All tasks have completed",
  failed: "Failed tasks",
  lost: "",
  unknown: "alloc is unknown since its node is disconnected",
};

/** The `DesiredDescription` of a stopped allocation. */
export const stopReasons = {
  unneeded: "alloc not needed due to job update",
  updated: "alloc is being updated due to job update",
  migrated: "alloc is being migrated",
  drained: "alloc not needed as node is tainted",
  rescheduled: "alloc was rescheduled because it failed",
  lost: "alloc is lost since its node is down",
  reconnected: "alloc not needed due to disconnected client reconnect",
} as const;

export interface Allocation extends OfJob, Indexed {
  /** Also the uid of its pod. */
  readonly ID: string;
  readonly Name: string;
  readonly EvalID: string;
  readonly NodeID: string;
  readonly NodeName: string;
  readonly TaskGroup: string;
  readonly JobType: string;
  readonly JobVersion: number;
  readonly DesiredStatus: "run" | "stop";
  readonly DesiredDescription: string;
  readonly DesiredTransition: {
    readonly Migrate?: boolean;
    readonly ForceReschedule?: boolean;
    readonly NoShutdownDelay?: boolean;
  };
  readonly ClientStatus: ClientStatus;
  readonly ClientDescription: string;
  readonly TaskStates: Fields<TaskState> | null;
  readonly DeploymentID: string;
  readonly DeploymentStatus: {
    readonly Healthy: boolean | null;
    readonly Canary: boolean;
    readonly Timestamp: string | null;
    readonly ModifyIndex: number;
  } | null;
  readonly PreviousAllocation: string;
  readonly NextAllocation: string;
  readonly FollowupEvalID: string;
  readonly RescheduleTracker: { readonly Events: readonly RescheduleEvent[] } | null;
  readonly Metrics: PlacementMetrics;
  readonly AllocModifyIndex: number;
  readonly CreateTime: number;
  readonly ModifyTime: number;
  readonly versionId: string;
  readonly lineageId: string;
  readonly podName: string;
  /** The number in its name. */
  readonly slot: number;
  readonly ports: readonly AllocatedPort[];
  /** True if its tasks may use `memory_max`. */
  readonly mayOversubscribe: boolean;
  /** When it was placed or updated in place; the healthy deadline counts from here. */
  readonly placedMs: number;
  /** Since when all its tasks and checks have been up. */
  readonly upSinceMs: number | null;
  /** When its client status became terminal. */
  readonly endedMs: number | null;
  /** Since when its client status has been `unknown`. */
  readonly unknownSinceMs?: number | null;
  /** The bytes that its tasks run. Null once a user has stopped it. */
  readonly images?: ImagePins | null;
  /** The service registrations that an operator deleted. */
  readonly deregistered?: readonly string[];
}

export interface Evaluation extends OfJob, Indexed {
  readonly ID: string;
  readonly Type: string;
  readonly TriggeredBy: string;
  readonly Status: "pending" | "blocked" | "complete" | "canceled";
  readonly Priority: number;
  readonly JobModifyIndex: number;
  readonly CreateTime: number;
  readonly ModifyTime: number;
  readonly SnapshotIndex?: number;
  readonly StatusDescription?: string;
  readonly NodeID?: string;
  readonly DeploymentID?: string;
  readonly PreviousEval?: string;
  readonly BlockedEval?: string;
  readonly WaitUntil?: string;
  readonly FailedTGAllocs?: Fields<PlacementMetrics> | null;
  readonly QueuedAllocations?: Fields<number>;
}

export interface DeploymentGroup {
  readonly AutoRevert: boolean;
  readonly AutoPromote: boolean;
  readonly Promoted: boolean;
  readonly ProgressDeadline: number;
  readonly DesiredCanaries: number;
  readonly DesiredTotal: number;
  readonly PlacedAllocs: number;
  readonly HealthyAllocs: number;
  readonly UnhealthyAllocs: number;
  readonly RequireProgressBy: string | null;
  readonly PlacedCanaries: readonly string[];
}

export interface Deployment extends OfJob, Indexed {
  readonly ID: string;
  readonly JobVersion: number;
  readonly JobModifyIndex: number;
  readonly JobSpecModifyIndex: number;
  readonly JobCreateIndex: number;
  readonly EvalPriority: number;
  readonly createdNs: number;
  readonly IsMultiregion: boolean;
  readonly TaskGroups: Fields<DeploymentGroup>;
  readonly Status: "running" | "paused" | "successful" | "failed" | "cancelled";
  readonly StatusDescription: string;
  readonly versionId: string;
  readonly lineageId: string;
}

export interface ServiceRegistration extends OfJob, Indexed {
  readonly ID: string;
  readonly ServiceName: string;
  readonly NodeID: string;
  readonly Datacenter: string;
  readonly AllocID: string;
  readonly Address: string;
  readonly Port: number;
  readonly Tags: readonly string[];
}

/** A node as Nomad shows it: derived from the cluster's Node object, plus drains and events. */
export interface ClientNode extends Indexed {
  readonly ID: string;
  readonly Name: string;
  readonly Datacenter: string;
  readonly NodeClass: string;
  readonly NodePool: string;
  readonly Status: "ready" | "disconnected" | "down";
  readonly StatusUpdatedAt: number;
  readonly SchedulingEligibility: "eligible" | "ineligible";
  readonly Attributes: Fields<string>;
  readonly Meta: Fields<string>;
  readonly HostVolumes: Fields<{ readonly Name: string; readonly Path: string; readonly ReadOnly: boolean }>;
  readonly DrainStrategy: {
    readonly Deadline: number;
    readonly IgnoreSystemJobs: boolean;
    readonly ForceDeadline: string | null;
    readonly StartedAt: string;
  } | null;
  readonly LastDrain: {
    readonly StartedAt: string;
    readonly UpdatedAt: string;
    readonly Status: string;
    readonly AccessorID: string;
    readonly Meta: Fields<string>;
  } | null;
  readonly Events: readonly {
    readonly Message: string;
    readonly Subsystem: string;
    readonly Timestamp: string;
    readonly CreateIndex: number;
  }[];
  readonly address: string;
  readonly capacity: {
    readonly cpuMHz: number;
    readonly memoryMB: number;
    readonly diskMB: number;
    readonly pods: number;
  };
  /** The keys of taints that keep pods away. That of a broken runtime is followed by `=` and its name. */
  readonly taints: readonly string[];
  /** Why the node does not answer. The tasks of a restarting one are known to run. */
  readonly silence?: "restarting" | "lost" | null;
  /** When its last silence ended. */
  readonly returnedMs?: number;
}

export interface Namespace extends Indexed {
  readonly Name: string;
  readonly Description: string;
  readonly Quota: string;
  readonly Meta: Fields<string>;
  readonly Capabilities: {
    readonly EnabledTaskDrivers: readonly string[];
    readonly DisabledTaskDrivers: readonly string[];
  } | null;
}

export interface NodePool extends Indexed {
  readonly Name: string;
  readonly Description: string;
  readonly Meta: Fields<string>;
}

export interface Variable extends Indexed {
  readonly Namespace: string;
  readonly Path: string;
  readonly Items: Fields<string>;
  readonly CreateTime: number;
  readonly ModifyTime: number;
}

export interface AclPolicy extends Indexed {
  readonly Name: string;
  readonly Description: string;
  readonly Rules: string;
  /** The tasks whose templates get the policy's access to variables. */
  readonly JobACL: {
    readonly Namespace: string;
    readonly JobID: string;
    readonly Group: string;
    readonly Task: string;
  } | null;
}

export interface AclRole extends Indexed {
  readonly ID: string;
  readonly Name: string;
  readonly Description: string;
  readonly Policies: readonly { readonly Name: string }[];
}

export interface AclToken extends Indexed {
  readonly AccessorID: string;
  readonly SecretID: string;
  readonly Name: string;
  readonly Type: string;
  readonly CreateTime: string;
  readonly ExpirationTTL: string;
  readonly ExpirationTime: string | null;
  readonly Policies: readonly string[];
  readonly Roles: readonly { readonly ID: string; readonly Name: string }[];
  readonly Global: boolean;
}

export interface SchedulerConfig extends Indexed {
  readonly SchedulerAlgorithm: string;
  readonly PreemptionConfig: Fields<boolean>;
  readonly MemoryOversubscriptionEnabled: boolean;
  readonly RejectJobRegistration: boolean;
  readonly PauseEvalBroker: boolean;
}

/** Removes the internal fields of a record. */
export function served(record: object): Fields {
  return Object.fromEntries(Object.entries(record).filter(([key]) => /^[A-Z]/.test(key)));
}

/** True once no task of the allocation runs or will run. */
export function hasEnded({ ClientStatus: status }: Pick<Allocation, "ClientStatus">): boolean {
  return status === "complete" || status === "failed" || status === "lost";
}

export function isLive(allocation: Allocation): boolean {
  return allocation.DesiredStatus === "run" && !hasEnded(allocation);
}

/** True for an allocation that was replaced while it was unknown. One of the two is stopped if its node returns. */
export function isSuperseded({ DesiredStatus, NextAllocation }: Allocation): boolean {
  return DesiredStatus === "run" && NextAllocation !== "";
}

export function isActive({ Status }: Deployment): boolean {
  return Status === "running" || Status === "paused";
}

export function isOpen({ Status }: Evaluation): boolean {
  return Status === "pending" || Status === "blocked";
}
