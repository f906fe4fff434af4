/**
 * How a cluster without encryption gains it, with no moment in which two nodes have no route to each other:
 *
 * 1. A node that can makes its link, and publishes its key as untested.
 * 2. Once it has shaken hands with the others that have a key, it publishes the key as tested. Two such nodes send each other's traffic through the tunnel.
 * 3. Once all keys are tested, each node takes the mode `wireguard` for good, and drops pod traffic outside the tunnel.
 */
import { type Cidr, contains } from "./ipv4.ts";
import { hasTestedKey, hasTunnel, type NetworkNode } from "./nodes.ts";
import { wireGuardPort } from "./wireguard.ts";

/** A line of `conntrack -L` has the original addresses, and then those of a reply. */
const replyAddresses = / dst=\S+ .*? src=(\S+) dst=(\S+) /g;

/** The nodes with which a node must shake hands before its key is tested. A dead one with an untested key does that itself when it returns. */
export function peersToTest(others: readonly NetworkNode[], deadNodes: ReadonlySet<string>): readonly NetworkNode[] {
  return others.filter(
    (other) => hasTunnel(other) && other.mode !== "wireguard" && (hasTestedKey(other) || !deadNodes.has(other.name)),
  );
}

/** Why the traffic to `other` is not encrypted, on a node that can encrypt. `awaited` names the peers that have not shaken hands with it. */
export function whyUnencrypted(other: NetworkNode, awaited: readonly string[]): string {
  if (!hasTunnel(other)) return "no WireGuard there, or another --pod-network, or an earlier release";
  return `no WireGuard handshake on UDP port ${wireGuardPort} ${awaited.length > 0 ? `with ${awaited.join(", ")}` : "there"}`;
}

/**
 * The `conntrack` filters for the flows to the pods of `peers` that have a source outside the pod range. The tunnel does not carry those, and their
 * translation would outlast the change of routes.
 */
export function strandedFlows(listing: string, peers: readonly NetworkNode[], range: Cidr): readonly string[] {
  const filters = new Set<string>();
  for (const [, server = "", client = ""] of listing.matchAll(replyAddresses))
    if (!contains(range, client) && peers.some(({ pods }) => contains(pods, server)))
      filters.add(`--reply-src ${server} --reply-dst ${client}`);
  return [...filters];
}
