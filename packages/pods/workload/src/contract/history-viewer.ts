/** Pods that show a point of a history instead of the live files. */
import type { Pod } from "../types/pod.ts";
import { historyPointAnnotation } from "./app-history.ts";

/** Among the `runtimeHandlers` of every Node that runs pods. Only the controllers of 0.6.0 read it. */
export const historyPointHandler: string = "history-point";

/** Has the number of the point in the containers of such a pod. It proves that their node has applied the annotation. */
export const historyPointVariable: string = "REVOADA_HISTORY_POINT";

/** The annotation, which may be invalid. */
export function askedPointOf({ metadata }: Pick<Pod, "metadata">): string | undefined {
  return metadata.annotations?.[historyPointAnnotation];
}

/** True if the pod asks for a point, and can write to none of its claims. It neither holds a volume on its node nor draws one there. */
export function isViewer(pod: Pod): boolean {
  if (askedPointOf(pod) === undefined) return false;
  return (pod.spec.volumes ?? []).every(
    ({ persistentVolumeClaim: claim, ephemeral }) =>
      ephemeral === undefined && (claim === undefined || claim.readOnly === true),
  );
}
