import { isFabricError, type ServiceHost } from "@revoada/fabric";
import type { KernelNetwork } from "@revoada/pod-network";
import { type Echo, type LossSample, type NetworkLayout, ProbeEndpoint } from "@revoada/pod-network/internal";
import { messageOf, retry, sleepAligned, type TaskContext } from "@revoada/utils";
import { encodePathReport, type PathOutcome, PodPaths, podPathsKey } from "@revoada/workload/internal/objects";
import { missesUntilFailure, PathTracker, probeEveryMs } from "./core/path-tracker.ts";
import { RouteChoice } from "./core/route-choice.ts";
import { chooseTargets } from "./core/targets.ts";

const reopenMs = 60_000;
/** A dead machine causes the first miss, and is known to be dead by the second. */
const missesUntilRepair = 2;
/** With these, every second probe notices a loss of a fifth. */
const extraPackets = 2;

export interface PodProberOptions extends TaskContext, Pick<ServiceHost, "cluster"> {
  readonly nodes: Pick<ServiceHost["nodes"], "list" | "formation" | "leader">;
  readonly name: string;
  readonly directory: string;
  /** True on a node without a container runtime. */
  readonly isRouter: boolean;
  readonly kernel: Pick<KernelNetwork, "layout" | "droppingTable" | "directRoutes" | "setDirectRoutes">;
  /** Resolves once the node's rules lead to the current endpoint and let its packets pass. */
  readonly applyRules: () => Promise<void>;
  /** Has the network restore what was deleted on the host. */
  readonly repair: () => void;
  /** Called when `avoidedNodes`, `lossyNodes` or the kind of routes has changed. */
  readonly onChange: () => void;
}

interface Target {
  readonly name: string;
  readonly responder: string;
  readonly route: Exclude<PathOutcome, "works" | "lossy" | "small-only">;
  /** A path starts anew when its responder or route changes. */
  readonly key: string;
  ask(): Promise<Echo>;
  /** Absent for this node itself. */
  sampleLoss?(): Promise<LossSample>;
}

/** Probes the pod networks of other nodes and this one's own forwarding, and gossips the results. Abort the signal before disposing of it. */
export class PodProber implements AsyncDisposable {
  /** The live nodes whose pods do not answer. */
  avoidedNodes: ReadonlySet<string> = new Set();
  /** The live nodes whose pods answer, but lose many packets. */
  lossyNodes: ReadonlySet<string> = new Set();
  endpoint: ProbeEndpoint | undefined;
  readonly #options: PodProberOptions;
  readonly #running: Promise<void>;
  readonly #routeChoice = new RouteChoice();
  #tracker = new PathTracker();
  #openAtMs = -Infinity;
  #round = 0;

  constructor(options: PodProberOptions) {
    this.#options = options;
    this.#running = retry("failed to probe the pod network", options, () => this.#run());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running;
  }

  async #run(): Promise<void> {
    const { kernel, signal } = this.#options;
    try {
      while (!signal.aborted) {
        const { layout } = kernel;
        const endpoint = layout && (await this.#endpointFor(layout));
        if (layout !== undefined && endpoint !== undefined) await this.#probe(endpoint, layout);
        if (this.#tracker.misses === 0) await sleepAligned(probeEveryMs, this.#options);
      }
    } finally {
      await this.#close();
    }
  }

  async #endpointFor(layout: NetworkLayout): Promise<ProbeEndpoint | undefined> {
    const { directory, clock, logger, name, applyRules } = this.#options;
    const current = this.endpoint;
    const mayBeGone = current !== undefined && this.#tracker.isSuspect(name);
    if (current?.fits(layout) === true && (!mayBeGone || (await current.hasLink()))) return current;
    await this.#close();
    if (clock.monotonicMs() < this.#openAtMs) return undefined;
    try {
      this.endpoint = await ProbeEndpoint.open(directory, layout, this.#options);
    } catch (error) {
      // Pods may work all the same, so their paths are only not known.
      if (this.#openAtMs === -Infinity) logger.warn("failed to start the probes of the pod network", { error });
      this.#openAtMs = clock.monotonicMs() + reopenMs;
      this.#gossip(encodePathReport({ outcomes: new Map(), note: messageOf(error) }));
      return undefined;
    }
    await applyRules();
    return this.endpoint;
  }

  async #close(): Promise<void> {
    const { endpoint } = this;
    if (endpoint === undefined) return;
    this.endpoint = undefined;
    this.#tracker = new PathTracker();
    this.#gossip(encodePathReport({ outcomes: new Map() }));
    await endpoint[Symbol.asyncDispose]();
  }

  async #probe(endpoint: ProbeEndpoint, layout: NetworkLayout): Promise<void> {
    const { cluster, name, signal, repair } = this.#options;
    const tracker = this.#tracker;
    const own: Target = { name, responder: endpoint.address, route: "local", key: name, ask: () => endpoint.askSelf() };
    const { steady, visited } = this.#chooseTargets(endpoint, layout);
    const targets = [own, ...steady, ...visited];
    const maxMisses = missesUntilFailure(cluster.declaration.strategy);
    tracker.keep(targets.map(({ key }) => key));
    const asking = targets.map(async (target) => {
      const echo = await target.ask();
      tracker.record(target.key, echo.result, maxMisses);
      if (target.sampleLoss !== undefined && tracker.needsSample(target.key, echo))
        tracker.recordLoss(target.key, await target.sampleLoss());
    });
    await Promise.all(asking);
    if (signal.aborted) return;
    // A node that has died meanwhile needs no repair, and is not this one's to report.
    const answering = this.#peersOf(endpoint, layout, this.#paths());
    const current = [own, ...steady.filter((peer) => answering.get(peer.name)?.key === peer.key)];
    tracker.keep([...current, ...visited].map(({ key }) => key));
    if (tracker.misses === missesUntilRepair) repair();
    this.#publish(endpoint, current);
    await this.#chooseRoutes(layout);
  }

  #paths(): PodPaths {
    const { nodes } = this.#options;
    return new PodPaths(nodes.list(), nodes.formation());
  }

