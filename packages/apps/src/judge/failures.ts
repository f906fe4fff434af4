/** Finds the programs that keep failing although they look well most of the time. */
import type { Part } from "../survey/part.ts";

const crashLoop = { count: 3, withinMs: 15 * 60_000, marginMs: 10_000 };
/** A single failed run counts once no later one has made up for it in this time. */
const repairMs = 10 * 60_000;

export class FailureLog {
  #count: number | undefined;
  /** The latest ones. */
  #crashesMs: readonly number[] = [];
  #readySinceMs: number | undefined;
  #firstFailedRunMs: number | undefined;
  /** When time alone will change the result. */
  dueMs: number = Infinity;

  /** The part, with a trouble if it keeps failing. `wasFailing` carries that over from another node's log. */
  apply(part: Part, wasFailing: boolean, nowMs: number): Part {
    this.dueMs = Infinity;
    return part.isJob ? this.#withRuns(part, wasFailing, nowMs) : this.#withCrashes(part, nowMs);
  }

  #withRuns(part: Part, wasFailing: boolean, nowMs: number): Part {
    const { failedRun, label } = part;
    this.#firstFailedRunMs = failedRun && (this.#firstFailedRunMs ?? failedRun.atMs);
    if (failedRun === undefined || part.state !== "ready") return part;
    const { atMs, wasRetried, how } = failedRun;
    if (!wasFailing && !wasRetried && atMs === this.#firstFailedRunMs && nowMs < atMs + repairMs) {
      this.dueMs = atMs + repairMs;
      return part;
    }
    return {
      ...part,
      state: "impaired",
      trouble: { type: "error", link: "job", message: `the last run of ${label} ${how}` },
    };
  }

  #withCrashes(part: Part, nowMs: number): Part {
    const { crashes, label, state } = part;
    const hasCrashed = crashes !== undefined && crashes.count > (this.#count ?? Infinity);
    if (hasCrashed) this.#crashesMs = [...this.#crashesMs, nowMs].slice(-crashLoop.count);
    // A new pod or a new start begins at zero.
    if (state === "stopped" || (crashes?.count ?? 0) < (this.#count ?? 0)) this.#crashesMs = [];
    this.#count = crashes?.count;
    const isServing = state === "ready" || state === "impaired";
    this.#readySinceMs = isServing ? (hasCrashed ? nowMs : (this.#readySinceMs ?? nowMs)) : undefined;
    const [firstMs = 0, secondMs = 0, lastMs] = this.#crashesMs;
    if (crashes === undefined || lastMs === undefined || lastMs - firstMs > crashLoop.withinMs) return part;
    if (part.trouble?.type === "error") return part;
    // It has recovered once it outlasts its last run by far.
    const healedMs = (this.#readySinceMs ?? lastMs) + 2 * (crashes.ranMs ?? lastMs - secondMs) + crashLoop.marginMs;
    if (nowMs >= healedMs) {
      if (isServing) this.#crashesMs = this.#crashesMs.slice(1);
      return part;
    }
    this.dueMs = healedMs;
    const trouble = { type: "error", link: "pod", message: `${label} ${crashes.how}, again and again` } as const;
    return { ...part, state: isServing && part.readyPods.length > 1 ? "impaired" : "unready", trouble };
  }
}
