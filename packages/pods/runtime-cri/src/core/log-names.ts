/** The names that kubelet gives to logs. Collectors parse them to find the pod. */
import type { RunPod } from "@revoada/fabric";

export type LoggedPod = Pick<RunPod, "id" | "namespace" | "name">;

const maxFileNameLength = 255;

/** A static pod is known by its hash, which its mirror pod has as an annotation. */
export function podLogName({ id, namespace, name }: LoggedPod): string {
  return fileName(`${namespace}_`, name, `_${id.replace(/^static-/, "")}`);
}

export function containerLogName({ namespace, name }: LoggedPod, container: string, containerId: string): string {
  return fileName("", name, `_${namespace}_${container}-${containerId}.log`);
}

/** Only the pod's name is shortened, because the ids make the result unique. */
function fileName(before: string, podName: string, after: string): string {
  const room = Math.max(1, maxFileNameLength - before.length - after.length);
  return (before + podName.slice(0, room) + after).replaceAll(/[^\w.-]/g, "-");
}
