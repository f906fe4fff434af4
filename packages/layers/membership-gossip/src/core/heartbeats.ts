import type { NodeId } from "@revoada/fabric";
import { limits } from "./limits.ts";
import type { ObserverPlan } from "./observers.ts";

/** The members that get the local node's heartbeats: its observers, and those that asked for them. */
export class Heartbeats {
  readonly #self: NodeId;
  readonly #cadenceMs: number;
  readonly #watchers = new Map<NodeId, number>();
  readonly #toldMs = new Map<NodeId, number>();
  #sequence = 0;

  constructor(self: NodeId, cadenceMs: number) {
    this.#self = self;
    this.#cadenceMs = cadenceMs;
  }

  nextSequence(): number {
    this.#sequence += 1;
    return this.#sequence;
  }

  audience(plan: ObserverPlan, nowMs: number): ReadonlySet<NodeId> {
    const audience = new Set(plan.observersOf(this.#self));
    for (const [watcher, untilMs] of this.#watchers) {
      if (untilMs > nowMs) audience.add(watcher);
      else this.#watchers.delete(watcher);
    }
    return audience;
  }

  /** Records a request for heartbeats. It lasts 100 rounds, and requesters renew it every 10. */
  watchedBy(peer: NodeId, nowMs: number): void {
    if (!this.#watchers.has(peer) && this.#watchers.size >= limits.watchersMax) return;
    this.#watchers.set(peer, nowMs + 100 * this.#cadenceMs);
  }

  /** Limits reminders to a dead node to one in three rounds. */
  mayTell(peer: NodeId, nowMs: number): boolean {
    const lastMs = this.#toldMs.get(peer) ?? Number.NEGATIVE_INFINITY;
    if (nowMs - lastMs < 3 * this.#cadenceMs) return false;
    if (this.#toldMs.size >= limits.membersMax) this.#toldMs.clear();
    this.#toldMs.set(peer, nowMs);
    return true;
  }

  forget(id: NodeId): void {
    this.#watchers.delete(id);
    this.#toldMs.delete(id);
  }
}
