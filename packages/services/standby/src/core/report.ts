import { amount, fieldsOf, listOf, type Parser, shortText, text } from "./parsers.ts";
import { type HistoryReport, type KeptPoint, type Ledger, parseHistoryReport, parsePoint } from "./points.ts";
import { parseSnapshotName } from "./snapshot-name.ts";
import {
  type Damage,
  parseDamage,
  parseVerification,
  parseVerified,
  type Verification,
  type Verified,
} from "./verification.ts";

/** What a node keeps in a pool beside the data. It names a snapshot only once that is whole and synced. */
export interface PoolState {
  /** The highest that the node has seen. */
  readonly term: number;
  readonly snapshots: readonly string[];
  /** The last snapshot of its live files, or the one from which it made them. */
  readonly newest?: string | undefined;
  /** The term that it has closed. Absent once it may write again. */
  readonly closed?: { readonly term: number; readonly snapshot: string } | undefined;
  /** The last snapshot that it got as a standby, and the `since` of the primary that sent it. */
  readonly copy?: { readonly since: number; readonly snapshot: string } | undefined;
  /** The directory from which its live files were filled, until that is released. */
  readonly seed?: string | undefined;
  /** Present from when damage is found until a verification finds none. */
  readonly damage?: Damage | undefined;
  readonly verified?: Verified | undefined;
  /** It is left out of reports. */
  readonly ledger?: Ledger | undefined;
}

/** What a node tells the controller about one volume. */
export interface Report extends PoolState {
  readonly hasPool: boolean;
  /** Why it cannot open or create its pool. */
  readonly refusal?: string | undefined;
  /** The node runs without the service, as each does for a moment while it starts or stops. The asker notes it. */
  readonly lacksService?: boolean | undefined;
  /** Why its work keeps failing. */
  readonly failure?: string | undefined;
  /** Why the pool of a node of the last release keeps a former size. Its work goes on. */
  readonly growthFailure?: string | undefined;
  /** Why its pool has little room left, and gets no more. */
  readonly lackOfRoom?: string | undefined;
  /** The uids of the pods that must stop, so that its read-only pool can be mounted again. */
  readonly blockingPods?: readonly string[] | undefined;
  /** The absolute path of its pool. Absent while that is not open. */
  readonly directory?: string | undefined;
  /** The `since` of its live files. */
  readonly live?: number | undefined;
  readonly isInUse: boolean;
  /** A pod waits to mount it. */
  readonly isWanted: boolean;
  readonly isStopping: boolean;
  /** At most this long ago, `copy` had all writes. Measured on monotonic clocks, so a restarted standby does not know it. */
  readonly ageMs?: number | undefined;
  /** The age, or else for how long the standby has been trying to get a copy. */
  readonly lagMs?: number | undefined;
  /** As the target of a move, it gains nothing from another round. */
  readonly isCaughtUp: boolean;
  /** Of the transfer that is under way. */
  readonly receivedBytes?: number | undefined;
  readonly limitBytes?: number | undefined;
  readonly usedBytes?: number | undefined;
  /** The directories with writes that only this node has. */
  readonly setAside: readonly string[];
  /** Absent if the node does not hold the volume. */
  readonly verification?: Verification | undefined;
  /** Absent if the node runs without the service. */
  readonly history?: HistoryReport | undefined;
  /** Only in the answer to `take-point`. Without it, `failure` says why. */
  readonly taken?: KeptPoint | undefined;
}

export const noPool: Report = {
  term: 0,
  snapshots: [],
  hasPool: false,
  isInUse: false,
  isWanted: false,
  isStopping: false,
  isCaughtUp: false,
  setAside: [],
};

const parseClosed = fieldsOf((fields) => ({
  term: fields.read("term", amount),
  snapshot: fields.read("snapshot", parseSnapshotName),
}));

const parseCopy = fieldsOf((fields) => ({
  since: fields.read("since", amount),
  snapshot: fields.read("snapshot", parseSnapshotName),
}));

export const parsePoolState: Parser<PoolState> = fieldsOf((fields) => ({
  term: fields.read("term", amount),
  snapshots: fields.read("snapshots", listOf(parseSnapshotName)),
  newest: fields.optional("newest", parseSnapshotName),
  closed: fields.optional("closed", parseClosed),
  copy: fields.optional("copy", parseCopy),
  seed: fields.optional("seed", text),
  damage: fields.optional("damage", parseDamage),
  verified: fields.optional("verified", parseVerified),
}));

const parseActivity = fieldsOf((fields) => ({
  hasPool: fields.boolean("hasPool"),
  refusal: fields.optional("refusal", shortText),
  failure: fields.optional("failure", shortText),
  growthFailure: fields.optional("growthFailure", shortText),
  lackOfRoom: fields.optional("lackOfRoom", shortText),
  blockingPods: fields.optional("blockingPods", listOf(shortText)),
  directory: fields.optional("directory", shortText),
  live: fields.optional("live", amount),
  isInUse: fields.boolean("isInUse"),
  isWanted: fields.boolean("isWanted"),
  isStopping: fields.boolean("isStopping"),
  ageMs: fields.optional("ageMs", amount),
  lagMs: fields.optional("lagMs", amount),
  isCaughtUp: fields.boolean("isCaughtUp"),
  receivedBytes: fields.optional("receivedBytes", amount),
  limitBytes: fields.optional("limitBytes", amount),
  usedBytes: fields.optional("usedBytes", amount),
  setAside: fields.read("setAside", listOf(shortText)),
  verification: fields.optional("verification", parseVerification),
  history: fields.optional("history", parseHistoryReport),
  taken: fields.optional("taken", parsePoint),
}));

export function parseReport(value: unknown, path: string): Report {
  return { ...parsePoolState(value, path), ...parseActivity(value, path) };
}

/** True if a node has looked, and has no pool. One that is still starting, or runs without standby volumes, cannot tell and counts as using it. */
export function hasNoPool(report: Report | undefined): boolean {
  return report !== undefined && !report.hasPool && !report.isInUse;
}
