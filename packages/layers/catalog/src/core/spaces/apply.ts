import {
  FabricError,
  InvalidValueError,
  isFabricError,
  type SpaceEntry,
  type SpaceRange,
  type StoreTransaction,
} from "@revoada/fabric";
import {
  checkSpaceGrant,
  decodeSpaceRequest,
  encodeSpaceAnswer,
  encodeSpaceRefusal,
  planTransaction,
  type SpaceChange,
  spaceEntryBytes,
  type SpaceRequest,
  type SpaceWork,
} from "@revoada/fabric/internal";
import { type Change, putChange } from "../evaluate.ts";
import { readCurrent } from "../read.ts";
import type { CatalogState } from "../records.ts";
import { beginRun, liveCounters, markSpacesUsed } from "./counters.ts";
import { encodeEntry, encodeLease, type Section, SpaceLayout } from "./layout.ts";
import { recordNewest } from "../../migrations/first-key-space/newest-change.ts";
import { listedBytes, listReplaced } from "../../migrations/first-key-space/replaced-values.ts";
import { StoredSpace } from "../../migrations/first-key-space/stored-space.ts";

/** What one command did to a key space. */
export interface SpaceEffects {
  readonly owner: string;
  /** The revision before the command. */
  readonly before: number;
  /** The changes of each revision after it. */
  readonly revisions: (readonly SpaceChange[])[];
  /** Present if `revisions` lacks changes, which lie in these ranges. */
  readonly ranges?: readonly SpaceRange[];
  /** The leases that were granted or have ended. */
  readonly leases: bigint[];
}

export interface Surroundings {
  readonly transaction: StoreTransaction;
  readonly state: CatalogState;
  readonly term: number;
  readonly needsAnswers: boolean;
  /** Writes changes as one revision of the catalog. */
  readonly write: (changes: readonly Change[]) => CatalogState;
}

/** Once a command has cost this much, its other requests get no answer and are proposed again. A replica applies it without yielding. */
const budget: SpaceWork = { visits: 4_096, readBytes: 16_777_216, resultBytes: 1_048_576 };

/** Any other error is one of the store, and must stop the replica. */
export const refusals: readonly string[] = [
  ...["FABRIC_INVALID_VALUE", "CATALOG_INVALID_TRANSACTION", "CATALOG_TOO_LARGE", "CATALOG_QUOTA_EXCEEDED"],
  ...["CATALOG_KEY_NOT_FOUND", "CATALOG_LEASE_NOT_FOUND", "CATALOG_LEASE_EXISTS", "CATALOG_LEASE_LIMIT"],
  "CATALOG_EXPIRY_REFUSED",
];

const nothing = new Uint8Array(0);

/** A later leader may have renewed the lease, and a later lease may have its id. */
export function checkExpiry(space: StoredSpace, expiry: Extract<SpaceRequest, { type: "expire" }>, term: number): void {
  if (expiry.term !== term || (space.lease(expiry.id)?.grantedAt ?? 0) > expiry.seen)
    throw new FabricError("CATALOG_EXPIRY_REFUSED", `the expiry of lease ${expiry.id} is out of date`);
}

/** Applies independent requests to a space in the first format, in order. One that is refused changes nothing. */
export function applySpaceRequests(
  around: Surroundings,
  owner: string,
  requests: readonly Uint8Array[],
): { readonly answers: readonly Uint8Array[]; readonly effects: SpaceEffects } {
  markSpacesUsed(around.transaction);
  const space = new StoredSpace(around.transaction, around.state, new SpaceLayout(owner));
  const { counters } = space;
  const writer = new SpaceWriter(around, space);
  const answers: Uint8Array[] = [];
  let { visits, readBytes, resultBytes } = budget;
  for (const request of requests) {
    const work = { visits: 0, readBytes: 0, resultBytes: 0 };
    answers.push(writer.apply(request, work));
    visits -= work.visits;
    readBytes -= work.readBytes;
    resultBytes -= work.resultBytes;
    if (Math.min(visits, readBytes, resultBytes) < 0) break;
  }
  if (space.counters !== counters) liveCounters.write(around.transaction, owner, space.counters);
  const newest = writer.effects.revisions.at(-1);
  if (newest !== undefined) recordNewest(around.transaction, space, newest);
  return { answers, effects: writer.effects };
}

/** A request that was accepted, and is not yet written. */
interface Decision {
  readonly answer: Uint8Array;
  readonly changes: readonly SpaceChange[];
  /** Without `ttlMs`, the lease ends. */
  readonly lease?: { readonly id: bigint; readonly ttlMs?: number };
}

class SpaceWriter {
  readonly effects: SpaceEffects;
  readonly #around: Surroundings;
  readonly #space: StoredSpace;
  #stored: Change[] = [];

  constructor(around: Surroundings, space: StoredSpace) {
    this.#around = around;
    this.#space = space;
    this.effects = { owner: space.layout.owner, before: space.revision, revisions: [], leases: [] };
  }

