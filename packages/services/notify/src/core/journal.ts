import { dayMs } from "@revoada/utils";
import type { ReportedApp } from "./apps.ts";
import type { ReportedCondition } from "./conditions.ts";
import type { ReportedLoss } from "./incidents.ts";
import type { Message } from "./message.ts";
import type { ReportedSubject } from "./problems.ts";

const maxQueued = 40;
const maxAgeMs = 3 * dayMs;

/** What was reported, and what awaits delivery. It is replicated, so that any node can continue. Targets are named by their ids. */
export interface Journal {
  /** When the first target was added, or the cluster was restored. */
  readonly sinceMs: number;
  readonly losses: readonly ReportedLoss[];
  /** Release 0.5 does not write this field, `withheld` or `pausedUntilMs`, but keeps them. */
  readonly apps?: readonly ReportedApp[] | undefined;
  /** The failovers whose lost writes were reported. */
  readonly failovers?: readonly string[] | undefined;
  readonly problems: readonly ReportedSubject[];
  /** The identities of the problems that another message has covered. */
  readonly withheld?: readonly string[] | undefined;
  readonly expiries: readonly ReportedCondition[];
  /** Absent until the first report. The risks in that one are not new. */
  readonly risks?: readonly ReportedCondition[];
  /** The reported data that has no backup. */
  readonly unsaved?: readonly ReportedCondition[] | undefined;
  /** When the return of the quorum was last reported. */
  readonly quorumBackMs?: number;
  /** The id of the last reported stop of a run of reboots. */
  readonly stoppedRun?: string | undefined;
  /** The oldest first. */
  readonly queue: readonly { readonly message: Message; readonly targets: readonly string[] }[];
  readonly failures: Readonly<Record<string, string>>;
  /** The times that targets have named in `Retry-After`. */
  readonly pausedUntilMs?: Readonly<Record<string, number>> | undefined;
}

export function emptyJournal(sinceMs: number): Journal {
  return { sinceMs, losses: [], problems: [], expiries: [], queue: [], failures: {} };
}

export function queuedFor({ queue }: Journal, target: string): readonly Message[] {
  return queue.filter(({ targets }) => targets.includes(target)).map(({ message }) => message);
}

export function withDelivered(journal: Journal, target: string, ids: ReadonlySet<string>): Journal {
  const queue = journal.queue.map(({ message, targets }) => ({
    message,
    targets: ids.has(message.id) ? targets.filter((one) => one !== target) : targets,
  }));
  return { ...journal, queue };
}

/** Without `failure`, the target works. */
export function withFailure(journal: Journal, target: string, failure: string | undefined): Journal {
  if (failure !== undefined) return { ...journal, failures: { ...journal.failures, [target]: failure } };
  const { [target]: _ended, ...failures } = journal.failures;
  return { ...journal, failures };
}

export function withPause(journal: Journal, target: string, untilMs: number): Journal {
  return { ...journal, pausedUntilMs: { ...journal.pausedUntilMs, [target]: untilMs } };
}

/** Drops what belongs to removed targets, and messages that are delivered, too old or too many. */
export function pruned(journal: Journal, targets: readonly string[], nowMs: number): Journal {
  const queue = journal.queue
    .map((one) => ({ ...one, targets: one.targets.filter((id) => targets.includes(id)) }))
    .filter((one) => one.targets.length > 0 && nowMs - one.message.timeMs < maxAgeMs)
    .slice(-maxQueued);
  const ofTargets = <Value>(all: Readonly<Record<string, Value>>): Record<string, Value> =>
    Object.fromEntries(Object.entries(all).filter(([id]) => targets.includes(id)));
  const pausedUntilMs = journal.pausedUntilMs && ofTargets(journal.pausedUntilMs);
  return { ...journal, queue, failures: ofTargets(journal.failures), pausedUntilMs };
}
