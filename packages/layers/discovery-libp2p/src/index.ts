/**
 * Finds the nodes of a cluster by mDNS and by a private Kademlia DHT, over libp2p with the nodes' own keys.
 *
 * {@link libp2pDiscovery} implements the `Discovery` of `@revoada/fabric`. libp2p only exchanges addresses: nodes are then dialled over the cluster's
 * transport, where they prove their keys.
 *
 * @packageDocumentation
 */
export { libp2pDiscovery, type Libp2pDiscovery } from "./libp2p-discovery.ts";
export type { Libp2pDiscoveryOptions } from "./options.ts";
