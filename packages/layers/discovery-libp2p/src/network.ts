import { identify, type Identify } from "@libp2p/identify";
import type { Ed25519PrivateKey, Libp2p, PeerId, ServiceMap } from "@libp2p/interface";
import { kadDHT, passthroughMapper, type KadDHT } from "@libp2p/kad-dht";
import { noise } from "@libp2p/noise";
import { ping, type Ping } from "@libp2p/ping";
import { preSharedKey } from "@libp2p/pnet";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import type { NodeId } from "@revoada/fabric";
import { createLibp2p } from "libp2p";
import { BoundedDatastore } from "./bounded-datastore.ts";
import type { Rendezvous } from "./core/rendezvous.ts";
import { nodeIdOf } from "./keys.ts";
import { Lan, type LanComponents, type LanOptions } from "./lan.ts";
import { Reachability, type AddressComponents } from "./reachability.ts";

export interface NetworkOptions {
  readonly privateKey: Ed25519PrivateKey;
  readonly rendezvous: Rendezvous;
  /** Multiaddrs. */
  readonly listen: readonly string[];
  readonly mdns: LanOptions | undefined;
  readonly dht: boolean;
  /** The configured multiaddrs, which may contain a host name. */
  readonly peers: readonly string[];
  readonly isWelcome: (id: NodeId) => boolean;
}

const maxConnections = 128;
const hourMs = 3_600_000;
const maxRecords = 16_384;

interface Services extends ServiceMap {
  readonly identify: Identify;
  readonly ping: Ping;
  readonly reachability: Reachability;
  readonly dht?: KadDHT;
  readonly lan?: Lan;
}

/** Needed for a private DHT on a LAN: its own protocol prefix, server mode, and no filter for private addresses. */
function privateDht(): ReturnType<typeof kadDHT> {
  return kadDHT({
    protocol: "/revoada/kad/1",
    clientMode: false,
    peerInfoMapper: passthroughMapper,
    routingTableUpdateMaxQueueSize: 1024,
    // Records are republished hourly, and those of a dead provider expire after two hours instead of 48.
    reprovide: { validity: 2 * hourMs, threshold: hourMs, interval: hourMs / 6, concurrency: 2, maxQueueSize: 1024 },
  });
}

/** True for an IP and a TCP port, with or without a peer id. */
export function isPlain(address: string): boolean {
  return /^\/ip[46]\/[0-9a-fA-F:.]+\/tcp\/\d+(?:\/p2p\/\w+)?$/.test(address);
}

/** The file format of pre-shared keys, which is all that pnet takes. */
function swarmKey(key: Uint8Array): Uint8Array {
  const text = `/key/swarm/psk/1.0.0/\n/base16/\n${key.toHex()}`;
  return new TextEncoder().encode(text);
}

/** Creates a libp2p node with the node's key, in its group's private network, without starting it. */
export function createNetwork(options: NetworkOptions): Promise<Libp2p> {
  const { privateKey, rendezvous, listen, peers, mdns, dht } = options;
  const deny = (peer: PeerId): boolean => {
    const id = nodeIdOf(peer);
    return id === undefined || !options.isWelcome(id);
  };
  return createLibp2p<Services>({
    start: false,
    privateKey,
    nodeInfo: { name: "revoada", version: "1" },
    addresses: { listen: [...listen] },
    datastore: new BoundedDatastore(maxRecords),
    // By default an address expires an hour after it was first seen, however often it is announced again, and the DHT omits peers without one.
    // Later the peer expires, and every lookup that meets one of its provider records fails. Identify replaces outdated addresses instead.
    peerStore: { maxAddressAge: Infinity },
    transports: [tcp()],
    connectionProtector: preSharedKey({ psk: swarmKey(rendezvous.networkKey) }),
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionGater: {
      // Announced host names are not resolved: an untrusted peer could exhaust the DNS thread pool.
      denyDialMultiaddr: (address) => !isPlain(address.toString()) && !peers.includes(address.toString()),
      denyDialPeer: deny,
      denyInboundEncryptedConnection: deny,
      denyOutboundEncryptedConnection: deny,
    },
    connectionManager: {
      maxConnections,
      maxParallelDials: 32,
      maxDialQueueLength: 128,
      maxPeerAddrsToDial: 8,
      dialTimeout: 5_000,
      addressDialTimeout: 2_000,
      inboundUpgradeTimeout: 5_000,
      inboundConnectionThreshold: 32,
      maxIncomingPendingConnections: 32,
      reconnectRetries: 0,
    },
    // The monitor mistakes a stalled event loop for a dead link. The address exchange detects dead links instead.
    connectionMonitor: { enabled: false },
    services: {
      identify: identify({ protocolPrefix: "revoada" }),
      ping: ping({ protocolPrefix: "revoada" }),
      reachability: (components: AddressComponents) => new Reachability(components),
      ...(dht ? { dht: privateDht() } : {}),
      ...(mdns === undefined ? {} : { lan: (components: LanComponents) => new Lan(components, mdns) }),
    },
  });
}
