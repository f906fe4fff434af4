// A job with every default filled in. Names are those of Nomad's JSON; durations are nanoseconds.
import type { Fields } from "../decode.ts";

export interface Constraint {
  readonly LTarget: string;
  readonly RTarget: string;
  readonly Operand: string;
}

export interface Affinity extends Constraint {
  readonly Weight: number;
}

export interface Spread {
  readonly Attribute: string;
  readonly Weight: number;
  readonly SpreadTarget: readonly { readonly Value: string; readonly Percent: number }[];
}

export interface MigrateStrategy {
  readonly MaxParallel: number;
  readonly HealthCheck: string;
  readonly MinHealthyTime: number;
  readonly HealthyDeadline: number;
}

export interface UpdateStrategy extends MigrateStrategy {
  readonly Stagger: number;
  readonly ProgressDeadline: number;
  readonly Canary: number;
  readonly AutoRevert: boolean;
  readonly AutoPromote: boolean;
}

export interface RestartPolicy {
  readonly Attempts: number;
  readonly Interval: number;
  readonly Delay: number;
  readonly Mode: string;
  readonly RenderTemplates: boolean;
}

export interface ReschedulePolicy {
  readonly Attempts: number;
  readonly Interval: number;
  readonly Delay: number;
  readonly MaxDelay: number;
  readonly DelayFunction: string;
  readonly Unlimited: boolean;
}

export interface Port {
  readonly Label: string;
  readonly HostNetwork: string;
  readonly Value: number;
  readonly To: number;
}

export interface Network {
  readonly Mode: string;
  readonly Device: string;
  readonly CIDR: string;
  readonly IP: string;
  readonly Hostname: string;
  readonly MBits: number;
  readonly DNS: Readonly<Record<"Servers" | "Searches" | "Options", readonly string[]>> | null;
  readonly ReservedPorts: readonly Port[];
  readonly DynamicPorts: readonly Port[];
}

export interface CheckRestart {
  readonly Limit: number;
  readonly Grace: number;
  readonly IgnoreWarnings: boolean;
}

export interface Check {
  readonly Name: string;
  readonly Type: string;
  readonly Path: string;
  readonly Protocol: string;
  readonly Method: string;
  readonly Body: string;
  readonly PortLabel: string;
  readonly AddressMode: string;
  readonly OnUpdate: string;
  readonly TaskName: string;
  readonly Header: Fields<readonly string[]>;
  readonly Interval: number;
  readonly Timeout: number;
  readonly TLSSkipVerify: boolean;
  readonly CheckRestart: CheckRestart | null;
}

export interface Service {
  readonly Name: string;
  readonly TaskName: string;
  readonly PortLabel: string;
  readonly Address: string;
  readonly AddressMode: string;
  readonly Provider: string;
  readonly OnUpdate: string;
  readonly Namespace: string;
  readonly Tags: readonly string[];
  readonly CanaryTags: readonly string[];
  readonly EnableTagOverride: boolean;
  readonly Meta: Fields<string>;
  readonly CanaryMeta: Fields<string>;
  readonly Checks: readonly Check[];
  readonly Connect: Fields | null;
}

export interface Template {
  readonly SourcePath: string;
  readonly DestPath: string;
  readonly EmbeddedTmpl: string;
  readonly ChangeMode: string;
  readonly ChangeSignal: string;
  readonly Perms: string;
  readonly LeftDelim: string;
  readonly RightDelim: string;
  readonly ChangeScript: {
    readonly Command: string;
    readonly Args: readonly string[];
    readonly Timeout: number;
    readonly FailOnError: boolean;
  } | null;
  readonly Splay: number;
  readonly VaultGrace: number;
  readonly Uid: number | null;
  readonly Gid: number | null;
  readonly Envvars: boolean;
  readonly ErrMissingKey: boolean;
  readonly Wait: { readonly Min: number; readonly Max: number } | null;
  /** Absent unless set. */
  readonly Once?: boolean;
}

export interface Secret {
  readonly Name: string;
  readonly Provider: string;
  readonly Path: string;
  readonly Config: Fields;
}

export interface Action {
  readonly Name: string;
  readonly Command: string;
  readonly Args: readonly string[];
}

export interface Artifact {
  readonly GetterSource: string;
  readonly GetterMode: string;
  readonly RelativeDest: string;
  readonly GetterOptions: Fields<string>;
  readonly GetterHeaders: Fields<string>;
}

export interface Resources {
  readonly CPU: number;
  readonly Cores: number;
  readonly MemoryMB: number;
  readonly MemoryMaxMB: number;
  readonly DiskMB: number;
  readonly IOPS: number;
  readonly Networks: readonly Network[];
  readonly Devices: readonly Fields[];
}

