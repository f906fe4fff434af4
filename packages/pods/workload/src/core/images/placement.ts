/** How images enter the choice of a pod's node. */
import { inheritedPins } from "../../contract/image-pins.ts";
import { isSingletonPod } from "../../contract/pod-marks.ts";
import { controllerOf } from "../../helpers/objects.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import { architectureOf, hasImage, missingImages, requestsFor } from "./availability.ts";

/** A cost is 0 or more, and lower is better. */
export interface ImageCosts {
  /** Once a replacement has failed to pull, nothing matters more than a node that needs no pull. */
  readonly afterFailure?: ((node: Node) => number) | undefined;
  /** The pulls for which a program would be down. */
  readonly pulls: (node: Node) => number;
}

const none = (): number => 0;

/** Images matter only for a pod whose predecessor is gone before it starts. Others spread as if all nodes had them. */
export function imageCostsFor(pod: Pod): ImageCosts {
  const pins = inheritedPins(pod);
  const pulls = (node: Node): number =>
    requestsFor(pod, pins, architectureOf(node)).filter((request) => !hasImage(node, request)).length;
  if (pins === undefined) {
    const stopsFirst = isSingletonPod(pod) && controllerOf(pod)?.kind === "ReplicaSet";
    return { pulls: stopsFirst ? pulls : none };
  }
  const { failedOn } = pins;
  return {
    afterFailure:
      failedOn && ((node) => Number(failedOn.includes(node.metadata.name) || missingImages(pod, node).length > 0)),
    pulls,
  };
}
