/** A model of a packet filter that is exact enough to tell whether the first packet of a connection gets through. */
import { contains, isAddress, parseCidr } from "../ipv4.ts";

/** The first IPv4 packet of a connection, after address translation. */
export interface Packet {
  readonly hook: "input" | "forward";
  readonly protocol: "tcp" | "udp";
  readonly source: string;
  readonly destination: string;
  readonly port: number;
  readonly inLink: string;
  /** Empty for input. */
  readonly outLink: string;
  /** A Service has changed its destination. */
  readonly isTranslated: boolean;
}

/** Undefined if the model cannot tell. */
export type Condition = (packet: Packet) => boolean | undefined;

/** What a rule does with a packet. */
export type Verdict =
  | { readonly type: "accept" | "drop" | "return" }
  | { readonly type: "jump" | "goto"; readonly chain: string };

/** It applies if all its conditions hold. */
export interface Rule {
  readonly conditions: readonly Condition[];
  readonly verdict: Verdict;
}

/** Rules in their order. */
export interface Chain {
  /** Set if the kernel enters the chain by itself. */
  readonly hook?: string | undefined;
  readonly dropsByDefault: boolean;
  readonly rules: Rule[];
}

/** A packet must pass each table. */
export interface Table {
  readonly name: string;
  readonly chains: ReadonlyMap<string, Chain>;
  /** The rules as they were listed. They tell which tool manages them. */
  readonly listing: string;
}

/** `network` is an address, or one with a prefix length. */
export function isInNetwork(address: string, network: string): boolean {
  const cidr = parseCidr(network.includes("/") ? network : `${network}/32`);
  return cidr !== undefined && isAddress(address) && contains(cidr, address);
}

/** `isHopeful` decides a doubtful rule for the packet. Otherwise such a rule does not apply. */
function follow(table: Table, name: string, packet: Packet, isHopeful: boolean): "accept" | "drop" | "return" {
  for (const { conditions, verdict } of table.chains.get(name)?.rules ?? []) {
    const inDoubt = isHopeful && verdict.type === "accept";
    if (!conditions.every((condition) => condition(packet) ?? inDoubt)) continue;
    if (!("chain" in verdict)) return verdict.type;
    // The kernel refuses loops.
    const outcome = follow(table, verdict.chain, packet, isHopeful);
    if (outcome !== "return" || verdict.type === "goto") return outcome;
  }
  return "return";
}

/** The first table that drops the packet, with or without the benefit of the doubt. */
export function tableDropping(tables: readonly Table[], packet: Packet, isHopeful = false): Table | undefined {
  return tables.find((table) =>
    [...table.chains].some(([name, { hook, dropsByDefault }]) => {
      if (hook !== packet.hook) return false;
      const outcome = follow(table, name, packet, isHopeful);
      return outcome === "drop" || (outcome === "return" && dropsByDefault);
    }),
  );
}
