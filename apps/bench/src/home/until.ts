import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@revoada/utils";

/** Polls. A daemon that reboots fails to answer, so an error only counts at the deadline. */
export async function until<T>(
  { signal }: { readonly signal: AbortSignal },
  what: string,
  ask: () => Promise<T | false | undefined> | boolean,
  withinMs = 180_000,
): Promise<T> {
  let failure = "";
  for (const endMs = Date.now() + withinMs; Date.now() < endMs; await sleep(1000, undefined, { signal })) {
    try {
      const answer = await ask();
      if (answer !== undefined && answer !== false) return answer as T;
    } catch (error) {
      failure = `: ${messageOf(error)}`;
    }
  }
  throw new Error(`waited ${withinMs / 1000} s for ${what}${failure}`);
}
