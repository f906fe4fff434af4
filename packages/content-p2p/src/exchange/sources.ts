import { contentProtocol, isFabricError, shortId, type ContentHash, type NodeId } from "@revoada/fabric";
import { ContentError, messageOf } from "../errors.ts";
import type { FetchContext } from "./context.ts";
import { Source } from "./source.ts";
import { encode, requestStatus } from "./wire.ts";

const maxSources = 128;
/** Known peers are asked in waves of this size until one has the whole blob. */
const [waveSize, waveMs] = [4, 250];
/** Partial holders are asked for their new pieces: this many at a time, each at most this often. */
const [pollsAtOnce, pollMs] = [4, 200];
const lookupMs = 5_000;

/** Finds the sources of one download and keeps their status current. */
export class Sources {
  readonly all: Source[] = [];
  readonly #hash: ContentHash;
  readonly #context: FetchContext;
  readonly #signal: AbortSignal;
  readonly #onChange: () => void;
  readonly #unasked: NodeId[];
  #lookups = 0;
  #lastError = "";

  constructor(hash: ContentHash, context: FetchContext, signal: AbortSignal, onChange: () => void) {
    this.#hash = hash;
    this.#context = context;
    this.#signal = signal;
    this.#onChange = onChange;
    this.#unasked = context.peers(hash).slice(0, maxSources / 2);
  }

  /** True while a holder may still turn up. */
  get isSearching(): boolean {
    const isPending = (source: Source): boolean => source.status === undefined && !source.isDropped;
    return this.#lookups > 0 || this.#unasked.length > 0 || this.all.some(isPending);
  }

  /** Starts a lookup in each router. */
  lookUp(): void {
    const signal = AbortSignal.any([this.#signal, AbortSignal.timeout(lookupMs)]);
    const run = async (providers: AsyncIterable<NodeId>): Promise<void> => {
      for await (const peer of providers) {
        this.add([peer]);
        this.#onChange();
      }
    };
    for (const router of this.#context.routers) {
      this.#lookups++;
      void run(router.findProviders(this.#hash, { signal }))
        .catch((error: unknown) => (this.#lastError = `; provider lookup: ${messageOf(error)}`))
        .finally(() => this.#lookups--);
    }
  }

  add(peers: readonly NodeId[]): Source[] {
    const { transport, bans, isNear } = this.#context;
    return peers.flatMap((peer) => {
      const known = this.all.find((source) => source.peer === peer);
      if (known !== undefined || peer === transport.localId || this.all.length >= maxSources) return known ?? [];
      const source = new Source(peer, isNear(peer));
      source.isBanned = bans.has(peer, this.#hash);
      this.all.push(source);
      return source;
    });
  }

  /** Sends the status requests that are due. */
  refresh(nowMs: number): void {
    const awaited = this.all.filter((source) => source.isAsking && nowMs - source.askedMs < waveMs);
    const hasSeed = this.all.some((source) => source.isHolder && source.status?.state === "complete" && !source.isSlow);
    if (!hasSeed && !awaited.some((source) => source.isUntried)) this.add(this.#unasked.splice(0, waveSize));
    const idle = this.all.filter((source) => !source.isAsking && !source.isDropped && nowMs >= source.pausedUntilMs);
    const stale = idle
      .filter((source) => source.status?.state === "partial" && nowMs - source.askedMs >= pollMs)
      .sort((a, b) => a.askedMs - b.askedMs);
    const recent = this.all.filter((source) => nowMs - source.askedMs < pollMs / pollsAtOnce).length;
    const polls = stale.slice(0, Math.max(0, pollsAtOnce - Math.max(recent, awaited.length)));
    for (const source of [...idle.filter(({ status }) => status === undefined), ...polls])
      void this.#ask(source, nowMs);
  }

  /** Records a failed request. A source that sent wrong data or broke the protocol is banned. */
  fail(source: Source, error: unknown): void {
    const { bans, transport, clock, logger, metrics } = this.#context;
    const hash = this.#hash;
    if (source.isBanned) return;
    this.#lastError = `; node ${shortId(source.peer)}: ${messageOf(error)}`;
    if (!isFabricError(error, "CONTENT_CORRUPT", "CONTENT_PROTOCOL", "FABRIC_INVALID_VALUE"))
      return source.failed(clock.monotonicMs(), isFabricError(error, "CONTENT_TIMEOUT", "TRANSPORT_TIMEOUT"));
    source.isBanned = true;
    bans.add(source.peer, hash);
    logger.warn("banned a peer that served wrong content", { peer: shortId(source.peer), hash, error: error.message });
    metrics.count("revoada_content_bans_total");
    // Best effort: an honest holder repairs its copy.
    transport.request(source.peer, contentProtocol, encode({ type: "corrupt", hash })).catch(() => {});
  }

  /** The error of a download that has run out of sources. */
  exhausted(): ContentError {
    const hash = this.#hash;
    if (this.all.some((source) => source.isBanned))
      return new ContentError("CONTENT_CORRUPT", `every holder of blob ${hash} served wrong data${this.#lastError}`);
    return new ContentError("CONTENT_NOT_FOUND", `no reachable node has all of blob ${hash}${this.#lastError}`);
  }

  async #ask(source: Source, nowMs: number): Promise<void> {
    source.isAsking = true;
    source.askedMs = nowMs;
    try {
      const request = { hash: this.#hash, fetching: true };
      source.status = await requestStatus(this.#context.transport, source.peer, request, this.#signal);
      if (this.all.length < 2 * waveSize) this.add(source.status.peers);
    } catch (error) {
      if (!this.#signal.aborted) this.fail(source, error);
    }
    source.isAsking = false;
    this.#onChange();
  }
}