export interface Task {
  readonly Name: string;
  readonly Driver: string;
  readonly User: string;
  readonly Kind: string;
  readonly Config: Fields;
  readonly Env: Fields<string>;
  readonly Meta: Fields<string>;
  readonly Services: readonly Service[];
  readonly Templates: readonly Template[];
  readonly Artifacts: readonly Artifact[];
  readonly Constraints: readonly Constraint[];
  readonly Affinities: readonly Affinity[];
  readonly Resources: Resources;
  readonly RestartPolicy: RestartPolicy;
  readonly DispatchPayload: { readonly File: string } | null;
  readonly Lifecycle: { readonly Hook: string; readonly Sidecar: boolean } | null;
  readonly LogConfig: { readonly MaxFiles: number; readonly MaxFileSizeMB: number; readonly Disabled: boolean };
  readonly Leader: boolean;
  readonly KillSignal: string;
  readonly KillTimeout: number;
  readonly ShutdownDelay: number;
  readonly VolumeMounts: readonly {
    readonly Volume: string;
    readonly Destination: string;
    readonly ReadOnly: boolean;
  }[];
  readonly Identity: { readonly Env: boolean; readonly File: boolean } | null;
  readonly Identities: readonly Fields[];
  readonly Vault: Fields | null;
  readonly CSIPluginConfig: Fields | null;
  /** Absent unless there are some, as are `Actions`. */
  readonly Secrets?: readonly Secret[];
  readonly Actions?: readonly Action[];
}

export interface ScalingPolicy {
  readonly ID: string;
  readonly Type: string;
  readonly Target: Fields<string>;
  readonly Policy: Fields;
  readonly Min: number;
  readonly Max: number;
  readonly Enabled: boolean;
}

export interface DisconnectStrategy {
  readonly LostAfter: number;
  readonly StopOnClientAfter: number | null;
  readonly Replace: boolean;
  readonly Reconcile: string;
}

export interface TaskGroup {
  readonly Name: string;
  readonly Count: number;
  readonly Tasks: readonly Task[];
  readonly Update: UpdateStrategy | null;
  readonly Migrate: MigrateStrategy | null;
  readonly RestartPolicy: RestartPolicy;
  readonly ReschedulePolicy: ReschedulePolicy | null;
  readonly Constraints: readonly Constraint[];
  readonly Affinities: readonly Affinity[];
  readonly Spreads: readonly Spread[];
  readonly Scaling: ScalingPolicy | null;
  readonly EphemeralDisk: { readonly Sticky: boolean; readonly SizeMB: number; readonly Migrate: boolean };
  readonly Meta: Fields<string>;
  readonly Networks: readonly Network[];
  readonly Services: readonly Service[];
  readonly Volumes: Fields<VolumeRequest>;
  readonly Consul: { readonly Namespace: string };
  readonly ShutdownDelay: number | null;
  readonly StopAfterClientDisconnect: number | null;
  readonly MaxClientDisconnect: number | null;
  /** Absent unless set, so that a stored job from before this field equals the same job submitted again. */
  readonly PreventRescheduleOnLost?: true;
  readonly Disconnect: DisconnectStrategy | null;
}

export interface Periodic {
  readonly Enabled: boolean;
  readonly ProhibitOverlap: boolean;
  readonly Spec: string;
  readonly SpecType: string;
  readonly TimeZone: string;
  readonly Specs: readonly string[];
}

/** What a user submits. */
export interface JobSpec {
  readonly ID: string;
  readonly Name: string;
  readonly Namespace: string;
  readonly Region: string;
  readonly Type: string;
  readonly NodePool: string;
  readonly Priority: number;
  readonly Stop: boolean;
  readonly AllAtOnce: boolean;
  readonly Datacenters: readonly string[];
  readonly Constraints: readonly Constraint[];
  readonly Affinities: readonly Affinity[];
  readonly Spreads: readonly Spread[];
  readonly TaskGroups: readonly TaskGroup[];
  readonly Update: UpdateStrategy;
  readonly Periodic: Periodic | null;
  readonly ParameterizedJob: {
    readonly Payload: string;
    readonly MetaRequired: readonly string[];
    readonly MetaOptional: readonly string[];
  } | null;
  readonly Multiregion: Fields | null;
  readonly Meta: Fields<string>;
  readonly ParentID: string;
  readonly DispatchIdempotencyToken: string;
  readonly Dispatched: boolean;
  readonly Payload: string | null;
  /** What the submitted job set besides. Absent if it set nothing else. */
  readonly droppedFields?: readonly string[];
}

export interface VolumeRequest {
  readonly Name: string;
  readonly Type: string;
  readonly Source: string;
  readonly ReadOnly: boolean;
  // Only the type `csi` has these.
  readonly AccessMode?: string;
  readonly AttachmentMode?: string;
  readonly PerAlloc?: boolean;
}
