/** Pods that got a node before it was known to be unable to run them: while the registry was off, or from an earlier release. */
import { cannotPull } from "../../contract/image-pins.ts";
import { workerAnnotation } from "../../contract/pod-marks.ts";
import { controllerOf } from "../../helpers/objects.ts";
import { isPodActive, isPodReady } from "../../helpers/pods.ts";
import { timeOf } from "../../helpers/time.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import { displacedPod } from "../controllers/displaced-pods.ts";
import { movableNow } from "../controllers/nodes/mobility.ts";
import { type Moment, Plan } from "../controllers/plan.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { foreignImage } from "./platforms.ts";

const recheckMs = 5_000;
const maxFailedStartMs = 2_000;
/** The templates of these tell whether the owner has named the node. A bare pod or an operator's does not. */
const replacingKinds = new Set(["DaemonSet", "Job", "ReplicaSet", "ReplicationController", "StatefulSet"]);

export function isOfFace({ metadata }: Pod): boolean {
  return metadata.annotations?.[workerAnnotation] !== undefined;
}

/** An image without an index is pulled whatever it was built for, and its program then ends at once. */
function hasCrashed({ status }: Pod): boolean {
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return statuses.some(({ state, lastState }) => {
    const { exitCode, startedAt, finishedAt } = state?.terminated ?? lastState?.terminated ?? {};
    return Boolean(exitCode) && (timeOf(finishedAt) ?? 0) - (timeOf(startedAt) ?? Infinity) <= maxFailedStartMs;
  });
}

/** True for a pod whose node is asked whether it can run the images. A face binds its pods without asking. */
export function mayBeForeign(pod: Pod): boolean {
  if (!pod.spec.nodeName || isPodReady(pod)) return false;
  if (isOfFace(pod)) return pod.metadata.deletionTimestamp === undefined && pod.status?.phase !== "Succeeded";
  return isPodActive(pod) && replacingKinds.has(controllerOf(pod)?.kind ?? "") && (cannotPull(pod) || hasCrashed(pod));
}

/** Replaces a pod that its node cannot run, once it would fit on another. A DaemonSet then skips the node. */
export function reconcileForeignPod(pod: Pod, view: ClusterView, moment: Moment): Plan {
  const plan = new Plan(moment);
  const { nodeName: name = "" } = pod.spec;
  const node = view.index.usable<Node>({ kind: "Node", name });
  const image = node && mayBeForeign(pod) && !isOfFace(pod) ? foreignImage(pod, node, view.index) : undefined;
  if (image === undefined) return plan;
  const owner = view.index.withUid(controllerOf(pod)?.uid ?? "")?.object as { spec?: { template?: Pod } } | undefined;
  if (owner?.spec?.template?.spec.nodeName) return plan;
  plan.again(moment.wallMs + recheckMs);
  if (controllerOf(pod)?.kind !== "DaemonSet" && !movableNow(view, [pod], moment.wallMs).has(pod)) return plan;
  const reason = "WrongArchitecture";
  const message = `node ${name} cannot run the architecture of image "${image}", so the pod leaves it`;
  const next = displacedPod(pod, message, moment.wallMs, reason);
  if (next !== undefined && plan.attemptFor(pod, () => plan.put(next)))
    plan.event({ about: pod, type: "Warning", reason, message, component: "node-controller" });
  return plan;
}
