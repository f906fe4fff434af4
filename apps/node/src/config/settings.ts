import { parseSeed } from "@revoada/discovery/internal";
import { defaultHistoryLimits, defaultKeepBlocks } from "@revoada/formation/internal/defaults";
import {
  defaultListen,
  defaultStateCheckSeconds,
  nodeNamePattern,
  retentionDefaults,
  snapshotDefaults,
} from "@revoada/host/internal/client";
import type { FlagSpec } from "../cli/command.ts";
import { parseFaces } from "./face-setting.ts";
import { parseServices } from "./service-setting.ts";
import { logLevels, type NodeConfig, podNetworkModes, processModes } from "./node-config.ts";
import {
  address,
  idRanges,
  integer,
  list,
  name,
  oneOf,
  parseAutopilotSetting,
  parseContainerLogs,
  parseContainers,
  parseMetricsListen,
  parsePodRange,
  parsePublicAddress,
  parseFaceMemory,
  parseSize,
  parseStrategySetting,
  parseSwitch,
  requireMirror,
  requirePeer,
  requireSource,
  somePath,
  text,
} from "./parsers.ts";

export { looksLikeFile } from "./parsers.ts";
export { UnfitSetting } from "./unfit-setting.ts";

/** A JSON Schema. */
export type Schema = Readonly<Record<string, unknown>>;

/** A setting's flag, parser and schema. */
export interface Setting<T> {
  readonly flag: FlagSpec;
  /** Throws {@link UnfitSetting}. Texts come from flags and variables, anything from files. */
  readonly parse: (value: unknown) => T;
  /** Paths in a configuration file are relative to that file. */
  readonly isPath?: boolean;
  /** Empty for the few settings that `schema.ts` describes. */
  readonly schema?: Schema;
}

export const defaultAdminListen = "127.0.0.1:0";
export const defaultDataDirectory = "./revoada-data";
export const serviceDataDirectory = "/var/lib/revoada";
export const serviceConfigFile = "/etc/revoada.yaml";
export const dataDirectoryVariable = "REVOADA_DATA_DIR";

/** Every setting of a daemon, by the name that it has in files. */
export type Settings = {
  readonly [Name in keyof NodeConfig]-?: Setting<
    Name extends "strategy" ? ReturnType<typeof parseStrategySetting> : NonNullable<NodeConfig[Name]>
  >;
};

/** What all settings with one type of value have in common. */
type ValueType<T> = Omit<FlagSpec, "name" | "summary"> & Omit<Setting<T>, "flag">;

function setting<T>(flagName: string, type: ValueType<T>, summary: string): Setting<T> {
  const { parse, isPath = false, schema = {}, ...flag } = type;
  return { flag: { name: flagName, summary, ...flag }, parse, isPath, schema };
}

function count(minimum: number, maximum: number): ValueType<number> {
  return { value: "N", parse: integer(minimum, maximum), schema: { type: "integer", minimum, maximum } };
}

/** `booleans` are those that YAML makes of a bare `on` or `off` among the choices. */
function choice<T extends string>(value: string, choices: readonly T[], booleans: boolean[] = []): ValueType<T> {
  return { value, choices, parse: oneOf(choices), schema: { enum: [...choices, ...booleans] } };
}

/** A list, or a comma-separated string. Errors say `expected`, and editors `description`. */
function repeated(value: string, expected: string, check: (item: string) => void, description = expected) {
  const item = { type: "string", minLength: 1, maxLength: 400 };
  const schema = { description, oneOf: [item, { type: "array", maxItems: 64, items: item }] };
  return { value, repeatable: true, parse: list(expected, check), schema };
}

/** A name may be written as a number. */
function nameLike(expected: string, pattern: RegExp): ValueType<string> {
  const asText = { type: "string", pattern: pattern.source };
  const schema = { oneOf: [asText, { type: "number", minimum: 0 }] };
  return { value: "NAME", parse: text(expected, (value) => pattern.test(value)), schema };
}

