import type { CatalogEntry, CatalogOperation, PrivateCatalog } from "../seams/catalog.ts";
import { concatBytes } from "../util/bytes.ts";

/**
 * The first byte of private keys. Resource keys begin with the length of a group, at most 253, so no list, watch or count of resources sees them.
 */
const privateMark = 255;

function prefixOf(owner: string): Uint8Array {
  if (!/^[a-z0-9.-]{1,63}$/.test(owner)) throw new TypeError(`${JSON.stringify(owner)} is no name of an owner`);
  return Uint8Array.from([privateMark, ...new TextEncoder().encode(owner), 0]);
}

/** The full catalog key for a private one, for transactions that also involve resources. */
export function privateKey(owner: string, key: Uint8Array): Uint8Array {
  return concatBytes([prefixOf(owner), key]);
}

/**
 * A part of a catalog that belongs to one owner, for example to one face: its keys begin after a prefix that only this owner uses.
 *
 * `owner`: 1 to 63 of `a-z`, `0-9`, `.` and `-`. Fences name duties of the whole cluster and pass through.
 */
export function privateCatalog(catalog: PrivateCatalog, owner: string): PrivateCatalog {
  const prefix = prefixOf(owner);
  const outer = (key: Uint8Array): Uint8Array => concatBytes([prefix, key]);
  const inner = (entry: CatalogEntry): CatalogEntry => ({ ...entry, key: entry.key.subarray(prefix.length) });
  const outerRange = <Range extends { readonly start: Uint8Array; readonly end?: Uint8Array }>(
    range: Range,
  ): Range => ({
    ...range,
    start: outer(range.start),
    ...(range.end === undefined ? {} : { end: outer(range.end) }),
  });
  const operation = (one: CatalogOperation): CatalogOperation => {
    if (one.type === "put") return { ...one, key: outer(one.key) };
    return { ...one, key: outer(one.key), ...(one.end === undefined ? {} : { end: outer(one.end) }) };
  };
  return {
    revision: () => catalog.revision(),
    async get(key, options) {
      const entry = await catalog.get(outer(key), options);
      return entry === undefined ? undefined : inner(entry);
    },
    async range(request, options) {
      const result = await catalog.range(outerRange(request), options);
      return { ...result, entries: result.entries.map(inner) };
    },
    async txn(transaction, options) {
      const result = await catalog.txn(
        {
          ...transaction,
          compare: transaction.compare.map((one) => ({ ...one, key: outer(one.key) })),
          then: transaction.then.map(operation),
          else: transaction.else.map(operation),
        },
        options,
      );
      const results = result.results.map((one) => {
        if (one.type === "get") return { ...one, entries: one.entries.map(inner) };
        if (one.type === "put" && one.previous !== undefined) return { ...one, previous: inner(one.previous) };
        return one;
      });
      return { ...result, results };
    },
    async *watch(request) {
      const { ignores, within, matchesKey } = request;
      const hint = ignores && { ignores: (entry: CatalogEntry) => ignores(inner(entry)) };
      const parts = within && { within: within.map(outerRange) };
      const filter = matchesKey && { matchesKey: (key: Uint8Array) => matchesKey(key.subarray(prefix.length)) };
      for await (const batch of catalog.watch({ ...outerRange(request), ...hint, ...parts, ...filter })) {
        if (batch.type === "progress") yield batch;
        else if (batch.type === "reset") yield { ...batch, entries: batch.entries.map(inner) };
        else {
          const events = batch.events.map((event) => {
            const previous = event.previous === undefined ? {} : { previous: inner(event.previous) };
            return event.type === "put"
              ? { ...event, entry: inner(event.entry), ...previous }
              : { ...event, key: event.key.subarray(prefix.length), ...previous };
          });
          yield { ...batch, events };
        }
      }
    },
  };
}
