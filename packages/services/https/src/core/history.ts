/** How attempts change a history, and the back-off after each. */
import { dayMs } from "@revoada/utils";
import type { Certificate, History } from "./facts.ts";

export const minuteMs = 60_000;
export const hourMs = 3_600_000;
/** The longest period of a limit. */
export const weekMs: number = 7 * dayMs;
const firstMissWaitMs = 10_000;
const maxMissWaitMs = 10 * minuteMs;
const maxRenewalWaitMs = 6 * hourMs;
/** Leaves at least ten attempts in the last third of a certificate's life. */
const waitsPerLifetime = 30;
/** Enough for every limit. */
const maxRecords = 12;

export interface Failure {
  readonly message: string;
  /** False if it is certain that the authority has counted nothing. */
  readonly isOrdered: boolean;
  /** The time from which a rate limit allows the next order. */
  readonly retryAtMs?: number | undefined;
}

export function emptyHistory({ server, names }: Pick<History, "server" | "names">): History {
  return { server, names, issued: [], failedMs: [], failures: 0, misses: 0, attemptedMs: 0, waitMs: 0 };
}

/** From the history, because a namespace can put any certificate into its Secret. */
export function lifetimeMsOf({ issued }: History): number {
  return issued.at(-1)?.lifetimeMs ?? Infinity;
}

function cappedWaitMs(history: History, waitMs: number, maxWaitMs: number): number {
  return Math.round(Math.min(waitMs, maxWaitMs, lifetimeMsOf(history) / waitsPerLifetime));
}

/** Stored before lego starts: an order counts as failed until its result is known. */
export function withOrder(history: History, nowMs: number): History {
  // Let's Encrypt pauses a name after about a thousand failures in a row, and forgives one a day.
  const isInUse = (history.issued.at(-1)?.notAfterMs ?? 0) > nowMs;
  return {
    ...history,
    failedMs: [...history.failedMs, nowMs].slice(-maxRecords),
    failures: history.failures + 1,
    misses: 0,
    attemptedMs: nowMs,
    waitMs: cappedWaitMs(history, minuteMs * 2 ** history.failures, isInUse ? maxRenewalWaitMs : dayMs),
    retryAfterMs: undefined,
    message: currentFailure(history),
  };
}

/** `history` is that from before the attempt. */
export function withFailure(history: History, { message, isOrdered, retryAtMs }: Failure, nowMs: number): History {
  const retryAfterMs = retryAtMs === undefined ? undefined : Math.min(retryAtMs - nowMs, weekMs);
  if (isOrdered) return { ...withOrder(history, nowMs), message, retryAfterMs };
  const waitMs = cappedWaitMs(history, firstMissWaitMs * 2 ** history.misses, maxMissWaitMs);
  return { ...history, misses: history.misses + 1, attemptedMs: nowMs, waitMs, message, retryAfterMs };
}

/** `history` is that from before the attempt. */
export function withCertificate(history: History, { notBeforeMs, notAfterMs }: Certificate, nowMs: number): History {
  const issue = { atMs: nowMs, notAfterMs, lifetimeMs: notAfterMs - notBeforeMs };
  return {
    ...emptyHistory(history),
    failedMs: history.failedMs,
    issued: [...history.issued, issue].slice(-maxRecords),
    attemptedMs: nowMs,
  };
}

/** Ends the back-off, but no limit. */
export function withRetry(history: History): History {
  return { ...history, waitMs: 0, misses: 0 };
}

/** Why the last attempt failed. After a retry that is out of date, since the user has repaired something. */
export function currentFailure({ waitMs, message }: History): string | undefined {
  return waitMs === 0 ? undefined : message;
}
