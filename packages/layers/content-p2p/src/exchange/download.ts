import { setMaxListeners } from "node:events";
import type { ContentHash, NodeId } from "@revoada/fabric";
import { type FieldReader, ignore, unlessAborted } from "@revoada/utils";
import { ContentError } from "../errors.ts";
import { maxBlobBytes } from "../hash/tree.ts";
import type { BlobFile } from "../store/blob-file.ts";
import type { FetchContext } from "./context.ts";
import { holds, rankSources, shouldRequest, treePiece, type Round } from "./picker.ts";
import { receiveGroup, receiveTree } from "./receive.ts";
import type { Source } from "./source.ts";
import { Sources } from "./sources.ts";
import {
  decode,
  groupsOf,
  hasPiece,
  pieceCount,
  pieceGroups,
  readInteger,
  readPeers,
  withStream,
  type MessageStream,
} from "./wire.ts";

interface Transfer {
  readonly source: Source;
  readonly abort: AbortController;
  readonly startedMs: number;
  /** How often the piece has been taken over. */
  readonly takeovers: number;
}

const maxTransfers = 6;
/** After this many referrals for one piece, the holder must send it. */
const maxReferrals = 3;
/** Pieces are picked among this many missing ones after the reader's position. */
const lookahead = 32;
const tickMs = 50;
/** A piece is overdue after this time, or after three times a usual piece or round trip if that is longer. */
const minPatienceMs = 750;
/** How long to wait for peers that are fetching too when no source has a missing piece. */
const swarmWaitMs = 5_000;
/** A download fails after this long without a new group, whatever its sources promise. */
const stallMs = 60_000;

/** Fetches the missing groups of one blob from several peers at once. It pins the blob while it runs. */
export class Download {
  /** Resolves when the blob is complete and durable. */
  readonly done: Promise<void>;
  hasSucceeded = false;
  /** Undefined until the hash tree is known. */
  #file: BlobFile | undefined;
  readonly #hash: ContentHash;
  readonly #context: FetchContext;
  readonly #abort = new AbortController();
  readonly #sources: Sources;
  readonly #transfers = new Map<number, Transfer>();
  readonly #running = new Set<Promise<void>>();
  #progress = Promise.withResolvers<void>();
  #wake: () => void = () => {};
  #isOver = false;
  #progressMs = 0;
  /** A moving average of the time that a piece takes. */
  #pieceMs = 0;
  /** The piece that a reader waits for. */
  #cursor = 0;

