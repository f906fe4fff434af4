import type { CatalogTransaction, Clock, DiskRoom, Metrics, SpaceTransaction, StoreReader } from "@revoada/fabric";
import { decodeSpaceRequest, findResourceRef, isSpaceWrite } from "@revoada/fabric/internal";
import { checkTransaction } from "./core/check-transaction.ts";
import { type Change, evaluate } from "./core/evaluate.ts";
import { readEntry } from "./core/read.ts";
import type { CatalogState } from "./core/records.ts";
import { CatalogNoSpaceError } from "./errors.ts";

interface GrowthGateOptions {
  readonly room: () => DiskRoom;
  readonly store: StoreReader;
  readonly state: () => CatalogState;
  readonly clock: Clock;
  readonly metrics: Metrics;
}

/** Smaller writes are not counted while they are under way. */
const minCountedBytes = 4_096;
/** Enough for a deletion timestamp or the status of a pod. */
const maxUpdateGrowthBytes = 4_096;
/** What each kind of writer may add for as long as disks are full. */
const allowedGrowthBytes = 2_097_152;
/** And how fast it may write: log and history are dropped at least as fast. */
const allowedBytesPerMs = 64;
const allowedBurstBytes = 2_097_152;

/** Each has an allowance of its own, so that no client can starve the sessions of nodes. */
type Writer = "client" | "controller" | "node";

interface Allowance {
  readonly growthBytes: number;
  readonly writeBytes: number;
  readonly atMs: number;
}

/**
 * Refuses growth while the cluster's disks are full, before it reaches the log.
 *
 * Deletions always pass. Most objects are deleted by way of updates, and programs need their sessions and controllers, so those get a small allowance.
 */
export class GrowthGate {
  readonly #options: GrowthGateOptions;
  readonly #allowances = new Map<Writer, Allowance>();
  #pendingBytes = 0;

  constructor(options: GrowthGateOptions) {
    this.#options = options;
  }

  /** Calls `write`, or rejects with `CATALOG_NO_SPACE`. */
  transaction<T>(transaction: CatalogTransaction, write: () => Promise<T>): Promise<T> {
    const room = this.#options.room();
    const bytes = putBytes(transaction.then) + putBytes(transaction.else);
    if (room.level === "full") return this.#ifAllowed(() => bytes === 0 || this.#allows(transaction, bytes), write);
    if (this.#allowances.size > 0) this.#allowances.clear();
    return this.#counted(bytes, room, write);
  }

  /** The same for a request to a key space. As in etcd, every put and every new lease counts as growth. */
  spaceRequest<T>(request: Uint8Array, ask: () => Promise<T>): Promise<T> {
    if (!isSpaceWrite(request)) return ask();
    const room = this.#options.room();
    const isBurst = request.length >= minCountedBytes && this.#pendingBytes > room.burstBytes;
    if (room.level === "full" || isBurst) return this.#ifAllowed(() => !growsSpace(request), ask);
    return this.#counted(request.length, room, ask);
  }

  async #ifAllowed<T>(isAllowed: () => boolean, write: () => Promise<T>): Promise<T> {
    return isAllowed() ? write() : this.#refuse();
  }

  /** Free space does not show the writes that are under way, and a burst of them could use the whole reserve. */
  #counted<T>(bytes: number, { burstBytes }: DiskRoom, write: () => Promise<T>): Promise<T> {
    if (bytes < minCountedBytes) return write();
    if (this.#pendingBytes > burstBytes) return this.#refuse();
    const written = write();
    this.#pendingBytes += bytes;
    return written.finally(() => (this.#pendingBytes -= bytes));
  }

  #refuse(): Promise<never> {
    this.#options.metrics.count("revoada_catalog_no_space_total");
    return Promise.reject(new CatalogNoSpaceError());
  }

  /** Judges by this replica's state. If that lags, the limit on written bytes still holds. */
  #allows(transaction: CatalogTransaction, bytes: number): boolean {
    // It is refused for its own fault.
    if (checkTransaction(transaction) !== undefined) return true;
    const { store, state, clock } = this.#options;
    const evaluation = evaluate(store, state(), transaction, false);
    const changes = "refusal" in evaluation ? [] : evaluation.changes;
    const { growth, replacedBytes } = this.#measure(changes);
    // Stopping a Nomad job updates it, and stores its versions beside it.
    const maxGrowth = maxUpdateGrowthBytes + (changes.length > 1 ? 2 * replacedBytes : 0);
    const writer = writerOf(transaction);
    if (writer === "client" && growth > (changes.every(createsLastingKey) ? 0 : maxGrowth)) return false;
    const atMs = clock.monotonicMs();
    const left = this.#allowances.get(writer) ?? {
      growthBytes: allowedGrowthBytes,
      writeBytes: allowedBurstBytes,
      atMs,
    };
    const writeBytes = Math.min(allowedBurstBytes, left.writeBytes + (atMs - left.atMs) * allowedBytesPerMs) - bytes;
    const growthBytes = Math.min(allowedGrowthBytes, left.growthBytes - growth);
    if (writeBytes < 0 || growthBytes < 0) return false;
    this.#allowances.set(writer, { growthBytes, writeBytes, atMs });
    return true;
  }

  /** Deleted values are not read, because there may be many. */
  #measure(changes: readonly Change[]): { readonly growth: number; readonly replacedBytes: number } {
    const { store, state } = this.#options;
    let growth = 0;
    let replacedBytes = 0;
    for (const change of changes) {
      if (change.type === "delete") continue;
      const before = readEntry(store, state(), change.key);
      replacedBytes += before?.value.length ?? 0;
      growth += change.value.length + (before === undefined ? change.key.length : -before.value.length);
    }
    return { growth, replacedBytes };
  }
}

function putBytes(operations: CatalogTransaction["then"]): number {
  let bytes = 0;
  for (const one of operations) if (one.type === "put") bytes += one.key.length + one.value.length;
  return bytes;
}

/** A request, such as the `UnitRequest` that stops a unit, is deleted once it is answered. So is the `Lease` under which a project is stopped. */
function createsLastingKey(change: Change): boolean {
  if (change.type === "delete" || change.version > 1 || change.lease !== undefined) return false;
  const { kind = "" } = findResourceRef(change.key) ?? {};
  return !kind.endsWith("Request") && kind !== "Lease";
}

function writerOf(transaction: CatalogTransaction): Writer {
  if (transaction.fence !== undefined) return "controller";
  // Private keys begin with 255.
  return [...transaction.then, ...transaction.else].every(({ key }) => key[0] === 255) ? "node" : "client";
}

function growsSpace(bytes: Uint8Array): boolean {
  const request = decodeSpaceRequest(bytes);
  return request.type === "grant" || (request.type === "txn" && hasPut(request.transaction));
}

function hasPut(transaction: SpaceTransaction): boolean {
  const operations = [...(transaction.then ?? []), ...(transaction.else ?? [])];
  return operations.some((one) => one.type === "put" || (one.type === "txn" && hasPut(one)));
}
