/** Blocks that occur at several levels of a job. */
import { finishAffinity, finishConstraint, finishNetwork, finishScaling } from "./normalize.ts";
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
  optional,
  required,
  schema,
  string,
  stringMap,
  strings,
  unset,
  type Schema,
} from "./schema.ts";

const comparison = {
  LTarget: argument("attribute", optional(string, "")),
  RTarget: argument("value", optional(string, "")),
  Operand: argument("operator", optional(string, "")),
  version: argument("version", optional(string)),
  semver: argument("semver", optional(string)),
  regexp: argument("regexp", optional(string)),
  set_contains_any: argument("set_contains_any", optional(string)),
  set_contains_all: argument("set_contains_all", optional(string)),
  set_contains: argument("set_contains", optional(string)),
};

export const constraint: Schema = schema(
  {
    ...comparison,
    distinct_hosts: argument("distinct_hosts", optional(bool)),
    distinct_property: argument("distinct_property", optional(string)),
  },
  finishConstraint,
);

export const affinity: Schema = schema(
  { ...comparison, Weight: argument("weight", optional(integer)) },
  finishAffinity,
);

const dns = schema({
  Servers: argument("servers", strings),
  Searches: argument("searches", strings),
  Options: argument("options", strings),
});

const port = schema({
  Label: label,
  Value: argument("static", integer),
  To: argument("to", integer),
  HostNetwork: argument("host_network", string),
  IgnoreCollision: argument("ignore_collision", optional(bool)),
});

const cni = schema({ Args: argument("args", stringMap) });

export const network: Schema = schema(
  {
    Mode: argument("mode", string),
    Device: argument("device", string),
    CIDR: argument("cidr", string),
    IP: argument("ip", string),
    DNS: block("dns", dns),
    ReservedPorts: blocks("reserved_ports", port),
    DynamicPorts: blocks("port", port),
    Hostname: argument("hostname", string),
    MBits: argument("mbits", optional(integer)),
    CNI: block("cni", cni),
  },
  finishNetwork,
);

const requestedDevice = schema({
  Name: label,
  Count: argument("count", optional(integer)),
  Constraints: blocks("constraint", constraint),
  Affinities: blocks("affinity", affinity),
});

const numa = schema({ Affinity: argument("affinity", string), Devices: argument("devices", strings) });

export const resources: Schema = schema({
  CPU: argument("cpu", optional(integer)),
  Cores: argument("cores", optional(integer)),
  MemoryMB: argument("memory", optional(integer)),
  MemoryMaxMB: argument("memory_max", optional(integer)),
  DiskMB: argument("disk", optional(integer)),
  Networks: blocks("network", network),
  Devices: blocks("device", requestedDevice),
  NUMA: block("numa", numa),
  SecretsMB: argument("secrets", optional(integer)),
  IOPS: argument("iops", optional(integer)),
});

export const log: Schema = schema({
  MaxFiles: argument("max_files", optional(integer)),
  MaxFileSizeMB: argument("max_file_size", optional(integer)),
  Enabled: argument("enabled", optional(bool)),
  Disabled: argument("disabled", optional(bool)),
});

export const volumeMount: Schema = schema({
  Volume: argument("volume", optional(string)),
  Destination: argument("destination", optional(string)),
  ReadOnly: argument("read_only", optional(bool)),
  PropagationMode: argument("propagation_mode", optional(string)),
  SELinuxLabel: argument("selinux_label", optional(string)),
});

export const workloadIdentity: Schema = schema({
  Name: argument("name", string),
  Audience: argument("aud", strings),
  ChangeMode: argument("change_mode", string),
  ChangeSignal: argument("change_signal", string),
  Env: argument("env", bool),
  File: argument("file", bool),
  Filepath: argument("filepath", string),
  ServiceName: argument("service_name", string),
  TTL: argument("ttl", optional(duration)),
});

const scaling = {
  Min: argument("min", optional(integer)),
  Max: argument("max", optional(integer)),
  Policy: map("policy", anyMap),
  Enabled: argument("enabled", optional(bool)),
  Type: argument("type", string),
  ID: unset(""),
  Namespace: unset(""),
  Target: unset(),
  CreateIndex: unset(0),
  ModifyIndex: unset(0),
};
export const taskScaling: Schema = schema({ ...scaling, resource: label }, finishScaling);
export const groupScaling: Schema = schema({ ...scaling, Max: required("max", integer) }, finishScaling);
