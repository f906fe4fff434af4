/** The points of a history, as the record, the pools and the reports have them. */
import type { HistoryPoint } from "@revoada/workload/internal/objects";
import { amount, fieldsOf, listOf, type Parser, shortText, text } from "./parsers.ts";
import { parseSnapshotName } from "./snapshot-name.ts";

/** A point of the history. Points between which nothing was written share a snapshot. */
export interface KeptPoint extends HistoryPoint {
  readonly snapshot: string;
  /** The size of the files at that time. Points of the last release lack it. */
  readonly fileBytes?: number | undefined;
  /** In the record: the nodes that had it when they last answered. */
  readonly holders?: readonly string[] | undefined;
}

/** Why a point is asked for. */
export type PointCause = Pick<HistoryPoint, "reason" | "note">;

/** What a pool remembers of the history, so that a lost record can be rebuilt. */
export interface Ledger {
  /** The highest number that the node has seen or given out. */
  readonly lastNumber: number;
  /** Also those whose snapshots it lacks. */
  readonly points: readonly KeptPoint[];
}

/** What a node tells the controller about the history. */
export interface HistoryReport {
  /** The snapshots that it has, and keeps for points. */
  readonly kept: readonly string[];
  /** The highest number in the record, as far as it knows. */
  readonly recorded: number;
  /** The points of its ledger with higher numbers. */
  readonly unrecorded: readonly KeptPoint[];
  /** The numbers of the points that it has given up. */
  readonly givenUp: readonly number[];
  readonly whyGivenUp?: string | undefined;
}

export const pointReasons = ["schedule", "update", "interim", "rollback", "manual"] as const;

export const parseCause: Parser<PointCause> = fieldsOf((fields) => ({
  reason: fields.oneOf("reason", pointReasons),
  note: fields.optional("note", shortText),
}));

const parsePlace = fieldsOf((fields) => ({
  number: fields.read("number", amount),
  atMs: fields.read("atMs", amount),
  snapshot: fields.read("snapshot", parseSnapshotName),
  fileBytes: fields.optional("fileBytes", amount),
  holders: fields.optional("holders", listOf(text)),
}));

export function parsePoint(value: unknown, path: string): KeptPoint {
  return { ...parsePlace(value, path), ...parseCause(value, path) };
}

export const parseLedger: Parser<Ledger> = fieldsOf((fields) => ({
  lastNumber: fields.read("lastNumber", amount),
  points: fields.read("points", listOf(parsePoint)),
}));

export const parseHistoryReport: Parser<HistoryReport> = fieldsOf((fields) => ({
  kept: fields.read("kept", listOf(parseSnapshotName)),
  recorded: fields.read("recorded", amount),
  unrecorded: fields.read("unrecorded", listOf(parsePoint)),
  givenUp: fields.read("givenUp", listOf(amount)),
  whyGivenUp: fields.optional("whyGivenUp", shortText),
}));
