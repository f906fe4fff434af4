/** How tests of daemons wait. `expect.poll` has the same deadline and interval; see `vitest.config.ts`. */
import { setTimeout as pause } from "node:timers/promises";

/** Only ends a wait that has failed, so it is sized for a busy machine. */
export const deadlineMs = 90_000;

/** Polls until `ask` returns anything but undefined or false. An error ends the wait. */
export async function until<T>(
  what: string | (() => string),
  ask: () => T | undefined | false | Promise<T | undefined | false>,
  withinMs: number = deadlineMs,
): Promise<T> {
  for (const endMs = performance.now() + withinMs; ; await pause(100)) {
    const answer = await ask();
    if (answer !== undefined && answer !== false) return answer;
    if (performance.now() > endMs)
      throw new Error(`waited ${withinMs} ms for ${typeof what === "string" ? what : what()}`);
  }
}

/** Repeats `attempt` until it does not throw. After the deadline, rejects with its last error. */
export async function eventually<T>(attempt: () => T | Promise<T>, withinMs: number = deadlineMs): Promise<T> {
  for (const endMs = performance.now() + withinMs; ; await pause(500)) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > endMs) throw error;
    }
  }
}
