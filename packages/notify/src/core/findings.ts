/** Risks and credentials as conditions. */
import type { IssuedCredential, Risk } from "@revoada/fabric";
import { dayMs } from "@revoada/fabric/util";
import type { Condition, ConditionRules } from "./conditions.ts";
import { formatTime } from "./text.ts";

/** Shorter ones are sessions, which are meant to end. */
const minLifetimeMs = 7 * dayMs;
const maxNoticeMs = 14 * dayMs;

export const riskRules: ConditionRules = { lastingMs: 10 * 60_000, goneMs: 3_600_000 };
export const expiryRules: ConditionRules = { lastingMs: 0, goneMs: 0 };

export function riskConditions(risks: readonly Risk[]): readonly Condition[] {
  return risks
    .filter(({ isAccepted }) => !isAccepted)
    .map(({ id, message, remedy }) => ({
      key: id,
      count: 1,
      draft: {
        event: "risk",
        severity: "warning",
        title: `new risk: ${id}`,
        lines: [`Risk: ${message}`, `Remedy: ${remedy}`],
        action: "For all risks, and how to accept one, run: revoada risk list",
      },
    }));
}

function isNearEnd({ user, issuedMs, expiresMs }: IssuedCredential, nowMs: number): boolean {
  const lifetimeMs = expiresMs - issuedMs;
  // The cluster renews its own.
  if (user.startsWith("system:") || lifetimeMs < minLifetimeMs) return false;
  return expiresMs - nowMs <= Math.min(maxNoticeMs, lifetimeMs / 4);
}

export function expiryConditions(credentials: readonly IssuedCredential[], nowMs: number): readonly Condition[] {
  return credentials
    .filter((credential) => isNearEnd(credential, nowMs))
    .map(({ id, type, user, expiresMs }) => {
      const owner = user === "" ? "" : ` of ${user}`;
      const title = `a ${type}${owner} expires soon`;
      const lines = [`The ${type} ${id}${owner} expires at ${formatTime(expiresMs)}.`];
      const action = "If it is still in use, replace it. To see it, run: revoada credential list";
      return { key: id, count: 1, draft: { event: "expiry", severity: "warning", title, lines, action } };
    });
}
