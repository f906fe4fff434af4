import type { ClusterNode } from "@revoada/fabric";
import type { FloatingLinks, Service } from "@revoada/pod-network";
import type { Endpoint } from "@revoada/pod-network/internal";
import { PodPaths } from "@revoada/workload/internal/objects";
import type { PodHostNeeds } from "../needs.ts";
import { AddressProber } from "./address-prober.ts";
import { scoreOf } from "./core/offers.ts";
import { type Backends, pathCost, PathMoves, unreachedServices } from "./core/path-moves.ts";
import { encodeProbes, failedAskers, probeOf, probePortOf } from "./core/probes.ts";

/** In a larger cluster, each address is asked by this many of the nodes that could hold it. */
const maxAskers = 3;
/** No more than a missing pod costs: only the probe may be at fault. */
const unansweredPenalty = 1;

export interface PathSources {
  readonly links: FloatingLinks;
  pool(): readonly string[];
  used(): readonly string[];
  holderOf(address: string): ClusterNode | undefined;
  servicesOn(address: string): readonly Service[];
  onResults(): void;
}

/** What probes say about this node as the holder of each address. It also probes the addresses of others. */
export class AddressPaths {
  readonly prober: AddressProber;
  readonly #context: PodHostNeeds;
  readonly #sources: PathSources;
  readonly #moves = new Map<string, PathMoves>();
  /** The nodes that do not reach each address of this node. */
  #unanswered = new Map<string, readonly string[]>();
  #members: readonly ClusterNode[] = [];
  #paths = new PodPaths([], { nodes: new Map() });

  constructor(context: PodHostNeeds, sources: PathSources) {
    this.#context = context;
    this.#sources = sources;
    this.prober = new AddressProber(context, { ...sources, paths: () => this.#paths, targets: () => this.#targets() });
  }

  /** Call after each change of the members, and at least once a second. */
  update(members: readonly ClusterNode[]): void {
    const { node, nodes, clock } = this.#context;
    if (members !== this.#members) this.#paths = new PodPaths(members, nodes.formation());
    this.#members = members;
    const nowMs = clock.monotonicMs();
    this.#unanswered = new Map();
    for (const address of this.#sources.used()) {
      const holder = this.#sources.holderOf(address);
      const position = this.#sources.pool().indexOf(address);
      const others = members.filter((one) => one.isAlive && one.id !== holder?.id);
      const askers = failedAskers(position, others, this.#paths);
      const unproven = askers.length > 0 ? "fails" : "unknown";
      const result = others.some((one) => probeOf(one, position) === "works") ? "works" : unproven;
      if (!this.#movesOf(address).noteProbes(holder?.name, result, nowMs) || holder?.id !== node.id) continue;
      // That explains the probes, and may not concern the visitors.
      if (this.#paths.dropsLocally(node.name)) continue;
      this.#unanswered.set(address, askers);
      if (this.#paths.hasWorkingPath) this.#movesOf(address).penalize(nowMs);
    }
  }

  /** This node's results, for gossip. */
  probes(addresses: readonly string[]): string {
    return encodeProbes(addresses.map((address) => this.prober.resultOf(address, this.#sources.holderOf(address))));
  }

  /** What comes off this node's score, because the address did not answer here. */
  penaltyOf(address: string): number {
    return this.#moves.get(address)?.isPenalized(this.#context.clock.monotonicMs()) === true ? unansweredPenalty : 0;
  }

  /** What comes off any node's fitness. All nodes count it from the same facts. */
  costOf(address: string, node: string): number {
    return this.#paths.isWhole ? 0 : pathCost(this.#paths, node, this.#backends(address, node));
  }

  mayYield(address: string, isOutranked: boolean): boolean {
    return this.#movesOf(address).mayYield(isOutranked, this.#context.clock.monotonicMs());
  }

  /** Why visitors of the address would get no answer from this node. */
  faultOf(address: string): string | undefined {
    const { name } = this.#context.node;
    const isForwarded = (endpoint: Endpoint): boolean => endpoint.node !== name || this.#isPod(endpoint);
    const needsForwarding = (): boolean =>
      this.#sources.servicesOn(address).some(({ endpoints }) => endpoints.some(isForwarded));
    if (this.#paths.dropsLocally(name) && needsForwarding()) return "the node does not forward packets";
    const askers = this.#unanswered.get(address);
    if (askers !== undefined) return `it does not answer the probes of ${askers.join(", ")}`;
    // The pods may be elsewhere by the time that another node gets the address.
    if (this.#paths.isWhole || this.#sources.holderOf(address)?.name !== name) return undefined;
    const unreached = unreachedServices(this.#paths, name, this.#backends(address, name));
    return unreached === 0 ? undefined : "the node reaches none of the pods of a Service";
  }

  #backends(address: string, holder: string): Backends {
    return this.#sources.servicesOn(address).map(({ endpoints, isExternalLocal }) => {
      const usable = endpoints.filter(({ state, node }) => state === "ready" && (!isExternalLocal || node === holder));
      return usable.every((endpoint) => this.#isPod(endpoint)) ? usable.map(({ node }) => node) : [];
    });
  }

  #isPod({ node, address }: Endpoint): boolean {
    return this.#paths.isPodAddress(node, address);
  }

  #movesOf(address: string): PathMoves {
    const moves = this.#moves.getOrInsertComputed(address, () => new PathMoves());
    return moves;
  }

  #targets(): ReadonlyMap<string, ClusterNode> {
    const targets = new Map<string, ClusterNode>();
    for (const address of this.#sources.used()) {
      const holder = this.#sources.holderOf(address);
      if (holder !== undefined && this.#isAsker(address, holder)) targets.set(address, holder);
    }
    return targets;
  }

  #isAsker(address: string, holder: ClusterNode): boolean {
    // This node's own rules would send the probe to the Service.
    const isPortTaken = this.#sources
      .servicesOn(address)
      .some(({ ports }) => ports.some(({ protocol, port }) => protocol === "udp" && port === probePortOf(holder)));
    const position = this.#sources.pool().indexOf(address);
    const others = this.#members.filter(({ id, isAlive }) => isAlive && id !== holder.id);
    const askers = others.toSorted((a, b) => Number(scoreOf(b, position) > 0) - Number(scoreOf(a, position) > 0));
    return !isPortTaken && askers.slice(0, maxAskers).some(({ id }) => id === this.#context.node.id);
  }
}
