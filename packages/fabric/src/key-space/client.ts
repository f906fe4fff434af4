import { FabricError, isFabricError } from "../errors.ts";
import type { Catalog } from "../seams/catalog.ts";
import type { Clock, WaitOptions } from "../seams/clock.ts";
import {
  type KeySpace,
  keySpaceLimits,
  type SpaceOutcome,
  type SpacePage,
  type SpaceQuery,
  type SpaceReadOptions,
  type SpaceTransaction,
} from "../seams/key-space.ts";
import { compareBytes, keyAfter } from "../util/compare-bytes.ts";
import { decodeSpaceAnswer, type SpaceAnswers } from "./answers.ts";
import { checkSpaceOwner, checkTransaction } from "./check.ts";
import { encodeSpaceRequest, type SpaceRequest } from "./requests.ts";
import { leaseKeysPageBytes } from "./rules.ts";
import { areRead, ResultReader } from "./unread-results.ts";
import { WatchGroup } from "./watch-group.ts";
import { RangeWatch } from "./watch.ts";

type Ask = <Kind extends keyof SpaceAnswers>(
  kind: Kind,
  request: SpaceRequest,
  options: WaitOptions | undefined,
) => Promise<SpaceAnswers[Kind]>;

/** Of a transaction that only reads, if a compaction overtakes it. */
const maxAttempts = 3;

/**
 * The key space of `owner` in a catalog: 1 to 63 of `a-z`, `0-9`, `.` and `-`. A face's is `face.` and its name. `clock` times the retries of watches.
 *
 * @example
 * ```ts
 * const space = keySpace(cluster.catalog(), "locks", systemClock());
 * await space.grant({ id: 7n, ttlMs: 10_000 });
 * ```
 */
export function keySpace(catalog: Pick<Catalog, "askSpace">, owner: string, clock: Clock): KeySpace {
  checkSpaceOwner(owner);
  let newest = 0;
  async function ask<Kind extends keyof SpaceAnswers>(
    kind: Kind,
    request: SpaceRequest,
    options: WaitOptions | undefined,
  ): Promise<SpaceAnswers[Kind]> {
    if (catalog.askSpace === undefined)
      throw new FabricError("CATALOG_SPACES_UNSUPPORTED", "this catalog has no key spaces");
    const answer = decodeSpaceAnswer(kind, await catalog.askSpace(owner, encodeSpaceRequest(request), options));
    newest = Math.max(newest, (answer as { readonly revision?: number }).revision ?? 0);
    return answer;
  }
  const watches = new WatchGroup({ clock, newest: () => newest, ask: (request) => ask("changes", request, undefined) });
  return {
    range(whole, options) {
      const read = (query: SpaceQuery) => ask("page", { type: "range", query, isStale: isStale(options) }, options);
      return whole.end === undefined ? read(whole) : readPages(whole, read);
    },
    txn: (transaction, options) => transact(ask, transaction, options),
    dropHistory: (revision, options) =>
      ask("revision", { type: "compact", revision, isPhysical: options?.physical === true }, options),
    watch: (request) => new RangeWatch(request, watches),
    status: (options) => ask("status", { type: "status", isStale: isStale(options) }, options),
    grant: ({ id, ttlMs }, options) => ask("revision", { type: "grant", id, ttlMs }, options),
    revoke: (id, options) => ask("revision", { type: "revoke", id }, options),
    keepAlive: async (id, options) => ({ ttlMs: (await ask("ttl", { type: "keepAlive", id }, options)).ttlMs }),
    timeToLive: (id, options) => ask("ttl", { type: "timeToLive", id }, options),
    leaseKeys: (id, options) => readLeaseKeys(ask, id, options),
    leases: (options) => ask("ids", { type: "leases", isStale: isStale(options) }, options),
  };
}

function isStale(options: Pick<SpaceReadOptions, "consistency"> | undefined): boolean {
  return options?.consistency === "stale";
}

async function transact(
  ask: Ask,
  transaction: SpaceTransaction,
  options: Parameters<KeySpace["txn"]>[1],
): Promise<SpaceOutcome> {
  const type = checkTransaction(transaction) ? "txn" : "read";
  const isLocal = type === "read" && isStale(options);
  for (let attempt = 1; ; attempt++) {
    const answer = await ask(
      "steps",
      { type, transaction, quotaBytes: options?.quotaBytes, isStale: isLocal },
      options,
    );
    const { succeeded, revision, results } = answer;
    if (areRead(results)) return { succeeded, revision, results };
    const fail = (cause: unknown): never => {
      if (type === "read" || isFabricError(cause, "RAFT_OUTCOME_UNKNOWN")) throw cause;
      // Any other error would say that nothing has changed.
      const message = `the transaction took effect at revision ${revision}, but its results could not be read`;
      throw new FabricError("RAFT_OUTCOME_UNKNOWN", message, { cause });
    };
    const reader = new ResultReader(
      (query) => ask("page", { type: "range", query, isStale: isLocal, isResult: true }, options).catch(fail),
      options?.inPages === true,
    );
    try {
      return { succeeded, revision, results: await reader.complete(transaction, answer) };
    } catch (error) {
      if (attempt === maxAttempts || type === "txn" || !isFabricError(error, "CATALOG_COMPACTED")) fail(error);
    }
  }
}

async function readLeaseKeys(ask: Ask, id: bigint, options: SpaceReadOptions | undefined): Promise<Uint8Array[]> {
  const keys: Uint8Array[] = [];
  for (;;) {
    const last = keys.at(-1);
    const from = last === undefined ? new Uint8Array(0) : keyAfter(last);
    let bytes = 0;
    for (const key of await ask("keys", { type: "leaseKeys", id, isStale: isStale(options), from }, options)) {
      // A space without pages answers with all keys.
      if (compareBytes(key, from) < 0) continue;
      keys.push(key);
      bytes += key.length + keySpaceLimits.entryBytes;
    }
    if (bytes < leaseKeysPageBytes) return keys;
  }
}

/** A catalog bounds each answer, so a long range is read in pages of one revision. */
async function readPages(query: SpaceQuery, read: (query: SpaceQuery) => Promise<SpacePage>): Promise<SpacePage> {
  const first = await read(query);
  if (!first.more) return first;
  const { limit = Number.MAX_SAFE_INTEGER, revision = first.revision } = query;
  let { maxBytes = Number.MAX_SAFE_INTEGER } = query;
  const entries: SpacePage["entries"][number][] = [];
  const ended = (more: boolean): SpacePage => ({
    ...first,
    entries,
    more,
    count: Math.max(first.count, entries.length),
  });
  for (let page = first; ;) {
    for (const entry of page.entries) {
      maxBytes -= entry.key.length + entry.value.length;
      if (maxBytes < 0 && entries.length > 0) return ended(true);
      entries.push(entry);
    }
    const last = page.entries.at(-1);
    if (!page.more || last === undefined || entries.length >= limit || maxBytes <= 0) return ended(page.more);
    page = await read({
      ...query,
      key: keyAfter(last.key),
      revision,
      limit: limit - entries.length,
      maxBytes,
      count: false,
    });
  }
}
