/** What moves write on Nodes and Pods. Each mark names itself, so that any node can take it back. */
import { updateObject } from "@revoada/fabric/objects";
import {
  isLeaving,
  leavingAnnotation,
  type Node,
  rebootingAnnotation,
  refOf,
  valueOf,
} from "@revoada/workload/internal/objects";
import { type KubernetesObject, objectOf, type Pod } from "@revoada/workload/objects";
import type { Step } from "./step.ts";

/** Marks a cordon that a reboot has set, so that only ours is removed. */
const cordonAnnotation = "revoada.dev/cordoned-for-reboot";

/** Resolves once the step sees the change. Leaves an object alone that was deleted, or replaced by another of its name. */
export async function change<Type extends KubernetesObject>(
  { objects, state, signal }: Step,
  object: Type,
  edit: (current: Type) => Type | "delete" | "keep",
): Promise<void> {
  const write: Parameters<typeof updateObject>[2] = (stored) => {
    const current = stored && objectOf<Type>(stored);
    const next = current !== undefined && current.metadata.uid === object.metadata.uid ? edit(current) : "keep";
    return typeof next === "string" ? next : valueOf(next);
  };
  await state.informer.synced(await updateObject(objects, refOf(object), write, { signal }));
}

/** Undefined removes the annotation. */
function annotated<Type extends KubernetesObject>(object: Type, key: string, value: string | undefined): Type {
  const { [key]: _, ...others } = object.metadata.annotations ?? {};
  const annotations = value === undefined ? others : { ...others, [key]: value };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

function cordoned(node: Node): Node {
  if (node.spec?.unschedulable === true) return node;
  return { ...annotated(node, cordonAnnotation, "true"), spec: { ...node.spec, unschedulable: true } };
}

function unmarked(node: Node): Node | "keep" {
  const { [cordonAnnotation]: ours, [rebootingAnnotation]: rebooting } = node.metadata.annotations ?? {};
  if (ours === undefined) return rebooting === undefined ? "keep" : annotated(node, rebootingAnnotation, undefined);
  const { unschedulable: _, ...spec } = node.spec ?? {};
  return { ...annotated(annotated(node, rebootingAnnotation, undefined), cordonAnnotation, undefined), spec };
}

/** Keeps new pods off a node. The formation's cordon would also keep the node from getting its vote back. */
export async function cordon(step: Step, name: string, { isRebooting }: { isRebooting: boolean }): Promise<void> {
  const node = step.state.node(name);
  if (node === undefined) return;
  await change(step, node, (now) => annotated(cordoned(now), rebootingAnnotation, isRebooting ? "true" : undefined));
}

/** Has the pod's ReplicaSet start its replacement, on `target` if that is not empty. Undefined takes that back. */
export function markLeaving(step: Step, pod: Pod, target: string | undefined): Promise<void> {
  return change(step, pod, (now) => annotated(now, leavingAnnotation, target));
}

/** Takes back all marks, also those of a node that is down: a leader may have died with its own cordon set. */
export async function unmark(step: Step): Promise<void> {
  const { state } = step;
  for (const pod of state.activePods().filter(isLeaving)) await markLeaving(step, pod, undefined);
  for (const node of state.all<Node>("Node")) if (unmarked(node) !== "keep") await change(step, node, unmarked);
}
