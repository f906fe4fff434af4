/** Waits for as long as a machine makes progress, however slow it is. */
import { readdirSync, readFileSync } from "node:fs";
import { type Clock, isFabricError } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { messageOf, sleepOrThrow } from "@revoada/utils";
import { SetupUnfinishedError } from "../errors.ts";

/** How long the awaited program may rest while nothing changes. */
const patienceMs = 90_000;
/** Ends the wait for a program that spins. */
const longestMs = 1_800_000;
const pollMs = 250;
/** A fast machine is ready before anything is said. */
const quietMs = 2_000;
const reminderMs = 15_000;
/** A slow node or an election loses an answer. These are not retryable only because the call may have taken effect. */
const lostAnswers = ["CONTROL_CLOSED", "CONTROL_TIMEOUT", "RAFT_OUTCOME_UNKNOWN"];

/** How a wait is cancelled, shown and timed. */
export interface WaitOptions {
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
  /** Whether the awaited program works at this moment. That time does not count against it. */
  readonly isBusy?: () => boolean;
  readonly clock?: Clock;
}

/** True if a thread of the process runs, or waits for a processor or a disk; see proc_pid_stat(5). */
export function isWorking(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).some((thread) =>
      /\) [RD] [^)]*$/.test(readFileSync(`/proc/${pid}/task/${thread}/stat`, "utf8")),
    );
  } catch {
    // The process or one of its threads has just ended.
    return false;
  }
}

/** Repeats `attempt`, which must be harmless to repeat, until it resolves or is refused for good. Each new reason of a failure counts as progress. */
export async function waitFor<T>(what: string, attempt: () => Promise<T>, options: WaitOptions): Promise<T> {
  const { signal, say, isBusy = () => false, clock = systemClock() } = options;
  const startedMs = clock.monotonicMs();
  const reasons = new Set<string>();
  let said = { reason: "", atMs: 0 };
  let idleMs = 0;
  for (let waitedMs = 0; ;) {
    let reason: string;
    try {
      return await attempt();
    } catch (error) {
      signal.throwIfAborted();
      if (isFabricError(error) && !error.retryable && !lostAnswers.includes(error.code)) throw error;
      reason = messageOf(error);
    }
    if (!reasons.has(reason)) idleMs = 0;
    reasons.add(reason);
    const seconds = Math.round(waitedMs / 1000);
    if (idleMs > patienceMs || waitedMs > longestMs)
      throw new SetupUnfinishedError(`${what} makes no progress after ${seconds} s: ${reason}`);
    if (waitedMs - said.atMs >= (reason === said.reason ? reminderMs : quietMs)) {
      say(`  waiting for ${what}: ${reason} (${seconds} s)`);
      said = { reason, atMs: waitedMs };
    }
    // Asking often would slow a slow machine further.
    await sleepOrThrow(waitedMs < reminderMs ? pollMs : 4 * pollMs, { clock, signal });
    const passedMs = clock.monotonicMs() - startedMs - waitedMs;
    waitedMs += passedMs;
    if (!isBusy()) idleMs += passedMs;
  }
}
