import { crc32 } from "node:zlib";
import {
  type Clock,
  isFabricError,
  type Logger,
  type Messenger,
  type Metrics,
  type NodeId,
  type ReplicaId,
  type StoreId,
} from "@revoada/fabric";
import { ignore, sleepOrThrow } from "@revoada/utils";
import type { Effect, Event } from "../core/types.ts";
import { RaftBadSnapshotError } from "../errors.ts";
import type { RaftLimits } from "./options.ts";
import {
  decodeAnswer,
  encodeRequest,
  snapshotProtocol,
  type SnapshotAnswer,
  type SnapshotRequest,
} from "./snapshot-frames.ts";
import type { OutgoingSnapshot, SnapshotLibrary } from "./snapshot-library.ts";

/** Dependencies of {@link SnapshotSender}. */
export interface SenderDependencies {
  readonly transport: Messenger;
  readonly clock: Clock;
  readonly groupId: Uint8Array;
  readonly electionTimeoutMs: number;
  readonly limits: RaftLimits;
  readonly logger: Logger;
  readonly metrics: Metrics;
  storeId(): StoreId;
  dispatch(event: Event): void;
}

/** Attempts per request. */
const attemptsPerStep = 3;
/** Rewinds without progress before a transfer fails. */
const maxRewinds = 3;
/** Peers whose failures are remembered. */
const maxRemembered = 256;

/** Backoff state of a peer. */
interface Backoff {
  failures: number;
  /** The snapshot of the last attempt, and how far it came. */
  id: string;
  reached: number;
  endedMs: number;
}

interface Chunk {
  readonly end: number;
  readonly answer: Promise<SnapshotAnswer>;
}

/** Streams snapshots to followers that the log cannot serve any more. */
export class SnapshotSender {
  readonly #dependencies: SenderDependencies;
  readonly #library: SnapshotLibrary;
  readonly #sending = new Map<NodeId, AbortController>();
  readonly #trouble = new Map<NodeId, Backoff>();
  #active = 0;
  readonly #queue = new Map<NodeId, () => void>();

  constructor(dependencies: SenderDependencies, library: SnapshotLibrary) {
    this.#dependencies = dependencies;
    this.#library = library;
  }

