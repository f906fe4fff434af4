/** Where pods could run after the loss of their node. */
import { mirrorAnnotation } from "../../contract/pod-marks.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import { faceOfPod } from "../admission/face-objects.ts";
import type { ObjectIndex } from "../engine/object-index.ts";
import { Census } from "./census.ts";
import { priorityOf } from "./demand.ts";
import { refusalsOf } from "./filters.ts";
import { NodeState } from "./node-state.ts";

function mayPreempt(pod: Pod, other: Pod): boolean {
  if (pod.spec.preemptionPolicy === "Never" || priorityOf(other) >= priorityOf(pod)) return false;
  return other.metadata.annotations?.[mirrorAnnotation] === undefined && faceOfPod(other) === undefined;
}

/** The nodes that outlive a loss, with their pods. Applies the scheduler's filters, volumes aside. */
export class FailoverFit {
  readonly #states = new Map<string, NodeState>();

  constructor(nodes: readonly Node[], podsOn: (node: string) => readonly Pod[], index: Pick<ObjectIndex, "get">) {
    for (const node of nodes) {
      const state = new NodeState(node, true, false, index);
      for (const pod of podsOn(state.name)) state.add(pod);
      this.#states.set(state.name, state);
    }
  }

  /** Why the pods would not fit on a node together, even after preemption. Empty if they would. */
  refusals(node: string, pods: readonly Pod[]): readonly string[] {
    const present = this.#states.get(node);
    if (present === undefined) return ["node(s) were not ready"];
    const state = present.withPods(present.pods.filter((other) => !pods.every((pod) => mayPreempt(pod, other))));
    const states = Array.from(this.#states.values(), (one) => (one === present ? state : one));
    for (const pod of pods) {
      const refusals = refusalsOf(pod, state, new Census(states));
      if (refusals.length > 0) return refusals;
      state.add(pod);
    }
    return [];
  }

  /** Puts the pods on the first of these nodes where they fit. False if there is none. */
  place(nodes: readonly string[], pods: readonly Pod[]): boolean {
    const node = nodes.find((one) => this.refusals(one, pods).length === 0);
    if (node !== undefined) for (const pod of pods) this.#states.get(node)?.add(pod);
    return node !== undefined;
  }
}
