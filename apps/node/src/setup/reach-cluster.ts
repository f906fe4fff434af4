/** Finds out, before a machine joins, whether and from which of its addresses it reaches the cluster. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { isIPv4 } from "node:net";
import { type Address, FabricError, type JoinToken } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { defaultPort } from "@revoada/host/internal/client";
import { keyProbe } from "@revoada/transport-tls";
import { ignore, splitAddress } from "@revoada/utils";
import { fixedAddressOf, lanLinkOf } from "../address/own-address.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { contains, type HostAddress, hostAddresses } from "./host-address.ts";

const probeTimeoutMs = 5_000;

interface Reach {
  /** The addresses of the token at which one of its voters has answered. */
  readonly answering: readonly Address[];
  /** Why the others have not. */
  readonly reasons: readonly string[];
}

/** Asks all addresses of a token at once. It does not use the token up. */
export async function reachCluster(token: JoinToken, signal: AbortSignal): Promise<Reach> {
  const probe = keyProbe({ privateKey: systemRandom().bytes(32), clock: systemClock(), random: systemRandom() });
  const answering: Address[] = [];
  const reasons: string[] = [];
  const answers = await Promise.all(
    token.addresses.map(async (address) => ({
      address,
      answer: await probe(address, { timeoutMs: probeTimeoutMs, signal }),
    })),
  );
  for (const { address, answer } of answers) {
    if ("peer" in answer && token.voters.includes(answer.peer)) answering.push(address);
    else reasons.push(`${address}: ${"why" in answer ? answer.why : "another node listens there"}`);
  }
  return { answering, reasons };
}

export function unreachableError({ reasons }: Reach): FabricError {
  return new FabricError(
    "JOIN_UNREACHABLE",
    `no node of the token answers (${reasons.join("; ")}): run revoada doctor there, and open that TCP port to this machine. ` +
      "If the addresses are out of date, make a new token. From another network, the cluster must listen on a VPN or public address: " +
      'on each of its machines, write "listen: THAT-ADDRESS:7400" in /etc/revoada.yaml in place of interface, and run systemctl restart revoada. Then make a new token',
  );
}

/** The IPv4 address from which the kernel sends to another. Connecting a UDP socket sends nothing, and obeys routing rules too. */
async function sourceTowards(address: Address): Promise<string> {
  const { host, port } = splitAddress(address);
  await using socket = createSocket("udp4");
  socket.connect(port, host);
  await once(socket, "connect", { signal: AbortSignal.timeout(probeTimeoutMs) });
  return socket.address().address;
}

/** Where a new node listens: at the address from which it reaches the cluster. Undefined if it does not, or only on loopback or by IPv6. */
export async function listenTowards(token: JoinToken, signal: AbortSignal): Promise<Address | undefined> {
  const own = hostAddresses();
  for (const address of (await reachCluster(token, signal)).answering) {
    const source = await sourceTowards(address).catch(ignore("the address may be IPv6"));
    if (own.some((one) => one.address === source)) return `${source}:${defaultPort}`;
  }
  return undefined;
}

/** For a dry run, in which nobody connects back. Undefined unless a router lies between the LAN address that the node advertises and the cluster. */
export function natWarning(
  { listen, advertise }: Pick<NodeConfig, "listen" | "advertise">,
  peers: readonly string[],
  own: readonly HostAddress[] = hostAddresses(),
): string | undefined {
  const address = fixedAddressOf(advertise ?? listen);
  const cidr = own.find((one) => one.address === address)?.cidr;
  if (address === undefined || cidr === undefined || lanLinkOf(address, own) === undefined) return undefined;
  if (peers.every((peer) => !isIPv4(peer)) || peers.some((peer) => contains(cidr, peer))) return undefined;
  return (
    `warning: ${address} is a private address, and the cluster is in another network. If it cannot connect to that address, as behind NAT, ` +
    "it refuses the join: then join over a VPN, or forward the port and give --advertise PUBLIC-ADDRESS:PORT"
  );
}
