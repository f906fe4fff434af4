import { type Cidr, contains, isAddress } from "./ipv4.ts";
import { isDirect, isTunnelled, type NetworkNode } from "./nodes.ts";

/** How the pods of another node are reached. */
export interface PeerRoute {
  readonly route: "direct" | "vxlan" | "wireguard" | "unrouted";
  /** True if the address is in that node's pod range. */
  owns(address: string): boolean;
}

/** The routes that a node has installed. */
export interface NetworkLayout {
  readonly pods: Cidr;
  /** The size of the packets that every route carries. */
  readonly mtu: number;
  /** By the node's name, in the order of the pod ranges after this node's. */
  readonly peers: ReadonlyMap<string, PeerRoute>;
}

function routeTo(self: NetworkNode, peer: NetworkNode): PeerRoute["route"] {
  if (isTunnelled(self, peer)) return "wireguard";
  return isDirect(self, peer) ? "direct" : "vxlan";
}

/** `self` has routes to `peers`, and none to those that are `cutOff`. */
export function layoutOf(
  self: NetworkNode,
  { peers, cutOff }: Record<"peers" | "cutOff", readonly NetworkNode[]>,
  mtu: number,
): NetworkLayout {
  const distanceOf = ({ pods }: NetworkNode): number => (pods.base - self.pods.base) >>> 0;
  const ring = [...peers, ...cutOff].toSorted((one, other) => distanceOf(one) - distanceOf(other));
  const routes = ring.map((peer): [string, PeerRoute] => [
    peer.name,
    {
      route: cutOff.includes(peer) ? "unrouted" : routeTo(self, peer),
      owns: (address) => isAddress(address) && contains(peer.pods, address),
    },
  ]);
  return { pods: self.pods, mtu, peers: new Map(routes) };
}
