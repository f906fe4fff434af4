import { InvalidValueError, type LeaseId } from "@revoada/fabric";
import type { PastRollback, StandbySettings } from "@revoada/workload/internal/objects";
import { amount, fieldsOf, listOf, type Parser, text, volumeId } from "./parsers.ts";
import { type KeptPoint, parsePoint } from "./points.ts";
import { compareSnapshots, parseSnapshotName, sinceOf } from "./snapshot-name.ts";

/** What a new primary makes its files from. With neither field they are empty. */
export interface Origin {
  readonly snapshot?: string | undefined;
  readonly directory?: string | undefined;
}

/** A node that keeps a copy. */
export interface Standby {
  readonly node: string;
  /** The snapshot that it has on its disk. */
  readonly snapshot?: string | undefined;
  /** The wall time of that snapshot. It is only shown: no decision rests on it. */
  readonly atMs?: number | undefined;
  /** The most that a failover to this snapshot loses, whenever the power fails. It is void in another epoch. */
  readonly lossBound?: { readonly ms: number; readonly epoch: number } | undefined;
  /** It failed as the primary and has not answered since, so it is replaced at once. */
  readonly isLost?: boolean | undefined;
}

/** The primary has stopped or lost its session, and may have writes that no copy has. */
export interface Outage {
  /** The newest copy that can be reached. */
  readonly snapshot?: string | undefined;
  /** The most that going on with it loses. Absent if no node has measured it. */
  readonly lossMs?: number | undefined;
  /** The pods of the primary still have the volume, and only an operator takes it from them. */
  readonly isKept?: boolean | undefined;
  /** They may run without a session, so `lossMs` holds only for a machine that is off. */
  readonly mayGrow?: boolean | undefined;
}

/** An operator's move. */
export interface Move {
  readonly to: string;
  /** True once the target is close enough to stop the pods. */
  readonly isReady: boolean;
  /** The wall time at which it is given up, unless its command renews it. */
  readonly untilMs: number;
}

/** Points have gone before their time. */
export interface Shortening {
  /** When the last did. */
  readonly atMs: number;
  readonly count: number;
  readonly cause: string;
}

/** The last rollback, and the id of its order. */
export interface RecordedRollback extends PastRollback {
  readonly id: string;
  /** The `since` that it gave the volume. */
  readonly since: number;
  /** That of the point `to`. */
  readonly snapshot: string;
}

/** A rollback whose pods are being stopped. No pod gets the volume, and its point does not give way. */
export interface PendingRollback {
  /** The uid of the claim's hold. The controller ends the rollback when that is gone. */
  readonly hold: string;
  /** The number of its point. */
  readonly to: number;
}

/** One run of a Job in the claim's namespace. */
export interface JobRun {
  readonly name: string;
  readonly uid: string;
  /** Changes when the Job does more work. */
  readonly run: string;
}

/** A Job whose writes a copy may lack. */
export interface EndedJob extends JobRun {
  /** The first that is known to have them. */
  readonly snapshot?: string | undefined;
  /** This volume no longer keeps it from completing. */
  readonly isReleased: boolean;
}

/** A restore that has made the pool, and has not committed yet. */
export interface Preparation {
  /** That of the restore's lock. */
  readonly lease: LeaseId;
  /** The class says which nodes may keep copies. */
  readonly className: string;
  readonly isFilled: boolean;
  /** The wall time at which the leader found the lease gone. */
  readonly abandonedMs?: number | undefined;
}

/** A line of `revoada health`. */
export interface Problem {
  readonly message: string;
  readonly failsHealth: boolean;
}

