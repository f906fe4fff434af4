import type { SessionStrategy } from "./strategy.ts";

/** A {@link SessionStrategy} with its defaults filled in. */
export type SessionTimings = Required<SessionStrategy>;

/** The names of the session settings. */
export const sessionSettings: readonly (keyof SessionStrategy)[] = ["stopMs", "killMs", "ttlMs", "restartMs"];

/** Fills in the defaults. `stopMs` and `killMs` follow `ttlMs`, so that one setting is enough. */
export function sessionTimings(sessions: SessionStrategy = {}): SessionTimings {
  const { ttlMs = 10_000, restartMs = 30_000 } = sessions;
  const { killMs = Math.max(0, Math.min(Math.floor(0.85 * ttlMs), ttlMs - 1_000)) } = sessions;
  const { stopMs = Math.min(Math.floor(0.7 * ttlMs), killMs) } = sessions;
  return { stopMs, killMs, ttlMs, restartMs };
}
