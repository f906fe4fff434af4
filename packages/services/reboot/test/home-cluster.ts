/** The real controllers and scheduler in virtual time, with nodes on which each pod starts and stops in a moment. */
import {
  type App,
  appsKey,
  type ClusterNodes,
  type Formation,
  type NodeId,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog, privateCatalog, updateObject } from "@revoada/fabric/objects";
import { reportsKey } from "@revoada/standby/internal";
import { workloadDuty } from "@revoada/workload";
import { claimKey, sessionKey } from "@revoada/workload/conventions";
import {
  encodeSession,
  type Node,
  refOf,
  registeredNode,
  valueOf,
  workloadKeys,
} from "@revoada/workload/internal/objects";
import { isPodReady, type KubernetesObject, objectOf, type Pod } from "@revoada/workload/objects";
import { clusterMoves } from "../src/moves/cluster-moves.ts";
import type { Moves, StepOptions } from "../src/moves/moves.ts";
import type { MovesHost } from "../src/moves/step.ts";

const stepMs = 500;

/** No standby answers. */
const noReports = async () => new Map();

export class HomeCluster implements AsyncDisposable {
  readonly clock = virtualClock();
  readonly #catalog = memoryCatalog();
  readonly objects = objectCatalog(this.#catalog, jsonObjectCodec());
  readonly #keys = privateCatalog(this.#catalog, workloadKeys);
  readonly moves: Moves;
  readonly reports: string[] = [];
  readonly options: StepOptions = { signal: new AbortController().signal, report: (line) => this.reports.push(line) };
  /** What the checks of apps answer. */
  apps: readonly Pick<App, "id" | "name" | "state">[] = [];
  /** A new pod of these apps never gets ready. */
  readonly broken = new Set<string>();
  /** The apps that have been without a ready pod since this was cleared. */
  readonly interrupted = new Set<string>();
  readonly #names: readonly string[];
  readonly #dead = new Set<string>();
  readonly #listeners = new Set<() => void>();
  readonly #nodes: ClusterNodes;
  #duty: AsyncDisposable | undefined;

  /** A node named `board` runs no pods. */
  constructor(...names: readonly string[]) {
    this.#names = names;
    const record = { state: "active", role: "master", replica: "voter", zone: "default", flags: [] };
    const nodes: Partial<ClusterNodes> = {
      list: () =>
        names.map((name) => {
          return { id: this.#idOf(name), name, addresses: [], isAlive: !this.#dead.has(name), facts: new Map() };
        }),
      formation: () => ({ nodes: new Map(names.map((name) => [this.#idOf(name), record])) }) as unknown as Formation,
      membership: () => ({ self: this.#idOf("a"), members: new Map() }),
      leader: () => undefined,
      onChange: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    };
    this.#nodes = nodes as ClusterNodes;
    const checks = { report: async () => ({ apps: this.apps }) };
    this.moves = clusterMoves({
      ...{ nodes, objects: this.objects, catalog: this.#catalog, clock: this.clock, logger: silentLogger },
      node: { id: "self" },
      cluster: { replica: () => ({ holdsReplica: () => false }) },
      transport: { request: async () => new Uint8Array() },
      service: ({ name }: { readonly name: string }) =>
        ({ [appsKey.name]: checks, [reportsKey.name]: noReports })[name],
    } as unknown as MovesHost);
  }

  async start(...objects: readonly KubernetesObject[]): Promise<void> {
    for (const name of this.#names) {
      const capacity = { cpu: "4", memory: "4Gi", pods: "110" };
      const runtimes = name === "board" ? [] : ["process"];
      await this.apply(registeredNode(undefined, { id: this.#idOf(name), name, capacity, runtimes, addresses: [] }));
    }
    const duty = workloadDuty({
      codec: jsonObjectCodec(),
      nodes: () => this.#nodes,
      random: seededRandom(1),
      placement: () => ({ policy: "spread" }),
      leases: { list: async () => [] },
    });
    this.#duty = await duty.start({
      ...{ catalog: this.#catalog, clock: this.clock, logger: silentLogger, metrics: silentMetrics },
      signal: new AbortController().signal,
      isHeld: () => true,
    });
    // A new holder of the duty takes sessions without a lease for those of a backup.
    await this.pass(stepMs);
    for (const name of this.#names) await this.setSession(name, true);
    await this.apply(...objects);
    this.interrupted.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#duty?.[Symbol.asyncDispose]();
  }

  /** Also gives the controllers and the pods time. */
  async apply(...objects: readonly KubernetesObject[]): Promise<void> {
    for (const object of objects) await updateObject(this.objects, refOf(object), () => valueOf(object));
    await this.pass(3_000);
  }

  async all<Type extends KubernetesObject>(kind: string): Promise<readonly Type[]> {
    return (await this.objects.list({ group: "", kind })).items.map((item) => objectOf<Type>(item));
  }

  async node(name: string): Promise<Node> {
    return (await this.all<Node>("Node")).find(({ metadata }) => metadata.name === name) as Node;
  }

  /** By app, the nodes of its pods, such as `{ web: "ab" }`. */
  async places(): Promise<Record<string, string>> {
    const byApp = Map.groupBy(await this.all<Pod>("Pod"), ({ metadata }) => metadata.labels?.["app"] ?? "");
    const nodesOf = (pods: readonly Pod[]): readonly string[] => pods.map(({ spec }) => spec.nodeName ?? "-");
    return Object.fromEntries(Array.from(byApp, ([app, pods]) => [app, nodesOf(pods).toSorted().join("")]));
  }

  setAlive(name: string, isAlive: boolean): void {
    if (isAlive) this.#dead.delete(name);
    else this.#dead.add(name);
    for (const listener of this.#listeners) listener();
  }

  async setSession(name: string, isOpen: boolean): Promise<void> {
    const key = sessionKey(name);
    const value = encodeSession({ node: this.#idOf(name) });
    await this.#keys.txn({
      compare: [],
      then: [isOpen ? { type: "put", key, value } : { type: "delete", key }],
      else: [],
    });
  }

  async pass(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += stepMs) {
      await this.clock.advanceAsync(stepMs);
      await this.#runPods();
    }
  }

  /** Lets time pass until `work` ends. */
  async finish<Result>(work: Promise<Result>): Promise<Result> {
    const state = { isOver: false };
    void Promise.allSettled([work]).then(() => (state.isOver = true));
    while (!state.isOver) await this.pass(stepMs);
    await this.pass(stepMs);
    return work;
  }

  #idOf(name: string): NodeId {
    return String(this.#names.indexOf(name) + 1).padStart(64, "0") as NodeId;
  }

  async #runPods(): Promise<void> {
    const pods = await this.all<Pod>("Pod");
    const appOf = ({ metadata }: Pod): string => metadata.labels?.["app"] ?? "";
    const serving = new Set(pods.filter((pod) => isPodReady(pod) && !pod.metadata.deletionTimestamp).map(appOf));
    for (const pod of pods) {
      if (!serving.has(appOf(pod))) this.interrupted.add(appOf(pod));
      if (!pod.spec.nodeName || this.#dead.has(pod.spec.nodeName)) continue;
      if (pod.metadata.deletionTimestamp !== undefined) {
        await this.#keys.txn({
          compare: [],
          then: [{ type: "delete", key: claimKey(pod.metadata.uid ?? "") }],
          else: [],
        });
        await updateObject(this.objects, refOf(pod), () => "delete");
      } else if (!isPodReady(pod) && !this.broken.has(appOf(pod))) {
        const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
        await updateObject(this.objects, refOf(pod), (now) => (now ? { ...now.value, status } : "keep"));
      }
    }
  }
}
