import { FabricError } from "../errors.ts";
import type { Catalog } from "../seams/catalog.ts";
import type { Clock, WaitOptions } from "../seams/clock.ts";
import type { KeySpace, SpacePage, SpaceQuery, SpaceReadOptions } from "../seams/key-space.ts";
import { keyAfter } from "../util/compare-bytes.ts";
import { decodeSpaceAnswer, type SpaceAnswers } from "./answers.ts";
import { checkSpaceOwner, checkTransaction } from "./check.ts";
import { encodeSpaceRequest, type SpaceRequest } from "./requests.ts";
import { PolledWatch } from "./watch.ts";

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
  return {
    range(whole, options) {
      const read = (query: SpaceQuery) => ask("page", { type: "range", query, isStale: isStale(options) }, options);
      return whole.end === undefined ? read(whole) : readPages(whole, read);
    },
    async txn(transaction, options) {
      const type = checkTransaction(transaction) ? "txn" : "read";
      return await ask("outcome", { type, transaction, quotaBytes: options?.quotaBytes }, options);
    },
    watch: (request) =>
      new PolledWatch(request, { clock, newest: () => newest, poll: (one, signal) => ask("changes", one, { signal }) }),
    status: (options) => ask("status", { type: "status", isStale: isStale(options) }, options),
    grant: ({ id, ttlMs }, options) => ask("revision", { type: "grant", id, ttlMs }, options),
    revoke: (id, options) => ask("revision", { type: "revoke", id }, options),
    keepAlive: async (id, options) => ({ ttlMs: (await ask("ttl", { type: "keepAlive", id }, options)).ttlMs }),
    timeToLive: (id, options) => ask("ttl", { type: "timeToLive", id }, options),
    leaseKeys: (id, options) => ask("keys", { type: "leaseKeys", id, isStale: isStale(options) }, options),
    leases: (options) => ask("ids", { type: "leases", isStale: isStale(options) }, options),
  };
}

function isStale(options: SpaceReadOptions | undefined): boolean {
  return options?.consistency === "stale";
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
