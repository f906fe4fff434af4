import type {
  Catalog,
  CatalogEntry,
  CatalogOperation,
  CatalogTransaction,
  ObjectValue,
  ProposeOptions,
  ResourceRef,
  TransactionResult,
} from "@revoada/fabric";
import { findResourceRef, NodeRestrictedError } from "@revoada/fabric/internal";
import { objectCatalog, privateKey } from "@revoada/fabric/objects";
import { parsePatience, patienceKey } from "../contract/patience.ts";
import { claimRange, parseClaim, parseSession, sessionKey, workloadKeys } from "../contract/session.ts";
import { faultOf } from "../core/engine/check-object.ts";
import { objectOf, refOf, refText, valueOf } from "../helpers/objects.ts";
import type { KubernetesObject } from "../types/meta.ts";
import type { NodeLeases } from "./leases.ts";
import { ruleFor } from "./object-rules.ts";
import {
  type Caller,
  contains,
  decodeEntry,
  describeKey,
  type NodeAuthorizerOptions,
  type ObjectChange,
} from "./scope.ts";

type Write = Exclude<CatalogOperation, { readonly type: "get" }>;

const claims = { start: privateKey(workloadKeys, claimRange.start), end: privateKey(workloadKeys, claimRange.end) };

function isKey(key: Uint8Array, own: Uint8Array): boolean {
  return Buffer.compare(key, privateKey(workloadKeys, own)) === 0;
}

function refuse({ type, key }: CatalogOperation, why?: string): never {
  const verb = type === "put" ? "write" : type === "get" ? "read" : "delete";
  throw new NodeRestrictedError(`${verb} ${describeKey(key)}${why === undefined ? "" : `: ${why}`}`);
}

/**
 * The writes of one restricted node. Each must expect a revision of its key, and is judged against the value at that revision: so the judgement still
 * holds when the write is applied.
 */
export class NodeWrites {
  readonly #caller: Caller;
  readonly #catalog: Catalog;
  readonly #leases: NodeLeases;
  readonly #options: NodeAuthorizerOptions;

  constructor(caller: Caller, catalog: Catalog, leases: NodeLeases, options: NodeAuthorizerOptions) {
    this.#caller = caller;
    this.#catalog = catalog;
    this.#leases = leases;
    this.#options = options;
  }

  async txn(transaction: CatalogTransaction, options: ProposeOptions = {}): Promise<TransactionResult> {
    const expected = this.#expectations(transaction);
    const stored = new Map<Write, CatalogEntry | undefined>();
    const read = options.signal === undefined ? {} : { signal: options.signal };
    let consistency: "stale" | "linearizable" = "stale";
    for (const [write, revision] of expected) {
      let entry = await this.#catalog.get(write.key, { ...read, consistency });
      if ((entry?.modRevision ?? 0) !== revision && consistency === "stale") {
        consistency = "linearizable";
        entry = await this.#catalog.get(write.key, { ...read, consistency });
      }
      if ((entry?.modRevision ?? 0) !== revision)
        return { succeeded: false, revision: this.#catalog.revision(), results: [] };
      stored.set(write, entry);
    }
    const changes = new Map<Write, ObjectChange>();
    for (const [write, entry] of stored) {
      const ref = findResourceRef(write.key);
      if (ref === undefined) await this.#checkPrivate(write, entry);
      else changes.set(write, this.#changeOf(write, ref, entry));
    }
    const objects = objectCatalog(this.#catalog, this.#options.codec);
    const { podRange, uses } = this.#options;
    const context = { node: this.#caller, podRange, uses, objects, all: [...changes.values()] };
    for (const [write, change] of changes) {
      const why = await ruleFor(change.ref)?.(change, context);
      if (why === undefined) continue;
      // A rule reads later than the conditions were checked. A node that has lost a race in between must only try again.
      if (await this.#isOutdated(expected, read))
        return { succeeded: false, revision: this.#catalog.revision(), results: [] };
      refuse(write, why);
    }
    return this.#catalog.txn(transaction, options);
  }

  async #isOutdated(expected: Iterable<readonly [Write, number]>, read: ProposeOptions): Promise<boolean> {
    for (const [{ key }, revision] of expected) {
      const entry = await this.#catalog.get(key, { ...read, consistency: "linearizable" });
      if ((entry?.modRevision ?? 0) !== revision) return true;
    }
    return false;
  }

  /** Checks the shape of the transaction before anything is read, because conditions and conflicts tell something about their keys. */
  #expectations({ compare, then, else: otherwise, fence }: CatalogTransaction): ReadonlyMap<Write, number> {
    const { name } = this.#caller;
    const conditions = new Map(compare.map((one) => [one.key.toHex(), one]));
    const expected = new Map<Write, number>();
    for (const write of then) {
      const { key } = write;
      const ref = findResourceRef(key);
      const isOwnKey = isKey(key, sessionKey(name)) || isKey(key, patienceKey(name)) || contains(claims, key);
      if (write.type === "get" || (write.type === "delete" && write.end !== undefined)) refuse(write);
      if (ref === undefined ? !isOwnKey : ruleFor(ref) === undefined) refuse(write);
      const condition = conditions.get(key.toHex());
      if (condition?.target !== "modRevision" || condition.is !== "=") refuse(write, "it expects no revision");
      conditions.delete(key.toHex());
      expected.set(write, condition.value);
    }
    if (compare.length !== then.length || otherwise.length > 0 || fence !== undefined)
      throw new NodeRestrictedError("run a transaction with other conditions than the revisions of what it writes");
    return expected;
  }

  async #checkPrivate(write: Write, stored: CatalogEntry | undefined): Promise<void> {
    const { id, name } = this.#caller;
    if (contains(claims, write.key)) {
      if (write.type === "put" || stored === undefined || parseClaim(stored.value).node !== name)
        refuse(write, "it may only release its own claims");
    } else if (isKey(write.key, sessionKey(name))) {
      // A session without a lease would never end.
      if (write.type !== "put" || write.lease === undefined || parseSession(write.value).node !== id)
        refuse(write, "a session names its node and has a lease");
      await this.#leases.requireOwn(write.lease);
    } else if (write.type === "put") {
      if (write.lease !== undefined) refuse(write, "only a session has a lease");
      parsePatience(write.value);
    }
  }

  #changeOf(write: Write, ref: ResourceRef, stored: CatalogEntry | undefined): ObjectChange {
    const before = stored && (decodeEntry(this.#options.codec, stored) ?? refuse(write, "it holds no object"));
    if (write.type === "delete") return { ref, before, after: undefined };
    if (write.lease !== undefined) refuse(write, "only a session has a lease");
    const value = this.#decodeStrictly(write.value, ref) ?? refuse(write, "the value is not that object");
    // Controllers ignore an invalid object, or fail at it. A fault that was there before is not the node's.
    const fault = faultOf(ref, value);
    if (fault !== undefined && fault !== (before && faultOf(ref, valueOf(before)))) refuse(write, fault);
    return { ref, before, after: objectOf({ ref, value }) };
  }

  /** Undefined unless the bytes are what an agent would write, so that no reader can see another object in them than the rules do. */
  #decodeStrictly(bytes: Uint8Array, ref: ResourceRef): ObjectValue | undefined {
    const { codec } = this.#options;
    try {
      const value = codec.decode(bytes, ref);
      const isCanonical = Buffer.compare(codec.encode(value, ref), bytes) === 0;
      return isCanonical && refText(refOf(value as unknown as KubernetesObject)) === refText(ref) ? value : undefined;
    } catch {
      return undefined;
    }
  }
}
