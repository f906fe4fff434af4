import type { Connection, Ed25519PrivateKey, Libp2p, PeerId, PeerInfo, Stream } from "@libp2p/interface";
import { multiaddr, type Multiaddr } from "@multiformats/multiaddr";
import {
  type AddressHint,
  type ContentRouter,
  type Discovery,
  type Logger,
  type Metrics,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import {
  formatAddress,
  HintFeed,
  ignore,
  messageOf,
  parseAddress,
  refuseAsync,
  refuseUnknown,
  refuseUnknownToLayer,
  requireBooleans,
  setBounded,
} from "@revoada/utils";
import type { CID } from "multiformats/cid";
import { multiaddrOf } from "./core/endpoint.ts";
import { groupLength, rendezvousOf, type Rendezvous } from "./core/rendezvous.ts";
import type { PeerRecord } from "./core/peer-record.ts";
import { cidOf, DhtRouter } from "./dht-router.ts";
import { DiscoveryListenError, DiscoveryOptionsError } from "./errors.ts";
import { Exchange, peerRecordProtocol } from "./exchange.ts";
import { nodeIdOf, privateKeyOf } from "./keys.ts";
import { createNetwork, isPlain } from "./network.ts";
import type { Libp2pDiscoveryOptions } from "./options.ts";

/** A `Discovery` whose libp2p addresses can be given to other nodes. */
export interface Libp2pDiscovery extends Discovery {
  /** Multiaddrs under which this libp2p listens, with real ports and its PeerId. Empty before the start. */
  listening(): readonly string[];
  /** Advertises and finds blobs in the DHT. Finds nothing if the DHT is off. */
  readonly content: ContentRouter;
}

/** The pause between searches: while no peer is connected or one has not sent its addresses, and otherwise. */
const retrySearchMs = 2_000;
const searchIntervalMs = 15_000;
const jitter = 0.25;
/** How long the addresses of a peer count as fresh. */
const freshMs = 30_000;
/** The deadlines of an address exchange, a dial and a DHT query. */
const exchangeMs = 3_000;
const dialMs = 5_000;
const lookUpMs = 10_000;
/** How often the node republishes its DHT record. It also does so when it gains peers. */
const provideMs = 10 * 60_000;
/** The number of connections above which no more are made; each search closes one, so that all peers get their turn. */
const targetConnections = 32;
/** The number of dials at once, to known members and to unknown peers. */
const maxKnownDials = 16;
const maxUnknownDials = 4;
const maxPeers = 64;
const maxProviders = 64;
/** The pause before an announced peer that could not be dialled is tried again. */
const redialMs = 5_000;
const maxRemembered = 1024;

type Source = "mdns" | "dht" | "libp2p";

/**
 * Finds other nodes by mDNS and by a DHT that the nodes form.
 *
 * Every connection is encrypted with a key derived from `group`, then by noise with the nodes' keys. Connected nodes send each other the signed
 * addresses of their transports. Throws `DISCOVERY_INVALID_OPTIONS`; `start` rejects with `DISCOVERY_LISTEN_FAILED`.
 *
 * @example
 * ```ts
 * const discovery = libp2pDiscovery({
 *   privateKey: seed,
 *   group: Buffer.from(clusterId, "hex"),
 *   listen: ["0.0.0.0:7401"],
 *   mdns: true,
 *   addresses: () => transport.listening(),
 *   clock,
 *   random,
 * });
 * ```
 */
export function libp2pDiscovery(options: Libp2pDiscoveryOptions): Libp2pDiscovery {
  refuseUnknownToLayer("libp2pDiscovery", options, [
    "privateKey",
    "group",
    "listen",
    "peers",
    "mdns",
    "dht",
    "addresses",
    "isWelcome",
    "isKnown",
    "clock",
    "random",
    "logger",
    "metrics",
  ]);
  if (typeof options.mdns === "object") refuseUnknown("mdns", options.mdns, ["address", "intervalMs", "port"]);
  else requireBooleans("libp2pDiscovery", options, ["mdns"]);
  refuseAsync("libp2pDiscovery", options, ["addresses", "isWelcome", "isKnown"]);
  requireBooleans("libp2pDiscovery", options, ["dht"]);
  if (options.group.length !== groupLength)
    throw new DiscoveryOptionsError("group", options.group, `${groupLength} bytes`);
  if (options.listen.length === 0) throw new DiscoveryOptionsError("listen", options.listen, "at least one address");
  if ((options.peers?.length ?? 0) > maxPeers)
    throw new DiscoveryOptionsError("peers", options.peers, `at most ${maxPeers}`);
  return new Libp2pSource(options);
}

class Libp2pSource implements Libp2pDiscovery {
  readonly name = "libp2p";
  readonly content: DhtRouter;
  readonly #options: Libp2pDiscoveryOptions;
  readonly #listen: readonly string[];
  readonly #peers: readonly Multiaddr[];
  readonly #rendezvous: Rendezvous;
  readonly #cid: CID;
  readonly #logger: Logger;
  readonly #metrics: Metrics;
  readonly #feed = new HintFeed();
  readonly #abort = new AbortController();
  /** When a peer last sent its addresses, and when it was last dialled; by PeerId. */
  readonly #exchangedMs = new Map<string, number>();
  readonly #dialledMs = new Map<string, number>();
  /** How a dialled peer was found. */
  readonly #sources = new Map<string, Source>();
  /** The PeerId that answered at each bootstrap address. */
  readonly #bootstrapPeers = new Map<Multiaddr, PeerId>();
  readonly #unreached = new Set<Multiaddr>();
  readonly #exchanging = new Set<string>();
  readonly #running = new Set<Promise<unknown>>();
  #network: Libp2p | undefined;
  #exchange: Exchange | undefined;
  #starting: Promise<void> | undefined;
  readonly #dialling = { known: 0, unknown: 0 };
  #providedMs = Number.NEGATIVE_INFINITY;
  #providedTo = 0;
  #cancel = (): void => {};

  constructor(options: Libp2pDiscoveryOptions) {
    this.#options = options;
    this.#listen = options.listen.map((address) => multiaddrOf("listen", address));
    this.#peers = (options.peers ?? []).map((address) => multiaddr(multiaddrOf("peers", address)));
    this.#rendezvous = rendezvousOf(options.group);
    this.#cid = cidOf(this.#rendezvous.providerDigest);
    this.#logger = (options.logger ?? silentLogger).child({ layer: "discovery", source: "libp2p" });
    this.#metrics = options.metrics ?? silentMetrics;
    const hasDht = (): boolean => options.dht !== false && (this.#network?.getConnections().length ?? 0) > 0;
    this.content = new DhtRouter(() => (hasDht() ? this.#network : undefined), this.#abort.signal, this.#logger);
  }

  listening(): readonly string[] {
    return this.#network?.getMultiaddrs().map(String) ?? [];
  }

  start(): Promise<void> {
    this.#starting ??= this.#start();
    return this.#starting;
  }

  hints(options: { readonly signal: AbortSignal }): AsyncIterable<AddressHint> {
    return this.#feed.hints(options);
  }

  async shutdown(): Promise<void> {
    this.#abort.abort();
    this.#cancel();
    await this.#starting?.catch(ignore("its caller gets the error"));
    await Promise.allSettled(this.#running);
    await this.#network?.stop();
    this.#feed.end();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.shutdown();
  }

  async #start(): Promise<void> {
    if (this.#abort.signal.aborted) return;
    const privateKey = await privateKeyOf(this.#options.privateKey);
    const network = await this.#createNetwork(privateKey);
    this.#exchange = new Exchange(privateKey, this.#rendezvous.context, this.#options.addresses);
    await network.handle(peerRecordProtocol, (stream, connection) => this.#track(this.#answer(stream, connection)), {
      maxInboundStreams: 4,
      maxOutboundStreams: 4,
    });
    network.addEventListener("connection:open", ({ detail }) => {
      // Only the dialler starts the exchange; both sides learn addresses from it.
      if (detail.direction === "outbound") void this.#track(this.#ask(detail));
    });
    try {
      await network.start();
    } catch (error) {
      throw new DiscoveryListenError(this.#options.listen, error);
    }
    this.#network = network;
    this.#logger.info("discovery by libp2p started", { listening: this.listening() });
    this.#searchPeriodically();
  }

  #createNetwork(privateKey: Ed25519PrivateKey): Promise<Libp2p> {
    const { mdns = false, dht = true, isWelcome = () => true, clock } = this.#options;
    const { serviceTag } = this.#rendezvous;
    const lan = { serviceTag, clock, logger: this.#logger, onPeer: (peer: PeerInfo) => this.#onAnnouncement(peer) };
    return createNetwork({
      privateKey,
      rendezvous: this.#rendezvous,
      listen: this.#listen,
      peers: this.#peers.map(String),
      mdns: mdns === false ? undefined : { ...(mdns === true ? {} : mdns), ...lan },
      dht,
      isWelcome,
    });
  }

  #track(work: Promise<unknown>): Promise<void> {
    const tracked = work
      .catch((error: unknown) => this.#logger.debug("libp2p task failed", { error }))
      .finally(() => this.#running.delete(tracked));
    this.#running.add(tracked);
    return tracked.then(() => undefined);
  }

  #deadline(ms: number): AbortSignal {
    return AbortSignal.any([this.#abort.signal, AbortSignal.timeout(ms)]);
  }

  #searchPeriodically(): void {
    void this.#track(
      this.#search().finally(() => {
        const { clock, random } = this.#options;
        if (this.#abort.signal.aborted) return;
        const connections = this.#network?.getConnections() ?? [];
        const isSettled = connections.length > 0 && connections.every(({ remotePeer }) => this.#isFresh(remotePeer));
        const base = isSettled ? searchIntervalMs : retrySearchMs;
        this.#cancel = clock.schedule(base * (1 - jitter + 2 * jitter * random.float()), () =>
          this.#searchPeriodically(),
        );
      }),
    );
  }

  async #search(): Promise<void> {
    const network = this.#network;
    if (network === undefined || this.#abort.signal.aborted) return;
    await Promise.all(this.#peers.map((address) => this.#dialBootstrapPeer(network, address)));
    this.#pruneConnections(network);
    const stale = network.getConnections().filter((connection) => !this.#isFresh(connection.remotePeer));
    await Promise.all(stale.map((connection) => this.#ask(connection)));
    if (this.#options.dht !== false && network.getConnections().length > 0) await this.#queryDht(network);
    this.#metrics.gauge("revoada_discovery_libp2p_connections", network.getConnections().length);
  }

  /** Dials a configured peer unless it is connected. */
  async #dialBootstrapPeer(network: Libp2p, address: Multiaddr): Promise<void> {
    const known = this.#bootstrapPeers.get(address);
    if (known !== undefined && network.getConnections(known).length > 0) return;
    // All nodes may share one list, which then includes this node.
    if (network.getMultiaddrs().some((own) => own.toString().startsWith(`${withoutPeer(address)}/p2p/`))) return;
    try {
      const connection = await network.dial(address, { signal: this.#deadline(dialMs) });
      this.#bootstrapPeers.set(address, connection.remotePeer);
      this.#unreached.delete(address);
    } catch (error) {
      this.#logDialFailure(address, error);
    }
  }

  /** Logs the first failure as a warning, and repeats at debug level. */
  #logDialFailure(address: Multiaddr, error: unknown): void {
    if (this.#abort.signal.aborted) return;
    this.#metrics.count("revoada_discovery_failures_total", 1, { source: "libp2p" });
    this.#logger[this.#unreached.has(address) ? "debug" : "warn"]("peer not reached, retrying later", {
      address: address.toString(),
      reason: messageOf(error),
    });
    this.#unreached.add(address);
  }

  /** At the connection target, closes a random connection to make room for other peers. */
  #pruneConnections(network: Libp2p): void {
    const connections = network.getConnections();
    if (connections.length < targetConnections) return;
    const chosen = connections[this.#options.random.uint32() % connections.length];
    if (chosen !== undefined) void this.#track(chosen.close({ signal: this.#deadline(exchangeMs) }));
  }

  /** Publishes this node as a provider of the group's key, and looks up the other providers. */
  async #queryDht(network: Libp2p): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    const peers = network.getPeers().length;
    try {
      if (peers > this.#providedTo || nowMs - this.#providedMs >= provideMs) {
        await network.contentRouting.provide(this.#cid, { signal: this.#deadline(lookUpMs) });
        [this.#providedMs, this.#providedTo] = [nowMs, peers];
      }
      let count = 0;
      for await (const { id, multiaddrs } of network.contentRouting.findProviders(this.#cid, {
        signal: this.#deadline(lookUpMs),
      })) {
        count += 1;
        if (count > maxProviders) break;
        this.#onPeerFound({ id, multiaddrs: [...multiaddrs] }, "dht");
      }
    } catch (error) {
      this.#logger.debug("DHT query failed", { error });
    }
  }

  #onAnnouncement(peer: PeerInfo): void {
    this.#metrics.count("revoada_discovery_announcements_total");
    this.#onPeerFound(peer, "mdns");
  }

  /** Handles an announced peer. Bounded: of a thousand announced peers only a few are dialled. */
  #onPeerFound({ id, multiaddrs }: PeerInfo, source: Source): void {
    const network = this.#network;
    const key = id.toString();
    if (network === undefined || this.#abort.signal.aborted || id.equals(network.peerId)) return;
    const node = nodeIdOf(id);
    if (node === undefined || network.getConnections(id).length > 0) return;
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - (this.#dialledMs.get(key) ?? Number.NEGATIVE_INFINITY) < redialMs) return;
    const plain = multiaddrs.filter((address) => isPlain(address.toString())).slice(0, 8);
    const isKnown = this.#options.isKnown?.(node) === true;
    const kind = isKnown ? "known" : "unknown";
    const isAtDialLimit = this.#dialling[kind] >= (isKnown ? maxKnownDials : maxUnknownDials);
    if (plain.length === 0 || isAtDialLimit || network.getConnections().length >= targetConnections) return;
    const isUnanswered = isKnown && source === "mdns" && this.#dialledMs.has(key) && !this.#isFresh(id);
    if (isUnanswered && this.#options.isWelcome?.(node) !== false) this.#guess(plain);
    setBounded(this.#dialledMs, key, nowMs, maxRemembered);
    setBounded(this.#sources, key, source, maxRemembered);
    this.#dialling[kind] += 1;
    void this.#track(
      this.#dial(network, id, plain).finally(() => {
        this.#dialling[kind] -= 1;
      }),
    );
  }

  /**
   * For a member that is announced again and has not sent its addresses. Members refuse a removed node here, and say why only at their
   * transport, which usually has the port of this node's. The hint has no id, so it displaces no signed one.
   */
  #guess(announced: readonly Multiaddr[]): void {
    const port = parseAddress(this.#options.addresses()[0])?.port;
    if (port === undefined) return;
    const addresses = announced.map((address) => formatAddress(address.toString().split("/")[2] ?? "", port));
    this.#feed.offer({ source: "mdns", addresses });
  }

  async #dial(network: Libp2p, id: PeerId, addresses: readonly Multiaddr[]): Promise<void> {
    const whole = addresses.map((address) =>
      address.toString().includes("/p2p/") ? address : address.encapsulate(`/p2p/${id.toString()}`),
    );
    // Dials the announced addresses rather than stored ones, since the node may have moved.
    await network.dial(whole, { signal: this.#deadline(dialMs) });
  }

  #isFresh(peer: PeerId): boolean {
    const exchangedMs = this.#exchangedMs.get(peer.toString());
    return exchangedMs !== undefined && this.#options.clock.monotonicMs() - exchangedMs < freshMs;
  }

  /** Exchanges addresses, and closes the connection if that fails: TCP may take hours to notice a dead peer. */
  async #ask(connection: Connection): Promise<void> {
    const exchange = this.#exchange;
    const key = connection.remotePeer.toString();
    if (exchange === undefined || this.#exchanging.has(key)) return;
    this.#exchanging.add(key);
    try {
      this.#onAddresses(connection, await exchange.ask(connection, this.#deadline(exchangeMs)));
    } catch (error) {
      if (this.#abort.signal.aborted) return;
      this.#logger.debug("address exchange with a peer failed", { error });
      connection.abort(error instanceof Error ? error : new Error(String(error)));
    } finally {
      this.#exchanging.delete(key);
    }
  }

  async #answer(stream: Stream, connection: Connection): Promise<void> {
    const exchange = this.#exchange;
    if (exchange === undefined) return;
    this.#onAddresses(connection, await exchange.answer(stream, connection, this.#deadline(exchangeMs)));
  }

  #onAddresses(connection: Connection, { id, addresses }: PeerRecord): void {
    const key = connection.remotePeer.toString();
    // Peers that do not listen yet are asked again at the next search.
    if (addresses.length === 0) return;
    setBounded(this.#exchangedMs, key, this.#options.clock.monotonicMs(), maxRemembered);
    const source = connection.direction === "outbound" ? (this.#sources.get(key) ?? "libp2p") : "libp2p";
    this.#logger.debug("received addresses of a node", { node: shortId(id), addresses });
    void this.content.flush();
    this.#feed.offer({ source, id, addresses });
  }
}

function withoutPeer(address: Multiaddr): string {
  return address.toString().replace(/\/p2p\/.*$/, "");
}
