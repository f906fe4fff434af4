/** The scheduler counts requests, and most pods at home have none. This counts what they use. */
import { demandOf } from "@revoada/workload/internal/controller";
import type { Move } from "./moves.ts";
import type { Obstacle } from "./outages.ts";
import { idsOf } from "./program.ts";
import type { World } from "./world.ts";

const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)}Mi`;

/** The moves whose replacement would find too little memory, by the uid of the former pod. */
export function memoryShortages({ baseline, unknowns }: World, moves: readonly Move[]): ReadonlyMap<string, Obstacle> {
  const { usage } = baseline.snapshot;
  const measured = ({ node, uid }: Move): number | undefined => usage?.get(node)?.pods.get(uid);
  const bytesOf = (move: Move): number => measured(move) ?? demandOf(move.pod).resources.get("memory") ?? 0;
  const shortages = new Map<string, Obstacle>();
  for (const [target, arriving] of Map.groupBy(moves, ({ replacement }) => replacement?.node)) {
    if (target === undefined) continue;
    for (const move of arriving)
      if (measured(move) === undefined) unknowns.assume(`how much memory some pods on ${move.node} use`);
    let freeBytes = usage?.get(target)?.availableBytes;
    if (freeBytes === undefined) {
      unknowns.doubt(`how much memory is free on ${target}`, arriving.flatMap(idsOf));
      continue;
    }
    for (const preempted of moves) if (preempted.node === target) freeBytes += measured(preempted) ?? 0;
    // A node that runs short evicts the largest first.
    for (const move of arriving.toSorted((one, other) => bytesOf(one) - bytesOf(other))) {
      const bytes = bytesOf(move);
      if (bytes <= freeBytes) freeBytes -= bytes;
      else
        shortages.set(move.uid, {
          reason: "memory",
          cause: `it uses ${mebibytes(bytes)} of memory, and would go to node ${target}, which has ${mebibytes(freeBytes)} free for it`,
          remedy: `add memory, or let it and the programs on ${target} request what they use, so that the scheduler looks for room`,
        });
    }
  }
  return shortages;
}
