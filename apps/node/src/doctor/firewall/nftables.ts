/** Reads what `nft --json list ruleset` prints; see libnftables-json(5). */
import {
  type Chain,
  type Condition,
  isInNetwork,
  type Packet,
  type Rule,
  type Table,
  type Verdict,
} from "@revoada/pod-network/internal";
import { ipv4Number } from "@revoada/utils";

/** What a rule reads of a packet. */
interface Selector {
  readonly payload?: { readonly protocol?: string; readonly field?: string };
  readonly meta?: { readonly key: string };
  readonly ct?: { readonly key: string };
  readonly fib?: { readonly result: string; readonly flags: readonly string[] };
  readonly concat?: readonly Selector[];
}

type Pattern =
  | string
  | number
  | Pattern[]
  | {
      readonly set?: Pattern;
      readonly range?: readonly [string | number, string | number];
      readonly prefix?: { readonly addr: string; readonly len: number };
      readonly elem?: { readonly val: Pattern };
      readonly concat?: readonly Pattern[];
    };

type Mapping = readonly [Pattern, Statement];

interface Statement {
  readonly match?: { readonly op: string; readonly left: Selector; readonly right: Pattern };
  readonly vmap?: { readonly key: Selector; readonly data: string | { readonly set: readonly Mapping[] } };
  readonly jump?: { readonly target: string };
  readonly goto?: { readonly target: string };
  readonly limit?: { readonly inv?: boolean };
  readonly dnat?: { readonly addr: string; readonly port: number };
}

interface Named {
  readonly family: string;
  readonly table: string;
  readonly name: string;
}

interface Entry {
  readonly chain?: Named & { readonly hook?: string; readonly policy?: string };
  readonly rule?: Omit<Named, "name"> & { readonly chain: string; readonly expr: readonly Statement[] };
  readonly set?: Named & { readonly elem?: Pattern[] };
  readonly map?: Named & { readonly elem?: readonly Mapping[] };
}

/** The value of a selector. Null if the packet has no such header, undefined if the model lacks it. */
type Value = string | number | null | undefined | readonly Value[];

/** A port of this machine to which a Service leads. */
export interface Backend {
  readonly protocol: Packet["protocol"];
  readonly address: string;
  readonly port: number;
  /** The Service's port, if clients outside the cluster can use it. */
  readonly externalPort: number | undefined;
}

function valueOf({ payload, meta, ct, fib, concat }: Selector, packet: Packet): Value {
  const { protocol, inLink, outLink } = packet;
  if (concat !== undefined) return concat.map((part) => valueOf(part, packet));
  if (fib?.result === "type" && fib.flags.includes("daddr")) return packet.hook === "input" ? "local" : "unicast";
  if (payload?.protocol !== undefined && !["ip", "th", "ether", protocol].includes(payload.protocol)) return null;
  const values: Readonly<Record<string, Value>> = {
    "ip saddr": packet.source,
    "ip daddr": packet.destination,
    "ip protocol": protocol,
    "th dport": packet.port,
    [`${protocol} dport`]: packet.port,
    "meta l4proto": protocol,
    "meta nfproto": "ipv4",
    "meta protocol": "ip",
    "meta mark": 0,
    "meta pkttype": "host",
    "meta iif": inLink,
    "meta iifname": inLink,
    "meta oif": outLink,
    "meta oifname": outLink,
    "ct state": "new",
    "ct status": packet.isTranslated ? "dnat" : "none",
  };
  if (payload !== undefined) return values[`${payload.protocol} ${payload.field}`];
  return values[meta === undefined ? `ct ${ct?.key}` : `meta ${meta.key}`];
}

function numberOf(value: Value): number {
  return typeof value === "string" ? ipv4Number(value) : Number(value);
}

function fits(value: Value, pattern: Pattern, entries: readonly Entry[]): boolean {
  if (typeof pattern === "number") return value === pattern;
  if (Array.isArray(pattern)) return pattern.some((one) => fits(value, one, entries));
  if (typeof pattern === "string") {
    const named = pattern.startsWith("@") ? entries.find(({ set }) => `@${set?.name}` === pattern) : undefined;
    if (named !== undefined) return fits(value, named.set?.elem ?? [], entries);
    return pattern.endsWith("*") ? String(value).startsWith(pattern.slice(0, -1)) : value === pattern;
  }
  const { set, range, prefix, elem, concat } = pattern;
  if (prefix !== undefined) return isInNetwork(String(value), `${prefix.addr}/${prefix.len}`);
  if (range !== undefined) return numberOf(range[0]) <= numberOf(value) && numberOf(value) <= numberOf(range[1]);
  if (concat !== undefined) return concat.every((one, index) => fits([value].flat()[index], one, entries));
  return fits(value, set ?? elem?.val ?? [], entries);
}

