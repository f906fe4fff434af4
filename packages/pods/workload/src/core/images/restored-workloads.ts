/** Makes the pods of a restored workload run its pins, and ends the pins that the user has left behind. */
import { imageContainers, inheritedPins, pinsOf, withPins } from "../../contract/image-pins.ts";
import {
  annotatedWithPins,
  asImagePins,
  isWorkloadKind,
  pinsFor,
  podTemplateOf,
  restartOf,
  type RestoredPin,
  restoredPinsOf,
  topOwnerOf,
} from "../../contract/restored-images.ts";
import { controllerOf } from "../../helpers/objects.ts";
import { isPodActive, isPodReady } from "../../helpers/pods.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { displacedPod } from "../controllers/displaced-pods.ts";
import { type Moment, Plan } from "../controllers/plan.ts";
import type { ClusterView } from "../engine/cluster-view.ts";

function podsOf({ index }: ClusterView, workload: KubernetesObject): readonly Pod[] {
  const children = Array.from(index.ownedBy(workload.metadata.uid ?? ""), ({ object }) => object).filter(
    (one) => isWorkloadKind(one) && controllerOf(one)?.uid === workload.metadata.uid,
  );
  return [workload, ...children].flatMap((owner) => index.controlledBy<Pod>(owner, "/Pod"));
}

/** A pod from before the restore gets the pins if it has no node yet or runs their bytes, and is replaced otherwise. */
function enforce(pod: Pod, all: readonly RestoredPin[], plan: Plan): void {
  const pins = pinsFor(pod, all);
  const inherited = inheritedPins(pod);
  const haveAll = (containers: Readonly<Record<string, { readonly digest: string }>> = {}): boolean =>
    pins.every(({ container, digest }) => containers[container]?.digest === digest);
  if (haveAll(inherited?.containers) && (pins.length === 0 || inherited?.isRestored)) return;
  if (!pod.spec.nodeName || haveAll(pinsOf(pod)?.containers)) {
    const restored = asImagePins(pins);
    const containers = { ...inherited?.containers, ...restored.containers };
    return plan.put(withPins(pod, { wasAsked: true, ...inherited, ...restored, containers }));
  }
  const next = displacedPod(pod, "a restore has chosen another version", plan.moment.wallMs, "ImageRestored");
  if (next === undefined) plan.drop(pod);
  else plan.put(next);
}

/**
 * True once the container works with another image, or after a rollout restart. Until then `kubectl rollout undo` brings the pin back. Later it must
 * not: the data may have been migrated.
 */
function isLeftBehind(pin: RestoredPin, workload: KubernetesObject, pods: readonly Pod[]): boolean {
  const template = podTemplateOf(workload);
  if (template === undefined || pods.some((pod) => isPodActive(pod) && pinsFor(pod, [pin]).length > 0)) return false;
  const imageIn = ({ spec }: Pick<Pod, "spec">): string | undefined =>
    imageContainers(spec).find(({ name }) => name === pin.container)?.image;
  if (imageIn(template) === pin.image && restartOf(template) === pin.restartedAt) return false;
  const works = (pod: Pod): boolean => (isPodActive(pod) && isPodReady(pod)) || pod.status?.phase === "Succeeded";
  return pods.some((pod) => works(pod) && imageIn(pod) === imageIn(template) && restartOf(pod) === restartOf(template));
}

export function reconcileRestoredImages(workload: KubernetesObject, view: ClusterView, moment: Moment): Plan {
  const plan = new Plan(moment);
  // A ReplicaSet has a copy of its Deployment's annotations, which counts for nothing.
  if (!isWorkloadKind(workload) || topOwnerOf(workload, view.index) !== workload) return plan;
  const pins = restoredPinsOf(workload);
  const pods = podsOf(view, workload);
  const kept = pins.filter((pin) => !isLeftBehind(pin, workload, pods));
  if (kept.length < pins.length) plan.put(annotatedWithPins(workload, kept));
  for (const pod of pods.filter(isPodActive)) if (!plan.isFull) enforce(pod, kept, plan);
  return plan;
}
