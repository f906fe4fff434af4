import type { ClusterNode, Formation } from "@revoada/fabric";
import { parsePathReport, type PathOutcome, type PathReport, podPathsKey } from "./path-report.ts";

const maxNamedNodes = 3;

/** Facts are replaced, never changed, and each change of a member makes all of them be read again. */
const parsed = new WeakMap<ClusterNode["facts"], PathReport | undefined>();

function reportIn(facts: ClusterNode["facts"]): PathReport | undefined {
  if (parsed.has(facts)) return parsed.get(facts);
  const value = facts.get(podPathsKey);
  const report = value === undefined ? undefined : parsePathReport(value);
  parsed.set(facts, report);
  return report;
}

function addTo(sets: Map<string, Set<string>>, key: string, value: string): void {
  sets.getOrInsert(key, new Set()).add(value);
}

/** The probes between the pod networks of the live nodes, by the nodes' names. A probe goes there and back, so it tells of both directions. */
export class PodPaths {
  readonly #reports = new Map<string, PathReport>();
  readonly #workers = new Set<string>();
  /** For each node, the others to which it has a working path. */
  readonly #reached = new Map<string, Set<string>>();
  /** The nodes with a path that works or is only lossy. */
  readonly #connected = new Set<string>();
  /** For each node, the others that say that they do not reach it. */
  readonly #accusers = new Map<string, Set<string>>();
  #isWhole = true;

  constructor(nodes: readonly ClusterNode[], formation: Pick<Formation, "nodes">) {
    for (const { id, name, isAlive, facts } of nodes) {
      const report = isAlive ? reportIn(facts) : undefined;
      if (report !== undefined) this.#reports.set(name, report);
      if (formation.nodes.get(id)?.limitedTo === "worker") this.#workers.add(name);
    }
    // A node that claims another's responder gets its outcomes too, and takes none away.
    const owners = Map.groupBy(this.#reports.keys(), (name) => this.#reports.get(name)?.responder?.address);
    for (const [from, { outcomes }] of this.#reports)
      for (const [address, outcome] of outcomes)
        for (const to of owners.get(address) ?? []) this.#add(from, to, outcome);
  }

  /** The nodes that take part. */
  get names(): readonly string[] {
    return [...this.#reports.keys()];
  }

  /** True if no path is known to fail. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** False if nothing gets from any node to another. No move would help then. */
  get hasWorkingPath(): boolean {
    return this.#connected.size > 0;
  }

  reportOf(node: string): PathReport | undefined {
    return this.#reports.get(node);
  }

  isWorker(node: string): boolean {
    return this.#workers.has(node);
  }

  /** What `from` says. Undefined if it is not known. */
  outcome(from: string, to: string): PathOutcome | undefined {
    const address = this.#reports.get(to)?.responder?.address;
    return address === undefined ? undefined : this.#reports.get(from)?.outcomes.get(address);
  }

  /** The share of probes that a lossy path loses: what `from` says, or else the other end. */
  lossPercent(from: string, to: string): number | undefined {
    const measuredBy = (asker: string, other: string): number | undefined =>
      this.#reports.get(asker)?.lossPercents?.get(this.#reports.get(other)?.responder?.address ?? "");
    return measuredBy(from, to) ?? measuredBy(to, from);
  }

  /** True if packets for the node's pods do not even get through its own rules. */
  dropsLocally(node: string): boolean {
    return (this.outcome(node, node) ?? "works") !== "works";
  }

  accusersOf(node: string): readonly string[] {
    return [...(this.#accusers.get(node) ?? [])];
  }

  /** True if the path fails, which includes a lossy one, and not only by the word of one worker. */
  isCut(one: string, other: string): boolean {
    const accuses = (from: string, to: string): boolean => this.#accusers.get(to)?.has(from) === true;
    if (accuses(one, other) && accuses(other, one)) return true;
    return (accuses(one, other) && !this.isWorker(one)) || (accuses(other, one) && !this.isWorker(other));
  }

  /** True if the path {@link isCut} only in that it loses many packets. */
  isLossy(one: string, other: string): boolean {
    const passes = (from: string, to: string): boolean =>
      ["works", "lossy"].includes(this.outcome(from, to) ?? "works");
    return this.isCut(one, other) && passes(one, other) && passes(other, one);
  }

  /** The nodes to which its path {@link isCut}, sorted. */
  cutsOf(node: string): readonly string[] {
    const accused = this.#accusers.keys().filter((other) => this.#accusers.get(other)?.has(node));
    return [...new Set([...accused, ...this.accusersOf(node)])].filter((other) => this.isCut(node, other)).toSorted();
  }

  /** Why the failures are this node's fault. Undefined if it is reached by anyone, or if the others are no better off. */
  blameOf(node: string): string | undefined {
    if (this.#reached.has(node)) return undefined;
    if (this.dropsLocally(node) && this.names.some((other) => this.outcome(other, other) === "works"))
      return "it does not forward the packets of pods";
    const isBetterOff = (other: string): boolean =>
      this.#reached.has(other) || (this.#connected.has(other) && !this.#connected.has(node));
    // The first node of a cluster that switches to WireGuard has no routes, and its pods are meant to stay.
    const witnesses = this.accusersOf(node).filter(
      (other) => isBetterOff(other) && this.outcome(other, node) !== "unrouted",
    );
    if (witnesses.length < 2 || witnesses.every((other) => this.isWorker(other))) return undefined;
    // Few and sorted, because the text is stored with the Node.
    const named = witnesses.toSorted().slice(0, maxNamedNodes).join(", ");
    const fault = this.#connected.has(node) ? "its pods lose packets from" : "its pods are not reached from";
    return `${fault} ${named}${witnesses.length > maxNamedNodes ? " and others" : ""}`;
  }

  /** False for the address of a process or a `hostNetwork` pod, about which the probes say nothing. */
  isPodAddress(node: string, address: string): boolean {
    const subnetOf = (one: string): string => one.slice(0, one.lastIndexOf("."));
    return subnetOf(this.#reports.get(node)?.responder?.address ?? "") === subnetOf(address);
  }

  /** False if nothing that enters at `from` is expected to arrive at a pod of `to`. */
  delivers(from: string, to: string): boolean {
    if (this.dropsLocally(from) || this.dropsLocally(to)) return false;
    return from === to || !this.isCut(from, to) || this.isLossy(from, to);
  }

  #add(from: string, to: string, outcome: PathOutcome): void {
    this.#isWhole &&= outcome === "works";
    if (from === to) return;
    if (outcome === "works" || outcome === "lossy") this.#connected.add(from).add(to);
    if (outcome !== "works") return addTo(this.#accusers, to, from);
    addTo(this.#reached, from, to);
    addTo(this.#reached, to, from);
  }
}
