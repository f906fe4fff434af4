import { availableFromMs, isPodActive } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import type { PodSummary } from "../engine/pod-summaries.ts";
import type { Plan } from "./plan.ts";

/** Changes the count of a key, and removes the key at 0. */
export function addCount<Key>(counts: Map<Key, number>, key: Key, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}

/** Counts the pods of an owner that have each trait, and those that are available. */
export class PodCounts<Trait extends string> implements PodSummary {
  readonly #traitsOf: (pod: Pod) => Readonly<Record<Trait, boolean>>;
  readonly #minReadySeconds: number;
  #counts = new Map<Trait, number>();
  /** The active pods by the time from which they are available. Without `minReadySeconds`, that is 0 or never. */
  #availableFromMs = new Map<number, number>();

  constructor(traitsOf: (pod: Pod) => Readonly<Record<Trait, boolean>>, minReadySeconds = 0) {
    this.#traitsOf = traitsOf;
    this.#minReadySeconds = minReadySeconds;
  }

  of(trait: Trait): number {
    return this.#counts.get(trait) ?? 0;
  }

  /** The pods that are available now. Requeues the plan for when the next one is. */
  available(plan: Plan): number {
    let total = 0;
    for (const [atMs, count] of this.#availableFromMs) {
      if (plan.hasWaited(atMs, this.#minReadySeconds * 1000)) total += count;
    }
    return total;
  }

  /** A copy that also counts these pods. */
  with(pods: Iterable<Pod>): PodCounts<Trait> {
    const copy = new PodCounts(this.#traitsOf, this.#minReadySeconds);
    copy.#counts = new Map(this.#counts);
    copy.#availableFromMs = new Map(this.#availableFromMs);
    for (const pod of pods) copy.#add(pod, 1);
    return copy;
  }

  replace(before: Pod | undefined, after: Pod | undefined): void {
    if (before !== undefined) this.#add(before, -1);
    if (after !== undefined) this.#add(after, 1);
  }

  #add(pod: Pod, change: number): void {
    const traits = this.#traitsOf(pod);
    for (const trait in traits) if (traits[trait]) addCount(this.#counts, trait, change);
    if (isPodActive(pod)) addCount(this.#availableFromMs, availableFromMs(pod, this.#minReadySeconds), change);
  }
}
