import type { Clock, ClusterNodes, ServedFaceContext } from "@revoada/fabric";
import { MachineLoads } from "@revoada/workload/internal/controller";
import { timestamp } from "@revoada/workload/internal/objects";
import type { Json, KubeObject } from "../api/object.ts";
import { listOptions } from "../api/options.ts";
import { methodNotAllowed, notFound } from "../api/status.ts";
import { negotiate } from "../api/accept.ts";
import { apiVersionOf, resourceName } from "../kinds/kind.ts";
import type { Store } from "../store/store.ts";
import { type Usage, UsageSampler } from "../stream/usage-sampler.ts";
import type { ResourceCall } from "./resources.ts";
import { Selection } from "./selection.ts";

const usageText = ({ cpu, memoryBytes }: Usage): Json => ({
  cpu: `${Math.round(cpu)}n`,
  memory: `${Math.round(memoryBytes / 1024)}Ki`,
});

/** Serves `metrics.k8s.io` from the agents' statistics. A node's usage is that of its machine. */
export class PodMetrics {
  readonly #store: Store;
  readonly #sampler: UsageSampler;
  readonly #loads: MachineLoads;
  readonly #nodes: ClusterNodes;
  readonly #clock: Clock;

  constructor(store: Store, context: ServedFaceContext) {
    this.#store = store;
    this.#sampler = new UsageSampler(context);
    this.#loads = new MachineLoads(context);
    this.#nodes = context.nodes;
    this.#clock = context.clock;
  }

  async serve(call: ResourceCall): Promise<void> {
    const { exchange, info, kind } = call;
    if (info.verb !== "get" && info.verb !== "list") throw methodNotAllowed();
    const format = negotiate(exchange.header("accept"));
    const path = { namespace: kind.isNamespaced ? info.namespace : "", name: info.isItem ? info.name : "" };
    const selection = new Selection(kind, path, listOptions(exchange.query, false));
    const all = await (kind.kind === "NodeMetrics" ? this.#ofNodes() : this.#ofPods());
    const items = (await this.#labelled(call, all)).filter((object) => selection.matches(object));
    const apiVersion = apiVersionOf(kind);
    if (!info.isItem) return exchange.send(200, { kind: kind.listKind, apiVersion, metadata: {}, items }, format);
    const [found] = items;
    if (found === undefined) throw notFound(resourceName(kind), info.name);
    exchange.send(200, { kind: kind.kind, apiVersion, ...found }, format);
  }

  async #ofNodes(): Promise<readonly KubeObject[]> {
    const nodes = this.#nodes.list();
    const loads = await this.#loads.measure(nodes);
    return nodes.flatMap(({ id, name }) => {
      const load = loads.get(id);
      if (load === undefined) return [];
      const usage = usageText({ cpu: load.usedCores * 1e9, memoryBytes: load.usedMemoryBytes });
      return { ...this.#object({ name }, load.windowMs), usage };
    });
  }

  async #ofPods(): Promise<readonly KubeObject[]> {
    return (await this.#sampler.measure(this.#nodes.list())).flatMap(({ windowMs, pods }) =>
      pods
        .filter(({ containers }) => containers.length > 0)
        .map(({ pod: { name, namespace }, containers }) => ({
          ...this.#object({ name, namespace }, windowMs),
          containers: containers.map((one) => ({ name: one.name, usage: usageText(one) })),
        })),
    );
  }

  #object(metadata: KubeObject["metadata"], windowMs: number): KubeObject {
    const time = timestamp(this.#clock.wallMs());
    return {
      metadata: { ...metadata, creationTimestamp: time },
      timestamp: time,
      window: `${(windowMs / 1000).toFixed(3)}s`,
    };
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
