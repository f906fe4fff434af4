import type { ObjectCatalog } from "@revoada/fabric";
import { jsonObjectCodec, type SeededRandom } from "@revoada/fabric/memory";
import { objectCatalog, updateObject } from "@revoada/fabric/objects";
import {
  type ConfigMap,
  type CronJob,
  type Deployment,
  type Node,
  type PodTemplateSpec,
  refOf,
  singletonAnnotation,
  type StatefulSet,
  timestamp,
  unreachableTaint,
  valueOf,
} from "@revoada/workload/internal/objects";
import { type KubernetesObject, objectOf, type Pod, type PodSpec } from "@revoada/workload/objects";
import { unstartableCommand } from "./local-runtime.ts";
import type { NodeCatalog } from "./node-catalog.ts";

const singleton = { [singletonAnnotation]: "true" };
const preemptorRef = { kind: "Pod", namespace: "default", name: "web-preemptor" };
const diskLabel = "disk";
const toleration = { key: unreachableTaint, operator: "Exists", effect: "NoExecute", tolerationSeconds: 8 } as const;

function templateOf(
  name: string,
  version: number,
  annotations: Readonly<Record<string, string>>,
  more: Partial<PodSpec> = {},
): PodTemplateSpec {
  return {
    metadata: { labels: { app: name }, annotations },
    spec: {
      ...more,
      terminationGracePeriodSeconds: 5,
      containers: [
        // Reading the ConfigMap widens the window between the claim check and the start.
        { name: "main", command: [`${name}-${version}`], envFrom: [{ configMapRef: { name: "settings" } }] },
      ],
    },
  };
}

/**
 * Keeps changing a StatefulSet (`db`), a singleton Deployment (`queue`) and a plain one (`web`), and three singletons that outlast a session: on
 * labelled nodes (`fixed`), on a local volume (`store`), and with a toleration (`patient`).
 */
export class Operator {
  readonly catalog: NodeCatalog;
  /** The nodes that `fixed` selects. */
  labelled: readonly string[] = [];
  readonly #objects: ObjectCatalog;
  readonly #random: SeededRandom;
  readonly #isParallel: boolean;
  #version = 1;
  #db: number;

  constructor(catalog: NodeCatalog, random: SeededRandom) {
    this.catalog = catalog;
    this.#random = random;
    this.#objects = objectCatalog(catalog, jsonObjectCodec());
    this.#db = 1 + random.below(3);
    this.#isParallel = random.chance(0.5);
  }