  /** The peers that answer probes, in the order of the layout. */
  #peersOf(endpoint: ProbeEndpoint, layout: NetworkLayout, paths: PodPaths): ReadonlyMap<string, Target> {
    const peers = new Map<string, Target>();
    for (const [name, peer] of layout.peers) {
      const announced = paths.reportOf(name)?.responder;
      if (announced === undefined || !peer.owns(announced.address)) continue;
      const { address: responder } = announced;
      // TCP, too, uses the smaller one.
      const mtu = Math.min(endpoint.mtu, announced.mtu);
      const key = [name, responder, peer.route].join(" ");
      const ask = (): Promise<Echo> => endpoint.ask({ responder, mtu, extraPackets });
      const sampleLoss = (): Promise<LossSample> => endpoint.sampleLoss({ responder, mtu });
      peers.set(name, { name, responder, route: peer.route, key, ask, sampleLoss });
    }
    return peers;
  }

  #chooseTargets(endpoint: ProbeEndpoint, layout: NetworkLayout): Record<"steady" | "visited", readonly Target[]> {
    const { name, nodes, cluster } = this.#options;
    const paths = this.#paths();
    const peers = this.#peersOf(endpoint, layout, paths);
    const { steady, visited } = chooseTargets({
      self: name,
      peers: [...peers.keys()],
      paths,
      isVoter: nodes.formation().nodes.get(cluster.gossip().view().self)?.replica === "voter",
      round: (this.#round += 1),
      isSuspect: (peer) => this.#tracker.isSuspect(peers.get(peer)?.key ?? ""),
    });
    const targetOf = (peer: string): Target[] => [peers.get(peer) ?? []].flat();
    return { steady: steady.flatMap(targetOf), visited: visited.flatMap(targetOf) };
  }

  #publish({ address, mtu }: ProbeEndpoint, targets: readonly Target[]): void {
    const { kernel, isRouter, onChange } = this.#options;
    const outcomes = new Map<string, PathOutcome>();
    const lossPercents = new Map<string, number>();
    const avoided = new Set<string>();
    const lossy = new Set<string>();
    for (const { name, responder, route, key } of targets) {
      const result = this.#tracker.resultOf(key);
      if (result === undefined) continue;
      outcomes.set(responder, result === "silent" ? route : result);
      if (result !== "works" && route !== "local") avoided.add(name);
      const lossPercent = this.#tracker.lossPercentOf(key);
      if (lossPercent === undefined) continue;
      outcomes.set(responder, "lossy");
      lossPercents.set(responder, lossPercent);
      lossy.add(name);
    }
    const table = kernel.droppingTable;
    const note = table && `the firewall's table "${table}" drops forwarded packets`;
    this.#gossip(encodePathReport({ responder: { address, mtu }, isRouter, outcomes, lossPercents, note }));
    if (avoided.symmetricDifference(this.avoidedNodes).size + lossy.symmetricDifference(this.lossyNodes).size === 0)
      return;
    this.avoidedNodes = avoided;
    this.lossyNodes = lossy;
    onChange();
  }

  async #chooseRoutes(layout: NetworkLayout): Promise<void> {
    const { kernel, name, nodes, clock, logger, onChange } = this.#options;
    const current = kernel.directRoutes;
    // The other nodes learn of a change through the catalog.
    if (current === "settled" || nodes.leader() === undefined) return;
    const next = this.#routeChoice.next(current, name, layout, this.#paths(), clock.monotonicMs());
    if (next === current) return;
    await kernel.setDirectRoutes(next);
    if (next === "failed") logger.warn("direct routes to the pods of other nodes do not work; using VXLAN");
    if (next === "untried") logger.warn("VXLAN does not work either; trying direct routes again");
    onChange();
  }

  #gossip(value: string): void {
    try {
      this.#options.cluster.gossip().set(podPathsKey, value);
    } catch (error) {
      // Gossip stops first on a node that has left or was removed.
      if (!isFabricError(error)) throw error;
    }
  }
}
