import { type ClusterNode, replicasOf } from "@revoada/fabric";
import type { Service } from "@revoada/pod-network";
import { ignore, retry, sleep, sleepAligned, waitAtMost } from "@revoada/utils";
import type { Informer } from "@revoada/workload/controller";
import { addressOfferKey, type AddressPool, apiPortsOf, encodeAddressOffer } from "@revoada/workload/internal/objects";
import type { PodHostNeeds } from "../needs.ts";
import type { RuntimeReport } from "../programs.ts";
import { AddressHost } from "./address-host.ts";
import { AddressKeeper } from "./address-keeper.ts";
import { AddressLog } from "./address-log.ts";
import { AddressPaths } from "./address-paths.ts";
import { catalogPorts, claimRef } from "./catalog-ports.ts";
import { readClaim } from "./core/claim.ts";
import {
  encodeProblems,
  fullScore,
  hasState,
  linksKey,
  type Outlook,
  outlooks,
  outlooksKey,
  problemsKey,
  rankNodes,
  scoreOf,
  scoresKey,
  states,
  statesKey,
  successorRank,
} from "./core/offers.ts";
import { maxPoolSize } from "./core/pool.ts";
import { probesKey } from "./core/probes.ts";
import { reachCheckMs, reachPenalty, YieldDelay } from "./core/reach.ts";
import type { Situation } from "./keeper-ports.ts";
import type { AddressOptions } from "./options.ts";

const refreshMs = 1_000;
const handoverMs = 5_000;
/** Less than any fault, so that an address leaves ahead of a reboot only for a node that serves it as well. */
const rebootPenalty = 0.5;
/** As many as fit into a gossiped value. */
const maxLinks = 32;

/** The Services that the node's rules were last made for. */
export interface Forwarding {
  readonly services: readonly Service[];
  /** Why the node does not forward them. */
  readonly problem: string | undefined;
  /** The names of the nodes that are about to reboot. */
  readonly rebooting?: readonly string[];
}

export interface AgentSources {
  /** Has the pool and the claims. */
  readonly informer: Informer;
  pool(): AddressPool;
  forwarding(): Forwarding | undefined;
  /** Called whenever the machine has been checked: true if it can hold an address of the pool. */
  onChecked(isAble: boolean): void;
  /** Called after each update, with the addresses that this node answers for. */
  onHeld(addresses: readonly string[]): void;
}

function hasPodOn({ endpoints }: Service, name: string): boolean {
  return endpoints.some(({ node, state }) => node === name && state === "ready");
}

/** Runs a keeper for each address in use, and tells the other nodes how well this one could serve it. */
export class AddressAgent implements AsyncDisposable {
  readonly #context: PodHostNeeds;
  readonly #sources: AgentSources;
  readonly #host: AddressHost;
  readonly #log: AddressLog;
  readonly #paths: AddressPaths;
  readonly #keepers = new Map<string, AddressKeeper>();
  readonly #gossiped = new Map<string, string>();
  /** The addresses that stay on their link while the node restarts. */
  readonly #parked = new Set<string>();
  readonly #yieldDelay = new YieldDelay();
  readonly #stop = new AbortController();
  readonly #unsubscribe: () => void;
  #members: readonly ClusterNode[] = [];
  #apiPortsByNode: ReadonlyMap<string, readonly number[]> = new Map();
  #suspects: ReadonlySet<string> = new Set();
  #services: ReadonlyMap<string | undefined, readonly Service[]> = new Map();
  /** Defined while the node stops: the addresses that it gives up. */
  #yielded: ReadonlySet<string> | undefined;
  #isSoleVoter = false;
  #isChecked = false;
  #isQueued = false;

