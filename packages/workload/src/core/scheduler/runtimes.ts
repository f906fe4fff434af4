import { isBuiltInRuntime, runtimeOfPod } from "../../contract/pod-marks.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import type { ObjectIndex } from "../engine/object-index.ts";

/** True if a node has the runtime that a pod names. A RuntimeClass stands for a handler of the container runtime. */
export function hasRuntimeFor(pod: Pick<Pod, "spec">, { status }: Node, index: Pick<ObjectIndex, "get">): boolean {
  // The status of a Node that was applied without the Kubernetes API is not validated.
  const has = (runtime: string): boolean => status?.runtimeHandlers?.some((one) => one?.name === runtime) === true;
  const name = runtimeOfPod(pod);
  if (has(name)) return true;
  return (
    !isBuiltInRuntime(name) &&
    has("cri") &&
    index.get({ group: "node.k8s.io", kind: "RuntimeClass", name }) !== undefined
  );
}
