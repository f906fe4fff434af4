/** Follows the packets that a node depends on through the rules of the machine's firewalls. */
import {
  listIptables,
  type Packet,
  parseIptables,
  type Table,
  tableDropping,
  withDockerRules,
} from "@revoada/pod-network/internal";
import { hasProgram, outputOf } from "../../service/system.ts";
import { contains, type HostAddress, hostAddresses } from "../../setup/host-address.ts";
import { failed, type Finding, needsRoot, orOk, warning } from "../finding.ts";
import type { Subject } from "../subject.ts";
import { hasPodNetwork, type Need, needsOf, originsOf, type OwnAddress, ownAddress, transitNeeds } from "./needs.ts";
import { type Backend, parseNftables } from "./nftables.ts";
import { forwardingRemedy, openingRemedy, transitRemedy } from "./remedies.ts";

interface Firewalls {
  readonly tables: readonly Table[];
  readonly backends: readonly Backend[];
}

async function readFirewalls(subject: Subject): Promise<Firewalls> {
  const ruleset = outputOf("nft", "--json", "list", "ruleset");
  if (ruleset === undefined) throw new Error("nft list ruleset failed");
  const { tables, backends } = parseNftables(ruleset);
  // nft does not show the extensions of iptables.
  const isPlain = (name: string): boolean =>
    tables.some((table) => table.name === name && !/"xt"|"DOCKER-USER"/.test(table.listing));
  // A node adds its rules to Docker's chain by itself, also one that has yet to start.
  const ofIptables = (await listIptables("filter"))
    .filter(({ name }) => !isPlain(name))
    .map(({ name, listing }) => parseIptables(name, hasPodNetwork(subject) ? withDockerRules(listing) : listing));
  const others = tables.filter((table) => !ofIptables.some(({ name }) => name === table.name));
  return { tables: [...others, ...ofIptables], backends };
}

/** Only what certainly cuts pods off from each other is a failure. */
function checkForwarding(subject: Subject, own: OwnAddress, tables: readonly Table[]): readonly Finding[] {
  const { pods, anywhere } = originsOf(subject, own);
  const [pod = ""] = pods.samples;
  const [outside = ""] = anywhere.samples;
  const base = { hook: "forward", protocol: "tcp", port: 443, isTranslated: false } as const;
  const outgoing = { ...base, source: pod, inLink: pods.link, outLink: own.link };
  const incoming = { ...base, destination: pod, inLink: own.link, outLink: pods.link, isTranslated: true };
  const routes: (readonly [string, Packet])[] = [
    ["pods cannot reach other machines", { ...outgoing, destination: pod }],
    ["pods cannot reach the internet", { ...outgoing, destination: outside, outLink: anywhere.link }],
    ["clients cannot reach the Services of containers", { ...incoming, source: own.address }],
  ];
  if (own.visitorLink !== undefined)
    routes.push([
      "visitors cannot reach the Services of containers",
      { ...incoming, source: outside, inLink: own.visitorLink },
    ]);
  for (const [index, [effect, packet]] of routes.entries()) {
    const table = tableDropping(tables, packet);
    if (table === undefined) continue;
    const isFatal = index === 0 && tableDropping(tables, packet, true) !== undefined;
    const detail = `the table "${table.name}" drops forwarded packets, so ${effect}`;
    return [(isFatal ? failed : warning)(detail, forwardingRemedy(table.listing, pods.network))];
  }
  return [];
}

/** A node passes the clients of its floating addresses and node ports on to processes, and to `hostNetwork` pods, on other machines. */
function checkTransit(needs: readonly Need[], own: OwnAddress, table: Table): readonly Finding[] {
  const route = {
    hook: "forward",
    source: own.address,
    inLink: own.visitorLink ?? own.link,
    outLink: own.link,
  } as const;
  const closed = needs.flatMap((need) => {
    const { protocol, ports, origin } = need;
    const isDropped = (destination: string): boolean =>
      ports.some((port) => tableDropping([table], { ...route, protocol, destination, port, isTranslated: true }));
    return origin.samples
      .filter(isDropped)
      .map((address) => ({ ...need, network: contains(origin.network, address) ? origin.network : address }));
  });
  return Array.from(
    Map.groupBy(closed, ({ network }) => network),
    ([network, group]) =>
      warning(
        `the table "${table.name}" drops forwarded packets, so clients cannot reach the Services of hosts in ${network} through this one`,
        transitRemedy(table.listing, network, group),
      ),
  );
}

/** The networks, or single nodes outside them, to which a table closes the ports. */
function closedTo(need: Need, own: OwnAddress, table: Table): readonly string[] {
  const { protocol, ports, origin, isTranslated = false, behind } = need;
  const isDropped = (source: string, port: number, changes = {}): boolean => {
    const route = { hook: "input", destination: need.group ?? own.address, inLink: origin.link, outLink: "" } as const;
    return tableDropping([table], { ...route, protocol, source, port, isTranslated, ...changes }) !== undefined;
  };
  if (need.isForMonitoring === true && new RegExp(`\\b${ports[0]}\\b`).test(table.listing)) return [];
  const refused = origin.samples
    .filter((source) => behind === undefined || !isDropped(source, behind, { isTranslated: false }))
    .filter((source) => ports.some((port) => isDropped(source, port)));
  return [...new Set(refused.map((source) => (contains(origin.network, source) ? origin.network : source)))];
}

function describeNeeds(needs: readonly Need[]): string {
  const names = Map.groupBy(needs, ({ purpose }) => purpose)
    .entries()
    .map(([purpose, group]) => {
      const ports = group.map(({ protocol, ports: ends }) => `${ends.join("-")}/${protocol}`);
      return `${ports.join(", ")} (${purpose})`;
    });
  return [...names].join(", ");
}

/** Only warnings: a single machine, or one whose clients are elsewhere, may not need a port. */
function checkInput(needs: readonly Need[], own: OwnAddress, table: Table): readonly Finding[] {
  const closed = new Map<string, Need[]>();
  for (const need of needs) {
    for (const network of closedTo(need, own, table)) {
      const known = closed.get(network) ?? [];
      const isSame = ({ protocol, ports }: Need): boolean => protocol === need.protocol && ports[0] === need.ports[0];
      if (!known.some(isSame)) closed.set(network, [...known, need]);
    }
  }
  return Array.from(closed, ([network, group]) =>
    warning(
      `the table "${table.name}" drops packets from ${network} to ${describeNeeds(group)}`,
      openingRemedy(table.listing, network, group),
    ),
  );
}

/** The problems of a node with these firewalls. */
export function judgeFirewalls(
  subject: Subject,
  { tables, backends }: Firewalls,
  addresses: readonly HostAddress[] = hostAddresses(),
): readonly Finding[] {
  const own = ownAddress(subject, addresses);
  if (own === undefined) return [];
  const needs = needsOf(subject, own, backends);
  const transit = hasPodNetwork(subject) ? transitNeeds(subject, own, backends) : [];
  return [
    ...(hasPodNetwork(subject) ? checkForwarding(subject, own, tables) : []),
    ...tables.flatMap((table) => checkTransit(transit, own, table)),
    ...tables.flatMap((table) => checkInput(needs, own, table)),
  ];
}

export async function checkFirewall(subject: Subject): Promise<readonly Finding[]> {
  if (!subject.isRoot) return [needsRoot("read the firewall")];
  if (!hasProgram("nft")) return [{ state: "skipped", detail: "nft is missing", remedy: "apt install nftables" }];
  return orOk(judgeFirewalls(subject, await readFirewalls(subject)), "found none that drops the cluster's packets");
}
