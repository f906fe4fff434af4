/** The reasons of a terminated container that say that its program has not failed. */
export const interruptionReasons = {
  /** Its node has stopped it, as for a shutdown. */
  stopped: "Interrupted",
  sessionEnded: "SessionEnded",
  dependencyLost: "DependencyLost",
  /** The runtime has its record, but did not see it end, as after a power cut. Kubelet has the same word. */
  lost: "Unknown",
  /** The runtime has no record of it. */
  forgotten: "ContainerStatusUnknown",
} as const;

/** Whether a container with this reason has ended for a cause outside its program. */
export function isInterruption(reason: string | undefined): boolean {
  return Object.values(interruptionReasons).some((one) => one === reason);
}
