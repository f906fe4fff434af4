/** What `init` and `join` check and say about the address at which visitors come in. */
import { defaultListen } from "@revoada/host/internal/client";
import { hostOf, ignore, isPublicIpv4 } from "@revoada/utils";
import { type Node, suitsPool } from "@revoada/workload/internal/objects";
import type { NodeClient } from "../client.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { ConfigInvalidError } from "../errors.ts";
import { type HostAddress, hostAddresses } from "./host-address.ts";

/** Throws if the public address can lead no visitor to this machine. `peers` are the addresses of the cluster that it joins. */
export function checkPublicAddress(
  { publicAddress = "none" }: NodeConfig,
  peers: readonly string[],
  own: readonly HostAddress[] = hostAddresses(),
): void {
  if (peers.includes(publicAddress) && !own.some(({ address }) => address === publicAddress))
    throw new ConfigInvalidError(
      "publicAddress",
      `${publicAddress} belongs to another node: give this machine's address, or none`,
    );
}

/**
 * Names a public address that the machine has and does not use. It is not taken unasked: that would open every load balancer to the internet, and
 * take them away from the machines at home.
 */
export function unusedAddressNote(
  config: NodeConfig,
  own: readonly HostAddress[] = hostAddresses(),
): string | undefined {
  const peerHost = hostOf(config.advertise ?? config.listen ?? defaultListen);
  const isPrivate = own.some(({ address }) => address === peerHost) && !isPublicIpv4(peerHost);
  const found = own.find(({ address }) => isPublicIpv4(address));
  if (config.publicAddress !== undefined || !isPrivate || found === undefined) return undefined;
  return `load balancers do not serve ${found.address} on ${found.link}. If visitors come in there, repeat this command with --public-address ${found.address}`;
}

/** What to say instead of advising a pool. Undefined where one would serve visitors. */
export async function dnsRecordsNote(node: NodeClient): Promise<string | undefined> {
  const listed = await node.face
    .list({ kind: "Node" }, { format: "json" })
    .catch(ignore("the node may have no quorum"));
  const nodes = listed?.items.map(({ body }) => JSON.parse(Buffer.from(body).toString()) as Node) ?? [];
  if (suitsPool(nodes)) return undefined;
  return "visitors come in at the machines' own addresses: give each host a DNS record for each address that kubectl get ingress shows";
}
