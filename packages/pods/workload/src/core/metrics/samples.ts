import type { MachineUsage } from "../../contract/pod-usage.ts";

/** What is not measured is undefined, never 0. */
export type Readings<Name extends string> = { readonly [Key in Name]?: number | undefined };

/** Memory is in bytes. A limit of 0 means none, as in cAdvisor. */
export type Usage = Readings<
  | "cpuSeconds"
  | "userSeconds"
  | "systemSeconds"
  | "periods"
  | "throttledPeriods"
  | "throttledSeconds"
  | "quotaMicroseconds"
  | "periodMicroseconds"
  | "shares"
  | "memory"
  | "workingSet"
  | "rss"
  | "cache"
  | "swap"
  | "peakMemory"
  | "memoryLimit"
  | "memoryKills"
  | "pageFaults"
  | "majorPageFaults"
  | "processes"
  | "threads"
>;

export interface DiskTraffic extends Readings<"reads" | "writes" | "readBytes" | "writtenBytes"> {
  readonly device: string;
}

export type Traffic = Readings<"bytes" | "packets" | "errors" | "dropped">;

export interface InterfaceTraffic {
  readonly name: string;
  readonly receive: Traffic;
  readonly transmit: Traffic;
}

/** Named as in kubelet's summary. */
export type FileSystemSample = Readings<
  "capacityBytes" | "availableBytes" | "usedBytes" | "inodes" | "inodesFree" | "inodesUsed"
>;

export interface ContainerSample {
  readonly name: string;
  /** Differs between the runs of a container. */
  readonly runId: string;
  readonly group: string;
  readonly image: string;
  readonly startedMs: number;
  readonly usage: Usage;
  readonly disks: readonly DiskTraffic[];
}

export interface PodSample {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly startedMs: number;
  readonly usage: Usage;
  /** The running ones. */
  readonly containers: readonly ContainerSample[];
  /** Empty for a pod on the node's network. */
  readonly interfaces: readonly InterfaceTraffic[];
}

/** The counters of a machine and its running pods at one time. */
export interface NodeSample {
  readonly timeMs: number;
  readonly monotonicMs: number;
  readonly bootMs: number;
  readonly machine: MachineUsage;
  readonly usage: Usage;
  readonly disks: readonly DiskTraffic[];
  readonly interfaces: readonly InterfaceTraffic[];
  readonly defaultInterface: string | undefined;
  readonly pods: readonly PodSample[];
  /** True if a runtime did not answer. */
  readonly isPartial: boolean;
}

/** The space on a node's disks, which is measured less often. */
export interface SpaceSample {
  readonly node: { readonly device: string; readonly space: FileSystemSample } | undefined;
  readonly images: SpaceSample["node"];
  /** The writable layers, by `UID/CONTAINER`. */
  readonly layers: ReadonlyMap<string, FileSystemSample>;
}

/** A PersistentVolumeClaim that a pod has mounted. */
export interface ClaimSample {
  readonly pod: string;
  readonly volume: string;
  readonly namespace: string;
  readonly name: string;
  readonly space: FileSystemSample;
}

export function per(value: number | undefined, divisor: number): number | undefined {
  return value === undefined ? undefined : value / divisor;
}
