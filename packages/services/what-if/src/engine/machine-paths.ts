/** The files and devices that programs take from their machine. The scheduler knows nothing of them, and would start a pod without. */
import { type MachinePath, machinePathsOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { PlacedPod } from "./baseline.ts";
import type { Obstacle, Outages } from "./outages.ts";
import { idsOf, type Program } from "./program.ts";
import type { World } from "./world.ts";

/** It names no machine, so that an acceptance follows a pod on a directory that all machines mount. */
function idOf({ metadata: { namespace = "default" } }: Pod, { path }: MachinePath): string {
  return `path/${namespace}${path}`;
}

export function pathIdsOf(pod: Pod): readonly string[] {
  return machinePathsOf(pod.spec).map((one) => idOf(pod, one));
}

function obstacleOf({ type }: MachinePath, node: string): Obstacle {
  if (type === "device")
    return {
      reason: "device",
      cause: `it is a device of node ${node}`,
      remedy: "if another machine has the same device, let the program run there too, and accept this risk",
    };
  return {
    reason: "host-path",
    cause: `its files are only on node ${node}`,
    remedy: "move the files to a claim with a standby copy; if all machines mount this directory, accept this risk",
  };
}

/** Records that a program would lose what it takes from this node. */
export function recordHostPathOutage(
  outages: Outages,
  user: { readonly pod: Pod; readonly node: string; readonly affects: readonly string[] },
  paths: readonly MachinePath[] = machinePathsOf(user.pod.spec),
): void {
  for (const one of paths) {
    const thing = { id: idOf(user.pod, one), subject: `${one.type === "device" ? "device" : "hostPath"} ${one.path}` };
    outages.add("volume", thing, obstacleOf(one, user.node), user.affects);
  }
}

export function recordHostPathAssumption(
  { unknowns }: World,
  { path }: MachinePath,
  program: Program,
  affects: readonly string[],
): void {
  unknowns.doubt(
    `whether ${path} is the same on all machines of ${program.subject}: a hostPath is not copied`,
    affects,
  );
}

/** Files that another replica reads on its own machine are there too, though perhaps not the same. */
function isReadElsewhere(world: World, { program }: PlacedPod, { path, isWritten }: MachinePath): boolean {
  const reads = (other: PlacedPod): boolean =>
    other.program.id === program.id &&
    world.isServing(other.pod) &&
    machinePathsOf(other.pod.spec).some((one) => one.path === path);
  return !isWritten && world.baseline.pods.values().some(reads);
}

/** `missed` are the pods of the lost machines, without those that only served their own. */
export function forecastPaths(world: World, missed: readonly PlacedPod[], outages: Outages): void {
  for (const placed of missed) {
    const affects = idsOf(placed);
    for (const path of machinePathsOf(placed.pod.spec)) {
      if (isReadElsewhere(world, placed, path)) recordHostPathAssumption(world, path, placed.program, affects);
      else recordHostPathOutage(outages, { ...placed, affects }, [path]);
    }
  }
}
