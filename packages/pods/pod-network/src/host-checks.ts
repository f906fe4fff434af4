import { release } from "node:os";
import { ignore } from "@revoada/utils";
import { run, succeeds } from "./command.ts";
import { parseIptables } from "./core/host-firewall/iptables.ts";
import { type Packet, tableDropping } from "./core/host-firewall/packet-filter.ts";
import { bridgeName } from "./core/nft-table.ts";
import { listIptables } from "./host-firewall/iptables.ts";

/** What kube-proxy demands for its nftables mode. */
const minimum = { linux: "5.13", nft: "1.0.1" };

/** The newest features that the rules use: a key on any transport header, and `reject` before routing. */
const probeScript = `table ip revoada-probe {
  chain probe { type nat hook prerouting priority -100; ip daddr 0.0.0.0 th dport 0 reject; }
}`;

function isOlder(version: string, than: string): boolean {
  return version.localeCompare(than, "en", { numeric: true }) < 0;
}

/** Why the kernel or `nft` is too old; undefined if neither is. Below the minimum the features are tried, because distributions backport them. */
export async function whyTooOld(linux: string = release()): Promise<string | undefined> {
  const nft = /\d+\.\d+\S*/.exec(await run("nft --version"))?.[0] ?? "0";
  if (!isOlder(linux, minimum.linux) && !isOlder(nft, minimum.nft)) return undefined;
  const works = await run(["nft", probeScript]).then(
    () => succeeds("nft delete table ip revoada-probe"),
    ignore("the failure is the answer", false),
  );
  return works
    ? undefined
    : `the pod network needs Linux ${minimum.linux} and nft ${minimum.nft}, not Linux ${linux} and nft ${nft}`;
}

interface ListedChain {
  readonly family: string;
  readonly table: string;
  readonly name: string;
  readonly hook?: string;
  readonly policy?: string;
}

/** Packets of a pod to a pod on another node, and the other way. */
function podPackets(range: string, device: string): readonly Packet[] {
  const pod = range.replace(/\d+\/\d+$/, "2");
  const packet = { hook: "forward", protocol: "tcp", source: pod, destination: pod, port: 443 } as const;
  return [
    { ...packet, inLink: bridgeName, outLink: device, isTranslated: false },
    { ...packet, inLink: device, outLink: bridgeName, isTranslated: false },
  ];
}

/**
 * The table of a firewall that seems to drop the forwarded packets of pods. An `accept` in this package's table could not overrule it. `device` is the
 * link to other nodes.
 *
 * The rules of iptables are followed. Any other table counts if it drops by default, and mentions neither the bridge nor the pod range.
 */
export async function droppingFirewall(range: string, device = ""): Promise<string | undefined> {
  const tables = (await listIptables("filter")).map(({ name, listing }) => parseIptables(name, listing));
  for (const packet of podPackets(range, device)) {
    const table = tableDropping(tables, packet, true);
    if (table !== undefined) return table.name;
  }
  const followed = new Set(tables.map(({ name }) => `${name} FORWARD`));
  const others = (await listChains()).filter(({ family, table, name }) => !followed.has(`${family} ${table} ${name}`));
  return firstDropping(others, "forward", [bridgeName, range]);
}

async function listChains(): Promise<readonly ListedChain[]> {
  const { nftables } = JSON.parse(await run("nft --json list chains")) as { nftables: { chain?: ListedChain }[] };
  return nftables.flatMap(({ chain }) => chain ?? []);
}

async function firstDropping(
  chains: readonly ListedChain[],
  at: "forward" | "input",
  exceptions: readonly string[],
): Promise<string | undefined> {
  for (const { family, table, hook, policy } of chains) {
    // firewalld ends its chain with a rule instead of a policy.
    const drops = hook === at && (policy === "drop" || table === "firewalld");
    if (!drops || (family !== "ip" && family !== "inet")) continue;
    const rules = await run(["nft", "--terse", "list", "table", family, table]);
    if (!exceptions.some((text) => rules.includes(text))) return `${family} ${table}`;
  }
  return undefined;
}
