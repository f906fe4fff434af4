import type { ClusterMember } from "../core/engine/cluster-view.ts";

/** Longer than the repair of a deleted bridge, route or rule. */
const firstWaitMs = 30_000;
const maxWaitMs = 16 * 60_000;
const memoryMs = 60 * 60_000;

/** Decides how long pods stay on a node whose pod network fails. Each move doubles the wait for the next, since the fault may follow the pods. */
export class NetworkFaults {
  readonly #faults = new Map<string, { readonly sinceMs: number; readonly waitMs: number }>();
  /** When the faults of the last hour had lasted long enough for a move. */
  #movesMs: readonly number[] = [];

  /** The wait for each node that has a fault now. Call after every change. */
  update(members: ReadonlyMap<string, ClusterMember>, nowMs: number): ReadonlyMap<string, number> {
    const dueOf = ({ sinceMs, waitMs }: { sinceMs: number; waitMs: number }): number => sinceMs + waitMs;
    const isRecent = (atMs: number): boolean => atMs <= nowMs && nowMs - atMs < memoryMs;
    for (const [name, fault] of this.#faults) {
      if (members.get(name)?.networkFault !== undefined) continue;
      this.#faults.delete(name);
      this.#movesMs = [...this.#movesMs, dueOf(fault)].filter(isRecent);
    }
    for (const { name, networkFault } of members.values()) {
      if (networkFault === undefined || this.#faults.has(name)) continue;
      const moves = [...this.#movesMs, ...this.#faults.values().map(dueOf)].filter(isRecent).length;
      this.#faults.set(name, { sinceMs: nowMs, waitMs: Math.min(firstWaitMs * 2 ** moves, maxWaitMs) });
    }
    return new Map(this.#faults.entries().map(([name, { waitMs }]) => [name, waitMs]));
  }
}
