import type { Address, Clock, Logger, Metrics, NodeId, Random } from "@revoada/fabric";

export interface Libp2pDiscoveryOptions {
  /** The node's ed25519 seed, 32 bytes: the PeerId follows from the NodeId. */
  readonly privateKey: Uint8Array;
  /** 32 bytes that only the nodes and invited nodes know: the cluster id. Without them a peer learns nothing and cannot take part. */
  readonly group: Uint8Array;
  /** Where libp2p listens: `host:port` or multiaddrs over TCP. Port 0 is any. */
  readonly listen: readonly string[];
  /** Bootstrap peers, as `host:port` or multiaddrs. They are redialled whenever they are not connected. */
  readonly peers?: readonly string[];
  /** Searches and answers on the local network. Off by default. */
  readonly mdns?: boolean | MdnsOptions;
  /** Searches the DHT that the nodes form. On by default. */
  readonly dht?: boolean;
  /** The addresses of this node's own transport. Called each time. */
  readonly addresses: () => readonly Address[];
  /** Which peers with the group's value may take part; all by default. Should exclude removed nodes. */
  readonly isWelcome?: (id: NodeId) => boolean;
  /** Known members. They are dialled before unknown peers, of which anybody can announce any number. */
  readonly isKnown?: (id: NodeId) => boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
}

export interface MdnsOptions {
  /** The IPv4 address whose link is searched. By default it listens on all links, and sends where the route for multicast leads. */
  readonly address?: string;
  /** The longest pause between two searches, in milliseconds; 10,000 by default. The first is a second, and each next one twice as long. */
  readonly intervalMs?: number;
  /** 5353 by default. */
  readonly port?: number;
}
