/** Finds the programs that keep failing although they look well most of the time. */
import type { Crashes, Part } from "../survey/part.ts";

const crashLoop = { count: 3, withinMs: 15 * 60_000, marginMs: 10_000, usefulMs: 60_000 };
/** A single failed run counts once no later one has made up for it in this time. */
const repairMs = 10 * 60_000;

/** Whether the last crash alone fits a loop. */
function isLooping(crashes: Crashes | undefined, nowMs: number): boolean {
  const { count = 0, endedMs = 0, ranMs = Infinity, isExpected = false } = crashes ?? {};
  return count >= crashLoop.count && !isExpected && nowMs - endedMs + ranMs < crashLoop.withinMs;
}

export class FailureLog {
  #count: number | undefined;
  /** The latest ones. */
  #crashesMs: readonly number[] = [];
  #readySinceMs: number | undefined;
  #failedRun: Part["failedRun"];
  #isExpected = false;
  #firstFailedRunMs: number | undefined;
  /** When time alone will change the result. */
  dueMs: number = Infinity;

  /** The part, with a trouble if it keeps failing. `wasFailing` carries that over from another node's log. */
  apply(part: Part, wasFailing: boolean, nowMs: number): Part {
    this.dueMs = Infinity;
    return part.isJob ? this.#withRuns(part, wasFailing, nowMs) : this.#withCrashes(part, wasFailing, nowMs);
  }

  #withRuns(part: Part, wasFailing: boolean, nowMs: number): Part {
    const failedRun = part.isUndecided === true ? this.#failedRun : part.failedRun;
    const { label } = part;
    this.#failedRun = failedRun;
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

  #withCrashes(part: Part, wasFailing: boolean, nowMs: number): Part {
    const { crashes, label, state } = part;
    if (wasFailing && this.#count === undefined && isLooping(crashes, nowMs)) this.#crashesMs = [nowMs, nowMs, nowMs];
    this.#isExpected = crashes?.isExpected ?? this.#isExpected;
    const hasCrashed = crashes !== undefined && crashes.count > (this.#count ?? Infinity) && !this.#isExpected;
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
    const ranMs = crashes.ranMs ?? lastMs - secondMs;
    const healedMs = (this.#readySinceMs ?? lastMs) + 2 * ranMs + crashLoop.marginMs;
    if (nowMs >= healedMs) {
      if (isServing) this.#crashesMs = [];
      return part;
    }
    this.dueMs = healedMs;
    const trouble = { type: "error", link: "pod", message: `${label} ${crashes.how}, again and again` } as const;
    const isUseful = part.readyPods.length > 1 || ranMs > crashLoop.usefulMs;
    return { ...part, state: isServing && isUseful ? "impaired" : "unready", trouble };
  }
}
