import type { LabelSelector } from "../../../types/meta.ts";
import type { Pod } from "../../../types/pod.ts";
import { nameKey } from "../../engine/lookups.ts";
import type { PodSummary } from "../../engine/pod-summaries.ts";
import { isStray } from "../owned.ts";
import { endOf, isCounted } from "./outcome.ts";

function keyOf({ metadata }: Pod): string {
  return nameKey(metadata.namespace, metadata.name);
}

/** The pods of a Job that still matter. Of the successes that its status counts, that is only the latest, which ends a back-off. */
export class OpenPods implements PodSummary {
  readonly #selector: LabelSelector | undefined;
  readonly #open = new Map<string, Pod>();
  readonly #successes = new Set<Pod>();
  #latest: Pod | undefined;

  constructor(selector: LabelSelector | undefined) {
    this.#selector = selector;
  }

  list(): readonly Pod[] {
    if (this.#latest === undefined) for (const pod of this.#successes) this.#noteSuccess(pod);
    return [...this.#open.values(), ...(this.#latest === undefined ? [] : [this.#latest])];
  }

  replace(before: Pod | undefined, after: Pod | undefined): void {
    if (before !== undefined) this.#successes.delete(before);
    if (before === this.#latest) this.#latest = undefined;
    if (after !== undefined && !this.#isDone(after)) return void this.#open.set(keyOf(after), after);
    if (before !== undefined) this.#open.delete(keyOf(before));
    if (after === undefined) return;
    this.#successes.add(after);
    if (this.#latest !== undefined) this.#noteSuccess(after);
  }

  #isDone(pod: Pod): boolean {
    const { phase, reason } = pod.status ?? {};
    return phase === "Succeeded" && reason !== "NodeLost" && isCounted(pod) && !isStray(pod, this.#selector);
  }

  #noteSuccess(pod: Pod): void {
    if (this.#latest === undefined || endOf(pod) > endOf(this.#latest)) this.#latest = pod;
  }
}
