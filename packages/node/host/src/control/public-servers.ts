/** The contexts of a kubeconfig for those who reach the machines only at their public addresses. */
import { once } from "node:events";
import { connect } from "node:net";
import type { ClusterNodes } from "@revoada/fabric";
import { ignore, publicAddressOf } from "@revoada/utils";

const connectMs = 1_000;

export interface Server {
  readonly node: string;
  readonly url: string;
}

function accepts(url: string): Promise<boolean> {
  const { hostname: host, port } = new URL(url);
  const socket = connect({ host, port: Number(port || 443), signal: AbortSignal.timeout(connectMs) });
  return once(socket.on("error", ignore("the wait reports it")), "connect")
    .then(() => true, ignore("the failure is the answer", false))
    .finally(() => socket.destroy());
}

/**
 * Adds each server at its node's public address. This node's comes first if the API answers there, since the file then works both here and on a
 * workstation. A firewall may close the others to this machine, so they are neither tried nor preferred.
 */
export async function withPublicAddresses(nodes: ClusterNodes, servers: readonly Server[]): Promise<readonly Server[]> {
  const { self } = nodes.membership();
  const outer = servers.flatMap((server) => {
    const member = nodes.list().find(({ name }) => name === server.node);
    const address = publicAddressOf(member?.facts)?.address;
    const url = URL.parse(server.url);
    if (address === undefined || url === null || url.hostname === address || url.hostname.startsWith("127.")) return [];
    url.hostname = address;
    return { node: `${server.node}-public`, url: url.origin, isOwn: member?.id === self };
  });
  const own = outer.find(({ isOwn }) => isOwn);
  const first = own !== undefined && (await accepts(own.url)) ? [own] : [];
  return [...first, ...servers, ...outer.filter((server) => !first.includes(server))];
}
