/** Pairs the pods that a loss takes away with those that have started since. */
import { controllerOf, isPodActive } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { PlacedPod } from "./baseline.ts";
import type { DryRun } from "./dry-run.ts";
import { programOf } from "./program.ts";

/** A pod that runs in place of another. */
export interface Replacement {
  readonly pod: Pod;
  readonly node: string;
  readonly startedMs: number;
}

/** A pod that was lost with its machine, or had to make room. */
export interface Move extends PlacedPod {
  readonly replacement: Replacement | undefined;
}

/** Pods with the same key can stand for each other. */
export function instanceKey(pod: Pod, programId: string): string {
  return controllerOf(pod)?.kind === "StatefulSet" ? `${programId} ${pod.metadata.name}` : programId;
}

export function activePod({ world }: DryRun, uid: string): Pod | undefined {
  const pod = world.index.withUid(uid)?.object as Pod | undefined;
  return pod !== undefined && isPodActive(pod) ? pod : undefined;
}

/** `ending` has the uids of the pods that need no replacement. */
export function movesOf(run: DryRun, ending: ReadonlySet<string>): readonly Move[] {
  const { world } = run;
  const started = [...world.startedMs].flatMap(([uid, startedMs]) => {
    const pod = activePod(run, uid);
    return pod === undefined ? [] : { pod, node: pod.spec.nodeName ?? "", startedMs };
  });
  const free = Map.groupBy(started, ({ pod }) => instanceKey(pod, programOf(pod, world.index).id));
  const take = ({ pod, program }: PlacedPod): Replacement | undefined =>
    free.get(instanceKey(pod, program.id))?.shift();
  const gone = [...world.baseline.pods.values()].filter(
    ({ uid, node }) => !ending.has(uid) && (world.lost.has(node) || activePod(run, uid) === undefined),
  );
  const wasDown = ({ node }: PlacedPod): boolean => !world.lost.has(node) && !world.isAlive(node);
  // The replacements for a machine that was dead already must not pass for those of this loss.
  gone.filter(wasDown).forEach(take);
  return gone.filter((placed) => !wasDown(placed)).map((placed) => ({ ...placed, replacement: take(placed) }));
}