  /** How many pods of each kind are wanted. */
  get wanted(): Readonly<Record<"db" | "queue" | "web" | "fixed" | "store" | "patient", number>> {
    return { db: this.#db, queue: 1, web: 2, fixed: 1, store: 1, patient: 1 };
  }

  #sets(): readonly KubernetesObject[] {
    const metadata = (name: string): KubernetesObject["metadata"] => ({ name, namespace: "default" });
    const selector = (name: string) => ({ matchLabels: { app: name } });
    const set: StatefulSet = {
      apiVersion: "apps/v1",
      kind: "StatefulSet",
      metadata: metadata("db"),
      spec: {
        replicas: this.#db,
        selector: selector("db"),
        podManagementPolicy: this.#isParallel ? "Parallel" : "OrderedReady",
        template: templateOf("db", this.#version, {}),
      },
    };
    const deployment = (
      name: string,
      replicas: number,
      annotations: Readonly<Record<string, string>>,
      more?: Partial<PodSpec>,
    ): Deployment => ({
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: metadata(name),
      spec: { replicas, selector: selector(name), template: templateOf(name, this.#version, annotations, more) },
    });
    const settings: ConfigMap = { apiVersion: "v1", kind: "ConfigMap", metadata: metadata("settings"), data: {} };
    const store: StatefulSet = {
      ...set,
      metadata: metadata("store"),
      spec: {
        replicas: 1,
        selector: selector("store"),
        template: templateOf("store", this.#version, {}),
        volumeClaimTemplates: [{ metadata: { name: "data" }, spec: { accessModes: ["ReadWriteOnce"] } }],
      },
    };
    return [
      ...[settings, set, store, deployment("queue", 1, singleton), deployment("web", 2, {})],
      deployment("fixed", 1, singleton, { nodeSelector: { [diskLabel]: "fast" } }),
      deployment("patient", 1, singleton, { tolerations: [toleration] }),
    ];
  }

  /** Applies all manifests as they are now. */
  async apply(): Promise<void> {
    for (const object of this.#sets()) await this.#put(object);
  }

  async #put(object: KubernetesObject): Promise<void> {
    await this.#objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
  }

  /** Adds a Deployment whose pods start nowhere. */
  async deployBadPods(replicas: number): Promise<void> {
    const labels = { app: "bad" };
    const template = { metadata: { labels }, spec: { containers: [{ name: "main", command: [unstartableCommand] }] } };
    const deployment: Deployment = {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "bad", namespace: "default" },
      spec: { replicas, selector: { matchLabels: labels }, template },
    };
    await this.#put(deployment);
  }

  /** Adds a CronJob (`tick`) that replaces its pod every minute. */
  async scheduleTicks(): Promise<void> {
    const template = templateOf("tick", 1, {}, { restartPolicy: "Never" });
    const cronJob: CronJob = {
      apiVersion: "batch/v1",
      kind: "CronJob",
      metadata: { name: "tick", namespace: "default" },
      spec: { schedule: "* * * * *", concurrencyPolicy: "Replace", jobTemplate: { spec: { template } } },
    };
    await this.#put(cronJob);
  }

  /** Triggers a rolling update of all workloads. */
  async update(): Promise<void> {
    this.#version += 1;
    await this.apply();
  }

  async scale(): Promise<void> {
    this.#db = 1 + this.#random.below(3);
    await this.apply();
  }

  /** Gives one or two of these nodes the label that `fixed` selects, and takes it from the others. */
  async relabel(names: readonly string[]): Promise<void> {
    const chosen = [this.#random.pick(names), ...(this.#random.chance(0.5) ? [this.#random.pick(names)] : [])];
    this.labelled = chosen;
    for (const name of names)
      await updateObject(this.#objects, { kind: "Node", name }, (current) => {
        if (current === undefined) return "keep";
        const node = objectOf<Node>(current);
        const labels = { ...node.metadata.labels, [diskLabel]: chosen.includes(name) ? "fast" : "slow" };
        return valueOf({ ...node, metadata: { ...node.metadata, labels } });
      });
  }

  /** Deletes the volume claim of `store` and its pod by force, so that it starts anew on any node. */
  async deleteClaim(): Promise<void> {
    const refs = [
      { kind: "PersistentVolumeClaim", namespace: "default", name: "data-store-0" },
      { kind: "Pod", namespace: "default", name: "store-0" },
    ];
    await this.#objects.write({ writes: refs.map((ref) => ({ type: "delete", ref })) });
  }

  /** Replaces the pod of a high priority with one that wants this node for itself. */
  async preempt(node: string): Promise<void> {
    const topologyKey = "kubernetes.io/hostname";
    const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey, labelSelector: {} }] };
    const { spec } = templateOf(
      "preemptor",
      1,
      {},
      {
        priorityClassName: "system-cluster-critical",
        nodeSelector: { [topologyKey]: node },
        affinity: { podAntiAffinity },
      },
    );
    const pod: Pod = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: preemptorRef.name, namespace: "default" },
      spec,
    };
    await this.withdrawPreemptor();
    await this.#objects.write({ writes: [{ type: "put", ref: preemptorRef, value: valueOf(pod) }] });
  }

  async withdrawPreemptor(): Promise<void> {
    await this.#objects.write({ writes: [{ type: "delete", ref: preemptorRef }] });
  }

  /** Deletes a pod, by force or as `kubectl delete` does. */
  async deletePod(isForced: boolean): Promise<void> {
    const { items } = await this.#objects.list({ kind: "Pod" });
    if (items.length === 0) return;
    const { ref } = this.#random.pick(items);
    await updateObject(this.#objects, ref, (current) => {
      if (current === undefined) return "keep";
      const pod = objectOf<Pod>(current);
      if (isForced || pod.spec.nodeName === undefined) return "delete";
      const wallMs = this.catalog.clock.wallMs();
      const deletion = { deletionTimestamp: timestamp(wallMs + 5_000), deletionGracePeriodSeconds: 5 };
      return valueOf({ ...pod, metadata: { ...deletion, ...pod.metadata } });
    });
  }

  /** Lists all pods with the reasons why they wait. */
  async describe(): Promise<readonly string[]> {
    const { items } = await this.#objects.list({ kind: "Pod" });
    return items.map((item) => {
      const { metadata, spec, status } = objectOf<Pod>(item);
      const problems = (status?.conditions ?? []).filter((one) => one.status !== "True").map((one) => one.message);
      const states = (status?.containerStatuses ?? []).map(({ state }) => JSON.stringify(state));
      const isBeingDeleted = metadata.deletionTimestamp === undefined ? "" : " (being deleted)";
      return `${metadata.name}${isBeingDeleted} on ${spec.nodeName}: ${status?.phase} ${[...problems, ...states].join("; ")}`;
    });
  }
}
