import { Readable } from "node:stream";
import { dnsDiscovery, PeerFinder, staticSeeds } from "@revoada/discovery";
import {
  shortId,
  type Address,
  type Clock,
  type ContentHash,
  type ContentRouter,
  type Discovery,
  type Logger,
  type Membership,
  type Metrics,
  type NodeId,
  type Random,
  type Transport,
} from "@revoada/fabric";
import { keyProbe } from "@revoada/transport-tls";
import type { NodeConfig } from "../../../../apps/node/src/config/config.ts";
import { defaultListen, defaultPort } from "../../../../apps/node/src/config/settings.ts";
import { advertisedAddresses } from "./addresses.ts";

export interface FindingOptions {
  readonly config: NodeConfig;
  /** The node's ed25519 seed. */
  readonly seed: Uint8Array;
  readonly transport: Transport;
  /** A node's cached or configured addresses. */
  readonly known: (id: NodeId) => readonly Address[];
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** The most addresses per node that the transport accepts. */
const maxAddresses = 16;
const mdnsSource = "mdns";
const dnsPrefix = "dns:";

/**
 * Runs the configured discovery sources for the lifetime of the node.
 *
 * Results only tell the transport where to dial. Peers still have to prove their key and be admitted.
 */
export class Finding implements AsyncDisposable {
  readonly #options: FindingOptions;
  #config: NodeConfig;
  #finder: PeerFinder | undefined;
  #group: Uint8Array | undefined;
  /** The group to discover, kept while no source is configured. */
  #wanted: Uint8Array | undefined;
  /** Serializes changes of the group and the configuration. */
  #turn: Promise<void> = Promise.resolve();
  #isClosed = false;
  #isKnown: (id: NodeId) => boolean = () => true;
  /** Hints about live members are ignored. */
  #isAlive: (id: NodeId) => boolean = () => false;
  #isRemoved: (id: NodeId) => boolean = () => false;
  #dht: ContentRouter | undefined;
  /** Kept so that a DHT which is started later advertises them too. */
  readonly #provided = new Set<ContentHash>();

  /** Advertises and finds blobs in the current DHT, if there is one. */
  readonly content: ContentRouter = {
    provide: (hash) => {
      this.#provided.add(hash);
      this.#dht?.provide(hash);
    },
    withdraw: (hash) => {
      this.#provided.delete(hash);
      this.#dht?.withdraw(hash);
    },
    findProviders: (hash, options) => this.#dht?.findProviders(hash, options) ?? Readable.from([]),
  };

  constructor(options: FindingOptions) {
    this.#options = options;
    this.#config = options.config;
  }

  /** True if any discovery source is configured. */
  get isLooking(): boolean {
    const { seeds = [], discover = [], libp2pListen, libp2pPeers = [] } = this.#config;
    return seeds.length + discover.length + libp2pPeers.length > 0 || libp2pListen !== undefined;
  }

  /**
   * Discovers the nodes that share these 32 bytes: the cluster id, or the founders' common value before there is one.
   * Does nothing if the group is unchanged. Rejects if a source cannot start.
   */
  meet(group: Uint8Array): Promise<void> {
    const turn = this.#turn.then(() => this.#meet(group));
    this.#turn = turn.catch(() => {});
    return turn;
  }