/** What the catalog holds about one standby volume. */
export interface VolumeRecord {
  readonly id: string;
  readonly claim: { readonly namespace: string; readonly name: string };
  readonly sizeBytes: number;
  /** A larger size that the claim asks for. It becomes the size once the primary has it. */
  readonly wantedBytes?: number | undefined;
  readonly settings: StandbySettings;
  readonly primary: string;
  /** Rises whenever a primary may begin to write. It never writes again under a term that it has closed. */
  readonly term: number;
  /** The term in which the primary got the volume. */
  readonly since: number;
  /** Present until the primary has its files. */
  readonly origin?: Origin | undefined;
  /** The snapshot with which the term was closed. It has every write. */
  readonly final?: string | undefined;
  /** The primary has closed the term and is shutting down, so it is expected back. */
  readonly isStopping: boolean;
  readonly standbys: readonly Standby[];
  /** Former primaries that still have their files, each with the snapshot from which the volume went on. */
  readonly forks: readonly Standby[];
  /** Nodes that are to delete their copies. */
  readonly retired: readonly string[];
  readonly outage?: Outage | undefined;
  /** What failovers have lost since a pod last ran. Each new pod is told, and the incident reads it there. */
  readonly untoldLossMs?: number | undefined;
  /** The record is missing or older than the disks, so the nodes are asked for the newest data. */
  readonly isSearching: boolean;
  /** An operator has accepted the loss of the present outage or search. */
  readonly isLossAccepted: boolean;
  readonly move?: Move | undefined;
  /** The oldest first. */
  readonly jobs?: readonly EndedJob[] | undefined;
  /** The oldest first. All holders keep their snapshots. */
  readonly history?: readonly KeptPoint[] | undefined;
  /** The highest number that a recorded point has had. */
  readonly lastPoint?: number | undefined;
  readonly shortened?: Shortening | undefined;
  readonly lastRollback?: RecordedRollback | undefined;
  readonly pendingRollback?: PendingRollback | undefined;
  readonly preparation?: Preparation | undefined;
  /** A restore has given its claim other data, so no copy of this is missed. */
  readonly isReplaced?: boolean | undefined;
  /** No PersistentVolume names it, so the controller neither closes its term nor moves it. */
  readonly isUnused?: boolean | undefined;
  /** All nodes are to delete all that they have of it. */
  readonly isDeleted: boolean;
  readonly problems: readonly Problem[];
}

export function newRecord(
  given: Pick<VolumeRecord, "id" | "claim" | "sizeBytes" | "settings" | "primary" | "origin">,
): VolumeRecord {
  return {
    ...given,
    term: 1,
    since: 1,
    isStopping: false,
    standbys: [],
    forks: [],
    retired: [],
    isSearching: given.origin === undefined,
    isLossAccepted: false,
    isDeleted: false,
    problems: [],
  };
}

/** The nodes that have a pool of the volume, or are to make one. */
export function holdersOf({ primary, standbys, retired, isDeleted }: VolumeRecord): readonly string[] {
  return isDeleted ? retired : [primary, ...standbys.map(({ node }) => node), ...retired];
}

export function standbyOn({ standbys }: VolumeRecord, node: string | undefined): Standby | undefined {
  return standbys.find((one) => one.node === node);
}

export function asDeleted(record: VolumeRecord): VolumeRecord {
  const retired = [...new Set([...holdersOf(record), ...record.forks.map(({ node }) => node)])];
  return { ...record, isDeleted: true, isSearching: false, standbys: [], retired, problems: [] };
}

/** True while a restore makes and fills the primary's pool. */
export function awaitsFiles({ preparation, isDeleted }: VolumeRecord): boolean {
  return preparation?.isFilled === false && !isDeleted;
}

/** True if the primary may let a pod write. */
export function isOpen({ origin, final, outage, pendingRollback, isSearching, isDeleted }: VolumeRecord): boolean {
  return (origin ?? final ?? outage ?? pendingRollback) === undefined && !isSearching && !isDeleted;
}

/** True if a standby has a later snapshot of this primary than the primary itself, whose disk must have been rolled back. */
export function isAheadOf({ standbys, since }: VolumeRecord, newest: string | undefined): boolean {
  return standbys.some(({ snapshot }) => sinceOf(snapshot) === since && compareSnapshots(snapshot, newest) > 0);
}

const parseClaim = fieldsOf((fields) => ({
  namespace: fields.read("namespace", text),
  name: fields.read("name", text),
}));

const parseTier = fieldsOf((fields) => ({
  everyMs: fields.read("everyMs", amount),
  forMs: fields.read("forMs", amount),
}));

const parseSettings = fieldsOf((fields) => ({
  copies: fields.read("copies", amount),
  isCopyOptional: fields.boolean("isCopyOptional", false) || undefined,
  intervalMs: fields.read("intervalMs", amount),
  maxLossMs: fields.read("maxLossMs", amount),
  history: fields.optional("history", listOf(parseTier)),
}));

const parseOrigin = fieldsOf((fields) => ({
  snapshot: fields.optional("snapshot", parseSnapshotName),
  directory: fields.optional("directory", text),
}));

