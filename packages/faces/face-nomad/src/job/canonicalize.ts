import {
  base64,
  type Decoder,
  type Fields,
  flag,
  integer,
  list,
  map,
  object,
  omit,
  optional,
  or,
  struct,
  text,
  textMap,
  textOr,
  texts,
} from "../decode.ts";
import { fail } from "../errors.ts";
import { digest, formatUuid, region } from "../names.ts";
import { hour, minute, second } from "../time.ts";
import { droppedFields } from "./dropped-fields.ts";
import { checkJobSize, maxNameLength } from "./limits.ts";
import { interpolate, isBatch, isSystem } from "./spec.ts";
import type {
  Artifact,
  Check,
  JobSpec,
  Network,
  ReschedulePolicy,
  Resources,
  RestartPolicy,
  Service,
  Task,
  TaskGroup,
  Template,
  UpdateStrategy,
} from "./types.ts";
import { volumeRequest } from "./volumes.ts";

const maxDroppedFields = 100;

/** Services and checks repeat the names of their job, group and task. */
function bounded(decode: Decoder<string>): Decoder<string> {
  return (value, path) => {
    const name = decode(value, path);
    return name.length > maxNameLength ? fail(400, `${path}: expected at most ${maxNameLength} characters`) : name;
  };
}

const constraintFields = { LTarget: text, RTarget: text, Operand: text };
const placementFields = {
  Constraints: list(struct(constraintFields)),
  Affinities: list(struct({ ...constraintFields, Weight: or(integer, 50) })),
};
const spreads = list(
  struct({ Attribute: text, Weight: or(integer, 50), SpreadTarget: list(struct({ Value: text, Percent: integer })) }),
);

const disconnectStrategy = struct({
  LostAfter: integer,
  StopOnClientAfter: optional(integer),
  Replace: or(flag, true),
  Reconcile: textOr("best_score"),
});

const migrateFields = { MaxParallel: integer, HealthCheck: text, MinHealthyTime: integer, HealthyDeadline: integer };
const migrateDefaults = {
  MaxParallel: 1,
  HealthCheck: "checks",
  MinHealthyTime: 10 * second,
  HealthyDeadline: 5 * minute,
};
const updateFields = {
  Stagger: integer,
  ...migrateFields,
  ProgressDeadline: integer,
  AutoRevert: flag,
  AutoPromote: flag,
  Canary: integer,
};
const updateDefaults = { ...migrateDefaults, Stagger: 30 * second, ProgressDeadline: 10 * minute };

const restartFields = {
  Attempts: integer,
  Interval: integer,
  Delay: or(integer, 15 * second),
  Mode: or(text, "fail"),
  RenderTemplates: flag,
};
const rescheduleFields = {
  Attempts: integer,
  Interval: integer,
  Delay: integer,
  DelayFunction: text,
  MaxDelay: integer,
  Unlimited: flag,
};

const ports = list(struct({ Label: text, Value: integer, To: integer, HostNetwork: textOr("default") }));
const networks = list(
  struct<Network>({
    Mode: text,
    Device: text,
    CIDR: text,
    IP: text,
    Hostname: text,
    MBits: integer,
    DNS: optional(struct({ Servers: texts, Searches: texts, Options: texts })),
    ReservedPorts: ports,
    DynamicPorts: ports,
  }),
);

/** Leaves out the fields that are false or empty, so that a stored job from before them equals the same job submitted again. */
function sparse<Value extends object>(fields: Value): Partial<Value> {
  const set = Object.entries(fields).filter(([, item]) => (Array.isArray(item) ? item.length > 0 : item !== false));
  return Object.fromEntries(set) as Partial<Value>;
}

