import { text } from "./fields.ts";
import { addressAt, type Cidr, contains, parseCidr } from "./ipv4.ts";
import type { NetworkObject } from "./services.ts";

/** On a Node that takes part in the pod network: its {@link RoutingMode}. */
export const modeAnnotation = "revoada.dev/pod-network";
/** The node's address with the prefix length of its link, such as `192.0.2.7/24`. */
export const underlayAnnotation = "revoada.dev/underlay";
/** The node's WireGuard public key and its signature, both in base64, with a space between them. {@link untestedSuffix} may follow. */
export const keyAnnotation = "revoada.dev/wireguard-key";
/** Marks the key of a node that has yet to shake hands with the others. */
export const untestedSuffix = " untested";

/** How pods on other nodes are reached. `auto` routes directly within a subnet and uses VXLAN across subnets. Only `wireguard` encrypts. */
export type RoutingMode = "auto" | "direct" | "vxlan" | "wireguard";

/** A node of the pod network. */
export interface NetworkNode {
  readonly name: string;
  readonly address: string;
  /** The subnet of `address`. */
  readonly link: Cidr;
  readonly pods: Cidr;
  readonly mode: string;
  /** The key and signature of {@link keyAnnotation}, not verified. */
  readonly signedKey?: string;
  readonly isKeyUntested?: boolean;
}

/** The nodes that have joined the pod network, sorted by their pod range. */
export function readNodes(objects: readonly NetworkObject[]): readonly NetworkNode[] {
  return objects
    .filter(({ ref }) => ref.kind === "Node")
    .flatMap(({ ref, value }) => {
      const underlay = text(value, "metadata", "annotations", underlayAnnotation).trim();
      const mode = text(value, "metadata", "annotations", modeAnnotation);
      const link = parseCidr(underlay);
      const pods = parseCidr(text(value, "spec", "podCIDR"));
      if (link === undefined || pods === undefined) return [];
      const key = text(value, "metadata", "annotations", keyAnnotation);
      const isKeyUntested = key.endsWith(untestedSuffix);
      const signedKey = isKeyUntested ? key.slice(0, -untestedSuffix.length) : key;
      return [
        {
          name: ref.name,
          address: underlay.replace(/\/.*/, ""),
          link,
          pods,
          mode,
          ...(signedKey === "" ? {} : { signedKey }),
          ...(isKeyUntested && { isKeyUntested }),
        },
      ];
    })
    .toSorted((a, b) => a.pods.base - b.pods.base);
}

/** The address of a node's bridge, which is the router and the name server of its pods. */
export function gatewayOf({ pods }: Pick<NetworkNode, "pods">): string {
  return addressAt(pods, 1);
}

/** True if the node has a WireGuard link, or is meant to. */
export function hasTunnel({ mode, signedKey }: NetworkNode): boolean {
  return mode === "wireguard" || signedKey !== undefined;
}

export function hasTestedKey(node: NetworkNode): boolean {
  return hasTunnel(node) && node.isKeyUntested !== true;
}

/** True if the traffic between two nodes goes through WireGuard. Both judge by their Nodes, so they change their routes at the same moment. */
export function isTunnelled(a: NetworkNode, b: NetworkNode): boolean {
  const ends = [a, b];
  return ends.every(ends.some(({ mode }) => mode === "wireguard") ? hasTunnel : hasTestedKey);
}

/** Symmetric, so that packets return the way they came and pass reverse-path filters. */
export function isDirect(a: NetworkNode, b: NetworkNode): boolean {
  if (a.mode === "vxlan" || b.mode === "vxlan") return false;
  return (a.mode === "direct" && b.mode === "direct") || (contains(a.link, b.address) && contains(b.link, a.address));
}
