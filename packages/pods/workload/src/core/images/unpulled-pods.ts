import { cannotPull, inheritedPins } from "../../contract/image-pins.ts";
import { takesImageRequests } from "../../contract/image-requests.ts";
import { workerAnnotation } from "../../contract/pod-marks.ts";
import { isPodActive } from "../../helpers/pods.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import { displacedPod } from "../controllers/displaced-pods.ts";
import { movableNow } from "../controllers/nodes/mobility.ts";
import { type Moment, Plan } from "../controllers/plan.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { missingImages } from "./availability.ts";

const recheckMs = 5_000;

/** True for a replacement that waits for an image. */
export function isUnpulled(pod: Pod): boolean {
  const isOfFace = pod.metadata.annotations?.[workerAnnotation] !== undefined;
  return cannotPull(pod) && isPodActive(pod) && !isOfFace && inheritedPins(pod) !== undefined;
}

/** Replaces a replacement that cannot pull, once it would fit on a node that has its images. It leaves each node at most once. */
export function reconcileUnpulledPod(pod: Pod, view: ClusterView, moment: Moment): Plan {
  const plan = new Plan(moment);
  const failedOn = inheritedPins(pod)?.failedOn ?? [];
  const { nodeName = "" } = pod.spec;
  if (!isUnpulled(pod) || failedOn.includes(nodeName)) return plan;
  plan.again(moment.wallMs + recheckMs);
  const hasImages = (node: Node): boolean =>
    takesImageRequests(node) && !failedOn.includes(node.metadata.name) && missingImages(pod, node).length === 0;
  if (!movableNow(view, [pod], moment.wallMs, hasImages).has(pod)) return plan;
  const reason = "ImageOnOtherNode";
  const message = `node ${nodeName} cannot pull an image that another node has, so the pod is replaced there`;
  const next = displacedPod(pod, message, moment.wallMs, reason);
  if (next !== undefined && plan.attemptFor(pod, () => plan.put(next)))
    plan.event({ about: pod, type: "Warning", reason, message, component: "node-controller" });
  return plan;
}
