import { setTimeout as pause } from "node:timers/promises";

/** Only ends a wait that has failed, so it is sized for a busy machine. */
const deadlineMs = 90_000;

/** Polls until `ask` returns anything but undefined. */
export async function until<T>(what: string, ask: () => Promise<T | undefined>): Promise<T> {
  for (const endMs = performance.now() + deadlineMs; performance.now() < endMs; await pause(100)) {
    const answer = await ask();
    if (answer !== undefined) return answer;
  }
  throw new Error(`waited ${deadlineMs} ms for ${what}`);
}
