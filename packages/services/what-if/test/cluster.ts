/** A cluster in memory, whose pods the real controllers have made and placed. */
import {
  type ClusterNodes,
  type Formation,
  type Member,
  type NodeId,
  type NodeRecord,
  prescribedHomelab,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog, privateCatalog } from "@revoada/fabric/objects";
import { ownVersion } from "@revoada/utils";
import type { Prediction } from "@revoada/what-if";
import { workloadDuty } from "@revoada/workload";
import { sessionKey } from "@revoada/workload/conventions";
import {
  encodeSession,
  type Node,
  refOf,
  registeredNode,
  sessionVersion,
  valueOf,
  workloadKeys,
} from "@revoada/workload/internal/objects";
import { isPodReady, type KubernetesObject, objectOf, type Pod } from "@revoada/workload/objects";
import { predict } from "../src/engine/predict.ts";
import { type Snapshot, type SnapshotSource, takeSnapshot } from "../src/snapshot.ts";

export const codec = jsonObjectCodec();
export const idOf = (name: string): NodeId => Buffer.from(name).toString("hex").padStart(64, "0") as NodeId;

export class TestCluster {
  readonly clock = virtualClock();
  readonly catalog = memoryCatalog();
  readonly objects = objectCatalog(this.catalog, codec);
  readonly dead = new Set<string>();
  readonly facts = new Map<string, Record<string, string>>();
  readonly nodes: ClusterNodes;

  /** The first `voters` nodes are masters, and the first of all leads. */
  static async of(names: readonly string[] = ["a", "b", "c"], voters = 3): Promise<TestCluster> {
    const cluster = new TestCluster(names, voters);
    await cluster.apply();
    for (const name of names) {
      const capacity = { cpu: "4", memory: "4Gi", pods: "110" };
      await cluster.changeNode(name, (node) =>
        registeredNode(node, { id: idOf(name), name, capacity, runtimes: ["process", "cri"], addresses: [] }),
      );
      const value = encodeSession({ node: idOf(name), version: sessionVersion });
      await privateCatalog(cluster.catalog, workloadKeys).txn({
        compare: [],
        then: [{ type: "put", key: sessionKey(name), value }],
        else: [],
      });
    }
    await cluster.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "default" } });
    return cluster;
  }

  private constructor(names: readonly string[], voters: number) {
    const recordOf = (name: string, at: number) =>
      ({
        ...{ state: "active", role: at < voters ? "master" : "worker", replica: at < voters ? "voter" : "none" },
        ...{
          storeId: idOf(name).slice(32),
          generation: 1,
          incarnation: 0,
          zone: "default",
          version: "0.5.0",
          flags: [],
          lastShiftMs: 0,
        },
      }) as unknown as NodeRecord;
    const formation = {
      generation: 1,
      nodes: new Map(names.map((name, at) => [idOf(name), recordOf(name, at)])),
      tombstones: new Set(),
    } as unknown as Formation;
    const list = () =>
      names.map((name, at) => ({
        ...{ id: idOf(name), name, addresses: [`192.0.2.${at + 1}:7400`], isAlive: !this.dead.has(name) },
        facts: new Map(
          Object.entries({ name, store: idOf(name).slice(32), version: `0.${ownVersion}.0`, ...this.facts.get(name) }),
        ),
      }));
    const members = () =>
      list().map(({ id, isAlive, facts }): [NodeId, Member] => [
        id,
        {
          id,
          status: isAlive ? "alive" : "dead",
          generation: 1,
          incarnation: 0,
          addresses: [],
          keys: facts,
          statusSinceMs: 600_000,
        },
      ]);
    const self = idOf(names[0] ?? "");
    this.nodes = {
      list,
      formation: () => formation,
      membership: () => ({ self, members: new Map(members()) }),
      leader: () => self,
      onChange: () => () => undefined,
      order: async () => undefined,
    };
  }

  async put(...objects: readonly object[]): Promise<void> {
    for (const object of objects as readonly KubernetesObject[])
      await this.objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
  }

  async list<Type extends KubernetesObject>(kind: string, group = ""): Promise<readonly Type[]> {
    return (await this.objects.list({ group, kind })).items.map((item) => objectOf<Type>(item));
  }

  async changeNode(name: string, change: (node: Node) => object): Promise<void> {
    await this.put(...(await this.list<Node>("Node")).filter(({ metadata }) => metadata.name === name).map(change));
  }

  /** Stores objects, and runs the controllers until all pods that have a node are ready. */
  async apply(...objects: readonly object[]): Promise<void> {
    const { clock, catalog } = this;
    const random = seededRandom(catalog.revision() + 1);
    const duty = workloadDuty({
      codec,
      random,
      nodes: () => this.nodes,
      placement: () => prescribedHomelab().placement,
    });
    const driver = await duty.start({
      clock,
      catalog,
      logger: silentLogger,
      metrics: silentMetrics,
      signal: new AbortController().signal,
    });
    await this.put(...objects);
    for (;;) {
      await clock.advanceAsync(1_000);
      const starting = (await this.list<Pod>("Pod")).filter((pod) => pod.spec.nodeName && !isPodReady(pod));
      if (starting.length === 0) break;
      const conditions = ["PodScheduled", "Ready"].map((type) => ({ type, status: "True" }));
      await this.put(...starting.map((pod) => ({ ...pod, status: { ...pod.status, phase: "Running", conditions } })));
    }
    await clock.run(Promise.resolve(driver[Symbol.asyncDispose]()));
  }

  snapshot(facts: Partial<SnapshotSource> = {}): Promise<Snapshot> {
    const { catalog, objects, nodes, clock } = this;
    const topology = { name: "cluster_3m_nw", minNodes: 3 };
    return clock.run(
      takeSnapshot({ catalog, objects, nodes, clock, topology, strategy: prescribedHomelab(), ...facts }),
    );
  }

  /** `lost` has names separated by spaces. */
  async lose(lost: string, facts: Partial<SnapshotSource> = {}): Promise<Prediction> {
    const [prediction] = await predict(structuredClone(await this.snapshot(facts)), [lost.split(" ")], { codec });
    return prediction as Prediction;
  }
}

interface AppOptions {
  readonly kind?: string;
  readonly replicas?: number;
  /** The node that it prefers. */
  readonly on?: string;
  readonly pod?: object;
  readonly container?: object;
}

/** A Deployment whose one pod prefers node a, unless the options differ. */
export function app(name: string, { kind = "Deployment", replicas = 1, on = "a", pod, container }: AppOptions = {}) {
  const labels = { app: name };
  const preference = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [on] }] };
  const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } };
  const spec = { affinity, containers: [{ name: "main", command: ["sleep"], ...container }], ...pod };
  return {
    ...{ apiVersion: "apps/v1", kind, metadata: { name, namespace: "default" } },
    spec: {
      ...(kind !== "DaemonSet" && { replicas }),
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
    },
  };
}

/** The outages as `id reason`. */
export const downIn = ({ outages }: Prediction): readonly string[] =>
  outages.map(({ id, reason }) => `${id} ${reason}`);
