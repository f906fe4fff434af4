import { run } from "./command.ts";
import { bridgeName } from "./core/nft-table.ts";
import { batch, podMtu, type Underlay } from "./links.ts";
import { Attachments } from "./policies/attachments.ts";
import { probeLink } from "./probes/probe-lease.ts";

interface Veth {
  readonly ifname?: string;
  readonly master?: string;
  readonly mtu?: number;
  readonly flags?: readonly string[];
  readonly linkinfo?: { readonly info_slave_data?: { readonly hairpin?: boolean } };
}

/** Without hairpin mode, a pod cannot reach itself through a Service. */
function isAttached({ master, flags = [], linkinfo }: Veth): boolean {
  return master === bridgeName && flags.includes("UP") && linkinfo?.info_slave_data?.hairpin === true;
}

async function listVeths(): Promise<readonly Veth[]> {
  return JSON.parse(await run("ip -json -details link show type veth")) as readonly Veth[];
}

/**
 * The MTU for the pods of a node with a tunnel. While pods from before the tunnel run, it stays theirs: the bridge would drop their large packets to
 * newer pods in silence, whereas the node answers those that are too large for the tunnel.
 */
export async function podMtuBesideTunnel(underlay: Underlay): Promise<number> {
  const earlier = podMtu(underlay, "auto");
  const pods = (await listVeths()).filter(({ ifname, master }) => master === bridgeName && ifname !== probeLink);
  return pods.some(({ mtu }) => mtu === earlier) ? earlier : podMtu(underlay, "wireguard");
}

/** Puts the links of running pods back on the bridge. They outlive a bridge that is deleted, and CNI attaches them only once. */
export async function attachPods(leaseDirectory: string): Promise<void> {
  const loose = new Set((await listVeths()).filter((veth) => !isAttached(veth)).map(({ ifname }) => ifname));
  if (loose.size === 0) return;
  const { attachments } = await new Attachments(leaseDirectory).read();
  const commands = attachments
    .filter(({ link }) => loose.has(link))
    .flatMap(({ link }) => [
      `link set ${link} master ${bridgeName} up`,
      `link set ${link} type bridge_slave hairpin on`,
    ]);
  await batch("ip", commands);
}
