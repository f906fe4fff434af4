import { setOf, type Table } from "../nft-table.ts";
import type { FilterTable } from "./filter-table.ts";
import type { Attachment } from "./pod-index.ts";

/** The `bridge` table, which makes addresses trustworthy: a pod sends only untagged IPv4 and ARP, and only as itself. Other bridges are left alone. */
export function bridgeTable(attachments: readonly Attachment[], verdicts: FilterTable["verdicts"]): Table {
  const { chains, sets }: Table = { chains: new Map(), sets: new Map() };
  for (const { link, mac, address } of attachments)
    chains.set(`from-${link}`, {
      rules: [
        // `meta protocol` would look past a VLAN tag, and a tagged frame skips the `ip` table.
        `ether saddr ${mac} ether type ip ip saddr ${address} accept`,
        `ether saddr ${mac} ether type arp arp saddr ether ${mac} arp saddr ip ${address} accept`,
        "counter drop",
      ],
    });
  const elements = new Map(attachments.map(({ link }) => [`"${link}"`, `goto from-${link}`]));
  sets.set("senders", { kind: "map", type: "ifname : verdict", elements });
  // Frames for the reserved group addresses of IEEE 802.1D reach the host without passing `prerouting`.
  for (const hook of ["prerouting", "input"])
    chains.set(`check-${hook}`, { hook: `type filter hook ${hook} priority -300`, rules: ["iifname vmap @senders"] });

  const receivers = attachments.map(({ link, address }) => `"${link}" . ${address}`);
  sets.set("receivers", setOf("ifname . ipv4_addr", receivers));
  for (const [direction, byAddress] of Object.entries(verdicts)) {
    const links = attachments
      .filter(({ address }) => byAddress.get(address) !== "accept")
      .map(({ link }) => `"${link}"`);
    sets.set(`isolated-${direction}`, setOf("ifname", links));
  }
  // The `ip` table judges by the destination address, which for a broadcast is not that of the pod that gets it.
  chains.set("between-pods", {
    hook: "type filter hook forward priority -200",
    rules: [
      "ether type arp accept",
      "oifname . ip daddr @receivers accept",
      "oifname @isolated-ingress counter drop",
      "iifname @isolated-egress counter drop",
    ],
  });
  return { chains, sets };
}
