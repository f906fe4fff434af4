import type { CatalogOperation, ClusterId, PrivateCatalog, ReadOptions } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import type { Entry } from "./core/entry.ts";
import type { RecordedFailovers } from "./core/failovers.ts";
import { cursorKey, incidentOwner } from "./names.ts";

/** The stored incidents. */
export interface Journal {
  /** Of the cursor; 0 if nothing is stored. */
  readonly revision: number;
  /** How far the chain was read, and the last seal up to there. */
  readonly height: number;
  readonly sealHeight: number;
  /** The oldest first. */
  readonly entries: readonly Entry[];
  readonly failovers?: RecordedFailovers | undefined;
  /** The keys come from a snapshot of another cluster, whose chain is not here. */
  readonly isForeign?: boolean;
}

const empty: Journal = { revision: 0, height: 0, sealHeight: 0, entries: [] };
const entryKey = (id: string): Uint8Array => Buffer.from(`entry/${id}`);
const runKey = (sealHeight: number): Uint8Array => Buffer.from(`run/${sealHeight}`);
const decode = (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString());

/** Equal for equal entries, whatever the order of their fields. */
function textOf(entry: Entry): string {
  return JSON.stringify(Object.fromEntries(Object.entries(entry).toSorted(([one], [other]) => (one < other ? -1 : 1))));
}

export function sealHeightsOf(entries: readonly Entry[]): ReadonlySet<number> {
  return new Set(entries.flatMap(({ blocks }) => blocks.flatMap(({ sealHeight }) => sealHeight ?? [])));
}

/** Incidents in the catalog, with a copy of each run of blocks, from one seal to the next, that they refer to. */
export class IncidentStore {
  readonly #keys: PrivateCatalog;
  readonly #cluster: ClusterId;
  #known = empty;

  constructor(catalog: PrivateCatalog, cluster: ClusterId) {
    this.#keys = privateCatalog(catalog, incidentOwner);
    this.#cluster = cluster;
  }

  async read(options: ReadOptions): Promise<Journal> {
    if (((await this.#keys.get(cursorKey, options))?.modRevision ?? 0) === this.#known.revision) return this.#known;
    const [cursor, ...stored] = (await this.#keys.range({ start: cursorKey, end: entryKey("~") }, options)).entries;
    if (cursor === undefined) return (this.#known = empty);
    const { cluster, height, sealHeight, failovers } = decode(cursor.value) as Journal & { readonly cluster: string };
    const revision = cursor.modRevision;
    if (cluster !== this.#cluster) return (this.#known = { ...empty, revision, failovers, isForeign: true });
    const entries = stored.map(({ value }) => decode(value) as Entry).toSorted((a, b) => a.sequence - b.sequence);
    return (this.#known = { revision, height, sealHeight, entries, failovers });
  }

  async run(sealHeight: number, options: ReadOptions): Promise<Uint8Array | undefined> {
    return (await this.#keys.get(runKey(sealHeight), options))?.value;
  }

  /** Writes what differs. False if the incidents have changed since `before`: read them again. */
  async write(
    before: Journal,
    after: Journal,
    runs: ReadonlyMap<number, Uint8Array>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const compare = [{ key: cursorKey, target: "modRevision", is: "=", value: before.revision } as const];
    const commit = async (then: readonly CatalogOperation[]): Promise<boolean> =>
      (await this.#keys.txn({ compare, then, else: [] }, { signal })).succeeded;
    if (before.isForeign === true) {
      // The snapshot's volumes still note their failovers, which are no incidents of this cluster.
      const cursor = this.#putCursor({ ...empty, failovers: before.failovers });
      await commit([{ type: "delete", key: entryKey(""), end: Buffer.from("~") }, cursor]);
      return false;
    }
    const writes: CatalogOperation[] = [];
    const stored = new Map(before.entries.map((entry) => [entry.id, textOf(entry)]));
    for (const entry of after.entries) {
      const text = textOf(entry);
      if (stored.get(entry.id) !== text)
        writes.push({ type: "put", key: entryKey(entry.id), value: Buffer.from(text) });
      stored.delete(entry.id);
    }
    for (const id of stored.keys()) writes.push({ type: "delete", key: entryKey(id) });
    if (writes.length === 0) {
      this.#known = after;
      return true;
    }
    const needed = sealHeightsOf(after.entries);
    for (const [height, value] of runs)
      if (needed.has(height)) writes.push({ type: "put", key: runKey(height), value });
    for (const height of sealHeightsOf(before.entries))
      if (!needed.has(height)) writes.push({ type: "delete", key: runKey(height) });
    return commit([...writes, this.#putCursor(after)]);
  }

  #putCursor({ height, sealHeight, failovers }: Journal): CatalogOperation {
    const cursor = { version: 1, cluster: this.#cluster, height, sealHeight, failovers };
    return { type: "put", key: cursorKey, value: Buffer.from(JSON.stringify(cursor)) };
  }
}
