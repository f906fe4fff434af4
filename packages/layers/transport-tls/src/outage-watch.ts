import { isIP } from "node:net";
import type { Address, Clock, NodeId, ProbeResult } from "@revoada/fabric";
import { formatAddress, ignore, parseAddress } from "@revoada/utils";

/** One channel to a peer, as the watch sees it. */
export interface WatchedChannel {
  /** When input last arrived, on this connection or an earlier one. */
  readonly heardAtMs: number;
  /** When the unanswered ping was sent, or the unanswered dial began. */
  readonly waitingSinceMs: number | undefined;
  readonly roundTripMs: number | undefined;
  /** The peer's IP address on the last connection. */
  readonly remoteAddress: string | undefined;
  /** The peer is reachable again. Connections from before `outageMs` get `graceMs` to answer a ping. */
  recover(outageMs: number, graceMs: number): void;
}

export interface OutageWatchOptions {
  readonly clock: Clock;
  channels(peer: NodeId): readonly WatchedChannel[];
  addresses(peer: NodeId): readonly Address[];
  /** Opens a TCP connection and sends nothing. */
  probe(addresses: readonly Address[], timeoutMs: number, signal: AbortSignal): Promise<ProbeResult>;
  recovered(peer: NodeId, silentMs: number): void;
}

/** A series of probes of one silent peer. It ends with the first that is answered. */
interface Search {
  readonly sinceMs: number;
  readonly heardAtMs: number;
  readonly ended: AbortController;
  probes: number;
}

/** How long an answer may take beyond two round trips before the peer is probed. */
const silenceMs = 200;
const probeIntervalMs = 100;
/** Below the second after which the kernel repeats a SYN, so that an answer is one to the first SYN. */
const probeTimeoutMs = 900;
/** Bounds the sockets and packets of a node that has lost many peers. */
const probesPerInterval = 8;
/** A single lost probe is packet loss. */
const lostProbesForOutage = 2;
/** A peer that has been silent for this long is left to ordinary dials. */
const searchMs = 120_000;
/** The pause after a search, for a peer whose kernel answers while its process does not. */
const restMs = 1_000;
const minGraceMs = 50;

/**
 * Notices the end of a network outage before TCP does.
 *
 * TCP doubles its retransmission timeout with every loss (RFC 6298, section 5.5), so a connection stays silent for up to as long again as the outage
 * lasted. A silent peer is therefore probed with new TCP connections. If some are lost and a later one is answered, the network was down and is back.
 * A peer that is only busy, or behind a slow link, answers the first probe, and its connections are left alone.
 */
export class OutageWatch {
  readonly #options: OutageWatchOptions;
  /** In round-robin order. */
  readonly #searches = new Map<NodeId, Search>();
  readonly #peers = new Map<NodeId, { readonly firstMs: number; restUntilMs: number }>();
  #cancelRound: (() => void) | undefined;

  constructor(options: OutageWatchOptions) {
    this.#options = options;
  }

  /** Starts to probe the peer if a ping or a dial is overdue and nothing else has arrived from it since. */
  check(peer: NodeId, nowMs: number): void {
    const channels = this.#options.channels(peer);
    if (this.#searches.has(peer) || channels.every(({ waitingSinceMs }) => waitingSinceMs === undefined)) return;
    const known = this.#peers.getOrInsertComputed(peer, () => ({ firstMs: nowMs, restUntilMs: nowMs }));
    const heardAtMs = lastHeardMs(channels);
    if (nowMs < known.restUntilMs || nowMs - Math.max(heardAtMs, known.firstMs) >= searchMs) return;
    const roundTripMs = shortestRoundTripMs(channels);
    const dueMs = nowMs - silenceMs - (Number.isFinite(roundTripMs) ? 2 * roundTripMs : 0);
    if (!channels.some(({ waitingSinceMs: sinceMs = Infinity }) => heardAtMs <= sinceMs && sinceMs <= dueMs)) return;
    this.#searches.set(peer, { sinceMs: nowMs, heardAtMs, ended: new AbortController(), probes: 0 });
    if (this.#cancelRound === undefined) this.#round();
  }

  forget(peer: NodeId): void {
    this.#end(peer);
    this.#peers.delete(peer);
  }

  stop(): void {
    for (const peer of [...this.#searches.keys()]) this.#end(peer);
    this.#cancelRound?.();
  }

  #round(): void {
    this.#cancelRound = undefined;
    if (this.#searches.size === 0) return;
    this.#cancelRound = this.#options.clock.schedule(probeIntervalMs, () => this.#round());
    for (const [peer, search] of [...this.#searches].slice(0, probesPerInterval)) {
      this.#searches.delete(peer);
      this.#searches.set(peer, search);
      void this.#probe(peer, search);
    }
  }

  async #probe(peer: NodeId, search: Search): Promise<void> {
    const { clock } = this.#options;
    const channels = this.#options.channels(peer);
    const sentMs = clock.monotonicMs();
    const remote = channels.find(({ remoteAddress }) => remoteAddress !== undefined)?.remoteAddress;
    const targets = probeTargets(this.#options.addresses(peer), remote);
    const isHeard = lastHeardMs(channels) > search.heardAtMs;
    const earlier = search.probes;
    if (targets.length === 0 || (isHeard && earlier < lostProbesForOutage)) return this.#end(peer);
    search.probes += 1;
    const { signal } = search.ended;
    const result = await this.#options
      .probe(targets, probeTimeoutMs, signal)
      .catch(ignore("the failure is the answer", "unreachable"));
    if (signal.aborted) return;
    const nowMs = clock.monotonicMs();
    // A peer that is heard and cannot be probed only dials out.
    if (result === "unreachable" && !isHeard && nowMs - search.sinceMs < searchMs) return;
    this.#end(peer);
    if (result === "unreachable" || earlier < lostProbesForOutage) return;
    const graceMs = minGraceMs + 2 * Math.min(nowMs - sentMs, shortestRoundTripMs(channels));
    this.#options.recovered(peer, nowMs - search.sinceMs);
    for (const channel of this.#options.channels(peer)) channel.recover(search.sinceMs, graceMs);
  }

  #end(peer: NodeId): void {
    this.#searches.get(peer)?.ended.abort();
    this.#searches.delete(peer);
    const known = this.#peers.get(peer);
    if (known !== undefined) known.restUntilMs = this.#options.clock.monotonicMs() + restMs;
  }
}

function lastHeardMs(channels: readonly WatchedChannel[]): number {
  return Math.max(...channels.map(({ heardAtMs }) => heardAtMs));
}

function shortestRoundTripMs(channels: readonly WatchedChannel[]): number {
  return Math.min(...channels.map(({ roundTripMs }) => roundTripMs ?? Infinity));
}

/**
 * The address that the peer was last reached at, because another of its addresses may lead to another host, as that of a container bridge does. Names
 * are not resolved: the resolver may be behind the same outage.
 */
export function probeTargets(addresses: readonly Address[], remoteAddress: string | undefined): readonly Address[] {
  const remote = remoteAddress?.replace(/^::ffff:(?=\d+\.)/, "");
  const parsed = addresses.flatMap((address) => parseAddress(address) ?? []);
  const same = parsed.filter(({ host }) => host === remote);
  return (same.length > 0 ? same : parsed).flatMap(({ host, port }) => {
    const ip = isIP(host) === 0 ? remote : host;
    return ip === undefined ? [] : [formatAddress(ip, port)];
  });
}