  constructor(hash: ContentHash, context: FetchContext) {
    this.#hash = hash;
    this.#context = context;
    setMaxListeners(0, this.#abort.signal);
    this.#sources = new Sources(hash, context, this.#abort.signal, () => this.#wake());
    const unpin = context.store.pin(hash);
    this.done = this.#run().finally(() => {
      unpin();
      this.#isOver = true;
      this.#progress.resolve();
    });
    // Readers see a failure when they next wait.
    this.done.catch(ignore("its readers get the error"));
  }

  get isActive(): boolean {
    return !this.#abort.signal.aborted;
  }

  addSources(peers: readonly NodeId[]): void {
    this.#sources.add(peers);
  }

  /** Fetches from this group onwards first. */
  prioritize(group: number): void {
    this.#cursor = Math.floor(group / pieceGroups);
  }

  /** Waits until more of the blob has arrived or the download has ended. Rejects if it failed. */
  async progress(signal: AbortSignal): Promise<void> {
    await unlessAborted(this.#progress.promise, signal);
    if (this.#isOver) await this.done;
  }

  cancel(reason: unknown): void {
    this.#abort.abort(reason);
    this.#wake();
  }

  async #run(): Promise<void> {
    const { store, clock } = this.#context;
    try {
      this.#file = await store.file(this.#hash);
      this.#progressMs = clock.monotonicMs();
      this.#sources.lookUp();
      while (this.#file?.missingGroups !== 0) {
        this.#abort.signal.throwIfAborted();
        const { promise, resolve } = Promise.withResolvers<void>();
        this.#wake = resolve;
        this.#schedule(clock.monotonicMs());
        // Deadlines are checked after pending input was read, so that a stall of this process is not blamed on a peer.
        await promise.finally(clock.schedule(tickMs, () => clock.nextTurn(resolve)));
        // The blob may have been put locally in the meantime.
        if (store.stat(this.#hash)?.complete === true) this.#file ??= await store.file(this.#hash);
      }
    } finally {
      this.#abort.abort();
      for (const { abort } of this.#transfers.values()) abort.abort();
      await Promise.all(this.#running);
    }
    await store.updateState(this.#file);
    this.hasSucceeded = true;
  }

  #schedule(nowMs: number): void {
    const { all } = this.#sources;
    const wanted = this.#wantedPieces();
    this.#sources.refresh(
      nowMs,
      wanted.filter((piece) => !this.#transfers.has(piece)),
    );
    const patienceMs = Math.max(minPatienceMs, 3 * this.#pieceMs, 3 * this.#sources.latencyMs);
    const round = { sources: all, nowMs, patienceMs };
    this.#takeOverOverdue(round);
    for (const source of rankSources(round)) {
      for (const piece of wanted) {
        if (this.#transfers.size >= maxTransfers || !source.hasCapacity(nowMs)) break;
        if (!this.#transfers.has(piece) && shouldRequest(source, piece, round)) this.#start(source, piece, 0);
      }
    }
    const idleMs = nowMs - this.#progressMs;
    if (idleMs > stallMs)
      throw new ContentError("CONTENT_TIMEOUT", `no data of blob ${this.#hash} arrived for ${stallMs} ms`);
    if (this.#transfers.size > 0 || this.#sources.isSearching) return;
    const isUseful = (source: Source): boolean =>
      wanted.some((piece) => holds(source, piece)) || (source.status?.fetching === true && idleMs < swarmWaitMs);
    if (!all.some(isUseful)) throw this.#sources.exhausted();
  }

  /** The next missing pieces: in order, or shuffled in a swarm so that its nodes have different pieces to give each other. */
  #wantedPieces(): number[] {
    const file = this.#file;
    if (file === undefined) return [treePiece];
    const count = pieceCount(file);
    const wanted: number[] = [];
    for (let step = 0; step < count && wanted.length < lookahead; step++) {
      const piece = (this.#cursor + step) % count;
      if (!hasPiece(file, piece)) wanted.push(piece);
    }
    this.#cursor = wanted[0] ?? 0;
    if (!this.#sources.all.some(({ status }) => status?.fetching === true)) return wanted;
    const keyed = wanted.map((piece) => ({ piece, key: this.#context.random.float() }));
    return keyed.sort((a, b) => a.key - b.key).map(({ piece }) => piece);
  }

  /** Moves overdue pieces to idle sources, which bounds the cost of a peer that has died, stalls or drips. */
  #takeOverOverdue(round: Round): void {
    for (const [piece, { source, abort, startedMs, takeovers }] of this.#transfers) {
      if (round.nowMs - startedMs < round.patienceMs * 2 ** takeovers) continue;
      source.isSlow = true;
      const other = rankSources(round).find((one) => one !== source && shouldRequest(one, piece, round));
      if (other === undefined) continue;
      abort.abort();
      this.#start(other, piece, takeovers + 1);
    }
  }

  #start(source: Source, piece: number, takeovers: number): void {
    const { clock } = this.#context;
    const abort = new AbortController();
    const transfer = { source, abort, startedMs: clock.monotonicMs(), takeovers };
    this.#transfers.set(piece, transfer);
    source.transfers++;
    const running = this.#transfer(source, piece, abort.signal)
      .catch((error: unknown) => {
        if (!abort.signal.aborted && this.isActive) this.#fail(source, error);
      })
      .finally(() => {
        source.transfers--;
        if (this.#transfers.get(piece) === transfer) this.#transfers.delete(piece);
        this.#running.delete(running);
        this.#progress.resolve();
        this.#progress = Promise.withResolvers();
        this.#wake();
      });
    this.#running.add(running);
  }

  #fail(source: Source, error: unknown): void {
    this.#sources.fail(source, error);
    if (!source.isBanned) return;
    for (const transfer of this.#transfers.values()) if (transfer.source === source) transfer.abort.abort();
  }

  async #transfer(source: Source, piece: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#context;
    const startedMs = clock.monotonicMs();
    const run = piece === treePiece ? undefined : this.#file && missingRun(this.#file, piece);
    const fields = run === undefined ? { type: "tree" } : { type: "groups", ...run, ...forceFields(source, piece) };
    const request = { ...fields, hash: this.#hash };
    await withStream(this.#context, { peer: source.peer, request, signal }, async (stream) => {
      const response = decode(await stream.receive());
      if (response.take("type") !== "data") return this.#onRefusal(source, piece, response);
      if (run === undefined) await this.#receiveTree(stream, readInteger(response, "size", 0, maxBlobBytes));
      else await this.#receiveGroups(stream, run.first, run.count);
      this.#pieceMs += (clock.monotonicMs() - startedMs - this.#pieceMs) / 4;
      source.succeeded();
    });
  }

  #onRefusal(source: Source, piece: number, response: FieldReader): void {
    const nowMs = this.#context.clock.monotonicMs();
    const count = source.referrals.get(piece)?.count ?? 0;
    const type = response.oneOf("type", count >= maxReferrals ? ["busy", "missing"] : ["busy", "missing", "refer"]);
    if (type === "missing") return source.failed(nowMs, false);
    if (type === "busy") {
      source.pausedUntilMs = nowMs + Math.max(2 * tickMs, this.#sources.latencyMs);
      return;
    }
    const to = this.#sources.add(readPeers(response));
    for (const other of to) other.recommended(piece, nowMs);
    source.referrals.set(piece, { atMs: nowMs, to, count: count + 1 });
  }

  async #receiveTree(stream: MessageStream, size: number): Promise<void> {
    const { tree, lastGroup } = await receiveTree(stream, this.#hash, size);
    const file = await this.#context.store.createPartial(tree).catch(this.#failLocally);
    await this.#store(file, tree.groups - 1, lastGroup);
    this.#file = file;
  }

  async #receiveGroups(stream: MessageStream, first: number, count: number): Promise<void> {
    const file = this.#file as BlobFile;
    for (let group = first; group < first + count; group++)
      await this.#store(file, group, await receiveGroup(stream, file.tree, group));
  }

  async #store(file: BlobFile, group: number, bytes: Uint8Array): Promise<void> {
    await file.write(group, bytes).catch(this.#failLocally);
    this.#progressMs = this.#context.clock.monotonicMs();
    this.#context.metrics.count("revoada_content_received_bytes_total", bytes.length);
  }

  /** A failure of the local disk ends the download; another source would not help. */
  readonly #failLocally = (error: unknown): never => {
    this.cancel(error);
    throw error;
  };
}

/** Asks again after a referral. Listing the peers that were tried allows a referral to newer recipients. */
function forceFields(source: Source, piece: number): object {
  const referral = source.referrals.get(piece);
  if (referral === undefined) return {};
  return { force: true, peers: referral.count < maxReferrals ? referral.to.map(({ peer }) => peer) : [] };
}

/** The first run of missing groups in a piece. */
function missingRun(file: BlobFile, piece: number): { readonly first: number; readonly count: number } {
  const [from, to] = groupsOf(file, piece);
  const first = Math.min(file.firstMissing(from, to), to - 1);
  let count = 1;
  while (first + count < to && !file.has(first + count)) count++;
  return { first, count };
}
