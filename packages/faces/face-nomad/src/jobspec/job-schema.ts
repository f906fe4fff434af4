/** The `job` and `group` blocks. Fields in lower case are consumed by the `finish` functions. */
import { affinity, constraint, groupScaling, network } from "./common-schema.ts";
import { finishGroup, finishJob, finishPeriodic } from "./normalize.ts";
import {
  argument,
  block,
  blocks,
  blocksByLabel,
  bool,
  duration,
  integer,
  integerIn,
  label,
  map,
  mapOrArgument,
  optional,
  schema,
  string,
  stringMap,
  strings,
  unset,
  type Schema,
} from "./schema.ts";
import { consul, restartPolicy, secret, service, task, vault } from "./task-schema.ts";

const spreadTarget = schema({ Value: label, Percent: argument("percent", integerIn(0, 255)) });

const spread = schema({
  Attribute: argument("attribute", string),
  Weight: argument("weight", optional(integer)),
  SpreadTarget: blocks("target", spreadTarget),
});

const mountOptions = schema({ FSType: argument("fs_type", string), MountFlags: argument("mount_flags", strings) });

const volumeRequest = schema({
  Name: label,
  Type: argument("type", string),
  Source: argument("source", string),
  ReadOnly: argument("read_only", bool),
  Sticky: argument("sticky", optional(bool)),
  AccessMode: argument("access_mode", string),
  AttachmentMode: argument("attachment_mode", string),
  MountOptions: block("mount_options", mountOptions),
  PerAlloc: argument("per_alloc", bool),
});

const disconnectStrategy = schema({
  LostAfter: argument("lost_after", optional(duration)),
  StopOnClientAfter: argument("stop_on_client_after", optional(duration)),
  Replace: argument("replace", optional(bool)),
  Reconcile: argument("reconcile", optional(string)),
});

const reschedulePolicy = schema({
  Attempts: argument("attempts", optional(integer)),
  Interval: argument("interval", optional(duration)),
  Delay: argument("delay", optional(duration)),
  DelayFunction: argument("delay_function", optional(string)),
  MaxDelay: argument("max_delay", optional(duration)),
  Unlimited: argument("unlimited", optional(bool)),
});

const ephemeralDisk = schema({
  Sticky: argument("sticky", optional(bool)),
  Migrate: argument("migrate", optional(bool)),
  SizeMB: argument("size", optional(integer)),
});

const updateStrategy = schema({
  Stagger: argument("stagger", optional(duration)),
  MaxParallel: argument("max_parallel", optional(integer)),
  HealthCheck: argument("health_check", optional(string)),
  MinHealthyTime: argument("min_healthy_time", optional(duration)),
  HealthyDeadline: argument("healthy_deadline", optional(duration)),
  ProgressDeadline: argument("progress_deadline", optional(duration)),
  Canary: argument("canary", optional(integer)),
  AutoRevert: argument("auto_revert", optional(bool)),
  AutoPromote: argument("auto_promote", optional(bool)),
});

const migrateStrategy = schema({
  MaxParallel: argument("max_parallel", optional(integer)),
  HealthCheck: argument("health_check", optional(string)),
  MinHealthyTime: argument("min_healthy_time", optional(duration)),
  HealthyDeadline: argument("healthy_deadline", optional(duration)),
});

const group = schema(
  {
    Name: label,
    Count: argument("count", optional(integer)),
    Constraints: blocks("constraint", constraint),
    Affinities: blocks("affinity", affinity),
    Tasks: blocks("task", task),
    Spreads: blocks("spread", spread),
    Volumes: blocksByLabel("volume", volumeRequest),
    RestartPolicy: block("restart", restartPolicy),
    Disconnect: block("disconnect", disconnectStrategy),
    ReschedulePolicy: block("reschedule", reschedulePolicy),
    EphemeralDisk: block("ephemeral_disk", ephemeralDisk),
    Update: block("update", updateStrategy),
    Migrate: block("migrate", migrateStrategy),
    Networks: blocks("network", network),
    Meta: mapOrArgument("meta"),
    Services: blocks("service", service),
    ShutdownDelay: argument("shutdown_delay", optional(duration)),
    StopAfterClientDisconnect: argument("stop_after_client_disconnect", optional(duration)),
    MaxClientDisconnect: argument("max_client_disconnect", optional(duration)),
    Scaling: block("scaling", groupScaling),
    Consul: block("consul", consul),
    PreventRescheduleOnLost: argument("prevent_reschedule_on_lost", optional(bool)),
    vault: block("vault", vault),
    secrets: blocks("secret", secret),
  },
  finishGroup,
);

const multiregionStrategy = schema({
  MaxParallel: argument("max_parallel", optional(integer)),
  OnFailure: argument("on_failure", optional(string)),
});

const multiregionRegion = schema({
  Name: label,
  Count: argument("count", optional(integer)),
  Datacenters: argument("datacenters", strings),
  NodePool: argument("node_pool", string),
  Meta: map("meta", stringMap),
});

const multiregion = schema({
  Strategy: block("strategy", multiregionStrategy),
  Regions: blocks("region", multiregionRegion),
});

const periodic = schema(
  {
    Enabled: argument("enabled", optional(bool)),
    Spec: argument("cron", optional(string)),
    Specs: argument("crons", strings),
    SpecType: unset(),
    ProhibitOverlap: argument("prohibit_overlap", optional(bool)),
    TimeZone: argument("time_zone", optional(string)),
  },
  finishPeriodic,
);

const parameterizedJob = schema({
  Payload: argument("payload", string),
  MetaRequired: argument("meta_required", strings),
  MetaOptional: argument("meta_optional", strings),
});

const uiLink = schema({ Label: argument("label", string), URL: argument("url", string) });

const ui = schema({ Description: argument("description", string), Links: blocks("link", uiLink) });

export const job: Schema = schema(
  {
    Region: argument("region", optional(string)),
    Namespace: argument("namespace", optional(string)),
    ID: argument("id", optional(string)),
    Name: argument("name", optional(string)),
    Type: argument("type", optional(string)),
    Priority: argument("priority", optional(integer)),
    AllAtOnce: argument("all_at_once", optional(bool)),
    Datacenters: argument("datacenters", strings),
    NodePool: argument("node_pool", optional(string)),
    Constraints: blocks("constraint", constraint),
    Affinities: blocks("affinity", affinity),
    TaskGroups: blocks("group", group),
    Update: block("update", updateStrategy),
    Multiregion: block("multiregion", multiregion),
    Spreads: blocks("spread", spread),
    Periodic: block("periodic", periodic),
    ParameterizedJob: block("parameterized", parameterizedJob),
    Reschedule: block("reschedule", reschedulePolicy),
    Migrate: block("migrate", migrateStrategy),
    Meta: mapOrArgument("meta"),
    UI: block("ui", ui),
    Stop: unset(),
    ParentID: unset(),
    Dispatched: unset(false),
    DispatchIdempotencyToken: unset(),
    Payload: unset(),
    ConsulNamespace: unset(),
    VaultNamespace: unset(),
    NomadTokenID: unset(),
    Status: unset(),
    StatusDescription: unset(),
    Stable: unset(),
    Version: unset(),
    SubmitTime: unset(),
    CreateIndex: unset(),
    ModifyIndex: unset(),
    JobModifyIndex: unset(),
    VersionTag: unset(),
    label,
    tasks: blocks("task", task),
    vault: block("vault", vault),
    secrets: blocks("secret", secret),
  },
  finishJob,
);
