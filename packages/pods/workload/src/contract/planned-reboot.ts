/** What the controllers know of a planned reboot. */
import type { Node } from "../types/core.ts";
import type { Pod } from "../types/pod.ts";

/** On a Node, from before its apps move away until it is back. Its addresses leave it, and its data is waited for. */
export const rebootingAnnotation: string = "revoada.dev/rebooting";

/**
 * On a pod of a ReplicaSet, which then starts the replacement while the pod still runs. Whoever has set it deletes the pod. A value names the node
 * that the replacement should get.
 */
export const leavingAnnotation: string = "revoada.dev/leaving";

/** True while a Node has {@link rebootingAnnotation}. */
export function isRebooting(node: Node | undefined): boolean {
  return node?.metadata.annotations?.[rebootingAnnotation] !== undefined;
}

/** True while a pod has {@link leavingAnnotation}. */
export function isLeaving({ metadata }: Pod): boolean {
  return metadata.annotations?.[leavingAnnotation] !== undefined;
}