function conditionOf({ op, left, right }: NonNullable<Statement["match"]>, entries: readonly Entry[]): Condition {
  return (packet) => {
    const value = valueOf(left, packet);
    const parts = [value].flat();
    if (parts.includes(null)) return false;
    if (parts.includes(undefined)) return undefined;
    if (op === "==" || op === "in") return fits(value, right, entries);
    if (op === "!=" || op === "!") return !fits(value, right, entries);
    const excess = numberOf(value) - numberOf(right as Value);
    return { "<": excess < 0, "<=": excess <= 0, ">": excess > 0, ">=": excess >= 0 }[op];
  };
}

function verdictOf(statement: Statement): Verdict | undefined {
  if (statement.jump !== undefined) return { type: "jump", chain: statement.jump.target };
  if (statement.goto !== undefined) return { type: "goto", chain: statement.goto.target };
  if ("drop" in statement || "reject" in statement) return { type: "drop" };
  if ("return" in statement) return { type: "return" };
  return "accept" in statement ? { type: "accept" } : undefined;
}

/** A verdict map becomes one rule for each element. */
function rulesOf(statements: readonly Statement[], entries: readonly Entry[]): readonly Rule[] {
  const conditions: Condition[] = [];
  const rules: Rule[] = [];
  for (const statement of statements) {
    const { match, limit, vmap } = statement;
    if (match !== undefined) conditions.push(conditionOf(match, entries));
    // These apply to floods, and to what only iptables can show.
    if (limit?.inv === true || ["ct count", "meter", "xt"].some((key) => key in statement))
      conditions.push(() => undefined);
    const verdict = verdictOf(statement);
    if (verdict !== undefined) rules.push({ conditions, verdict });
    if (vmap === undefined) continue;
    const { key, data } = vmap;
    const mappings =
      typeof data === "string" ? entries.find(({ map }) => `@${map?.name}` === data)?.map?.elem : data.set;
    for (const [right, then] of mappings ?? [])
      rules.push({
        conditions: [...conditions, conditionOf({ op: "==", left: key, right }, entries)],
        verdict: verdictOf(then) ?? { type: "jump", chain: "" },
      });
  }
  return rules;
}

function tableOf(name: string, entries: readonly Entry[]): Table {
  const chains = new Map<string, Chain>();
  for (const { chain } of entries)
    if (chain !== undefined)
      chains.set(chain.name, { hook: chain.hook, dropsByDefault: chain.policy === "drop", rules: [] });
  for (const { rule } of entries)
    if (rule !== undefined) chains.get(rule.chain)?.rules.push(...rulesOf(rule.expr, entries));
  return { name, chains, listing: JSON.stringify(entries) };
}

/** The pod network names the chains of a Service's port `KIND/NAMESPACE/NAME/PROTOCOL/PORT`. */
function backendsOf(entries: readonly Entry[]): readonly Backend[] {
  const chains = new Set(entries.map(({ chain }) => chain?.name));
  return entries.flatMap(({ rule }) => {
    const [, service, protocol, port] = /^\w+\/([^/]+\/[^/]+\/(tcp|udp)\/(\d+))/.exec(rule?.chain ?? "") ?? [];
    const target = rule?.expr.at(-1)?.dnat;
    if (service === undefined || target === undefined) return [];
    const externalPort = chains.has(`external/${service}`) ? Number(port) : undefined;
    return { protocol: protocol as Packet["protocol"], address: target.addr, port: target.port, externalPort };
  });
}

/** The tables that see IPv4 packets, except those of the pod network; and where that leads Services. */
export function parseNftables(listing: string): {
  readonly tables: readonly Table[];
  readonly backends: readonly Backend[];
} {
  const { nftables } = JSON.parse(listing) as { readonly nftables: readonly Entry[] };
  const byTable = Map.groupBy(nftables, ({ chain, rule, set, map }) => {
    const place = chain ?? rule ?? set ?? map;
    return `${place?.family} ${place?.table}`;
  });
  const foreign = [...byTable].filter(([name]) => /^(ip|inet) (?!revoada)/.test(name));
  return {
    tables: foreign.map(([name, entries]) => tableOf(name, entries)),
    backends: backendsOf(byTable.get("ip revoada") ?? []),
  };
}