  constructor(context: PodHostNeeds, options: AddressOptions, sources: AgentSources) {
    this.#context = context;
    this.#sources = sources;
    this.#host = new AddressHost(context, options);
    this.#log = new AddressLog(context);
    this.#paths = new AddressPaths(context, {
      links: this.#host.links,
      pool: () => sources.pool().addresses,
      used: () => this.used(),
      holderOf: (address) => this.#holderOf(address),
      servicesOn: (address) => this.#services.get(address) ?? [],
      onResults: () => this.refresh(),
    });
    this.#unsubscribe = context.nodes.onChange(() => this.refresh());
    const task = { ...context, signal: this.#stop.signal };
    void retry("failed to check the links for floating addresses", task, async () => {
      for (; !task.signal.aborted; await sleepAligned(refreshMs, task)) {
        const hasPool = sources.pool().addresses.length > 0;
        if (hasPool) await this.#host.refresh(this.#ownApiPorts());
        this.#gossip(addressOfferKey, hasPool ? encodeAddressOffer(this.#host.offer()) : "unchecked");
        this.#isChecked = true;
        sources.onChecked(sources.pool().addresses.some((one) => this.#host.deviceOf(one) !== undefined));
        this.refresh();
      }
    });
    void retry("failed to ask the witnesses of floating addresses", task, async () => {
      while (!task.signal.aborted) await Promise.all([this.#checkLinks(), sleep(reachCheckMs, task)]);
    });
    void retry("failed to probe the floating addresses", task, () => this.#paths.prober.run(task));
  }

  refresh(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#context.clock.nextTurn(() => {
      this.#isQueued = false;
      if (this.#isChecked && !this.#stop.signal.aborted) this.#update();
    });
  }

  used(): readonly string[] {
    return this.#sources.pool().addresses.filter((address) => this.#isUsed(address));
  }

  report(): RuntimeReport {
    const used = this.used();
    const places = used.map((address) => `${address} on ${this.#holderOf(address)?.name ?? "no node"}`);
    const problems = used.map((address) => {
      const isConcerned = (this.#holderOf(address) ?? this.#context.node).id === this.#context.node.id;
      return isConcerned ? this.#problemOf(address) : this.#log.problemOf(address);
    });
    const pending = (this.#services.get(undefined) ?? []).map(({ namespace, name }) => `${namespace}/${name}`);
    if (pending.length > 0) problems.push(`no address for ${pending.join(", ")}: see revoada address list`);
    const error = [...new Set([this.#host.problem, ...problems])].filter(Boolean).join("; ");
    return {
      name: "addresses",
      state: "running",
      detail: places.join(", ") || "none in use",
      ...(error ? { error } : {}),
    };
  }

  /** Waits until other nodes have the addresses. Over a restart, one that no other node could serve as well stays on its link. */
  async handOver(isRestart: boolean): Promise<void> {
    const { clock, node } = this.#context;
    const held = [...this.#keepers].filter(([, keeper]) => keeper.isInvolved).map(([address]) => address);
    const moving = held.filter((address) => {
      const next = this.#candidates(address).find(({ id }) => id !== node.id);
      return next !== undefined && (!isRestart || this.#fitness(address, next) >= this.#fitness(address));
    });
    // Without a quorum nobody could take over.
    const yielded = moving.filter((address) => this.#log.stateOf(address) !== "unleased");
    this.#yielded = new Set(yielded);
    this.refresh();
    const parking = (isRestart ? held.filter((one) => !moving.includes(one)) : []).map(async (address) => {
      if (await this.#keepers.get(address)?.park()) this.#parked.add(address);
    });
    const untilMs = clock.monotonicMs() + handoverMs;
    await waitAtMost(handoverMs, Promise.allSettled(parking), { clock });
    const isHere = (address: string): boolean => (this.#holderOf(address) ?? node).id === node.id;
    while (yielded.some(isHere) && clock.monotonicMs() < untilMs) await sleep(20, { clock });
  }

  /** Undoes `handOver(false)`. */
  resume(): void {
    this.#yielded = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    this.#unsubscribe();
    await Promise.allSettled(
      [...this.#keepers].map(async ([address, keeper]) => this.#parked.has(address) || keeper.stop()),
    );
    await this.#host.links[Symbol.asyncDispose]();
    this.#log[Symbol.dispose]();
  }

  async #checkLinks(): Promise<void> {
    const { witness } = this.#sources.pool();
    const wanted = this.used().filter((address) => this.#score(address) > 0);
    const held = wanted.filter((address) => this.#log.stateOf(address) === "held");
    const devices = new Set(wanted.flatMap((address) => this.#host.deviceOf(address) ?? []));
    const own = [...devices].flatMap((device) => this.#host.addressOn(device) ?? []);
    this.#gossip(linksKey, own.slice(0, maxLinks).join(" "));
    await Promise.all([this.#host.checkLinks(wanted, witness), this.#host.checkRoutes(held, witness)]);
    this.refresh();
  }

  #update(): void {
    const { node, nodes, metrics } = this.#context;
    const pool = this.#sources.pool();
    const forwarding = this.#sources.forwarding();
    const balancers = (forwarding?.services ?? []).filter(({ isLoadBalancer }) => isLoadBalancer && pool.loadBalancer);
    this.#services = Map.groupBy(balancers, ({ loadBalancerIps }) => loadBalancerIps[0]);
    metrics.gauge("revoada_address_pending_services", this.#services.get(undefined)?.length ?? 0);
    const addresses = pool.addresses.slice(0, maxPoolSize);
    this.#members = nodes.list();
    this.#apiPortsByNode = new Map(this.#members.map(({ id, facts }) => [id, apiPortsOf(facts)]));
    this.#paths.update(this.#members);
    const problems = this.used().map((one) => [this.#positionOf(one), this.#problemOf(one)] as const);
    this.#isSoleVoter = replicasOf(nodes.formation(), "voter").join() === node.id;
    this.#gossip(scoresKey, addresses.map((one) => (this.#yielded ? 0 : this.#score(one))).join(""));
    this.#gossip(statesKey, addresses.map((one) => states[this.#log.stateOf(one)]).join(""));
    this.#gossip(problemsKey, encodeProblems(this.#host.whyNone(addresses), problems));
    this.#gossip(outlooksKey, addresses.map((one) => outlooks.indexOf(this.#outlookOf(one))).join(""));
    this.#gossip(probesKey, this.#paths.probes(addresses));
    this.#sources.onHeld(addresses.filter((one) => this.#isHeld(one)));
    const { members } = nodes.membership();
    this.#suspects = new Set(this.#members.map(({ id }) => id).filter((id) => members.get(id)?.status !== "alive"));
    for (const address of this.used())
      if (!this.#keepers.has(address) && this.#score(address) > 0) this.#keepers.set(address, this.#keeperOf(address));
    for (const [address, keeper] of this.#keepers) {
      keeper.poke();
      if (this.#isUsed(address) || keeper.isInvolved) continue;
      this.#keepers.delete(address);
      keeper.stop().catch(ignore("the kernel drops an address that is not renewed"));
    }
  }

  #gossip(key: string, value: string): void {
    if (this.#gossiped.get(key) === value) return;
    this.#gossiped.set(key, value);
    this.#context.cluster.gossip().set(key, value);
    this.refresh();
  }

  #keeperOf(address: string): AddressKeeper {
    const { node, clock } = this.#context;
    return new AddressKeeper({
      address,
      node,
      clock,
      links: this.#host.links,
      ...catalogPorts(address, this.#context, this.#sources.informer),
      situation: () => this.#situationOf(address),
      chooseWitnesses: (device) => this.#host.witnesses(device, this.#sources.pool().witness),
      isRoutedBy: (witnesses) => this.#host.isRoutedBy(witnesses, address),
      noticeMac: (witnesses) => this.#host.noticeMac(witnesses, address),
      isAway: (id) => this.#suspects.has(id),
      hook: (verb, device) => this.#host.runHook(verb, address, device),
      report: (state, detail = "") => {
        if (this.#log.record(address, state, detail, this.#services.get(address) ?? [])) this.refresh();
      },
    });
  }

  #situationOf(address: string): Situation {
    const { informer } = this.#sources;
    const { id } = this.#context.node;
    const claim = readClaim(informer.get(claimRef(address))?.value["spec"]);
    const candidates = this.#candidates(address);
    const score = this.#score(address);
    const isOutranked = this.#isOutranked(address, candidates);
    const { reach } = this.#host.linkStateOf(address);
    return {
      claim,
      revision: informer.revisionOf(claimRef(address)),
      isUsed: this.#isUsed(address),
      device: score === 0 || this.#yielded?.has(address) ? undefined : this.#host.deviceOf(address),
      rank: this.#yielded === undefined ? successorRank(candidates, id, claim) : undefined,
      hasBetter: this.#yieldDelay.mayYield(address, isOutranked, reach, this.#context.clock.monotonicMs()),
      isSoleVoter: this.#isSoleVoter,
      isHolderSuspect: claim !== undefined && this.#suspects.has(claim.nodeId),
      ignoresWitnesses: this.#sources.pool().witness === "none",
    };
  }

  /** A difference that only failing paths make has to last first. */
  #isOutranked(address: string, candidates: readonly ClusterNode[]): boolean {
    const fitness = this.#fitness(address);
    const better = candidates.filter(
      (one) => one.id !== this.#context.node.id && this.#fitness(address, one) > fitness,
    );
    const isPlain = better.some((one) => this.#plainFitness(address, one) > this.#plainFitness(address));
    return this.#paths.mayYield(address, better.length > 0 && !isPlain && this.#isHeld(address)) || isPlain;
  }

  #isHeld(address: string): boolean {
    return ["held", "unleased"].includes(this.#log.stateOf(address));
  }

  #positionOf(address: string): number {
    return this.#sources.pool().addresses.indexOf(address);
  }

  #isUsed(address: string): boolean {
    return (
      address === this.#sources.pool().apiAddress || (this.#services.has(address) && this.#positionOf(address) >= 0)
    );
  }

  #holderOf(address: string): ClusterNode | undefined {
    return this.#members.find((one) => one.isAlive && hasState(one, this.#positionOf(address), "held", "unleased"));
  }

  #candidates(address: string): readonly ClusterNode[] {
    const allowed = this.#members.filter((one) => one.isAlive && this.#mayHold(one, address));
    return rankNodes(allowed, this.#positionOf(address), (one) => this.#fitness(address, one));
  }

  /** The replicas enforce the same for a restricted node. */
  #mayHold({ id, name }: Pick<ClusterNode, "id" | "name">, address: string): boolean {
    if (!this.#context.cluster.rights().isRestricted(id)) return true;
    const follows = this.#services.get(address)?.some((one) => one.isExternalLocal && hasPodOn(one, name));
    return follows === true && address !== this.#sources.pool().apiAddress;
  }

  #score(address: string): number {
    const isAble = this.#host.deviceOf(address) !== undefined && this.#mayHold(this.#context.node, address);
    if (!isAble || this.#log.stateOf(address) === "failed") return 0;
    // An API counts double: its users can repair the rest.
    const faults = 2 * this.#apiFaults(address).length + this.#forwardingFaults(address).length;
    const penalty = reachPenalty[this.#host.linkStateOf(address).reach] + this.#paths.penaltyOf(address);
    return Math.max(1, fullScore - faults - penalty);
  }

  #outlookOf(address: string): Outlook {
    const { reach } = this.#host.linkStateOf(address);
    if (reach === "cut" || this.#host.whyUnrouted(address) !== undefined) return "unreachable";
    if (this.#services.has(address) && this.#forwardingFaults(address).length > 0) return "unreachable";
    if (this.#paths.faultOf(address) !== undefined) return "unreachable";
    const { wanted, missing } = this.#apiPorts(address);
    if (wanted.length > 0 && missing.length === wanted.length) return "unreachable";
    return reach === "whole" ? "served" : "doubtful";
  }

  /** By default this node's. */
  #fitness(address: string, other?: ClusterNode): number {
    return this.#plainFitness(address, other) - this.#paths.costOf(address, (other ?? this.#context.node).name);
  }

  /** Without the paths. Pods are counted from one view for all nodes: by gossip, the first to notice a loss would seem the worst. */
  #plainFitness(address: string, other?: ClusterNode): number {
    const score = other === undefined ? this.#score(address) : scoreOf(other, this.#positionOf(address));
    const { name } = other ?? this.#context.node;
    const isRebooting = this.#sources.forwarding()?.rebooting?.includes(name) === true;
    return score - this.#podFaults(address, name).length - (isRebooting ? rebootPenalty : 0);
  }

  #problemOf(address: string): string | undefined {
    if (this.#host.deviceOf(address) === undefined) return this.#host.whyNoDevice(address);
    return (
      this.#log.problemOf(address) ??
      this.#host.linkStateOf(address).problem ??
      this.#host.whyUnrouted(address) ??
      this.#apiFaults(address)[0] ??
      this.#forwardingFaults(address)[0] ??
      this.#paths.faultOf(address) ??
      this.#podFaults(address, this.#context.node.name)[0]
    );
  }

  /** Read from the node list itself, because the first check comes before the first update. */
  #ownApiPorts(): readonly number[] {
    const { nodes, node } = this.#context;
    return nodes.list().flatMap(({ id, facts }) => (id === node.id ? apiPortsOf(facts) : []));
  }

  /** The ports of the APIs that belong on an address, and those of them that would not answer here. */
  #apiPorts(address: string): { readonly wanted: readonly number[]; readonly missing: readonly number[] } {
    if (address !== this.#sources.pool().apiAddress) return { wanted: [], missing: [] };
    const portsOf = (members: readonly ClusterNode[]): readonly number[] =>
      members.flatMap(({ id }) => this.#apiPortsByNode.get(id) ?? []);
    const own = portsOf(this.#members.filter(({ id }) => id === this.#context.node.id));
    const wanted = [...new Set(portsOf(this.#members.filter((one) => this.#mayHold(one, address))))];
    return {
      wanted,
      missing: wanted.filter((port) => !own.includes(port) || !this.#host.wildcardPorts.includes(port)),
    };
  }

  #apiFaults(address: string): readonly string[] {
    if (address !== this.#sources.pool().apiAddress) return [];
    const { missing } = this.#apiPorts(address);
    const stalled = this.#context.cluster.replica().isStalled() ? ["the replica is stalled"] : [];
    return [...missing.map((port) => `no API listens on 0.0.0.0:${port}`), ...stalled];
  }

  #forwardingFaults(address: string): readonly string[] {
    const forwarding = this.#sources.forwarding();
    if (forwarding === undefined) return ["the network is starting"];
    const { problem } = forwarding;
    return problem !== undefined && this.#services.has(address) ? [`Services are not forwarded: ${problem}`] : [];
  }

  #podFaults(address: string, node: string): readonly string[] {
    return (this.#services.get(address) ?? [])
      .filter((one) => one.isExternalLocal && !hasPodOn(one, node))
      .map(({ namespace, name }) => `${namespace}/${name} has no ready pod on the node`);
  }
}
