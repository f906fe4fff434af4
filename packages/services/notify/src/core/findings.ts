/** Risks, data without a backup, and credentials as conditions. */
import type { IssuedCredential, Risk, RiskWarning } from "@revoada/fabric";
import { dayMs } from "@revoada/utils";
import type { Condition, ConditionRules } from "./conditions.ts";
import { formatTime } from "./text.ts";

/** Shorter ones are sessions, which are meant to end. */
const minLifetimeMs = 7 * dayMs;
const maxNoticeMs = 14 * dayMs;

export const riskRules: ConditionRules = { lastingMs: 10 * 60_000, goneMs: 3_600_000 };
/** Long enough to set up the backups after the first app. */
export const unsavedRules: ConditionRules = { lastingMs: 3 * 60_000, goneMs: 3_600_000 };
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

/** One condition for all such data, whose count never grows: a message for each new app would say nothing new. */
export function unsavedConditions(warnings: readonly RiskWarning[]): readonly Condition[] {
  const open = warnings.filter(({ isUnattended, isAccepted }) => isUnattended && !isAccepted);
  if (open.length === 0) return [];
  const lines = [
    ...open.map(({ message }) => `Warning: ${message}`),
    ...new Set(open.map(({ remedy }) => `Remedy: ${remedy}`)),
  ];
  const action = `To go without, run: ${open.map(({ id }) => `revoada risk accept ${id}`).join("; ")}`;
  const draft = { event: "risk", severity: "warning", title: "data has no backup", lines, action } as const;
  return [{ key: "backup", count: 1, draft }];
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
