import { Readable } from "node:stream";
import { PeerFinder } from "@revoada/discovery";
import type { Address, ContentHash, ContentRouter, Discovery, Membership, NodeId, Transport } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { Mutex } from "@revoada/utils";
import { defaultListen } from "../defaults.ts";
import type { NodeEnvironment, NodeLayers } from "../layers.ts";
import { advertisedAddresses } from "./addresses.ts";
import type { DiscoverySource } from "./sources.ts";

export interface PeerDiscoveryOptions extends NodeEnvironment {
  readonly sources: readonly DiscoverySource[];
  readonly listen?: Address | undefined;
  readonly advertise?: Address | undefined;
  /** The node's ed25519 seed. */
  readonly privateKey: Uint8Array;
  readonly transport: Transport;
  readonly identify: NodeLayers["identify"];
  /** A node's cached or configured addresses. */
  readonly known: (id: NodeId) => readonly Address[];
}

/** The most addresses per node that the transport accepts. */
const maxAddresses = 16;

/**
 * Runs the configured discovery sources for the lifetime of the node.
 *
 * Results only tell the transport where to dial. Peers still have to prove their key and be admitted.
 */
export class PeerDiscovery implements AsyncDisposable {
  readonly #options: PeerDiscoveryOptions;
  #sources: readonly DiscoverySource[];
  #finder: PeerFinder | undefined;
  #group: Uint8Array | undefined;
  /** The group to discover, kept while no source is configured. */
  #wanted: Uint8Array | undefined;
  /** Serializes changes of the group and the configuration. */
  readonly #mutex = new Mutex();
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

  constructor(options: PeerDiscoveryOptions) {
    this.#options = options;
    this.#sources = options.sources;
  }

  /** True if any discovery source is configured. */
  get isLooking(): boolean {
    return this.#sources.length > 0;
  }

  /**
   * Discovers the nodes that share these 32 bytes: the cluster id, or the founders' common value before there is one.
   * Does nothing if the group is unchanged. Rejects if a source cannot start.
   */
  meet(group: Uint8Array): Promise<void> {
    return this.#mutex.run(() => this.#meet(group));
  }

  /** Restarts discovery with other sources. If that fails, it restores the previous ones and rejects. */
  reconfigure(sources: readonly DiscoverySource[]): Promise<void> {
    return this.#mutex.run(async () => {
      const before = this.#sources;
      try {
        await this.#restart(sources);
      } catch (error) {
        await this.#restart(before);
        throw error;
      }
    });
  }

  async #restart(sources: readonly DiscoverySource[]): Promise<void> {
    this.#sources = sources;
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
    await this.#mutex.idle();
    await this.#finder?.shutdown();
  }

  async #meet(group: Uint8Array): Promise<void> {
    this.#wanted = group;
    if (!this.isLooking || this.#isClosed) return;
    if (this.#group !== undefined && Buffer.compare(this.#group, group) === 0) return;
    await this.#finder?.shutdown();
    this.#finder = undefined;
    const { clock, random, logger, metrics, privateKey, identify, transport } = this.#options;
    const finder = new PeerFinder({
      self: transport.localId,
      sources: await Promise.all(this.#sources.map((source) => this.#open(source, group))),
      identify: identify({ privateKey, clock, random, logger, metrics }),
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

  async #open(source: DiscoverySource, group: Uint8Array): Promise<Discovery> {
    const { privateKey, transport, listen = defaultListen, advertise, clock, random, logger, metrics } = this.#options;
    const discovery = await source({
      privateKey,
      group,
      listen,
      clock,
      random,
      logger,
      metrics,
      addresses: () => advertisedAddresses(advertise, transport.listening()),
      isKnown: (id) => this.#isKnown(id),
      isWelcome: (id) => !this.#isRemoved(id) || this.#refuse(id),
    });
    this.#dht = discovery.content ?? this.#dht;
    for (const hash of this.#provided) discovery.content?.provide(hash);
    return discovery;
  }

  #refuse(id: NodeId): false {
    this.#options.logger.debug("refused a discovery connection from a removed node", { node: shortId(id) });
    return false;
  }
}
