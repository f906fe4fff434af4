import type { AutopilotStrategy } from "@revoada/fabric";
import type { FaceSetting } from "./face-setting.ts";
import type { ServiceSetting } from "./service-setting.ts";

/** How traffic between pods crosses nodes. */
export const podNetworkModes = ["auto", "direct", "vxlan", "wireguard", "off"] as const;

/**
 * Whether pods may start programs that are installed on this node. `own-user`: also as the user of the node, who can read its key and every Secret.
 */
export const processModes = ["off", "on", "own-user"] as const;

export type ProcessMode = (typeof processModes)[number];

/** Log levels, from most to least verbose. */
export const logLevels = ["debug", "info", "warn", "error", "silent"] as const;

export type LogLevel = (typeof logLevels)[number];

/** A value from a file, with its position, such as `revoada.yaml:3:9`. */
export interface FileValue {
  readonly value: unknown;
  readonly source: string;
  /** The position of a nested field, or of its nearest existing ancestor. */
  readonly placeOf: (path: readonly string[]) => string;
}

/** A daemon's settings. Absent ones default to the values in the data directory. */
export interface NodeConfig {
  readonly dataDir: string;
  readonly bootstrap: boolean;
  readonly join?: string;
  readonly bootstrapExpect?: number;
  readonly seeds?: readonly string[];
  readonly discover?: readonly string[];
  readonly libp2pListen?: string;
  readonly libp2pPeers?: readonly string[];
  readonly expectPeers?: string;
  readonly expectSecret?: string;
  readonly operatorKeys?: readonly string[];
  readonly topology?: string;
  readonly topologyPackages?: readonly string[];
  readonly minNodes?: number;
  /** A name, a path, or an inline strategy with its position. */
  readonly strategy?: string | FileValue;
  /** Overrides of the strategy's autopilot. */
  readonly autopilot?: AutopilotStrategy;
  readonly listen?: string;
  /** The link whose IPv4 address the node follows. */
  readonly interface?: string;
  readonly advertise?: string;
  readonly dialBack?: "on" | "off";
  /** An IPv4 address, or `none`. */
  readonly publicAddress?: string;
  readonly adminListen: string;
  readonly metricsListen?: string;
  readonly name?: string;
  /** Implies `containers`, `processes`, `podNetwork` and `addressInterface`. */
  readonly voteOnly?: boolean;
  readonly faces?: readonly FaceSetting[];
  readonly services?: readonly ServiceSetting[];
  /** Default: `off`. */
  readonly processes?: ProcessMode;
  readonly diskReserve?: number;
  readonly memoryReserve?: number;
  readonly faceMemory?: number;
  /** Further user and group ids that programs may run as, each as `FROM-TO`. */
  readonly processIds?: readonly string[];
  readonly containers?: string;
  readonly podNetwork?: (typeof podNetworkModes)[number];
  readonly podRange?: string;
  readonly containerLogs?: string;
  readonly cniConfigDir?: string;
  readonly kubeletDir?: string;
  readonly standbyDir?: string;
  readonly standbyRate?: number;
  readonly resolvConf?: string;
  readonly loadBalancer?: "on" | "off";
  readonly addressInterface?: string;
  readonly addressHook?: string;
  readonly rebootCommand?: string;
  readonly registry?: readonly string[];
  readonly registryMirrors?: readonly string[];
  readonly contentQuota?: number;
  readonly contentUploadLimit?: number;
  readonly zone?: string;
  readonly rack?: string;
  readonly upgradeVersion?: string;
  readonly historyRevisions?: number;
  readonly historySeconds?: number;
  readonly historySize?: number;
  readonly eventSeconds?: number;
  readonly incidentKeep?: number;
  readonly stateCheckSeconds?: number;
  readonly snapshotKeep?: number;
  readonly snapshotSeconds?: number;
  readonly audit?: "none" | "ring" | "file";
  readonly auditSize?: number;
  readonly leaseReads?: boolean;
  readonly chainArchiveDir?: string;
  readonly chainKeepBlocks?: number;
  readonly logLevel: LogLevel;
}
