import { setTimeout as pause } from "node:timers/promises";
import { DemonstrationError } from "./failure.ts";

const pollMs = 15;

/**
 * Polls `attempt` until it returns a value or `withinMs` has passed. The last rejection becomes the cause of the
 * timeout error.
 */
export async function until<T>(what: string, withinMs: number, attempt: () => Promise<T | undefined>): Promise<T> {
  const deadline = performance.now() + withinMs;
  let cause: unknown;
  while (performance.now() < deadline) {
    try {
      const answer = await attempt();
      if (answer !== undefined) return answer;
    } catch (error) {
      cause = error;
    }
    await pause(pollMs);
  }
  throw new DemonstrationError(
    `timed out after ${withinMs} ms waiting for ${what}${cause instanceof Error ? ` (${cause.message})` : ""}`,
    { cause },
  );
}
