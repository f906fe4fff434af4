import { standingOf, type ClusterView } from "../engine/cluster-view.ts";
import { controllerOf } from "../../helpers/objects.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import { podsByNode } from "../engine/lookups.ts";
import type { ObjectIndex } from "../engine/object-index.ts";
import { occupancyOf, priorityOf } from "./demand.ts";
import { PodSearch } from "./pod-search.ts";

/** A node and its pods, updated as pods are placed. */
export class NodeState {
  readonly node: Node;
  readonly name: string;
  readonly isAlive: boolean;
  readonly zone: string;
  /** Includes the zone, since racks of different zones may have the same name. */
  readonly rack: string;
  readonly isMaster: boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly allocatable: ReadonlyMap<string, number>;
  /** Finds namespaces and RuntimeClasses. */
  readonly index: Pick<ObjectIndex, "get">;
  readonly used: Map<string, number> = new Map();
  readonly hostPorts: Set<string> = new Set();
  readonly pods: Pod[] = [];
  /** Pods by their controller's uid. */
  readonly siblings: Map<string, number> = new Map();
  lowestPriority: number = Infinity;
  #load: number | undefined;
  #search: PodSearch | undefined;

  constructor(node: Node, isAlive: boolean, isMaster: boolean, index: Pick<ObjectIndex, "get">) {
    const { status = {}, metadata } = node;
    this.node = node;
    this.name = metadata.name;
    this.isAlive = isAlive;
    this.isMaster = isMaster;
    this.labels = metadata.labels ?? {};
    this.zone = this.labels["topology.kubernetes.io/zone"] ?? "";
    this.rack = JSON.stringify([this.zone, this.labels["revoada.dev/rack"] ?? this.zone]);
    this.allocatable = new Map(
      Object.entries(status.allocatable ?? status.capacity ?? {}).map(([name, amount]) => [
        name,
        parseQuantity(amount) ?? 0,
      ]),
    );
    this.index = index;
  }

  /** The state that the node would have with these pods instead of its own. */
  withPods(pods: readonly Pod[]): NodeState {
    const state = new NodeState(this.node, this.isAlive, this.isMaster, this.index);
    for (const pod of pods) state.add(pod);
    return state;
  }

  has(podUid: string | undefined): boolean {
    return this.pods.some(({ metadata }) => metadata.uid === podUid);
  }

  add(pod: Pod): void {
    const { resources, hostPorts } = occupancyOf(pod);
    this.lowestPriority = Math.min(this.lowestPriority, priorityOf(pod));
    for (const [name, amount] of resources) this.used.set(name, (this.used.get(name) ?? 0) + amount);
    for (const port of hostPorts) this.hostPorts.add(port);
    this.pods.push(pod);
    this.#load = undefined;
    this.#search = undefined;
    const uid = controllerOf(pod)?.uid;
    if (uid !== undefined) this.siblings.set(uid, (this.siblings.get(uid) ?? 0) + 1);
  }

  get search(): PodSearch {
    return (this.#search ??= new PodSearch(this.pods));
  }

  /** How full the node is, by its fullest resource: 0 to 1. */
  get load(): number {
    if (this.#load !== undefined) return this.#load;
    const parts = ["cpu", "memory", "pods"].map((name) => {
      const allocatable = this.allocatable.get(name) ?? 0;
      return allocatable === 0 ? 0 : (this.used.get(name) ?? 0) / allocatable;
    });
    return (this.#load = Math.max(...parts));
  }
}

/** The last state of each node, with the list that it was built from and the number of pods before a pass added any. */
const built = new WeakMap<Node, { readonly state: NodeState; readonly source: unknown; readonly size: number }>();

/** A changed node is summed up afresh, because subtracting fractions of a CPU would leave rounding errors that decide ties. */
function stateOf(view: ClusterView, node: Node, wallMs: number): NodeState {
  const { name } = node.metadata;
  const isAlive = standingOf(view, name, wallMs) === "alive";
  const isMaster = view.members.get(name)?.record?.role === "master";
  const source = view.index.find(podsByNode, name);
  const last = built.get(node);
  const hasSamePods = last?.source === source && last.size === last.state.pods.length;
  if (hasSamePods && last.state.isAlive === isAlive && last.state.isMaster === isMaster) return last.state;
  const state = new NodeState(node, isAlive, isMaster, view.index);
  for (const { object } of source) if (!isPodFinished(object)) state.add(object);
  built.set(node, { state, source, size: state.pods.length });
  return state;
}

/** The state of every node. Finished pods occupy nothing. Reads only the pods of nodes that have changed since the last call. */
export function nodeStates(view: ClusterView, wallMs: number): readonly NodeState[] {
  return Array.from(view.index.ofKind<Node>("Node"), ({ object }) => stateOf(view, object, wallMs)).sort((one, other) =>
    one.name < other.name ? -1 : 1,
  );
}
