import { dockerOptionsAnnotation, dockerOptionsHandler } from "../../contract/docker-options.ts";
import { networkTaint } from "../../contract/network-fault.ts";
import { notReadyTaint } from "../../contract/node-problems.ts";
import { isBuiltInRuntime, runtimeOfPod } from "../../contract/pod-marks.ts";
import type { Node, Taint } from "../../types/core.ts";
import type { Pod, PodTemplateSpec } from "../../types/pod.ts";
import type { ObjectIndex } from "../engine/object-index.ts";

/** A runtime without the handler would ignore the annotation, and run the pod as another user or without some of its data. */
export function lacksDockerOptions({ metadata }: PodTemplateSpec, { status }: Node): boolean {
  if (metadata?.annotations?.[dockerOptionsAnnotation] === undefined) return false;
  return status?.runtimeHandlers?.some((one) => one?.name === dockerOptionsHandler) !== true;
}

/** True if a node has the runtime that a pod names. A RuntimeClass stands for a handler of the container runtime. */
export function hasRuntimeFor(pod: PodTemplateSpec, node: Node, index: Pick<ObjectIndex, "get">): boolean {
  if (lacksDockerOptions(pod, node)) return false;
  const { status } = node;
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

/** True if a taint of the node is about a broken runtime or pod network that the pod does not use. */
export function concernsOtherRuntime({ key, value }: Taint, pod: Pick<Pod, "spec">, { status }: Node): boolean {
  if (key === networkTaint.key && value === networkTaint.value)
    return pod.spec.hostNetwork === true || runtimeOfPod(pod) === "process";
  if (key !== notReadyTaint || !value) return false;
  const name = runtimeOfPod(pod);
  const isRuntime = isBuiltInRuntime(name) || status?.runtimeHandlers?.some((one) => one?.name === name) === true;
  return value !== (isRuntime ? name : "cri");
}
