import { positiveInteger } from "../fields.ts";
import { addressAt, type Cidr, formatCidr } from "../ipv4.ts";
import { setOf, type Table, vxlanId, vxlanPort } from "../nft-table.ts";
import { gatewayOf } from "../nodes.ts";
import { masqueradeBit } from "../port-rules.ts";
import { dnsPort } from "../service-rules.ts";
import { intervalsOf } from "./address-blocks.ts";
import { type Attachment, nameServer, PodIndex, type PodIndexInput, type PolicyPod } from "./pod-index.ts";
import { type BlockPeer, type Direction, matches, type PodPeer, type Policy, type Port, type Rule } from "./policy.ts";

/**
 * Rules look at the connection of a packet, after the translation of Service addresses. So one rule serves both directions, and no connection
 * outlives its permission or passes to the next pod with the same address.
 */
const client = "ct original ip saddr";
const server = "ct reply ip saddr";
const serverPort = "ct reply proto-src";

const directions = ["ingress", "egress"] as const;

type NamedPort = Extract<Port, { readonly name: string }>;

export interface FilterInput extends PodIndexInput {
  /** The pod addresses of the whole cluster. */
  readonly range: Cidr;
  readonly policies: readonly Policy[];
  /** Names chains and sets after their definition. Must return a short word, and resist collisions. */
  readonly digest: (definition: string) => string;
}

/** The `ip` table that judges connections. It has the policies of all pods, so that both ends of a connection check both sides. */
export class FilterTable {
  /** An update replaces it, so that the caller can compare the two. */
  table: Table = { chains: new Map(), sets: new Map() };
  pods: PodIndex;
  #input: FilterInput;
  readonly #surroundings: string;
  readonly #policiesByNamespace: ReadonlyMap<string, readonly Policy[]>;
  /** The rule that leads to each policy that selects a pod. */
  readonly #jumps: Readonly<Record<Direction, Map<Policy, string>>> = { ingress: new Map(), egress: new Map() };
  /** How many elements of the verdict maps lead to each chain. */
  readonly #verdictUses = new Map<string, number>();
  /** By the name of their set. */
  readonly #peers = new Map<string, PodPeer>();
  readonly #namedPorts = new Map<string, { readonly port: NamedPort; readonly matches: readonly string[] }>();
  /** The elements that the current update has copied, by the name of their set. */
  readonly #copies = new Map<string, Map<string, string>>();

  constructor(input: FilterInput) {
    this.#input = input;
    this.#surroundings = surroundingsOf(input);
    this.#policiesByNamespace = Map.groupBy(input.policies, ({ namespace }) => namespace);
    this.pods = new PodIndex(input);
  }

