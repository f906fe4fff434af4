import { defaultPodRange } from "@revoada/host/client";
import { droppingFirewall, droppingTable } from "@revoada/pod-network";
import { hasProgram, outputOf, readIfPresent } from "../service/system.ts";
import { contains, type HostAddress, hostAddresses } from "../setup/host-address.ts";
import { failed, type Finding, needsRoot, orOk, warning } from "./finding.ts";
import { portName, portsOf } from "./ports.ts";
import { type Subject, usesPodNetwork } from "./subject.ts";

export function checkNetwork(
  { config }: Subject,
  addresses: readonly HostAddress[] = hostAddresses(),
): readonly Finding[] {
  if (!usesPodNetwork(config)) return [];
  const { podRange = defaultPodRange } = config;
  const problems = addresses
    .filter(({ cidr }) => contains(cidr, podRange) || contains(podRange, cidr))
    .map(({ cidr, link }) =>
      failed(`the pod range ${podRange} overlaps ${cidr} on ${link}`, "give all machines another --pod-range"),
    );
  return orOk(problems, `no network of this machine overlaps the pod range ${podRange}`);
}

/** The commands that let pods through the firewall with these rules. */
export function forwardingRemedy(rules: string, range: string): string {
  const both = (chain: string): string =>
    `iptables -I ${chain} -s ${range} -j ACCEPT && iptables -I ${chain} -d ${range} -j ACCEPT, also at each boot`;
  if (rules.includes("firewalld"))
    return `firewall-cmd --permanent --zone=trusted --add-source=${range} && firewall-cmd --reload`;
  if (rules.includes("ufw-"))
    return `ufw allow from ${range} && ufw route allow from ${range} && ufw route allow to ${range}`;
  if (rules.includes("DOCKER-USER")) return both("DOCKER-USER");
  if (rules.includes("FORWARD")) return both("FORWARD");
  return `add "ip saddr ${range} accept" and "ip daddr ${range} accept" to its forward chain in /etc/nftables.conf, and reload that`;
}

/** The rules that `nft` does not show. Asking for a table that is not loaded would load it. */
function legacyRules(): string {
  const isLoaded = readIfPresent("/proc/net/ip_tables_names")?.includes("filter") === true;
  return (isLoaded ? outputOf("iptables-legacy", "--list-rules") : undefined) ?? "";
}

async function checkForwarding(range: string, legacy: string): Promise<readonly Finding[]> {
  const drops = (name: string, rules: string): readonly Finding[] => [
    failed(`${name} drops forwarded packets, so pods cannot reach other machines`, forwardingRemedy(rules, range)),
  ];
  if (legacy.includes("-P FORWARD DROP") && !legacy.includes(range)) return drops("iptables-legacy", legacy);
  const table = await droppingFirewall(range);
  if (table === undefined) return [];
  return drops(`the table "${table}"`, outputOf("nft", "--terse", "list", "table", ...table.split(" ")) ?? table);
}

export async function checkFirewall({ config, isRoot }: Subject): Promise<readonly Finding[]> {
  if (!isRoot) return [needsRoot("read the firewall")];
  if (!hasProgram("nft")) return [{ state: "skipped", detail: "nft is missing", remedy: "apt install nftables" }];
  const legacy = legacyRules();
  const problems = usesPodNetwork(config)
    ? [...(await checkForwarding(config.podRange ?? defaultPodRange, legacy))]
    : [];
  const closed: string[] = [];
  for (const wanted of portsOf(config).filter(({ host }) => !host.startsWith("127."))) {
    const port = String(wanted.port);
    const isLegacy = legacy.includes("-P INPUT DROP") && !legacy.includes(port);
    if (isLegacy || (await droppingTable("input", [port])) !== undefined) closed.push(portName(wanted));
  }
  // A rule for the whole local network would do too, so this is not certain.
  if (closed.length > 0)
    problems.push(
      warning(
        `incoming packets are dropped by default, and no rule names ${closed.join(", ")}`,
        "open these ports to the other machines",
      ),
    );
  return orOk(problems, "found none that drops the cluster's packets");
}