const parseLossBound = fieldsOf((fields) => ({
  ms: fields.read("ms", amount),
  epoch: fields.read("epoch", amount),
}));

const parseStandby = fieldsOf((fields) => ({
  node: fields.read("node", text),
  snapshot: fields.optional("snapshot", parseSnapshotName),
  atMs: fields.optional("atMs", amount),
  lossBound: fields.optional("lossBound", parseLossBound),
  isLost: fields.boolean("isLost", false) || undefined,
}));

const parseOutage = fieldsOf((fields) => ({
  snapshot: fields.optional("snapshot", parseSnapshotName),
  lossMs: fields.optional("lossMs", amount),
  isKept: fields.boolean("isKept", false) || undefined,
  mayGrow: fields.boolean("mayGrow", false) || undefined,
}));

const parseMove = fieldsOf((fields) => ({
  to: fields.read("to", text),
  isReady: fields.boolean("isReady"),
  untilMs: fields.read("untilMs", amount),
}));

const parseShortening = fieldsOf((fields) => ({
  atMs: fields.read("atMs", amount),
  count: fields.read("count", amount),
  cause: fields.read("cause", text),
}));

const parseRollback = fieldsOf((fields) => ({
  id: fields.read("id", text),
  atMs: fields.read("atMs", amount),
  to: fields.read("to", amount),
  undo: fields.read("undo", amount),
  since: fields.read("since", amount),
  snapshot: fields.read("snapshot", parseSnapshotName),
}));

const parsePendingRollback = fieldsOf((fields) => ({
  hold: fields.read("hold", text),
  to: fields.read("to", amount),
}));

const parseJob = fieldsOf((fields) => ({
  name: fields.read("name", text),
  uid: fields.read("uid", text),
  run: fields.read("run", text),
  snapshot: fields.optional("snapshot", parseSnapshotName),
  isReleased: fields.boolean("isReleased"),
}));

function parseLease(value: unknown, path: string): LeaseId {
  if (Number.isSafeInteger(value)) return value as LeaseId;
  throw new InvalidValueError(path, value, "the id of a lease");
}

const parsePreparation = fieldsOf((fields) => ({
  lease: fields.read("lease", parseLease),
  className: fields.read("className", text),
  isFilled: fields.boolean("isFilled"),
  abandonedMs: fields.optional("abandonedMs", amount),
}));

const parseProblem = fieldsOf((fields) => ({
  message: fields.read("message", text),
  failsHealth: fields.boolean("failsHealth"),
}));

export const parseRecord: Parser<VolumeRecord> = fieldsOf((fields) => ({
  id: fields.read("id", volumeId),
  claim: fields.read("claim", parseClaim),
  sizeBytes: fields.read("sizeBytes", amount),
  wantedBytes: fields.optional("wantedBytes", amount),
  settings: fields.read("settings", parseSettings),
  primary: fields.read("primary", text),
  term: fields.read("term", amount),
  since: fields.read("since", amount),
  origin: fields.optional("origin", parseOrigin),
  final: fields.optional("final", parseSnapshotName),
  isStopping: fields.boolean("isStopping"),
  standbys: fields.read("standbys", listOf(parseStandby)),
  forks: fields.read("forks", listOf(parseStandby)),
  retired: fields.read("retired", listOf(text)),
  outage: fields.optional("outage", parseOutage),
  untoldLossMs: fields.optional("untoldLossMs", amount),
  isSearching: fields.boolean("isSearching"),
  isLossAccepted: fields.boolean("isLossAccepted"),
  move: fields.optional("move", parseMove),
  jobs: fields.optional("jobs", listOf(parseJob)),
  history: fields.optional("history", listOf(parsePoint)),
  lastPoint: fields.optional("lastPoint", amount),
  shortened: fields.optional("shortened", parseShortening),
  lastRollback: fields.optional("lastRollback", parseRollback),
  pendingRollback: fields.optional("pendingRollback", parsePendingRollback),
  preparation: fields.optional("preparation", parsePreparation),
  isReplaced: fields.boolean("isReplaced", false) || undefined,
  isUnused: fields.boolean("isUnused", false) || undefined,
  isDeleted: fields.boolean("isDeleted"),
  problems: fields.read("problems", listOf(parseProblem)),
}));