const templateFields = struct<Template>({
  SourcePath: text,
  DestPath: text,
  EmbeddedTmpl: text,
  ChangeMode: or(text, "restart"),
  ChangeSignal: (value, path) => text(value, path).toUpperCase(),
  ChangeScript: optional(struct({ Command: text, Args: texts, Timeout: or(integer, 5 * second), FailOnError: flag })),
  Splay: or(integer, 5 * second),
  Perms: textOr("0644"),
  Uid: optional(integer),
  Gid: optional(integer),
  LeftDelim: textOr("{{"),
  RightDelim: textOr("}}"),
  Envvars: flag,
  VaultGrace: integer,
  Wait: optional(struct({ Min: integer, Max: integer })),
  ErrMissingKey: flag,
});

const template: Decoder<Template> = (value, path) => ({
  ...templateFields(value, path),
  ...sparse(struct({ Once: flag })(value, path)),
});

const sparseTaskFields = struct({
  Secrets: list(struct({ Name: bounded(text), Provider: text, Path: bounded(text), Config: object })),
  Actions: list(struct({ Name: text, Command: text, Args: texts })),
});

const artifact: Decoder<Artifact> = (value, path) => {
  const given = struct<Artifact>({
    GetterSource: text,
    GetterOptions: textMap,
    GetterHeaders: textMap,
    GetterMode: textOr("any"),
    RelativeDest: text,
  })(value, path);
  const file = given.GetterMode === "file" ? given.GetterSource.replace(/\?.*/, "").split("/").at(-1) : "";
  return { ...given, RelativeDest: given.RelativeDest || `local/${file}` };
};

const resources: Decoder<Resources> = (value, path) => {
  const { Cores } = struct({ Cores: integer })(value, path);
  return struct<Resources>({
    CPU: or(integer, Cores === 0 ? 100 : 0),
    Cores: integer,
    MemoryMB: or(integer, 300),
    MemoryMaxMB: integer,
    DiskMB: () => 0,
    IOPS: integer,
    Networks: networks,
    Devices: list(object),
  })(value, path);
};

const checkRestartFields = { Limit: integer, Grace: or(integer, second), IgnoreWarnings: flag };

/** Services are named after their job, group and task, and pass some of their settings on to their checks. */
function service(job: string, group: string, task = ""): Decoder<Service> {
  const base = [job, group, task].filter(Boolean).join("-");
  const names: Fields<string> = { JOB: job, TASKGROUP: group, TASK: task, BASE: base };
  return (value, path) => {
    const inherited = struct({
      Name: textOr(base),
      OnUpdate: textOr("require_healthy"),
      TaskName: textOr(task),
      CheckRestart: optional(struct(checkRestartFields)),
    })(value, path);
    const name = bounded(text)(interpolate(inherited.Name, names), `${path}.Name`);
    const shared = { PortLabel: text, OnUpdate: textOr(inherited.OnUpdate), TaskName: textOr(inherited.TaskName) };
    const check = struct<Check>({
      Name: textOr(`service: "${name}" check`),
      ...shared,
      Type: (type, at) => text(type, at).toLowerCase(),
      Path: text,
      Protocol: text,
      Method: text,
      Body: text,
      Header: map(texts),
      AddressMode: text,
      Interval: integer,
      Timeout: integer,
      TLSSkipVerify: flag,
      CheckRestart: or(struct(checkRestartFields, inherited.CheckRestart ?? {}), inherited.CheckRestart),
    });
    return struct<Service>({
      Name: () => name,
      ...shared,
      Address: text,
      AddressMode: textOr("auto"),
      Provider: textOr("consul"),
      Namespace: textOr("default"),
      Tags: texts,
      CanaryTags: texts,
      EnableTagOverride: flag,
      Meta: textMap,
      CanaryMeta: textMap,
      Checks: list(check),
      Connect: optional(object),
    })(value, path);
  };
}

