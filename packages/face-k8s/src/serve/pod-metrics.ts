import type { Clock, ClusterNodes, ServedFaceContext } from "@revoada/fabric";
import { timestamp } from "@revoada/workload/objects";
import type { Json, KubeObject } from "../api/object.ts";
import { listOptions } from "../api/options.ts";
import { methodNotAllowed, notFound } from "../api/status.ts";
import { negotiate } from "../api/accept.ts";
import { apiVersionOf, resourceName } from "../kinds/kind.ts";
import type { Store } from "../store/store.ts";
import { type NodeUsage, type Usage, UsageSampler } from "../stream/usage-sampler.ts";
import type { ResourceCall } from "./resources.ts";
import { Selection } from "./selection.ts";

const usageText = ({ cpu, memoryBytes }: Usage): Json => ({
  cpu: `${Math.round(cpu)}n`,
  memory: `${Math.round(memoryBytes / 1024)}Ki`,
});

const sumOf = (usages: readonly Usage[]): Usage => ({
  cpu: usages.reduce((sum, { cpu }) => sum + cpu, 0),
  memoryBytes: usages.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0),
});

/** Serves `metrics.k8s.io` from the agents' statistics. A node's usage is the sum of its pods'. */
export class PodMetrics {
  readonly #store: Store;
  readonly #sampler: UsageSampler;
  readonly #nodes: ClusterNodes;
  readonly #clock: Clock;

  constructor(store: Store, context: ServedFaceContext) {
    this.#store = store;
    this.#sampler = new UsageSampler(context);
    this.#nodes = context.nodes;
    this.#clock = context.clock;
  }

  async serve(call: ResourceCall): Promise<void> {
    const { exchange, info, kind } = call;
    if (info.verb !== "get" && info.verb !== "list") throw methodNotAllowed();
    const format = negotiate(exchange.header("accept"));
    const path = { namespace: kind.isNamespaced ? info.namespace : "", name: info.isItem ? info.name : "" };
    const selection = new Selection(kind, path, listOptions(exchange.query, false));
    const usages = await this.#sampler.measure(this.#nodes.list());
    const all = usages.flatMap((usage) => this.#objects(call, usage));
    const items = (await this.#labelled(call, all)).filter((object) => selection.matches(object));
    const apiVersion = apiVersionOf(kind);
    if (!info.isItem) return exchange.send(200, { kind: kind.listKind, apiVersion, metadata: {}, items }, format);
    const [found] = items;
    if (found === undefined) throw notFound(resourceName(kind), info.name);
    exchange.send(200, { kind: kind.kind, apiVersion, ...found }, format);
  }

  #objects({ kind }: ResourceCall, { node, windowMs, pods }: NodeUsage): readonly KubeObject[] {
    const time = timestamp(this.#clock.wallMs());
    const common = { timestamp: time, window: `${(windowMs / 1000).toFixed(3)}s` };
    if (kind.kind === "NodeMetrics") {
      const usage = sumOf(pods.flatMap(({ containers }) => containers));
      return [{ metadata: { name: node.name, creationTimestamp: time }, ...common, usage: usageText(usage) }];
    }
    return pods
      .filter(({ containers }) => containers.length > 0)
      .map(({ pod: { name, namespace }, containers }) => ({
        metadata: { name, namespace, creationTimestamp: time },
        ...common,
        containers: containers.map((one) => ({ name: one.name, usage: usageText(one) })),
      }));
  }

  /** Copies the labels of the pod or node, for label selectors. */
  async #labelled(
    { exchange, kind, info }: ResourceCall,
    metrics: readonly KubeObject[],
  ): Promise<readonly KubeObject[]> {
    const about = { ...kind, storageGroup: "", kind: kind.kind === "NodeMetrics" ? "Node" : "Pod" };
    const { objects } = await this.#store.list(about, exchange.signal, kind.isNamespaced ? info.namespace : "");
    const keyOf = ({ metadata }: KubeObject): string => `${metadata.namespace ?? ""}/${metadata.name ?? ""}`;
    const labels = new Map(objects.map(({ object }) => [keyOf(object), object.metadata.labels]));
    return metrics.map((object) => {
      const own = labels.get(keyOf(object));
      return own === undefined ? object : { ...object, metadata: { ...object.metadata, labels: own } };
    });
  }
}
