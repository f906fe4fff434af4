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