function groupTask(job: string, group: string, restart: RestartPolicy): Decoder<Task> {
  return (value, path) => {
    const { Name } = struct({ Name: bounded(text) })(value, path);
    const task = struct<Task>({
      Name: text,
      Driver: text,
      User: text,
      Kind: text,
      Config: object,
      Env: textMap,
      Meta: textMap,
      ...placementFields,
      Services: list(service(job, group, Name)),
      Templates: list(template),
      Artifacts: list(artifact),
      Resources: resources,
      RestartPolicy: struct(restartFields, restart),
      DispatchPayload: optional(struct({ File: text })),
      Lifecycle: optional(struct({ Hook: text, Sidecar: flag })),
      LogConfig: struct({ MaxFiles: or(integer, 10), MaxFileSizeMB: or(integer, 10), Disabled: flag }),
      Leader: flag,
      KillSignal: text,
      KillTimeout: or(integer, 5 * second),
      ShutdownDelay: integer,
      VolumeMounts: list(struct({ Volume: text, Destination: text, ReadOnly: flag })),
      Identity: optional(struct({ Env: flag, File: flag })),
      Identities: list(object),
      Vault: optional(object),
      CSIPluginConfig: optional(object),
    })(value, path);
    const Lifecycle = task.Lifecycle?.Hook === "" ? null : task.Lifecycle;
    return { ...task, Lifecycle, ...sparse(sparseTaskFields(value, path)) };
  };
}

/** The fields of a job that its groups inherit or depend on. */
interface JobHead extends Pick<JobSpec, "ID" | "Name" | "Namespace" | "Type"> {
  readonly Update: UpdateStrategy | null;
  readonly Reschedule: Fields | null;
  readonly Migrate: Fields | null;
}

function reschedulePolicy(job: JobHead): Decoder<ReschedulePolicy | null> {
  if (isSystem(job))
    return (value, path) => {
      const policy = struct(rescheduleFields)(value ?? job.Reschedule, path);
      return policy.Attempts > 0 || policy.Unlimited ? policy : null;
    };
  const defaults = isBatch(job)
    ? { Attempts: 1, Interval: 24 * hour, Delay: 5 * second, DelayFunction: "constant" }
    : { Delay: 30 * second, DelayFunction: "exponential", MaxDelay: hour, Unlimited: true };
  return struct(rescheduleFields, struct(rescheduleFields, defaults)(job.Reschedule, "Job.Reschedule"));
}

/** A block of zeros, as in a job that was read from the API, counts as absent. */
function updateStrategy(inherited: UpdateStrategy | null): Decoder<UpdateStrategy | null> {
  return (value, path) => {
    if (value === undefined || value === null) return inherited;
    const update = struct(updateFields, inherited ?? updateDefaults)(value, path);
    return Object.values(update).some(Boolean) ? update : null;
  };
}

function jobUpdate(type: string): Decoder<UpdateStrategy | null> {
  return updateStrategy(type === "service" ? struct(updateFields)(updateDefaults, "") : null);
}

function taskGroup(job: JobHead): Decoder<TaskGroup> {
  const restart = struct(
    restartFields,
    isBatch(job) ? { Attempts: 3, Interval: 24 * hour } : { Attempts: 2, Interval: 30 * minute },
  );
  const migrate = struct(migrateFields, struct(migrateFields, migrateDefaults)(job.Migrate, "Job.Migrate"));
  return (value, path) => {
    const head = struct({
      Name: bounded(text),
      Count: optional(integer),
      RestartPolicy: restart,
      Scaling: struct({ Min: or(integer, 1) }),
      PreventRescheduleOnLost: flag,
    })(value, path);
    const count = head.Count ?? head.Scaling.Min;
    const target = { Namespace: job.Namespace, Job: job.ID, Group: head.Name };
    const group = struct<TaskGroup>({
      Name: text,
      Count: () => count,
      Tasks: list(groupTask(job.Name, head.Name, head.RestartPolicy)),
      Update: updateStrategy(job.Update),
      Migrate: job.Type === "service" ? migrate : optional(migrate),
      RestartPolicy: restart,
      ReschedulePolicy: reschedulePolicy(job),
      ...placementFields,
      Spreads: spreads,
      Scaling: optional(
        struct({
          ID: () => formatUuid(digest(target)),
          Type: textOr("horizontal"),
          Target: () => target,
          Policy: object,
          Min: or(integer, count),
          Max: or(integer, -1),
          Enabled: or(flag, true),
        }),
      ),
      EphemeralDisk: struct({ Sticky: flag, SizeMB: or(integer, 300), Migrate: flag }),
      Meta: textMap,
      Networks: networks,
      Services: list(service(job.Name, head.Name)),
      Volumes: map(volumeRequest),
      Consul: struct({ Namespace: text }),
      ShutdownDelay: optional(integer),
      StopAfterClientDisconnect: optional(integer),
      MaxClientDisconnect: optional(integer),
      Disconnect: optional(disconnectStrategy),
    })(value, path);
    return head.PreventRescheduleOnLost ? { ...group, PreventRescheduleOnLost: true } : group;
  };
}

