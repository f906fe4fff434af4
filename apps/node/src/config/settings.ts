import { defaultHistoryLimits, defaultKeepBlocks } from "@revoada/formation/defaults";
import { parseSeed } from "@revoada/discovery";
import { defaultListen, defaultStateCheckSeconds, isNodeName } from "@revoada/host/client";
import type { FlagSpec } from "../cli/command.ts";
import { parseFaces } from "./face-setting.ts";
import { logLevels, type NodeConfig, podNetworkModes, processModes } from "./node-config.ts";
import {
  address,
  idRanges,
  integer,
  list,
  name,
  oneOf,
  parseAutopilotSetting,
  parseContainers,
  parsePodRange,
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

/** A setting's flag and parser. */
export interface Setting<T> {
  readonly flag: FlagSpec;
  /** Throws {@link UnfitSetting}. Texts come from flags and variables, anything from files. */
  readonly parse: (value: unknown) => T;
  /** Paths in a configuration file are relative to that file. */
  readonly isPath?: boolean;
}

export const defaultAdminListen = "127.0.0.1:0";
export const defaultDataDirectory = "./revoada-data";
export const dataDirectoryVariable = "REVOADA_DATA_DIR";

export const dataDirectoryFlag: FlagSpec = {
  name: "data-dir",
  value: "DIR",
  summary: `the node's directory (default: $${dataDirectoryVariable}, else ${defaultDataDirectory})`,
  completes: "directory",
};

/** Every setting of a daemon, by the name that it has in files. */
export type Settings = {
  readonly [Name in keyof NodeConfig]-?: Setting<
    Name extends "strategy" ? ReturnType<typeof parseStrategySetting> : NonNullable<NodeConfig[Name]>
  >;
};

const parsePlace = text("1 to 64 of letters, digits, '.', '_' and '-'", (value) =>
  /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/.test(value),
);

export const settings: Settings = {
  dataDir: { flag: dataDirectoryFlag, parse: somePath, isPath: true },
  bootstrap: { flag: { name: "bootstrap", summary: "create a new cluster with this node" }, parse: parseSwitch },
  join: {
    flag: {
      name: "join",
      value: "TOKEN|FILE",
      summary: "join a cluster with a token, or a file that contains one",
      completes: "file",
    },
    parse: text(
      "a join token or a path",
      (value) => value.length > 0 && value.length <= 16_384 && !value.includes("\0"),
    ),
  },
  bootstrapExpect: {
    flag: {
      name: "bootstrap-expect",
      value: "N",
      summary: "create a cluster once N nodes, including this one, are up",
    },
    parse: integer(1, 64),
  },
  seeds: {
    flag: {
      name: "seed",
      value: "[ID@]HOST:PORT",
      summary: "a node to contact at startup; repeatable",
      repeatable: true,
    },
    parse: list("host:port, or a node id, @ and host:port", (value) => void parseSeed(value)),
  },
  discover: {
    flag: {
      name: "discover",
      value: "SOURCE",
      summary: "look for other nodes: mdns, dns:NAME:PORT or dns:_SERVICE._tcp.NAME; repeatable",
      repeatable: true,
    },
    parse: list("mdns, dns:name:port or dns:_service._tcp.name", requireSource),
  },
  libp2pListen: {
    flag: {
      name: "libp2p-listen",
      value: "ADDRESS",
      summary: "enable DHT discovery, with libp2p listening on this address",
    },
    parse: address,
  },
  libp2pPeers: {
    flag: {
      name: "libp2p-peer",
      value: "MULTIADDR",
      summary: "a bootstrap peer of the DHT; repeatable",
      repeatable: true,
    },
    parse: list("host:port or a multiaddr such as /ip4/10.0.0.1/tcp/7401", requirePeer),
  },
  expectPeers: {
    flag: {
      name: "expect-peers",
      value: "FILE",
      summary: "with --bootstrap-expect: the N nodes, a line each: node id and, unless they find each other, host:port",
      completes: "file",
    },
    parse: somePath,
    isPath: true,
  },
  expectSecret: {
    flag: {
      name: "expect-secret",
      value: "FILE",
      summary: "with --bootstrap-expect: a file with the same secret on all of them, 16 bytes or more",
      completes: "file",
    },
    parse: somePath,
    isPath: true,
  },
  operatorKeys: {
    flag: {
      name: "operator-key",
      value: "FILE",
      summary: "an operator's public key, for a new cluster that requires operator signatures; repeatable",
      repeatable: true,
      completes: "file",
    },
    parse: list("a path", (value) => void somePath(value)),
    isPath: true,
  },
  topology: {
    flag: {
      name: "topology",
      value: "NAME",
      summary: "the topology of a new cluster, or its package (default: as many masters as the strategy has voters)",
    },
    parse: name,
  },
  topologyPackages: {
    flag: {
      name: "topology-package",
      value: "PACKAGE",
      summary: "a topology package that this node may load when the cluster switches to it; repeatable",
      repeatable: true,
    },
    parse: list("the name of a package", (value) => void name(value)),
  },
  minNodes: {
    flag: {
      name: "min-nodes",
      value: "N",
      summary: "the minimum number of nodes, if the topology does not fix it",
    },
    parse: integer(1, 1024),
  },
  strategy: {
    flag: {
      name: "strategy",
      value: "NAME|FILE",
      summary: "timings and number of voters: homelab, solo, datacenter or a file (default: homelab)",
      completes: "file",
    },
    parse: parseStrategySetting,
  },
  autopilot: {
    flag: {
      name: "autopilot",
      value: "NAME=VALUE,…",
      summary: "overrides of the strategy's autopilot, such as minQuorum=3,upgradeMigration=false",
    },
    parse: parseAutopilotSetting,
  },
  listen: {
    flag: {
      name: "listen",
      value: "ADDRESS",
      summary: `where peers connect (default: ${defaultListen}; port 0 for any)`,
    },
    parse: address,
  },
  advertise: {
    flag: {
      name: "advertise",
      value: "ADDRESS",
      summary: "the address that peers connect to (default: the listen address)",
    },
    parse: address,
  },
  faceListen: {
    flag: {
      name: "face-listen",
      value: "ADDRESS",
      summary: "where the face's own API listens, for faces that have one",
    },
    parse: address,
  },
  adminListen: {
    flag: {
      name: "admin-listen",
      value: "ADDRESS",
      summary: `where /metrics and /healthz are served (default: ${defaultAdminListen})`,
    },
    parse: address,
  },
  name: {
    flag: {
      name: "name",
      value: "NAME",
      summary: "the node's name, unique in the cluster and fixed once it has joined (default: host name and id prefix)",
    },
    parse: text("1 to 63 of a-z, 0-9 and '-', a letter or digit at both ends", isNodeName),
  },
  faces: {
    flag: {
      name: "face",
      value: "PACKAGE[?SETTING=VALUE]",
      summary: "an API to serve here, such as kubernetes?listen=127.0.0.1:6443; repeatable",
      repeatable: true,
    },
    parse: parseFaces,
  },
  faceMemory: {
    flag: {
      name: "face-memory",
      value: "SIZE",
      summary:
        "restart faces and controllers beyond this memory (default: a quarter of the machine's, from 256Mi to 4Gi)",
    },
    parse: parseFaceMemory,
  },
  processes: {
    flag: {
      name: "processes",
      value: "MODE",
      summary:
        "let pods start programs that are installed here: on, as an unprivileged user; own-user, also as this node's (default: off)",
      choices: processModes,
    },
    parse: oneOf(processModes),
  },
  processIds: {
    flag: {
      name: "process-ids",
      value: "RANGE",
      summary: "user and group ids below 1000 that programs may also run as, such as 33 or 100-999; repeatable",
      repeatable: true,
    },
    parse: idRanges,
  },
  diskReserve: {
    flag: {
      name: "disk-reserve",
      value: "SIZE",
      summary:
        "free disk space below which the node takes no pods and evicts those that fill it; 0 turns this off (default: 200Mi, at most a tenth of the disk)",
    },
    parse: (value) => (value === 0 || value === "0" ? 0 : parseSize(value)),
  },
  memoryReserve: {
    flag: {
      name: "memory-reserve",
      value: "SIZE",
      summary:
        "available memory below which the node evicts pods that use more than they request; 0 turns this off (default: 100Mi, at most a tenth of the memory)",
    },
    parse: (value) => (value === 0 || value === "0" ? 0 : parseSize(value)),
  },
  containers: {
    flag: {
      name: "containers",
      value: "MODE",
      summary:
        "container runtime: auto, off or the path of a CRI socket (default: auto, which looks for a socket when run as root on a non-loopback address)",
    },
    parse: parseContainers,
  },
  podNetwork: {
    flag: {
      name: "pod-network",
      value: "MODE",
      summary: "how pod traffic is routed between nodes (default: auto)",
      choices: podNetworkModes,
    },
    parse: oneOf(podNetworkModes),
  },
  podRange: {
    flag: { name: "pod-range", value: "CIDR", summary: "network for pod addresses (default: 10.244.0.0/16)" },
    parse: parsePodRange,
  },
  cniConfigDir: {
    flag: {
      name: "cni-config-dir",
      value: "DIR",
      summary: "directory for the CNI configuration (default: the one that the runtime reports)",
      completes: "directory",
    },
    parse: somePath,
    isPath: true,
  },
  resolvConf: {
    flag: {
      name: "resolv-conf",
      value: "FILE",
      summary: "resolver configuration with the upstream servers of cluster DNS (default: the host's)",
      completes: "file",
    },
    parse: somePath,
    isPath: true,
  },
  registry: {
    flag: {
      name: "registry",
      value: "ADDRESS",
      summary: "serve the container registry here: HTTP on loopback, HTTPS elsewhere; repeatable",
      repeatable: true,
    },
    parse: list("host:port", address),
  },
  registryMirrors: {
    flag: {
      name: "registry-mirror",
      value: "HOST[=URL]",
      summary: "an upstream registry to pull through; repeatable",
      repeatable: true,
    },
    parse: list("HOST or HOST=URL", requireMirror),
  },
  contentQuota: {
    flag: { name: "content-quota", value: "SIZE", summary: "disk space for blobs and images (default: 20Gi)" },
    parse: parseSize,
  },
  contentUploadLimit: {
    flag: {
      name: "content-upload-limit",
      value: "SIZE",
      summary: "bytes per second that this node sends to fetching peers (default: no limit)",
    },
    parse: parseSize,
  },
  zone: {
    flag: {
      name: "zone",
      value: "NAME",
      summary: "the node's zone, for placement (default: the previous value, else default)",
    },
    parse: parsePlace,
  },
  rack: {
    flag: {
      name: "rack",
      value: "NAME",
      summary: "the node's rack, for rack-aware placement (default: the previous value, else none)",
    },
    parse: parsePlace,
  },
  upgradeVersion: {
    flag: {
      name: "upgrade-version",
      value: "VERSION",
      summary: "the version that upgrade migration compares (default: the version of revoada)",
    },
    parse: text(
      "a version such as 1.10.2, at most 64 characters",
      (value) => /^v?\d{1,9}(?:\.\d{1,9}){0,3}(?:[-+][\w.+-]*)?$/.test(value) && value.length <= 64,
    ),
  },
  historyRevisions: {
    flag: {
      name: "history-revisions",
      value: "N",
      summary: `how many revisions of the catalog's history are kept at least (default: ${defaultHistoryLimits.keepRevisions})`,
    },
    parse: integer(1, 1e9),
  },
  historySeconds: {
    flag: {
      name: "history-seconds",
      value: "N",
      summary: `how long the catalog's history is kept at least (default: ${defaultHistoryLimits.keepMs / 1000})`,
    },
    parse: integer(1, 31_536_000),
  },
  stateCheckSeconds: {
    flag: {
      name: "state-check-seconds",
      value: "N",
      summary: `how often replicas compare state hashes while this node leads (default: ${defaultStateCheckSeconds})`,
    },
    parse: integer(1, 604_800),
  },
  leaseReads: {
    flag: {
      name: "lease-reads",
      summary: "while this node leads, serve reads without a heartbeat round; relies on the clock rates of the masters",
    },
    parse: parseSwitch,
  },
  chainArchiveDir: {
    flag: {
      name: "chain-archive-dir",
      value: "DIR",
      summary: "archive old chain blocks here and drop them from the replicas (default: off)",
      completes: "directory",
    },
    parse: somePath,
    isPath: true,
  },
  chainKeepBlocks: {
    flag: {
      name: "chain-keep-blocks",
      value: "N",
      summary: `how many sealed blocks to keep when archiving (default: ${defaultKeepBlocks})`,
    },
    parse: integer(16, 1e9),
  },
  logLevel: {
    flag: { name: "log-level", value: "LEVEL", summary: "the minimum level of log messages", choices: logLevels },
    parse: oneOf(logLevels),
  },
};

export type SettingName = keyof Settings;

/** The parsed type of a setting. */
export type SettingValue<Name extends SettingName> = ReturnType<Settings[Name]["parse"]>;

/** The variable of a setting: `REVOADA_ADMIN_LISTEN` for `adminListen`. */
export function variableOf(setting: SettingName): string {
  return `REVOADA_${settings[setting].flag.name.replaceAll("-", "_").toUpperCase()}`;
}
