/** The `task` block and its children. */
import { affinity, constraint, log, resources, taskScaling, volumeMount, workloadIdentity } from "./common-schema.ts";
import { connect } from "./connect-schema.ts";
import { finishTask } from "./normalize.ts";
import {
  anyMap,
  argument,
  block,
  blocks,
  bool,
  duration,
  integer,
  label,
  map,
  mapOf,
  mapOrArgument,
  optional,
  required,
  schema,
  string,
  stringMap,
  strings,
  unset,
  type Schema,
} from "./schema.ts";

const taskLifecycle = schema({ Hook: required("hook", string), Sidecar: argument("sidecar", bool) });

const checkRestart = schema({
  Limit: argument("limit", integer),
  Grace: argument("grace", optional(duration)),
  IgnoreWarnings: argument("ignore_warnings", bool),
});

const serviceCheck = schema({
  Name: argument("name", string),
  Type: argument("type", string),
  Command: argument("command", string),
  Args: argument("args", strings),
  Path: argument("path", string),
  Protocol: argument("protocol", string),
  PortLabel: argument("port", string),
  Expose: argument("expose", bool),
  AddressMode: argument("address_mode", string),
  Advertise: argument("advertise", string),
  Interval: argument("interval", duration),
  Timeout: argument("timeout", duration),
  InitialStatus: argument("initial_status", string),
  Notes: argument("notes", string),
  TLSServerName: argument("tls_server_name", string),
  TLSSkipVerify: argument("tls_skip_verify", bool),
  Header: map("header", mapOf(strings)),
  Method: argument("method", string),
  CheckRestart: block("check_restart", checkRestart),
  GRPCService: argument("grpc_service", string),
  GRPCUseTLS: argument("grpc_use_tls", bool),
  TaskName: argument("task", string),
  SuccessBeforePassing: argument("success_before_passing", integer),
  FailuresBeforeCritical: argument("failures_before_critical", integer),
  FailuresBeforeWarning: argument("failures_before_warning", optional(integer)),
  Body: argument("body", string),
  OnUpdate: argument("on_update", string),
});

const serviceWeights = schema({ Passing: argument("passing", integer), Warning: argument("warning", integer) });

export const service: Schema = schema({
  Name: argument("name", string),
  Tags: argument("tags", strings),
  CanaryTags: argument("canary_tags", strings),
  EnableTagOverride: argument("enable_tag_override", bool),
  PortLabel: argument("port", string),
  AddressMode: argument("address_mode", string),
  Address: argument("address", string),
  Checks: blocks("check", serviceCheck),
  CheckRestart: block("check_restart", checkRestart),
  Connect: block("connect", connect),
  Meta: map("meta", stringMap),
  CanaryMeta: map("canary_meta", stringMap),
  TaggedAddresses: map("tagged_addresses", stringMap),
  TaskName: argument("task", string),
  OnUpdate: argument("on_update", string),
  Identity: block("identity", workloadIdentity),
  Weights: block("weights", serviceWeights),
  Provider: argument("provider", string),
  Cluster: argument("cluster", string),
  Kind: argument("kind", string),
});

export const restartPolicy: Schema = schema({
  Interval: argument("interval", optional(duration)),
  Attempts: argument("attempts", optional(integer)),
  Delay: argument("delay", optional(duration)),
  Mode: argument("mode", optional(string)),
  RenderTemplates: argument("render_templates", optional(bool)),
});

const taskArtifact = schema({
  GetterSource: argument("source", optional(string)),
  GetterOptions: map("options", stringMap),
  GetterHeaders: map("headers", stringMap),
  GetterMode: argument("mode", optional(string)),
  GetterInsecure: argument("insecure", optional(bool)),
  RelativeDest: argument("destination", optional(string)),
  Chown: argument("chown", optional(bool)),
});

