import { once } from "node:events";
import { compareBytes } from "@revoada/utils";
import { bigintOf, type Int64, int64, numberOf } from "../core/int64.ts";
import { isOpenEnded } from "../core/key-range.ts";
import { watchBytes } from "../core/limits.ts";
import type { Reply, WatchCreateRequest } from "../core/messages.ts";
import { errors, StatusError } from "../core/status.ts";
import { stale, type Store } from "../store/store.ts";
import type { Method, StreamCall } from "./method.ts";
import { ProgressBarrier } from "./progress-barrier.ts";
import { ProgressTimer } from "./progress-timer.ts";
import { Watcher, type WatchOutput } from "./watcher.ts";

interface WatchRequest {
  readonly createRequest: WatchCreateRequest | null;
  readonly cancelRequest: { readonly watchId: Int64 } | null;
  readonly progressRequest: object | null;
}

/** The id of responses that belong to no watch, or to all. */
const noWatch = -1;
const emptyRange = new StatusError("Unknown", "mvcc: watcher range is empty");
const duplicateId = new StatusError("Unknown", "mvcc: duplicate watch ID provided on the WatchStream");
const tooManyWatches = new StatusError(
  "ResourceExhausted",
  "revoada: this node has no memory for more watches; raise --face-memory",
);

/** What the streams of one listener share. */
interface AllWatches {
  readonly progress: ProgressTimer;
  count: number;
  bytes: number;
}

function bytesOf({ key, rangeEnd }: WatchCreateRequest): number {
  return watchBytes + key.length + rangeEnd.length;
}

/** The watches of one call. */
class WatchStream implements WatchOutput {
  readonly store: Store;
  readonly barrier: ProgressBarrier;
  drained: Promise<true> | undefined;
  readonly #call: StreamCall<WatchRequest>;
  readonly #all: AllWatches;
  readonly #watchers = new Map<bigint, Watcher>();
  #nextId = 0n;

  constructor(store: Store, call: StreamCall<WatchRequest>, all: AllWatches) {
    this.store = store;
    this.barrier = new ProgressBarrier({ clock: store.context.clock, signal: call.signal });
    this.#call = call;
    this.#all = all;
  }

  /** Watches go on after the client's last request. */
  async run(): Promise<void> {
    const { signal } = this.#call;
    const reading = this.#readRequests().catch((error: unknown) => this.#call.fail(error));
    if (!signal.aborted) await once(signal, "abort");
    await reading;
    for (const id of this.#watchers.keys()) this.#remove(id);
    signal.throwIfAborted();
  }

  send(message: Reply): void {
    const sent = this.#call.send(message);
    this.drained ??= sent?.then(() => {
      this.drained = undefined;
      return true;
    });
  }

  async #readRequests(): Promise<void> {
    for (let request = await this.#call.receive(); request !== undefined; request = await this.#call.receive()) {
      const { createRequest, cancelRequest, progressRequest } = request;
      const { revision } = await this.store.status();
      if (createRequest) await this.#create(createRequest, revision);
      else if (cancelRequest && this.#remove(bigintOf(cancelRequest.watchId)))
        this.#respond(revision, { watchId: cancelRequest.watchId, canceled: true });
      else if (progressRequest)
        await this.barrier.report([...this.#watchers.values()], revision, (reached) =>
          this.#respond(reached, { watchId: noWatch }),
        );
      await this.drained;
    }
  }

  #respond(revision: number, fields: object): void {
    this.send({ header: this.store.header(revision), ...fields });
  }

  #refusal(request: WatchCreateRequest): StatusError | undefined {
    const { key, rangeEnd, watchId } = request;
    if (!this.#call.caller.may("read", request)) return errors.denied;
    if (rangeEnd.length > 0 && !isOpenEnded(request) && compareBytes(key, rangeEnd) >= 0) return emptyRange;
    if (numberOf(watchId) !== 0 && this.#watchers.has(bigintOf(watchId))) return duplicateId;
    return this.#all.bytes + bytesOf(request) > this.store.capacity.watchesBytes ? tooManyWatches : undefined;
  }

  async #create(request: WatchCreateRequest, revision: number): Promise<void> {
    // Copies, because a view would keep the connection's buffer in memory.
    Object.assign(request, {
      key: Uint8Array.from(request.key.length === 0 ? [0] : request.key),
      rangeEnd: Uint8Array.from(request.rangeEnd),
      filters: [0, 1].filter((type) => request.filters.includes(type)),
    });
    const start = numberOf(request.startRevision) || revision + 1;
    const compacted = start > revision ? 0 : await this.store.compaction.revision(stale);
    const refusal = this.#refusal(request);
    this.#call.resource = request;
    this.#call.audit(revision, refusal);
    if (refusal !== undefined) {
      const prefix = refusal.status === "Unknown" ? "" : `rpc error: code = ${refusal.status} desc = `;
      return this.#respond(revision, {
        watchId: noWatch,
        created: true,
        canceled: true,
        cancelReason: prefix + refusal.message,
      });
    }
    const id = bigintOf(request.watchId) || this.#freeId();
    const watchId = int64(id);
    this.#respond(revision, { watchId, created: true });
    const watcher = new Watcher(this, watchId, request, { start, compacted });
    this.#watchers.set(id, watcher);
    this.#count(watcher, 1);
    if (request.progressNotify) this.#all.progress.add(watcher);
    const isCurrent = (): boolean => this.#watchers.get(id) === watcher;
    (start < compacted ? Promise.resolve(compacted) : watcher.run()).then(
      (compactRevision) =>
        isCurrent() && this.#remove(id) && this.#respond(0, { watchId, canceled: true, compactRevision }),
      (error: unknown) => isCurrent() && this.#call.fail(error),
    );
  }

  #count({ request }: Watcher, change: 1 | -1): void {
    this.#all.bytes += change * bytesOf(request);
    this.#all.count += change;
    this.store.context.metrics.gauge("revoada_etcd_watches", this.#all.count);
  }

  #freeId(): bigint {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #remove(id: bigint): boolean {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return false;
    watcher.cancel();
    this.barrier.remove(watcher);
    this.#all.progress.delete(watcher);
    this.#count(watcher, -1);
    return this.#watchers.delete(id);
  }
}

export function watchMethod(store: Store, progressIntervalMs: number | undefined): Method {
  const all = { progress: new ProgressTimer(store, progressIntervalMs), count: 0, bytes: 0 };
  return {
    name: "etcdserverpb.Watch/Watch",
    paths: ["watch"],
    types: ["Watch", "WatchReply"],
    stream: (call) => new WatchStream(store, call, all).run(),
  };
}
