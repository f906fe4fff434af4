/** Holds what an app has against what its visitor wrote, and what the cluster said was lost. Pure. */

/** A record that the app has acknowledged. A visitor numbers its records upwards, and sends one request at a time. */
export interface Write {
  readonly record: number;
  readonly sentMs: number;
  readonly acknowledgedMs: number;
}

/** What an app answered to a read. */
export interface Reading {
  readonly version: string;
  readonly records: ReadonlySet<number>;
  /** The last record that was sent before it. */
  readonly lastSent: number;
}

/** A backup or a point. It was taken between a reading and the record `lastSent`, so it may have any prefix of those in between. */
export interface Saved {
  readonly before: Reading;
  readonly lastSent: number;
}

/** A restore or rollback, which took effect between two records. */
export interface WayBack {
  readonly to: Saved;
  readonly lastSentBefore: number;
  readonly lastSentAfter: number;
}

/** A failover, which is said to have lost up to this much of the last writes before it. */
export interface StatedLoss {
  readonly atMs: number;
  readonly durationMs: number;
}

/** What lies between two readings. */
export interface Stretch {
  readonly previous: Reading;
  readonly present: Reading;
  readonly wayBack?: WayBack | undefined;
  /** All so far. */
  readonly writes: readonly Write[];
  readonly losses: readonly StatedLoss[];
}

export interface RecordVerdict {
  /** Within a stated loss. */
  readonly lost: readonly Write[];
  readonly findings: readonly string[];
}

/** The `max-loss` of the apps. */
const maxLossMs = 60_000;

/** Undefined if the app may have the record or not. */
function isExpected(record: number, { previous, wayBack }: Stretch): boolean | undefined {
  const base = wayBack?.to.before ?? previous;
  if (record <= base.lastSent) return base.records.has(record);
  if (wayBack === undefined || record > wayBack.lastSentAfter) return true;
  return record > wayBack.to.lastSent && record <= wayBack.lastSentBefore ? false : undefined;
}

/** Counts back from the last write. The failover can be much later than the measurement of its loss, as when it waits for a pod. */
function writesWithin({ atMs, durationMs }: StatedLoss, writes: readonly Write[]): readonly Write[] {
  const earlier = writes.filter(({ acknowledgedMs }) => acknowledgedMs <= atMs);
  const lastMs = earlier.at(-1)?.sentMs ?? 0;
  return earlier.filter(({ acknowledgedMs }) => acknowledgedMs >= lastMs - durationMs);
}

function describe(writes: readonly Write[]): string {
  const [from, to] = [writes[0], writes.at(-1)].map((one) => new Date(one?.acknowledgedMs ?? 0).toISOString());
  return `${writes.length} records, from ${writes[0]?.record} at ${from} to ${writes.at(-1)?.record} at ${to}`;
}

export function judgeRecords(stretch: Stretch): RecordVerdict {
  const { present, losses } = stretch;
  const writes = stretch.writes.filter(({ record }) => record <= present.lastSent);
  const missing = writes.filter(({ record }) => isExpected(record, stretch) === true && !present.records.has(record));
  const surplus = writes.filter(({ record }) => isExpected(record, stretch) === false && present.records.has(record));
  const stated = new Set(losses.flatMap((loss) => writesWithin(loss, writes)));
  const isStated = (write: Write): boolean => stated.has(write);
  const unstated = missing.filter((write) => !isStated(write));
  const allowed = new Set(losses.flatMap(({ atMs }) => writesWithin({ atMs, durationMs: maxLossMs }, writes)));
  const tooOld = missing.filter((write) => isStated(write) && !allowed.has(write));
  return {
    lost: missing.filter(isStated),
    findings: [
      ...(unstated.length > 0 ? [`has lost more than was stated: ${describe(unstated)}`] : []),
      ...(tooOld.length > 0 ? [`has lost more than its max-loss allows: ${describe(tooOld)}`] : []),
      ...(surplus.length > 0 ? [`has what should be gone: ${describe(surplus)}`] : []),
    ],
  };
}
