/*
 * A batch of puts may carry the records that its proposer found for their keys. A replica that knows that a key has not changed since uses that record
 * instead of reading its own, which in a large catalog costs a random leaf. Both ways give the same state.
 */
import type { StoreReader } from "@revoada/fabric";
import { isCounter } from "./cbor.ts";
import type { ConditionalPut } from "./conditional-put.ts";
import { readCurrent, readState } from "./read.ts";
import type { CatalogState, CurrentRecord } from "./records.ts";

export interface PutHints {
  /** The records were read at this revision or later. */
  readonly revision: number;
  /** For each put the version, creation revision and place of the record that it replaces. Version 0 means that there is no hint. */
  readonly fields: readonly number[];
}

const fieldsPerPut = 3;

/** Reads the hints of one batch, put by put. Right after the caller's own lookup of a key, reading its record again needs no search. */
export class HintReader {
  readonly #reader: StoreReader;
  readonly #state: CatalogState;
  readonly #fields: number[] = [];

  constructor(reader: StoreReader) {
    this.#reader = reader;
    this.#state = readState(reader);
  }

  /** Gives no hint for a key that is missing, has a lease, was last written by a restore, or fails its put's condition. */
  add({ key, modRevision }: ConditionalPut): void {
    const record = modRevision === 0 ? undefined : readCurrent(this.#reader, this.#state, key);
    if (record?.modRevision !== modRevision || record.lease !== undefined) this.#fields.push(0, 0, 0);
    else this.#fields.push(record.version, record.createRevision, record.place);
  }

  /** The hints of the puts so far, without those whose index `isWanted` rejects. */
  hints(isWanted?: (index: number) => boolean): PutHints {
    const fields = isWanted ? this.#fields.filter((_, at) => isWanted(Math.floor(at / fieldsPerPut))) : this.#fields;
    return { revision: this.#state.revision, fields };
  }
}

/** Returns undefined unless these are well-formed hints for `count` puts. */
export function validHints(revision: unknown, fields: unknown, count: number): PutHints | undefined {
  if (!isCounter(revision) || !Array.isArray(fields) || fields.length !== fieldsPerPut * count) return undefined;
  return fields.every(isCounter) ? { revision, fields } : undefined;
}

/** The record that the put at `index` replaces, as far as a batched put needs it. Undefined if there is no hint. */
export function hintedRecord(
  { fields }: PutHints,
  index: number,
  { modRevision }: ConditionalPut,
): CurrentRecord | undefined {
  const at = fieldsPerPut * index;
  const version = fields[at] as number;
  if (version === 0) return undefined;
  return { createRevision: fields[at + 1] as number, modRevision, version, place: fields[at + 2] as number };
}
