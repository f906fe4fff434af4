import { type Cidr, contains, isAddress } from "./ipv4.ts";
import { isDirect, type NetworkNode } from "./nodes.ts";

/** How the pods of another node are reached. */
export interface PeerRoute {
  readonly route: "direct" | "vxlan" | "wireguard";
  /** True if the address is in that node's pod range. */
  owns(address: string): boolean;
}

/** The routes that a node has installed. */
export interface NetworkLayout {
  readonly pods: Cidr;
  /** That of new pods. */
  readonly mtu: number;
  /** By the node's name, in the order of the pod ranges after this node's. */
  readonly peers: ReadonlyMap<string, PeerRoute>;
}

function routeTo(self: NetworkNode, peer: NetworkNode): PeerRoute {
  const plain = isDirect(self, peer) ? "direct" : "vxlan";
  return {
    route: self.mode === "wireguard" ? "wireguard" : plain,
    owns: (address) => isAddress(address) && contains(peer.pods, address),
  };
}

/** `peers` must be sorted by their pod range. */
export function layoutOf(self: NetworkNode, peers: readonly NetworkNode[], mtu: number): NetworkLayout {
  const later = peers.filter(({ pods }) => pods.base > self.pods.base);
  const ring = [...later, ...peers.slice(0, peers.length - later.length)];
  return { pods: self.pods, mtu, peers: new Map(ring.map((peer) => [peer.name, routeTo(self, peer)])) };
}
