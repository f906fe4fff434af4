/** The resource usage of one pod, as returned by the agent call `statistics`. */
export interface PodUsage {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly containers: readonly {
    readonly name: string;
    /** Since the container started. */
    readonly cpuNanoseconds?: number;
    readonly memoryBytes?: number;
    readonly processes?: number;
  }[];
}

/** The resource usage of a whole machine, as returned by the agent call `machine`. */
export interface MachineUsage {
  readonly cores: number;
  /** Of all cores together, since the boot. */
  readonly cpuNanoseconds: number;
  readonly memoryBytes: number;
  /** Without the caches that the kernel can drop. */
  readonly usedMemoryBytes: number;
  /** Of the file system that holds the volumes of pods. */
  readonly diskBytes?: number | undefined;
  readonly usedDiskBytes?: number | undefined;
  readonly availableDiskBytes?: number | undefined;
  readonly uptimeMs: number;
}