  /** Restarts discovery with new settings. If that fails, it restores the previous ones and rejects. */
  reconfigure(config: NodeConfig): Promise<void> {
    const turn = this.#turn.then(async () => {
      const before = this.#config;
      try {
        await this.#restart(config);
      } catch (error) {
        await this.#restart(before);
        throw error;
      }
    });
    this.#turn = turn.catch(() => {});
    return turn;
  }

  async #restart(config: NodeConfig): Promise<void> {
    this.#config = config;
    this.#group = undefined;
    await this.#finder?.shutdown();
    this.#finder = undefined;
    if (this.#wanted !== undefined) await this.#meet(this.#wanted);
  }

  /** A node's possible addresses, the discovered ones first. */
  addressesOf(id: NodeId): readonly Address[] {
    const found = this.#finder?.addressesOf(id) ?? [];
    return [...new Set([...found, ...this.#options.known(id)])].slice(0, maxAddresses);
  }

  /** Sets the nodes of interest before gossip runs: the founders, or the voters of a join token. */
  seek(isKnown: (id: NodeId) => boolean): void {
    this.#isKnown = isKnown;
  }

  /** From now on, passes on hints only for members that gossip does not report as alive. */
  follow(membership: Pick<Membership, "view">, isKnown: (id: NodeId) => boolean): void {
    this.#isKnown = isKnown;
    this.#isAlive = (id) => membership.view().members.get(id)?.status === "alive";
    for (const id of this.#finder?.found() ?? []) this.#found(id);
  }

  /** Excludes removed nodes from discovery. */
  shun(isRemoved: (id: NodeId) => boolean): void {
    this.#isRemoved = isRemoved;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#turn;
    await this.#finder?.shutdown();
  }

  async #meet(group: Uint8Array): Promise<void> {
    this.#wanted = group;
    if (!this.isLooking || this.#isClosed) return;
    if (this.#group !== undefined && Buffer.compare(this.#group, group) === 0) return;
    await this.#finder?.shutdown();
    this.#finder = undefined;
    const { clock, random, logger, metrics, seed, transport } = this.#options;
    const finder = new PeerFinder({
      self: transport.localId,
      sources: await this.#sources(group),
      identify: keyProbe({ privateKey: seed, clock, random }),
      onFound: (id) => this.#found(id),
      clock,
      random,
      logger,
      metrics,
    });
    this.#finder = finder;
    await finder.start();
    this.#group = group;
  }

  #found(id: NodeId): void {
    if (!this.#isKnown(id) || this.#isAlive(id) || this.#isRemoved(id)) return;
    this.#options.transport.setAddresses(id, this.addressesOf(id));
  }

  async #sources(group: Uint8Array): Promise<readonly Discovery[]> {
    const { clock, random, logger, metrics } = this.#options;
    const { seeds = [], discover = [] } = this.#config;
    const sources: Discovery[] = [];
    if (seeds.length > 0) sources.push(staticSeeds({ seeds, clock, random, logger, metrics }));
    for (const source of discover) {
      if (!source.startsWith(dnsPrefix)) continue;
      const name = source.slice(dnsPrefix.length);
      sources.push(dnsDiscovery({ name, defaultPort, clock, random, logger, metrics }));
    }
    const libp2p = await this.#libp2p(group);
    return libp2p === undefined ? sources : [...sources, libp2p];
  }

  /** libp2p is large, so it is loaded only if it is configured. */
  async #libp2p(group: Uint8Array): Promise<Discovery | undefined> {
    const { seed, transport, clock, random, logger, metrics } = this.#options;
    const { discover = [], libp2pListen, libp2pPeers = [], listen = defaultListen, advertise } = this.#config;
    const mdns = discover.includes(mdnsSource);
    const dht = libp2pListen !== undefined || libp2pPeers.length > 0;
    if (!mdns && !dht) return undefined;
    const { libp2pDiscovery } = await import("@revoada/discovery-libp2p");
    const own = libp2pListen ?? listen.replace(/:\d+$/, ":0");
    if (mdns && /^(?:127\.|localhost:|\[::1\]:)/.test(own))
      logger.warn("mDNS announces a loopback address that other hosts cannot reach: see --listen", { listen: own });
    const discovery = libp2pDiscovery({
      privateKey: seed,
      group,
      listen: [own],
      peers: libp2pPeers,
      mdns,
      dht,
      addresses: () => advertisedAddresses(advertise, transport.listening()),
      isKnown: (id) => this.#isKnown(id),
      isWelcome: (id) => !this.#isRemoved(id) || this.#refuse(id),
      clock,
      random,
      logger,
      metrics,
    });
    this.#dht = discovery.content;
    for (const hash of this.#provided) discovery.content.provide(hash);
    return discovery;
  }

  #refuse(id: NodeId): false {
    this.#options.logger.debug("refused a discovery connection from a removed node", { node: shortId(id) });
    return false;
  }
}