export const vault: Schema = schema({
  Policies: argument("policies", strings),
  Role: argument("role", string),
  Namespace: argument("namespace", optional(string)),
  Cluster: argument("cluster", string),
  Env: argument("env", optional(bool, true)),
  DisableFile: argument("disable_file", optional(bool, false)),
  ChangeMode: argument("change_mode", optional(string, "restart")),
  ChangeSignal: argument("change_signal", optional(string)),
  AllowTokenExpiration: argument("allow_token_expiration", optional(bool)),
});

export const consul: Schema = schema({
  Namespace: argument("namespace", string),
  Cluster: argument("cluster", string),
  Partition: argument("partition", string),
});

const changeScript = schema({
  Command: argument("command", optional(string)),
  Args: argument("args", optional(strings, [])),
  Timeout: argument("timeout", optional(duration, 5e9)),
  FailOnError: argument("fail_on_error", optional(bool, false)),
});

const wait = schema({ Min: argument("min", optional(duration)), Max: argument("max", optional(duration)) });

const template = schema({
  SourcePath: argument("source", optional(string)),
  DestPath: argument("destination", optional(string)),
  EmbeddedTmpl: argument("data", optional(string)),
  ChangeMode: argument("change_mode", optional(string, "restart")),
  ChangeScript: block("change_script", changeScript),
  ChangeSignal: argument("change_signal", optional(string)),
  Once: argument("once", optional(bool)),
  Splay: argument("splay", optional(duration, 5e9)),
  Perms: argument("perms", optional(string, "0644")),
  Uid: argument("uid", optional(integer)),
  Gid: argument("gid", optional(integer)),
  LeftDelim: argument("left_delimiter", optional(string)),
  RightDelim: argument("right_delimiter", optional(string)),
  Envvars: argument("env", optional(bool)),
  VaultGrace: argument("vault_grace", optional(duration)),
  Wait: block("wait", wait),
  ErrMissingKey: argument("error_on_missing_key", optional(bool, false)),
});

const dispatchPayload = schema({ File: argument("file", string) });

const csiPlugin = schema({
  ID: argument("id", string),
  Type: argument("type", string),
  MountDir: argument("mount_dir", string),
  StagePublishBaseDir: argument("stage_publish_base_dir", string),
  HealthTimeout: argument("health_timeout", duration),
});

export const secret: Schema = schema({
  Name: label,
  Provider: argument("provider", string),
  Path: argument("path", string),
  Config: map("config", anyMap),
  Env: map("env", stringMap),
});

const action = schema({
  Name: label,
  Command: required("command", string),
  Args: argument("args", strings),
});

const taskScheduleCron = schema({
  Start: argument("start", string),
  End: argument("end", string),
  Timezone: argument("timezone", string),
});

const taskSchedule = schema({ Cron: block("cron", taskScheduleCron) });

export const task: Schema = schema(
  {
    Name: label,
    Driver: argument("driver", string),
    User: argument("user", string),
    Lifecycle: block("lifecycle", taskLifecycle),
    Config: map("config", anyMap),
    Constraints: blocks("constraint", constraint),
    Affinities: blocks("affinity", affinity),
    Env: mapOrArgument("env"),
    Services: blocks("service", service),
    Resources: block("resources", resources),
    RestartPolicy: block("restart", restartPolicy),
    Meta: mapOrArgument("meta"),
    KillTimeout: argument("kill_timeout", optional(duration)),
    LogConfig: block("logs", log),
    Artifacts: blocks("artifact", taskArtifact),
    Vault: block("vault", vault),
    Consul: block("consul", consul),
    Templates: blocks("template", template),
    DispatchPayload: block("dispatch_payload", dispatchPayload),
    VolumeMounts: blocks("volume_mount", volumeMount),
    CSIPluginConfig: block("csi_plugin", csiPlugin),
    Leader: argument("leader", bool),
    ShutdownDelay: argument("shutdown_delay", duration),
    KillSignal: argument("kill_signal", string),
    Kind: argument("kind", string),
    ScalingPolicies: blocks("scaling", taskScaling),
    Secrets: blocks("secret", secret),
    Identity: unset(),
    Identities: blocks("identity", workloadIdentity),
    Actions: blocks("action", action),
    Schedule: block("schedule", taskSchedule),
  },
  finishTask,
);
