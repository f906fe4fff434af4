import { positiveInteger } from "../fields.ts";
import { addressAt, type Cidr, formatCidr } from "../ipv4.ts";
import { setOf, type Table, vxlanId, vxlanPort } from "../nft-table.ts";
import { gatewayOf } from "../nodes.ts";
import { masqueradeBit } from "../port-rules.ts";
import { dnsPort } from "../service-rules.ts";
import { intervalsOf } from "./address-blocks.ts";
import { nameServer, PodIndex, type PodIndexInput, type PolicyPod } from "./pod-index.ts";
import type { BlockPeer, Direction, PodPeer, Policy, Port, Rule } from "./policy.ts";

/**
 * Rules look at the connection of a packet, after the translation of Service addresses. So one rule serves both directions, and no connection
 * outlives its permission or passes to the next pod with the same address.
 */
const client = "ct original ip saddr";
const server = "ct reply ip saddr";
const serverPort = "ct reply proto-src";

export interface FilterInput extends PodIndexInput {
  /** The pod addresses of the whole cluster. */
  readonly range: Cidr;
  readonly policies: readonly Policy[];
  /** Names chains and sets after their definition. Must return a short word, and resist collisions. */
  readonly digest: (definition: string) => string;
}

/** The `ip` table that judges connections. It has the policies of all pods, so that both ends of a connection check both sides. */
export class FilterTable {
  readonly table: Table = { chains: new Map(), sets: new Map() };
  /** By address. A pod of this node that no policy isolates has `accept`. */
  readonly verdicts: Readonly<Record<Direction, Map<string, string>>> = { ingress: new Map(), egress: new Map() };
  readonly pods: PodIndex;
  readonly #input: FilterInput;
  readonly #namedPorts = new Map<string, readonly string[]>();

  constructor(input: FilterInput) {
    this.#input = input;
    this.pods = new PodIndex(input);
  }

  /** Fills the table. Yields wherever the caller may pause: users decide how long this takes. */
  *build(): Generator<void> {
    const { attachments, nodes, policies } = this.#input;
    const namespaces = new Set(policies.map(({ namespace }) => namespace));
    for (const direction of ["ingress", "egress"] as const) {
      const elements = this.verdicts[direction];
      for (const { address, namespace } of attachments)
        if (this.pods.byAddress.has(address) || !namespaces.has(namespace)) elements.set(address, "accept");
      yield* this.#isolate(direction);
      this.table.sets.set(direction, { kind: "map", type: "ipv4_addr : verdict", elements });
      this.#addEntry(direction);
    }
    const loops = attachments.map(({ address }) => `${address} . ${address}`);
    this.table.sets
      .set("loops", setOf("ipv4_addr . ipv4_addr", loops))
      .set("name-servers", setOf("ipv4_addr", nodes.map(gatewayOf)));
    this.#addHooks();
  }

