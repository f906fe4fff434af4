import { run } from "./command.ts";
import { bridgeName } from "./core/nft-table.ts";
import { batch } from "./links.ts";
import { Attachments } from "./policies/attachments.ts";

interface Veth {
  readonly ifname?: string;
  readonly master?: string;
  readonly flags?: readonly string[];
  readonly linkinfo?: { readonly info_slave_data?: { readonly hairpin?: boolean } };
}

/** Without hairpin mode, a pod cannot reach itself through a Service. */
function isAttached({ master, flags = [], linkinfo }: Veth): boolean {
  return master === bridgeName && flags.includes("UP") && linkinfo?.info_slave_data?.hairpin === true;
}

/** Puts the links of running pods back on the bridge. They outlive a bridge that is deleted, and CNI attaches them only once. */
export async function attachPods(leaseDirectory: string): Promise<void> {
  const veths = JSON.parse(await run("ip -json -details link show type veth")) as readonly Veth[];
  const loose = new Set(veths.filter((veth) => !isAttached(veth)).map(({ ifname }) => ifname));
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