  stop(): void {
    for (const controller of this.#sending.values()) controller.abort();
    this.#sending.clear();
  }

  cancel(to: NodeId): void {
    this.#sending.get(to)?.abort();
    this.#sending.delete(to);
  }

  async send({ to, term }: Extract<Effect, { readonly type: "snapshot-send" }>): Promise<void> {
    this.cancel(to.id);
    const controller = new AbortController();
    this.#sending.set(to.id, controller);
    const { signal } = controller;
    const { logger, metrics } = this.#dependencies;
    let index = 0;
    let success = false;
    try {
      await this.#pause(to.id, signal);
      await this.#enter(to.id, signal);
      try {
        index = await this.#attempt(to, term, signal);
      } finally {
        this.#leave();
      }
      success = true;
    } catch (error) {
      if (!signal.aborted) {
        metrics.count("revoada_raft_snapshots_total", 1, { kind: "failed" });
        logger.warn("failed to send a snapshot", { to: to.id, error });
      }
    }
    // Backoff also applies to a peer that needs another snapshot soon after a success.
    const trouble = this.#trouble.get(to.id);
    if (trouble !== undefined) trouble.endedMs = this.#dependencies.clock.monotonicMs();
    if (this.#sending.get(to.id) !== controller) return;
    this.#sending.delete(to.id);
    this.#dependencies.dispatch({ type: "snapshot-sent", to: to.id, index, success });
  }

  async #attempt(to: ReplicaId, term: number, signal: AbortSignal): Promise<number> {
    const snapshot = await this.#library.acquire();
    try {
      signal.throwIfAborted();
      await this.#transfer(to, term, snapshot, signal);
      return snapshot.file.base.index;
    } finally {
      this.#library.release(snapshot);
    }
  }

  /** Exponential backoff after attempts without progress. */
  async #pause(to: NodeId, signal: AbortSignal): Promise<void> {
    const { clock, electionTimeoutMs, limits } = this.#dependencies;
    const trouble = this.#trouble.get(to);
    if (trouble !== undefined && clock.monotonicMs() - trouble.endedMs >= limits.snapshotKeepMs)
      this.#trouble.delete(to);
    const failures = this.#trouble.get(to)?.failures ?? 0;
    if (failures === 0) return;
    const delayMs = Math.min(electionTimeoutMs * 2 ** Math.min(failures - 1, 20), limits.snapshotStallMs / 2);
    await sleepOrThrow(delayMs, { clock: this.#dependencies.clock, signal });
  }

  /** Waits for its turn. A waiting transfer does not count as stalled while those before it make progress. */
  async #enter(to: NodeId, signal: AbortSignal): Promise<void> {
    while (this.#active >= this.#dependencies.limits.maxSnapshotTransfers) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          signal.removeEventListener("abort", wake);
          this.#queue.delete(to);
          resolve();
        };
        this.#queue.set(to, wake);
        signal.addEventListener("abort", wake);
      });
      signal.throwIfAborted();
    }
    this.#active += 1;
    this.#gauge();
  }

  #leave(): void {
    this.#active -= 1;
    this.#gauge();
    for (const wake of this.#queue.values()) return wake();
  }

  #gauge(): void {
    this.#dependencies.metrics.gauge("revoada_raft_snapshot_transfers", this.#active, { direction: "out" });
  }

  #progressed(to: NodeId): void {
    this.#dependencies.dispatch({ type: "snapshot-progress", to });
    for (const waiting of this.#queue.keys()) this.#dependencies.dispatch({ type: "snapshot-progress", to: waiting });
  }

  /** An attempt counts as a failure until it comes further than the one before did. */
  #begun(to: NodeId, id: string): Backoff {
    let trouble = this.#trouble.get(to);
    if (trouble === undefined) {
      for (const oldest of this.#trouble.keys()) {
        if (this.#trouble.size < maxRemembered) break;
        this.#trouble.delete(oldest);
      }
      trouble = { failures: 0, id, reached: 0, endedMs: this.#dependencies.clock.monotonicMs() };
      this.#trouble.set(to, trouble);
    }
    if (trouble.id !== id) Object.assign(trouble, { id, reached: 0 });
    trouble.failures += 1;
    return trouble;
  }

  async #transfer(to: ReplicaId, term: number, snapshot: OutgoingSnapshot, signal: AbortSignal): Promise<void> {
    const { metrics } = this.#dependencies;
    const { id, file } = snapshot;
    const trouble = this.#begun(to.id, id);
    const first = await this.#ask(
      to.id,
      {
        step: "begin",
        id,
        fromStore: this.#dependencies.storeId(),
        toStore: to.storeId,
        term,
        base: file.base,
        chunkBytes: file.chunkBytes,
      },
      signal,
    );
    if (first.phase === "receiving") {
      if (first.offset > 0) metrics.count("revoada_raft_snapshots_total", 1, { kind: "resumed" });
      await this.#stream(to.id, snapshot, first.offset, trouble, signal);
      metrics.count("revoada_raft_snapshots_total", 1, { kind: "sent" });
    }
    await this.#finish(to.id, snapshot, signal);
  }

  /** Streams chunks from the receiver's offset, with a sliding window. */
  async #stream(
    to: NodeId,
    snapshot: OutgoingSnapshot,
    from: number,
    trouble: Backoff,
    signal: AbortSignal,
  ): Promise<void> {
    const { limits, metrics } = this.#dependencies;
    let acknowledged = from;
    let next = from;
    let rewinds = 0;
    let window: Chunk[] = [];
    const took = ({ offset }: SnapshotAnswer): void => {
      if (offset > next) throw new RaftBadSnapshotError(`the receiver claims ${offset} bytes of the ${next} sent`);
      if (offset <= acknowledged) return;
      metrics.count("revoada_raft_snapshot_bytes_total", offset - acknowledged, { direction: "out" });
      acknowledged = offset;
      rewinds = 0;
      if (offset > trouble.reached) Object.assign(trouble, { reached: offset, failures: 0 });
      this.#progressed(to);
    };
    for (;;) {
      while (window.length < limits.snapshotWindow) {
        const bytes = await this.#nextChunk(to, snapshot, next, window.length === 0, signal);
        if (bytes === undefined) break;
        const answer = this.#ask(
          to,
          { step: "chunk", id: snapshot.id, offset: next, sum: crc32(bytes), bytes },
          signal,
        );
        answer.catch(ignore("it is awaited later"));
        next += bytes.length;
        window.push({ end: next, answer });
      }
      const oldest = window.shift();
      if (oldest === undefined) return;
      took(await oldest.answer);
      if (acknowledged >= oldest.end) continue;
      // An earlier chunk was lost. Drain the window, then rewind to the receiver's offset.
      for (const { answer } of window) took(await answer);
      window = [];
      next = acknowledged;
      rewinds += 1;
      if (rewinds > maxRewinds)
        throw new RaftBadSnapshotError(`the receiver makes no progress after offset ${acknowledged}`);
    }
  }

  /** Returns the next chunk if it is available. Waits for it only if no request is in flight. */
  async #nextChunk(
    to: NodeId,
    snapshot: OutgoingSnapshot,
    offset: number,
    wait: boolean,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    for (;;) {
      signal.throwIfAborted();
      if (snapshot.failure !== undefined) throw snapshot.failure as Error;
      if (offset < snapshot.file.length) return await snapshot.file.read(offset);
      if (offset > snapshot.file.length)
        throw new RaftBadSnapshotError(`the receiver claims ${offset} bytes of a snapshot of ${snapshot.file.length}`);
      if (snapshot.whole || !wait) return undefined;
      await snapshot.grown(signal);
      // Writing the snapshot has its own timeout.
      this.#progressed(to);
    }
  }

  /** Sends `end` and waits while the install makes progress. */
  async #finish(to: NodeId, { id, file }: OutgoingSnapshot, signal: AbortSignal): Promise<void> {
    const { digest } = file;
    if (digest === undefined)
      throw new RaftBadSnapshotError("the receiver ended a snapshot that is still being written");
    let seen = -1;
    for (;;) {
      const { offset, phase } = await this.#ask(to, { step: "end", id, length: file.length, digest }, signal);
      if (phase === "done") return;
      if (phase !== "installing" || offset > file.length)
        throw new RaftBadSnapshotError(`the receiver is at ${offset} of ${file.length}`);
      if (offset !== seen) this.#progressed(to);
      seen = offset;
      await sleepOrThrow(this.#dependencies.electionTimeoutMs, { clock: this.#dependencies.clock, signal });
    }
  }

  /** Sends a request with bounded retries. */
  async #ask(to: NodeId, request: SnapshotRequest, signal: AbortSignal): Promise<SnapshotAnswer> {
    const { transport, groupId, limits } = this.#dependencies;
    const payload = encodeRequest(groupId, request);
    for (let attempt = 1; ; attempt += 1) {
      try {
        const options = { signal, timeoutMs: limits.snapshotRequestTimeoutMs };
        return decodeAnswer(groupId, await transport.request(to, snapshotProtocol, payload, options));
      } catch (error) {
        const lost = isFabricError(error, "TRANSPORT_TIMEOUT", "TRANSPORT_CLOSED", "TRANSPORT_BACKPRESSURE");
        if (!lost || attempt >= attemptsPerStep || signal.aborted) throw error;
      }
    }
  }
}