const toggle = { parse: parseSwitch, schema: { type: "boolean" } };
const pathSchema = { type: "string", minLength: 1, maxLength: 4096 };
const file: ValueType<string> = { value: "FILE", completes: "file", parse: somePath, isPath: true, schema: pathSchema };
const directory: ValueType<string> = { ...file, value: "DIR", completes: "directory" };
const keyFiles = { ...file, ...repeated("FILE", "a path", somePath, "files with operators' public keys") };
const packageNames = repeated("PACKAGE", "the name of a package", name, "names of packages");
const mirrors = repeated("HOST[=URL]", "HOST or HOST=URL", requireMirror);
const libp2pPeers = repeated(
  "MULTIADDR",
  "host:port or a multiaddr such as /ip4/10.0.0.1/tcp/7401",
  requirePeer,
  "host:port or a multiaddr",
);
const place = nameLike("1 to 64 of letters, digits, '.', '_' and '-'", /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/);
const nodeName = nameLike("1 to 63 of a-z, 0-9 and '-', a letter or digit at both ends", nodeNamePattern);
const hostPort = {
  value: "ADDRESS",
  parse: address,
  schema: { type: "string", pattern: String.raw`^(\[[0-9a-fA-F:.]+(%[\w.-]+)?\]|[\w.-]+):\d{1,5}$` },
};
const size = {
  value: "SIZE",
  parse: parseSize,
  schema: { anyOf: [{ type: "string" }, { type: "integer", minimum: 2 ** 20 }], examples: ["20Gi"] },
};
const sizeOrZero: ValueType<number> = {
  value: "SIZE",
  parse: (value) => (value === 0 || value === "0" ? 0 : parseSize(value)),
  schema: { anyOf: [size.schema, { const: 0 }] },
};
const tokenOrFile: ValueType<string> = {
  value: "TOKEN|FILE",
  completes: "file",
  parse: text("a join token or a path", (value) => value.length > 0 && value.length <= 16_384 && !value.includes("\0")),
  schema: { type: "string", minLength: 1, maxLength: 16_384 },
};
const version = {
  value: "VERSION",
  parse: text(
    "a version such as 1.10.2, at most 64 characters",
    (value) => /^v?\d{1,9}(?:\.\d{1,9}){0,3}(?:[-+][\w.+-]*)?$/.test(value) && value.length <= 64,
  ),
  schema: { type: "string", minLength: 1, maxLength: 64, examples: ["1.10.2"] },
};

