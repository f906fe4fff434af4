import type { Address, ContentRouter, Discovery, NodeId } from "@revoada/fabric";
import { isLoopback, refuseUnknown, requireBooleans } from "@revoada/utils";
import { requirePackage } from "../checks.ts";
import { defaultPort } from "../defaults.ts";
import type { NodeEnvironment } from "../layers.ts";

/** The node that a discovery source works for. */
export interface DiscoveryContext extends NodeEnvironment {
  /** The node's ed25519 seed. */
  readonly privateKey: Uint8Array;
  /** The 32 bytes that the wanted nodes share. */
  readonly group: Uint8Array;
  readonly listen: Address;
  /** The addresses that this node advertises. */
  readonly addresses: () => readonly Address[];
  readonly isKnown: (id: NodeId) => boolean;
  /** False for removed nodes. */
  readonly isWelcome: (id: NodeId) => boolean;
}

/** Creates a source of peers' addresses, once for each group. The node starts and stops it. */
export type DiscoverySource = (context: DiscoveryContext) => Promise<Discovery & { readonly content?: ContentRouter }>;

/** Fixed addresses, each as `host:port` or `id@host:port`. */
export function seeds(addresses: readonly string[]): DiscoverySource {
  return async (context) => (await import("@revoada/discovery")).staticSeeds({ ...context, seeds: addresses });
}

/** The addresses behind `name:port` or `_service._tcp.name`. */
export function dns(name: string): DiscoverySource {
  return async (context) => (await import("@revoada/discovery")).dnsDiscovery({ ...context, name, defaultPort });
}

/** mDNS, and a DHT if `listen` or `peers` is given. Needs `@revoada/discovery-libp2p`. */
export function libp2p(options: {
  readonly mdns?: boolean | undefined;
  readonly listen?: Address | undefined;
  readonly peers?: readonly string[] | undefined;
  /** The IPv4 address whose link mDNS uses. Default: it listens on all links, and sends where the route for multicast leads. */
  readonly mdnsAddress?: string | undefined;
  /** The port without `listen`. Default: any. */
  readonly port?: number | undefined;
}): DiscoverySource {
  refuseUnknown("libp2p", options, ["mdns", "listen", "peers", "mdnsAddress", "port"]);
  requireBooleans("libp2p", options, ["mdns"]);
  requirePackage("@revoada/discovery-libp2p", "libp2p()");
  const { mdns = false, peers = [], mdnsAddress: address, port = 0 } = options;
  const dht = options.listen !== undefined || peers.length > 0;
  return async (context) => {
    const { libp2pDiscovery } = await import("@revoada/discovery-libp2p");
    const listen = options.listen ?? context.listen.replace(/:\d+$/, `:${port}`);
    if (mdns && isLoopback(listen))
      context.logger.warn("mDNS announces a loopback address that other hosts cannot reach: see --listen", { listen });
    const lan = mdns && (address === undefined || { address });
    return libp2pDiscovery({ ...context, listen: [listen], peers, mdns: lan, dht });
  };
}
