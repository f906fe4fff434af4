import { parseNodeId, parseStoreId, type Disk, type StoreId } from "@revoada/fabric";
import type { RememberedRun, Run } from "../core/runs.ts";
import type { TermStart } from "../core/types.ts";
import { readCheckedFile, writeCheckedFile } from "./checked-file.ts";

/** The persisted runs of this replica and its peers. */
export interface RunRecord {
  readonly storeId: StoreId;
  readonly run: Run;
  /** The directory is older than what the replica had acknowledged: no vote until it has been refilled. */
  readonly outdated: boolean;
  readonly others: readonly RememberedRun[];
  /** Absent in the files of earlier releases. */
  readonly terms: readonly TermStart[];
}

const formatVersion = 1;

/**
 * Returns undefined if the file is missing, corrupt or of another store. The replica then starts at run 1, and peers
 * that know a later run have it refilled.
 */
export async function readRunFile(disk: Disk, path: string, storeId: StoreId): Promise<RunRecord | undefined> {
  const text = await readCheckedFile(disk, path);
  const record = text === undefined ? undefined : decodeRecord(text);
  return record?.storeId === storeId ? record : undefined;
}

/** Replaces the file; durable once this has resolved. */
export function writeRunFile(disk: Disk, path: string, record: RunRecord): Promise<void> {
  return writeCheckedFile(disk, path, JSON.stringify({ version: formatVersion, ...record }));
}

type Fields = Readonly<Record<string, unknown>>;

function decodeRecord(text: string): RunRecord | undefined {
  try {
    const value = JSON.parse(text) as Fields;
    if (value["version"] !== formatVersion) return undefined;
    return {
      storeId: parseStoreId(value["storeId"]),
      run: runOf(value["run"] as Fields),
      outdated: value["outdated"] === true,
      others: (value["others"] as readonly Fields[]).map((other) => ({
        id: parseNodeId(other["id"] as string),
        storeId: parseStoreId(other["storeId"]),
        run: runOf(other["run"] as Fields),
        heldIndex: counter(other["heldIndex"]),
      })),
      terms: ((value["terms"] ?? []) as readonly Fields[]).map(({ index, term }) => ({
        index: counter(index),
        term: counter(term),
      })),
    };
  } catch {
    return undefined;
  }
}

function counter(value: unknown): number {
  if (Number.isSafeInteger(value) && (value as number) >= 0) return value as number;
  throw new TypeError(`${String(value)} is not a count`);
}

function runOf({ number, id }: Fields): Run {
  if (typeof id !== "string") throw new TypeError("a run has no id");
  return { number: counter(number), id };
}
