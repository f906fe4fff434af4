import { type ContentHash, isFabricError, type NodeId } from "@revoada/fabric";
import { contentProtocol, shortId } from "@revoada/fabric/internal";
import { ignore, messageOf } from "@revoada/utils";
import { ContentError } from "../errors.ts";
import type { FetchContext } from "./context.ts";
import { Source } from "./source.ts";
import { encode, requestStatus } from "./wire.ts";

const maxSources = 128;
/** Known peers are asked in waves of this size until one has the whole blob. */
const waveSize = 4;
const waveMs = 250;
/** Partial holders are asked for their new pieces: this many per interval, or per round trip if that is longer. */
const pollsAtOnce = 2;
const pollMs = 100;
/** With this many sources, more are added only if they are needed. Each may cost a TLS handshake. */
const enoughSources = 8;
const lookupMs = 5_000;

/** Finds the sources of one download and keeps their status current. */
export class Sources {
  readonly all: Source[] = [];
  /** A moving average of the time that a status request takes. Deadlines grow with it, so that load is not mistaken for failure. */
  latencyMs = 0;
  #nextPollMs = -Infinity;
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

  /** Sends the status requests that are due. Partial holders are polled only for pieces that are `wanted` now. */
  refresh(nowMs: number, wanted: readonly number[]): void {
    if (this.#needsWave(nowMs)) this.add(this.#unasked.splice(0, waveSize));
    const idle = this.all.filter((source) => !source.isAsking && !source.isDropped && nowMs >= source.pausedUntilMs);
    for (const source of idle) if (source.status === undefined) void this.#ask(source, nowMs);
    if (nowMs < this.#nextPollMs) return;
    const referred = new Set(
      this.all.flatMap(({ referrals }) => wanted.flatMap((piece) => referrals.get(piece)?.to ?? [])),
    );
    const urgency = (source: Source): number => (nowMs - source.askedMs) * (referred.has(source) ? 8 : 1);
    const polls = idle
      .filter(({ status }) => status?.state === "partial" && !wanted.every(status.has))
      .sort((a, b) => urgency(b) - urgency(a));
    for (const source of polls.slice(0, pollsAtOnce)) void this.#ask(source, nowMs);
    this.#nextPollMs = nowMs + Math.max(pollMs, this.latencyMs);
  }

  #needsWave(nowMs: number): boolean {
    const seeds = this.all.filter((source) => source.isHolder && source.status?.state === "complete");
    if (seeds.some(({ isSlow }) => !isSlow) || (seeds.length > 0 && this.all.length >= enoughSources)) return false;
    // The wait doubles with each wave that is still unanswered: more handshakes would only slow an overloaded network down.
    const silent = this.all.filter((source) => source.isAsking && source.status === undefined);
    const waitMs = Math.max(waveMs, this.latencyMs) * 2 ** Math.floor((silent.length - 1) / waveSize);
    return silent.every(({ askedMs }) => nowMs - askedMs >= waitMs);
  }

  /** Records a failed request. A source that sent wrong data or broke the protocol is banned. */
  fail(source: Source, error: unknown): void {
    const { bans, transport, clock, logger, metrics } = this.#context;
    const hash = this.#hash;
    if (source.isBanned) return;
    this.#lastError = `; node ${shortId(source.peer)}: ${messageOf(error)}`;
    if (!isFabricError(error, "CONTENT_CORRUPT", "CONTENT_PROTOCOL", "FABRIC_INVALID_VALUE"))
      return source.failed(clock.monotonicMs(), isFabricError(error, "CONTENT_TIMEOUT"));
    source.isBanned = true;
    bans.add(source.peer, hash);
    logger.warn("banned a peer that served wrong content", { peer: shortId(source.peer), hash, error });
    metrics.count("revoada_content_bans_total");
    // Best effort: an honest holder repairs its copy.
    transport
      .request(source.peer, contentProtocol, encode({ type: "corrupt", hash }))
      .catch(ignore("the notice is optional"));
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
      const tookMs = this.#context.clock.monotonicMs() - nowMs;
      this.latencyMs += (tookMs - this.latencyMs) / (this.latencyMs === 0 ? 1 : 4);
      if (this.all.length < enoughSources) this.add(source.status.peers);
    } catch (error) {
      if (!this.#signal.aborted) this.fail(source, error);
    }
    source.isAsking = false;
    this.#onChange();
  }
}
