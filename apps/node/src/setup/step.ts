import { setTimeout as sleep } from "node:timers/promises";
import { isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/fabric/util";
import { SetupUnfinishedError } from "../errors.ts";

const patienceMs = 90_000;
const pollMs = 250;

/** One change to the machine. Steps are planned from its present state, so a second run does only what is left. */
export interface Step {
  readonly summary: string;
  /** The text that it writes, for a dry run. */
  readonly content?: string;
  run(signal: AbortSignal): Promise<void>;
}

/** Repeats `attempt` until it resolves, or fails with a `FabricError` that is not retryable. */
export async function waitFor<T>(what: string, attempt: () => Promise<T>, signal: AbortSignal): Promise<T> {
  for (const untilMs = performance.now() + patienceMs; ; await sleep(pollMs)) {
    try {
      return await attempt();
    } catch (error) {
      signal.throwIfAborted();
      if (isFabricError(error) && !error.retryable) throw error;
      if (performance.now() > untilMs)
        throw new SetupUnfinishedError(`${what} is not ready after ${patienceMs / 1000} s: ${messageOf(error)}`);
    }
  }
}