/** Like {@link canonicalize}, but does not look for the fields that it drops. */
export function decodeJob(value: unknown, namespace?: string): Required<JobSpec> {
  checkJobSize(value);
  const { ID, Type } = struct({ ID: bounded(text), Type: textOr("service") })(value, "Job");
  const identity = {
    ID: text,
    Name: bounded(textOr(ID)),
    Namespace: bounded(namespace === undefined ? textOr("default") : () => namespace),
    Type: () => Type,
  };
  const head = struct<JobHead>({
    ...identity,
    Update: jobUpdate(Type),
    Reschedule: optional(object),
    Migrate: optional(object),
  })(value, "Job");
  const job = struct<Required<JobSpec>>({
    ...identity,
    Region: textOr(region),
    NodePool: textOr("default"),
    Priority: (priority, path) => integer(priority, path) || 50,
    Stop: flag,
    AllAtOnce: flag,
    Datacenters: texts,
    ...placementFields,
    Spreads: spreads,
    TaskGroups: list(taskGroup(head)),
    // The groups hold the effective strategy. The job keeps only these two fields.
    Update: () => struct(updateFields)({ Stagger: head.Update?.Stagger, MaxParallel: head.Update?.MaxParallel }, ""),
    Periodic: optional(
      struct({
        Enabled: or(flag, true),
        Spec: text,
        Specs: texts,
        SpecType: or(text, "cron"),
        ProhibitOverlap: flag,
        TimeZone: textOr("UTC"),
      }),
    ),
    ParameterizedJob: optional(struct({ Payload: textOr("optional"), MetaRequired: texts, MetaOptional: texts })),
    Multiregion: optional(object),
    Meta: textMap,
    ParentID: text,
    Dispatched: flag,
    DispatchIdempotencyToken: text,
    Payload: optional(base64),
    droppedFields: texts,
  })(value, "Job");
  checkJobSize(job);
  return job.Datacenters.length === 0 ? { ...job, Datacenters: ["*"] } : job;
}

/** Decodes a job of the API and fills in Nomad's defaults; a canonical job stays as it is. `namespace` overrides the job's own. */
export function canonicalize(value: unknown, namespace?: string): JobSpec {
  const job = decodeJob(value, namespace);
  const dropped = [...new Set([...job.droppedFields, ...droppedFields(value, job)])].slice(0, maxDroppedFields);
  return { ...omit(job, "droppedFields"), ...sparse({ droppedFields: dropped }) };
}

/** A job as Nomad's client library canonicalizes it, which differs from the server's form in a few fields. */
export function withClientDefaults(given: Fields): Fields {
  const job = canonicalize(given);
  const withoutZeros = (task: Task): object => ({
    ...task,
    Resources: { ...task.Resources, MemoryMaxMB: task.Resources.MemoryMaxMB || null, DiskMB: null, IOPS: null },
  });
  return {
    ...given,
    ...omit(job, "droppedFields"),
    Datacenters: given["Datacenters"],
    NodePool: given["NodePool"] ?? "",
    Update: jobUpdate(job.Type)(given["Update"], "Job.Update"),
    TaskGroups: job.TaskGroups.map((group) => ({ ...group, Tasks: group.Tasks.map(withoutZeros) })),
    Status: "",
    StatusDescription: "",
    Stable: false,
    Version: 0,
    CreateIndex: 0,
    ModifyIndex: 0,
    JobModifyIndex: 0,
  };
}