  apply(request: Uint8Array, work: SpaceWork): Uint8Array {
    let decision: Decision;
    try {
      decision = this.#decide(decodeSpaceRequest(request), work);
    } catch (error) {
      if (!isFabricError(error, ...refusals)) throw error;
      return encodeSpaceRefusal(error);
    }
    if (decision.changes.length > 0 || decision.lease !== undefined) this.#write(decision);
    return decision.answer;
  }

  #decide(request: SpaceRequest, work: SpaceWork): Decision {
    const space = this.#space;
    const { term, needsAnswers } = this.#around;
    if (request.type === "txn") {
      const plan = planTransaction(space, request, work);
      return { changes: plan.changes, answer: needsAnswers ? encodeSpaceAnswer("outcome", plan) : nothing };
    }
    if (request.type === "grant") {
      checkSpaceGrant(space, request);
      return { changes: [], lease: request, answer: encodeSpaceAnswer("revision", space) };
    }
    if (request.type === "revoke") return this.#end(request.id, work);
    if (request.type !== "expire") throw new InvalidValueError("request.type", request.type, "a write");
    checkExpiry(space, request, term);
    return this.#end(request.id, work);
  }

  #end(id: bigint, work: SpaceWork): Decision {
    const space = this.#space;
    const changes = space.leaseKeys(id).flatMap((key) => {
      const previous = space.get(key);
      work.visits++;
      work.readBytes += spaceEntryBytes(previous);
      return previous === undefined ? [] : [{ key, entry: undefined, previous }];
    });
    const revision = space.revision + Number(changes.length > 0);
    return { changes, lease: { id }, answer: encodeSpaceAnswer("revision", { revision }) };
  }

  /** The space's own keys come first in the catalog's revision, which is how history is searched for them. */
  #write({ changes, lease }: Decision): void {
    const space = this.#space;
    const { layout, counters } = space;
    let { revision, changedAt, bytes, leases } = counters;
    let replaced = 0;
    this.#stored = [];
    for (const { key, entry, previous } of changes) {
      this.#set(layout.keys.outer(key), entry && encodeEntry(entry));
      bytes += spaceEntryBytes(entry) - spaceEntryBytes(previous);
      replaced += previous?.value.length ?? 0;
    }
    if (changes.some(({ entry, previous }) => (entry?.lease ?? previous?.lease) !== undefined))
      this.#attach(changes, lease?.id);
    if (lease !== undefined) {
      const { id, ttlMs } = lease;
      this.#set(layout.leaseKey(id), ttlMs === undefined ? undefined : encodeLease({ ttlMs, keys: 0, bytes: 0 }));
      leases += ttlMs === undefined ? -1 : 1;
      this.effects.leases.push(id);
    }
    space.state = this.#around.write(this.#stored);
    if (changes.length > 0) {
      const at = space.state.revision;
      revision++;
      if (changedAt === 0 || at !== changedAt + 1) beginRun(this.#around.transaction, layout.owner, revision, at);
      changedAt = at;
      this.effects.revisions.push(changes);
    }
    space.counters = { revision, base: counters.base, changedAt, bytes, leases, replacedBytes: counters.replacedBytes };
    if (replaced < listedBytes) return;
    const positions = this.#stored.slice(0, changes.length).flatMap((change) => change.replaced ?? []);
    listReplaced(this.#around.transaction, space, replaced, positions);
  }

  /** Moves keys between leases, and counts them in all but the one that ends. */
  #attach(changes: readonly SpaceChange[], ending: bigint | undefined): void {
    const { layout } = this.#space;
    const gains = new Map<bigint, { readonly attached: Section; keys: number; bytes: number }>();
    const count = (entry: SpaceEntry | undefined, sign: 1 | -1, moves: boolean): void => {
      if (entry?.lease === undefined) return;
      const gain = gains.get(entry.lease) ?? { attached: layout.attachedTo(entry.lease), keys: 0, bytes: 0 };
      gains.set(entry.lease, gain);
      gain.keys += sign;
      gain.bytes += sign * spaceEntryBytes(entry);
      if (moves) this.#set(gain.attached.outer(entry.key), sign > 0 ? nothing : undefined);
    };
    for (const { entry, previous } of changes) {
      const moves = entry?.lease !== previous?.lease;
      count(previous, -1, moves);
      count(entry, 1, moves);
    }
    for (const [id, { keys, bytes }] of gains) {
      const lease = id === ending || (keys === 0 && bytes === 0) ? undefined : this.#space.lease(id);
      if (lease === undefined) continue;
      this.#set(layout.leaseKey(id), encodeLease({ ...lease, keys: lease.keys + keys, bytes: lease.bytes + bytes }));
    }
  }

  #set(key: Uint8Array, value: Uint8Array | undefined): void {
    const { reader, state } = this.#space;
    const replaced = readCurrent(reader, state, key);
    if (value !== undefined) this.#stored.push(putChange(state, { key, value }, replaced, undefined));
    else if (replaced !== undefined) this.#stored.push({ type: "delete", key, leaseBefore: replaced.lease, replaced });
  }
}