  *#isolate(direction: Direction): Generator<void> {
    const jumps = new Map<string, string[]>();
    for (const policy of this.#input.policies) {
      yield;
      const rules = policy[direction];
      const selected = rules === undefined ? [] : this.pods.select({ namespaces: policy.namespace, pods: policy.pods });
      if (rules === undefined || selected.length === 0) continue;
      const lines: string[] = [];
      for (const rule of rules) yield* this.#addRule(lines, rule, direction);
      const jump = `jump ${this.#chain("policy", lines)}`;
      for (const { address } of selected) if (jumps.get(address)?.push(jump) === undefined) jumps.set(address, [jump]);
    }
    const shared = new Map<string, string>();
    for (const [address, lines] of jumps) {
      yield;
      const key = lines.join();
      const verdict = shared.get(key) ?? `goto ${this.#chain("pods", [...new Set(lines.toSorted()), "goto denied"])}`;
      shared.set(key, verdict);
      this.verdicts[direction].set(address, verdict);
    }
  }

  *#addRule(lines: string[], { peers, ports }: Rule, direction: Direction): Generator<void> {
    const queries = (direction === "egress" ? nameServer.ports : [])
      .filter((served) => ports === "all" || ports.some((port) => covers(port, served)))
      .flatMap(({ protocol, port }) =>
        [port, dnsPort].map((number) => `${server} @name-servers ${portMatch(protocol.toLowerCase(), number)} accept`),
      );
    const allowed: string[] = [];
    for (const port of ports === "all" ? [] : ports) {
      yield;
      for (const match of this.#portMatches(port)) allowed.push(`${match} accept`);
    }
    const verdict = ports === "all" ? "accept" : `jump ${this.#chain("ports", [...allowed, ...queries])}`;
    if (peers === "all") return void lines.push(verdict);
    for (const peer of peers) {
      yield;
      lines.push(`${direction === "ingress" ? client : server} @${this.#peerSet(peer, direction)} ${verdict}`);
      if (queries.length > 0 && "pods" in peer && this.pods.selectsNameServers(peer)) lines.push(...queries);
    }
  }

  /** A name stands for a number of the server's pod, and pods may differ in it. */
  #portMatches(port: Port): readonly string[] {
    if (!("name" in port)) return [portMatch(port.protocol, port.first, port.last)];
    const key = `${port.protocol}/${port.name}`;
    const known = this.#namedPorts.get(key);
    if (known !== undefined) return known;
    const servers = new Map<number, Set<string>>();
    for (const { address, ports } of this.pods.byAddress.values())
      for (const served of ports)
        if (covers(port, served) && positiveInteger(served.port, 65_535) !== undefined)
          servers.set(served.port, (servers.get(served.port) ?? new Set<string>()).add(address));
    const found = [...servers].map(([number, addresses]) => {
      const set = this.#set("servers", [key, number], "ipv4_addr", () => [...addresses]);
      return `${portMatch(port.protocol, number)} ${server} @${set}`;
    });
    this.#namedPorts.set(key, found.sort());
    return found;
  }

  #peerSet(peer: PodPeer | BlockPeer, direction: Direction): string {
    if ("pods" in peer)
      return this.#set("peers", peer, "ipv4_addr", () => this.pods.select(peer).map(({ address }) => address));
    const intervals = intervalsOf(peer, direction === "ingress" ? this.#input.nodes : []);
    return this.#set("block", intervals, "ipv4_addr; flags interval", () => intervals);
  }

  #addEntry(direction: Direction): void {
    const { pods } = this.#input.self;
    const [subject, header] = direction === "ingress" ? [server, "ip daddr"] : [client, "ip saddr"];
    const local = `${addressAt(pods, 2)}-${addressAt(pods, 2 ** (32 - pods.bits) - 2)}`;
    const rules = [
      // Errors, such as those of path MTU discovery.
      "meta l4proto icmp ct state related accept",
      `${client} . ${server} @loops accept`,
      `${subject} vmap @${direction}`,
      // A pod of this node is cut off until it is known.
      `${subject} ${local} goto denied`,
      `ct state invalid,untracked ${header} vmap @${direction}`,
    ];
    this.table.chains.set(direction, { rules });
  }

  /** A packet must pass every base chain. What the node itself sends passes none, so probes work. */
  #addHooks(): void {
    const [range, local] = [formatCidr(this.#input.range), formatCidr(this.#input.self.pods)];
    const add = (name: string, hook: string, priority: number, ...rules: readonly string[]): void =>
      void this.table.chains.set(name, { hook: `type filter hook ${hook} priority ${priority}`, rules });
    // A node would unwrap it and believe the source inside. The id finds it on the way to any address of any node.
    const tunnelled = [`ip saddr ${range}`, "ct status dnat"].map(
      (origin) => `${origin} udp dport ${vxlanPort} @th,96,24 ${vxlanId} goto denied`,
    );
    // The server's node must see the pod, also behind a node port or a load balancer. Replies pass this node anyway.
    const keepSource = `meta mark & ${masqueradeBit} != 0 ip saddr ${local} ip daddr ${range} meta mark set meta mark ^ ${masqueradeBit}`;
    this.table.chains.set("denied", { rules: ["counter drop"] });
    add("sources", "prerouting", -300, `ip saddr ${range} iif != lo fib saddr . iif oif missing goto denied`);
    add("to-node", "input", -10, ...tunnelled, `ip saddr ${range} goto egress`);
    add("from-pods", "forward", -10, ...tunnelled, keepSource, "goto egress");
    add("to-pods", "forward", -9, "goto ingress");
  }

  #chain(prefix: string, rules: readonly string[]): string {
    const name = `${prefix}-${this.#input.digest(rules.join("\n"))}`;
    this.table.chains.set(name, { rules });
    return name;
  }

  #set(prefix: string, definition: unknown, type: string, keys: () => readonly string[]): string {
    const name = `${prefix}-${this.#input.digest(JSON.stringify(definition))}`;
    if (!this.table.sets.has(name)) this.table.sets.set(name, setOf(type, keys()));
    return name;
  }
}

function covers(port: Port, served: PolicyPod["ports"][number]): boolean {
  const isMeant = "name" in port ? port.name === served.name : port.first <= served.port && served.port <= port.last;
  return isMeant && port.protocol === served.protocol.toLowerCase();
}

function portMatch(protocol: string, first: number, last: number = first): string {
  return `meta l4proto ${protocol} ${serverPort} ${first === last ? first : `${first}-${last}`}`;
}
