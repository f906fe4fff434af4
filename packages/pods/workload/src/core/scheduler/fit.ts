import { isPodFinished } from "../../helpers/pods.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import type { ObjectIndex } from "../engine/object-index.ts";
import { Census } from "./census.ts";
import { refusalsOf } from "./filters.ts";
import { NodeState } from "./node-state.ts";

/** Why the scheduler would refuse a node to the replacements of `pods`, volumes aside. `others` are all remaining pods. */
export function whyNotOn(
  target: string,
  pods: readonly Pod[],
  cluster: {
    readonly nodes: readonly Node[];
    readonly others: readonly Pod[];
    readonly index: Pick<ObjectIndex, "get">;
  },
): string | undefined {
  const states = new Map(
    cluster.nodes.map((node) => [node.metadata.name, new NodeState(node, true, false, cluster.index)]),
  );
  for (const pod of cluster.others) if (!isPodFinished(pod)) states.get(pod.spec.nodeName ?? "")?.add(pod);
  const state = states.get(target);
  if (!state?.node.status?.runtimeHandlers?.length) return `node ${target} runs no pods`;
  for (const pod of pods) {
    const placed = { ...pod, spec: { ...pod.spec, nodeName: target } };
    const refusals = refusalsOf(placed, state, new Census([...states.values()]));
    if (refusals.length > 0) return `pod ${pod.metadata.name} could not run on node ${target}: ${refusals.join(", ")}`;
    state.add(placed);
  }
  return undefined;
}
