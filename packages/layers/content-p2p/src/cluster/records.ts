import {
  isFabricError,
  type CatalogEntry,
  type ContentHash,
  type PrivateCatalog,
  type ReadOptions,
} from "@revoada/fabric";
import { ContentError } from "../errors.ts";

/** The owner of this package's private catalog keys. */
export const recordOwner = "content";

/** The key of a hold. While a blob has one, the cluster keeps copies of it. */
export function holdKey(hash: ContentHash, holder: string): string {
  return `hold/${hash}/${holder}`;
}

export interface StoredRecord<T> {
  readonly key: string;
  readonly value: T;
  readonly revision: number;
}

/** Writes that are committed together if the expected keys are unchanged. */
export interface RecordChange {
  /** Keys with the revision at which they were read; undefined for keys that must not exist. */
  readonly expect?: readonly (readonly [key: string, revision: number | undefined])[];
  /** Keys that must exist. */
  readonly require?: readonly string[];
  readonly put?: readonly (readonly [key: string, value: unknown])[];
  readonly remove?: readonly string[];
}

const pageSize = 1_000;
const maxAttempts = 16;

/** JSON records under text keys in the replicated catalog. */
export class Records {
  readonly #catalog: PrivateCatalog;

  constructor(catalog: PrivateCatalog) {
    this.#catalog = catalog;
  }

  /** Reads a record. Without a quorum it answers from the replica's last state, so that images can still be pulled. */
  async get<T>(key: string): Promise<StoredRecord<T> | undefined> {
    const entry = await orStale((options) => this.#catalog.get(Buffer.from(key), options));
    return entry && parse<T>(entry);
  }

  /** The records under a prefix, in key order. Always linearizable. */
  async list<T>(prefix: string): Promise<StoredRecord<T>[]> {
    const end = Buffer.concat([Buffer.from(prefix), Uint8Array.of(0xff)]);
    const records: StoredRecord<T>[] = [];
    for (let start = prefix; ; start = `${records.at(-1)?.key}\0`) {
      const request = { start: Buffer.from(start), end, limit: pageSize, count: false };
      const { entries, more } = await this.#catalog.range(request);
      records.push(...entries.map((entry) => parse<T>(entry)));
      if (!more) return records;
    }
  }

  /** Returns false, and writes nothing, if a condition does not hold. */
  async commit({ expect = [], require = [], put = [], remove = [] }: RecordChange): Promise<boolean> {
    const target = "modRevision";
    const { succeeded } = await this.#catalog.txn({
      compare: [
        ...expect.map(([key, value = 0]) => ({ key: Buffer.from(key), target, is: "=", value }) as const),
        ...require.map((key) => ({ key: Buffer.from(key), target, is: ">", value: 0 }) as const),
      ],
      then: [
        ...put.map(
          ([key, value]) =>
            ({ type: "put", key: Buffer.from(key), value: Buffer.from(JSON.stringify(value)) }) as const,
        ),
        ...remove.map((key) => ({ type: "delete", key: Buffer.from(key) }) as const),
      ],
      else: [],
    });
    return succeeded;
  }

  /** Commits the change that `plan` computes, and plans again after a conflict. Returns false if there is nothing to change. */
  async update(plan: () => Promise<RecordChange | undefined>): Promise<boolean> {
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const change = await plan();
      if (change === undefined) return false;
      if (await this.commit(change)) return true;
    }
    throw new ContentError("CONTENT_CONFLICT", `the change conflicted with other writes ${maxAttempts} times`);
  }
}

function parse<T>({ key, value, modRevision }: CatalogEntry): StoredRecord<T> {
  return {
    key: Buffer.from(key).toString(),
    value: JSON.parse(Buffer.from(value).toString()) as T,
    revision: modRevision,
  };
}

async function orStale<T>(read: (options?: ReadOptions) => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (isFabricError(error) && error.retryable) return read({ consistency: "stale" });
    throw error;
  }
}