export const settings: Settings = {
  dataDir: setting(
    "data-dir",
    directory,
    `the node's directory (default: $${dataDirectoryVariable}, else ${defaultDataDirectory})`,
  ),
  bootstrap: setting("bootstrap", toggle, "create a new cluster with this node"),
  join: setting("join", tokenOrFile, "join a cluster with a token, or a file that contains one"),
  bootstrapExpect: setting(
    "bootstrap-expect",
    count(1, 64),
    "create a cluster once N nodes, including this one, are up",
  ),
  seeds: setting(
    "seed",
    repeated("[ID@]HOST:PORT", "host:port, or a node id, @ and host:port", parseSeed),
    "a node to contact at startup; repeatable",
  ),
  discover: setting(
    "discover",
    repeated("SOURCE", "mdns, dns:name:port or dns:_service._tcp.name", requireSource),
    "look for other nodes: mdns, dns:NAME:PORT or dns:_SERVICE._tcp.NAME; repeatable",
  ),
  libp2pListen: setting("libp2p-listen", hostPort, "enable DHT discovery, with libp2p listening on this address"),
  libp2pPeers: setting("libp2p-peer", libp2pPeers, "a bootstrap peer of the DHT; repeatable"),
  expectPeers: setting(
    "expect-peers",
    file,
    "with --bootstrap-expect: the N nodes, a line each: node id and, unless they find each other, host:port",
  ),
  expectSecret: setting(
    "expect-secret",
    file,
    "with --bootstrap-expect: a file with the same secret on all of them, 16 bytes or more",
  ),
  operatorKeys: setting(
    "operator-key",
    keyFiles,
    "an operator's public key, for a new cluster that requires operator signatures; repeatable",
  ),
  topology: setting(
    "topology",
    { value: "NAME", parse: name },
    "the topology of a new cluster, or its package (default: as many masters as the strategy has voters)",
  ),
  topologyPackages: setting(
    "topology-package",
    packageNames,
    "a topology package that this node may load when the cluster switches to it; repeatable",
  ),
  minNodes: setting("min-nodes", count(1, 1024), "the minimum number of nodes, if the topology does not fix it"),
  strategy: setting(
    "strategy",
    { value: "NAME|FILE", completes: "file", parse: parseStrategySetting },
    "timings and number of voters: homelab, solo, datacenter or a file (default: homelab)",
  ),
  autopilot: setting(
    "autopilot",
    { value: "NAME=VALUE,…", parse: parseAutopilotSetting },
    "overrides of the strategy's autopilot, such as minQuorum=3,upgradeMigration=false",
  ),
  listen: setting("listen", hostPort, `where peers connect (default: ${defaultListen}; port 0 for any)`),
  interface: setting(
    "interface",
    { ...nameLike("the name of a link other than lo, such as eth0", /^(?!lo$)\w[\w.-]{0,14}$/), value: "LINK" },
    "listen at this link's IPv4 address and follow it when it changes; --listen 0.0.0.0:PORT chooses the port",
  ),
  advertise: setting("advertise", hostPort, "the address that peers connect to (default: the listen address)"),
  dialBack: setting(
    "dial-back",
    choice("on|off", ["on", "off"], [true, false]),
    "join only if the cluster can connect to this node (default: on; with up, off for workers and observers)",
  ),
  publicAddress: setting(
    "public-address",
    { value: "ADDRESS", parse: parsePublicAddress, schema: { type: "string", examples: ["203.0.113.11", "none"] } },
    "the IPv4 address at which visitors reach this machine, also behind one-to-one NAT; none if they cannot (default: the peers' address, unless another node has one)",
  ),
  adminListen: setting(
    "admin-listen",
    hostPort,
    `where /metrics and /healthz are served (default: ${defaultAdminListen})`,
  ),
  metricsListen: setting(
    "metrics-listen",
    {
      value: "auto|off|ADDRESS",
      parse: parseMetricsListen,
      schema: { anyOf: [{ enum: ["auto", "off", false] }, hostPort.schema] },
    },
    "where Prometheus scrapes this node as a kubelet (default: auto, which prefers port 10250 of --listen's host)",
  ),
  name: setting(
    "name",
    nodeName,
    "the node's name, unique in the cluster and fixed once it has joined (default: host name and id prefix)",
  ),
  voteOnly: setting(
    "vote-only",
    toggle,
    "for a small third machine: vote, but run no programs, and hold no volumes, images or floating addresses",
  ),
  faces: setting(
    "face",
    { value: "PACKAGE[?SETTING=VALUE]", repeatable: true, parse: parseFaces },
    "an API to serve here, such as kubernetes?listen=127.0.0.1:6443; repeatable",
  ),
  services: setting(
    "service",
    { value: "PACKAGE[?SETTING=VALUE]", repeatable: true, parse: parseServices },
    "an installed package whose service runs in this node; repeatable",
  ),
  faceMemory: setting(
    "face-memory",
    { ...size, parse: parseFaceMemory },
    "restart faces and controllers beyond this memory (default: a quarter of the machine's, from 256Mi to 4Gi)",
  ),
  processes: setting(
    "processes",
    choice("MODE", processModes, [true, false]),
    "let pods start programs that are installed here: on, as an unprivileged user; own-user, also as this node's (default: off)",
  ),
  processIds: setting(
    "process-ids",
    { value: "RANGE", repeatable: true, parse: idRanges },
    "user and group ids below 1000 that programs may also run as, such as 33 or 100-999; repeatable",
  ),
  diskReserve: setting(
    "disk-reserve",
    sizeOrZero,
    "free disk space below which the node takes no pods and evicts those that fill it; 0 turns this off (default: 200Mi, at most a tenth of the disk)",
  ),
  memoryReserve: setting(
    "memory-reserve",
    sizeOrZero,
    "available memory below which the node evicts pods that use more than they request; 0 turns this off (default: 100Mi, at most a tenth of the memory)",
  ),
  containers: setting(
    "containers",
    { value: "MODE", parse: parseContainers, schema: { anyOf: [pathSchema, { const: false }] } },
    "container runtime: auto, off or the path of a CRI socket (default: auto, which looks for a socket when run as root on a non-loopback address)",
  ),
  containerLogs: setting(
    "container-logs",
    { value: "DIR", parse: parseContainerLogs, schema: pathSchema, completes: "directory" },
    "directory that gets pods/ and containers/ for log collectors; private keeps logs in the data directory (default: /var/log)",
  ),
  podNetwork: setting(
    "pod-network",
    choice("MODE", podNetworkModes, [false]),
    "how pod traffic is routed between nodes (default: wireguard wherever the machines have it, else auto)",
  ),
  podRange: setting(
    "pod-range",
    { value: "CIDR", parse: parsePodRange, schema: { type: "string", examples: ["10.244.0.0/16"] } },
    "network for pod addresses (default: 10.244.0.0/16)",
  ),
  cniConfigDir: setting(
    "cni-config-dir",
    directory,
    "directory for the CNI configuration (default: the one that the runtime reports)",
  ),
  kubeletDir: setting(
    "kubelet-dir",
    directory,
    "directory in which CSI drivers and device plugins register (default: /var/lib/kubelet)",
  ),
  standbyDir: setting(
    "standby-dir",
    directory,
    "directory on a Btrfs file system for the pools of new standby volumes (default: files in the data directory)",
  ),
  standbyRate: setting(
    "standby-rate",
    size,
    "bytes per second that this node sends, and receives, for standby copies (default: 50Mi)",
  ),
  resolvConf: setting(
    "resolv-conf",
    file,
    "resolver configuration with the upstream servers of cluster DNS (default: the host's)",
  ),
  loadBalancer: setting(
    "load-balancer",
    choice("MODE", ["on", "off"] as const, [true, false]),
    "off leaves LoadBalancer Services to MetalLB or kube-vip; set for the whole cluster at each start (default: as it is, at first on)",
  ),
  addressInterface: setting(
    "address-interface",
    nameLike("the name of a link, or none", /^\w[\w.-]{0,14}$/),
    "the link for floating addresses; none to hold none, lo if the hook routes them (default: the link in their subnet)",
  ),
  addressHook: setting(
    "address-hook",
    file,
    "a program to run as FILE acquire|release ADDRESS LINK when a floating address comes or goes",
  ),
  rebootCommand: setting(
    "reboot-command",
    file,
    "a program that reboots this machine for revoada reboot (default: systemctl reboot, in a service of root)",
  ),
  registry: setting(
    "registry",
    repeated("ADDRESS", "host:port", address),
    "serve the container registry here: HTTP on loopback, HTTPS elsewhere; repeatable",
  ),
  registryMirrors: setting(
    "registry-mirror",
    { ...mirrors, parse: (value) => (mirrors.parse(value).join() === "none" ? [] : mirrors.parse(value)) },
    "an upstream registry to pull through, or none; repeatable",
  ),
  contentQuota: setting("content-quota", size, "disk space for blobs and images (default: 20Gi)"),
  contentUploadLimit: setting(
    "content-upload-limit",
    size,
    "bytes per second that this node sends to fetching peers (default: no limit)",
  ),
  zone: setting("zone", place, "the node's zone, for placement (default: the previous value, else default)"),
  rack: setting("rack", place, "the node's rack, for rack-aware placement (default: the previous value, else none)"),
  upgradeVersion: setting(
    "upgrade-version",
    version,
    "the version that upgrade migration compares (default: the version of revoada)",
  ),
  historyRevisions: setting(
    "history-revisions",
    count(1, 1e9),
    `how many revisions of the catalog's history are kept at least (default: ${defaultHistoryLimits.keepRevisions})`,
  ),
  historySeconds: setting(
    "history-seconds",
    count(1, 31_536_000),
    `how long the catalog's history is kept at least (default: ${defaultHistoryLimits.keepMs / 1000})`,
  ),
  historySize: setting(
    "history-size",
    size,
    `how much of the catalog's history is kept at most, whatever its age (default: ${defaultHistoryLimits.maxBytes / 2 ** 20}Mi)`,
  ),
  eventSeconds: setting(
    "event-seconds",
    count(1, 31_536_000),
    `how long an Event is kept after it last happened; the same on all nodes (default: ${retentionDefaults.eventMs / 1000}; at most a year)`,
  ),
  incidentKeep: setting(
    "incident-keep",
    count(1, retentionDefaults.incidents),
    `how many incidents are kept; the same on all nodes (default and maximum: ${retentionDefaults.incidents})`,
  ),
  stateCheckSeconds: setting(
    "state-check-seconds",
    count(1, 604_800),
    `how often replicas compare state hashes while this node leads (default: ${defaultStateCheckSeconds})`,
  ),
  snapshotKeep: setting(
    "snapshot-keep",
    count(0, 1000),
    `how many automatic snapshots a voter keeps in its data directory; 0 saves none (default: ${snapshotDefaults.keep})`,
  ),
  snapshotSeconds: setting(
    "snapshot-seconds",
    count(1, 604_800),
    `the time between automatic snapshots (default: ${snapshotDefaults.intervalMs / 1000})`,
  ),
  audit: setting(
    "audit",
    choice("SINK", ["none", "ring", "file"]),
    "where calls are recorded: file, in the data directory; ring, in memory (default: file)",
  ),
  auditSize: setting(
    "audit-size",
    size,
    "how much of the audit log is kept (default: 64Mi of files, or a ring of 1Mi)",
  ),
  leaseReads: setting(
    "lease-reads",
    toggle,
    "while this node leads, serve reads without a heartbeat round; relies on the clock rates of the masters",
  ),
  chainArchiveDir: setting(
    "chain-archive-dir",
    directory,
    "archive old chain blocks here and drop them from the replicas (default: off)",
  ),
  chainKeepBlocks: setting(
    "chain-keep-blocks",
    count(16, 1e9),
    `how many sealed blocks to keep when archiving (default: ${defaultKeepBlocks})`,
  ),
  logLevel: setting("log-level", choice("LEVEL", logLevels), "the minimum level of log messages"),
};

export const dataDirectoryFlag: FlagSpec = settings.dataDir.flag;

export type SettingName = keyof Settings;

/** The settings that the founder commits for the whole cluster. */
export const foundingSettings: readonly SettingName[] = [
  "topology",
  "minNodes",
  "strategy",
  "autopilot",
  "operatorKeys",
];

/** The parsed type of a setting. */
export type SettingValue<Name extends SettingName> = ReturnType<Settings[Name]["parse"]>;

/** The variable of a setting: `REVOADA_ADMIN_LISTEN` for `adminListen`. */
export function variableOf(key: SettingName): string {
  return `REVOADA_${settings[key].flag.name.replaceAll("-", "_").toUpperCase()}`;
}