  /** By address. A pod of this node that no policy isolates has `accept`. */
  get verdicts(): Readonly<Record<Direction, ReadonlyMap<string, string>>> {
    return { ingress: this.#elementsOf("ingress"), egress: this.#elementsOf("egress") };
  }

  /** Fills the table. Yields wherever the caller may pause: users decide how long this takes. */
  *build(): Generator<void> {
    const { attachments, nodes } = this.#input;
    for (const direction of directions) {
      const elements = new Map(
        attachments.filter((one) => this.#isKnown(one)).map(({ address }) => [address, "accept"]),
      );
      yield* this.#isolate(direction, elements);
      this.table.sets.set(direction, { kind: "map", type: "ipv4_addr : verdict", elements });
      this.#addEntry(direction);
    }
    this.#setLoops();
    this.table.sets.set("name-servers", setOf("ipv4_addr", nodes.map(gatewayOf)));
    this.#addHooks();
  }

  /**
   * Changes the elements of the addresses whose pods have changed. Returns false if a chain or set would have to come or go, as for a policy's first
   * pod. This object is then of no further use.
   */
  *update(input: FilterInput): Generator<void, boolean> {
    const { policies, attachments } = this.#input;
    const hasSamePolicies =
      policies.length === input.policies.length && policies.every((one, at) => one === input.policies[at]);
    if (!hasSamePolicies || surroundingsOf(input) !== this.#surroundings) return false;
    const former = this.pods;
    this.#input = input;
    this.pods = new PodIndex(input, former);
    this.table = { chains: this.table.chains, sets: new Map(this.table.sets) };
    this.#copies.clear();
    this.#setLoops();
    const reattached = Array.from(
      new Set(attachments).symmetricDifference(new Set(input.attachments)),
      ({ address }) => address,
    );
    for (const address of new Set([...this.pods.differences(former), ...reattached])) {
      yield;
      const before = former.byAddress.get(address);
      const after = this.pods.byAddress.get(address);
      if (!directions.every((direction) => this.#updateVerdict(direction, address, after))) return false;
      if (!this.#updateServers(address, before, after)) return false;
      for (const [name, peer] of this.#peers)
        this.#setElement(name, address, after !== undefined && this.pods.selects(peer, after) ? "" : undefined);
    }
    return true;
  }

  #updateVerdict(direction: Direction, address: string, pod: PolicyPod | undefined): boolean {
    const rules = this.#jumpsOf(pod, direction);
    if (!rules.every((rule) => rule !== undefined)) return false;
    const isolation = rules.length === 0 ? undefined : `goto ${this.#chainName("pods", podRules(rules))}`;
    if (isolation !== undefined && this.#useVerdict(isolation, 1) === 1) return false;
    const former = this.#elementsOf(direction).get(address) ?? "accept";
    if (former !== "accept" && this.#useVerdict(former, -1) === 0) return false;
    const isLocal = this.#input.attachments.some((one) => one.address === address && this.#isKnown(one));
    this.#setElement(direction, address, isolation ?? (isLocal ? "accept" : undefined));
    return true;
  }

  /** Undefined for a policy that has selected no pod so far. */
  #jumpsOf(pod: PolicyPod | undefined, direction: Direction): readonly (string | undefined)[] {
    if (pod === undefined) return [];
    return (this.#policiesByNamespace.get(pod.namespace) ?? [])
      .filter((policy) => policy[direction] !== undefined && matches(policy.pods, pod.labels))
      .map((policy) => this.#jumps[direction].get(policy));
  }

  #useVerdict(verdict: string, change: number): number {
    const uses = (this.#verdictUses.get(verdict) ?? 0) + change;
    this.#verdictUses.set(verdict, uses);
    return uses;
  }

  #updateServers(address: string, before?: PolicyPod, after?: PolicyPod): boolean {
    for (const [key, { port }] of this.#namedPorts) {
      const numbers = numbersOf(port, after);
      for (const number of [...numbersOf(port, before), ...numbers]) {
        const name = this.#setName("servers", [key, number]);
        this.#setElement(name, address, numbers.includes(number) ? "" : undefined);
        if (this.#elementsOf(name).size === 0) return false;
      }
    }
    return true;
  }

  #elementsOf(name: string): ReadonlyMap<string, string> {
    return this.table.sets.get(name)?.elements ?? new Map<string, string>();
  }

  /** Undefined removes the element. Does nothing if the set does not exist. */
  #setElement(name: string, key: string, value: string | undefined): void {
    const set = this.table.sets.get(name);
    if (set === undefined || set.elements?.get(key) === value) return;
    const elements = this.#copies.get(name) ?? new Map(set.elements);
    if (value === undefined) elements.delete(key);
    else elements.set(key, value);
    this.#copies.set(name, elements);
    this.table.sets.set(name, { ...set, elements });
  }

  /** True if it is known which policies select a pod on the bridge. */
  #isKnown({ address, namespace }: Attachment): boolean {
    return this.pods.byAddress.has(address) || !this.#policiesByNamespace.has(namespace);
  }

  #setLoops(): void {
    const loops = this.#input.attachments.map(({ address }) => `${address} . ${address}`);
    this.table.sets.set("loops", setOf("ipv4_addr . ipv4_addr", loops));
  }

  *#isolate(direction: Direction, verdicts: Map<string, string>): Generator<void> {
    const jumps = new Map<string, string[]>();
    for (const policy of this.#input.policies) {
      yield;
      const rules = policy[direction];
      const selected = rules === undefined ? [] : this.pods.select({ namespaces: policy.namespace, pods: policy.pods });
      if (rules === undefined || selected.length === 0) continue;
      const lines: string[] = [];
      for (const rule of rules) yield* this.#addRule(lines, rule, direction);
      const jump = `jump ${this.#chain("policy", lines)}`;
      this.#jumps[direction].set(policy, jump);
      for (const { address } of selected) if (jumps.get(address)?.push(jump) === undefined) jumps.set(address, [jump]);
    }
    const shared = new Map<string, string>();
    for (const [address, lines] of jumps) {
      yield;
      const key = lines.join();
      const verdict = shared.get(key) ?? `goto ${this.#chain("pods", podRules(lines))}`;
      shared.set(key, verdict);
      verdicts.set(address, verdict);
      this.#useVerdict(verdict, 1);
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
    if (known !== undefined) return known.matches;
    const servers = new Map<number, Set<string>>();
    for (const pod of this.pods.byAddress.values())
      for (const number of numbersOf(port, pod)) servers.getOrInsert(number, new Set()).add(pod.address);
    const found = [...servers].map(([number, addresses]) => {
      const set = this.#set("servers", [key, number], "ipv4_addr", () => [...addresses]);
      return `${portMatch(port.protocol, number)} ${server} @${set}`;
    });
    this.#namedPorts.set(key, { port, matches: found.sort() });
    return found;
  }

  #peerSet(peer: PodPeer | BlockPeer, direction: Direction): string {
    if ("pods" in peer) {
      const name = this.#set("peers", peer, "ipv4_addr", () => this.pods.select(peer).map(({ address }) => address));
      this.#peers.set(name, peer);
      return name;
    }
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
    const range = formatCidr(this.#input.range);
    const local = formatCidr(this.#input.self.pods);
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

  #chainName(prefix: string, rules: readonly string[]): string {
    return `${prefix}-${this.#input.digest(rules.join("\n"))}`;
  }

  #setName(prefix: string, definition: unknown): string {
    return `${prefix}-${this.#input.digest(JSON.stringify(definition))}`;
  }

  #chain(prefix: string, rules: readonly string[]): string {
    const name = this.#chainName(prefix, rules);
    this.table.chains.set(name, { rules });
    return name;
  }

  #set(prefix: string, definition: unknown, type: string, keys: () => readonly string[]): string {
    const name = this.#setName(prefix, definition);
    if (!this.table.sets.has(name)) this.table.sets.set(name, setOf(type, keys()));
    return name;
  }
}

/** What the rules depend on, besides pods and policies. */
function surroundingsOf({ self, nodes, range, namespaces }: FilterInput): string {
  return JSON.stringify([self, nodes, range, namespaces]);
}

/** The chain of the pods that have these policies. */
function podRules(jumps: readonly string[]): readonly string[] {
  return [...new Set(jumps.toSorted()), "goto denied"];
}

/** The numbers that a name has in a pod. */
function numbersOf(port: NamedPort, pod: PolicyPod | undefined): readonly number[] {
  return (pod?.ports ?? [])
    .filter((served) => covers(port, served) && positiveInteger(served.port, 65_535) !== undefined)
    .map((served) => served.port);
}

function covers(port: Port, served: PolicyPod["ports"][number]): boolean {
  const isMeant = "name" in port ? port.name === served.name : port.first <= served.port && served.port <= port.last;
  return isMeant && port.protocol === served.protocol.toLowerCase();
}

function portMatch(protocol: string, first: number, last: number = first): string {
  return `meta l4proto ${protocol} ${serverPort} ${first === last ? first : `${first}-${last}`}`;
}
