import { standingOf, type ClusterView } from "../engine/cluster-view.ts";
import { controllerOf } from "../../helpers/objects.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import type { ObjectIndex } from "../engine/object-index.ts";
import { occupancyOf, priorityOf } from "./demand.ts";

/** A node and its pods, updated as pods are placed. */
export class NodeState {
  readonly node: Node;
  readonly name: string;
  readonly isAlive: boolean;
  readonly zone: string;
  readonly rack: string;
  readonly isMaster: boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly allocatable: ReadonlyMap<string, number>;
  /** Finds namespaces and RuntimeClasses. */
  readonly index: Pick<ObjectIndex, "get">;
  readonly used: Map<string, number> = new Map();
  readonly hostPorts: Set<string> = new Set();
  readonly pods: Pod[] = [];
  /** The pods with required anti-affinity. */
  readonly exclusive: Pod[] = [];
  /** Pods by their controller's uid. */
  readonly siblings: Map<string, number> = new Map();
  lowestPriority: number = Infinity;

  constructor(node: Node, isAlive: boolean, isMaster: boolean, index: Pick<ObjectIndex, "get">) {
    const { status = {}, metadata } = node;
    this.node = node;
    this.name = metadata.name;
    this.isAlive = isAlive;
    this.isMaster = isMaster;
    this.labels = metadata.labels ?? {};
    this.zone = this.labels["topology.kubernetes.io/zone"] ?? "";
    this.rack = this.labels["revoada.dev/rack"] ?? this.zone;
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

  add(pod: Pod): void {
    const { resources, hostPorts } = occupancyOf(pod);
    this.lowestPriority = Math.min(this.lowestPriority, priorityOf(pod));
    for (const [name, amount] of resources) this.used.set(name, (this.used.get(name) ?? 0) + amount);
    for (const port of hostPorts) this.hostPorts.add(port);
    this.pods.push(pod);
    if (pod.spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution !== undefined)
      this.exclusive.push(pod);
    const uid = controllerOf(pod)?.uid;
    if (uid !== undefined) this.siblings.set(uid, (this.siblings.get(uid) ?? 0) + 1);
  }

  /** How full the node is, by its fullest resource: 0 to 1. */
  get load(): number {
    const parts = ["cpu", "memory", "pods"].map((name) => {
      const allocatable = this.allocatable.get(name) ?? 0;
      return allocatable === 0 ? 0 : (this.used.get(name) ?? 0) / allocatable;
    });
    return Math.max(...parts);
  }
}

/** The state of every node. Finished pods occupy nothing. */
export function nodeStates(view: ClusterView, wallMs: number): readonly NodeState[] {
  const states: NodeState[] = [];
  for (const { object } of view.index.ofKind<Node>("Node")) {
    const { name } = object.metadata;
    const isMaster = view.members.get(name)?.record?.role === "master";
    const state = new NodeState(object, standingOf(view, name, wallMs) === "alive", isMaster, view.index);
    for (const pod of view.index.podsOnNode(name)) if (!isPodFinished(pod.object as Pod)) state.add(pod.object as Pod);
    states.push(state);
  }
  return states.toSorted((one, other) => (one.name < other.name ? -1 : 1));
}
