/** The tasks about images that a change triggers. */
import { imageHoldKind } from "../../contract/image-hold.ts";
import { handoverKind, pinsOf } from "../../contract/image-pins.ts";
import { imagesPulledCondition, takesImageRequests } from "../../contract/image-requests.ts";
import { restoredImagesAnnotation } from "../../contract/restored-images.ts";
import { isSame } from "../../helpers/canonical.ts";
import { conditionOf } from "../../helpers/conditions.ts";
import { controllerOf } from "../../helpers/objects.ts";
import { isPodActive } from "../../helpers/pods.ts";
import type { Deployment } from "../../types/apps.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { handoversByOwner, podsByNode, pullingDeployments } from "../engine/lookups.ts";
import { type IndexChange, type Indexed, kindKey, usable } from "../engine/object-index.ts";
import type { Task } from "../engine/tasks.ts";
import { mayBeForeign } from "./foreign-pods.ts";
import { handoverRef, mayInherit, passesOnPins } from "./handover.ts";
import { hasMixedArchitectures, refusedRequests } from "./platforms.ts";
import { isUnpulled } from "./unpulled-pods.ts";

const copying: Task = { controller: "image-copies", ref: { kind: "Node", name: "all" } };

function handoverTasks({ index }: ClusterView, owner: string | undefined): readonly Task[] {
  return owner ? index.find(handoversByOwner, owner).map(({ ref }) => ({ controller: "image-handover", ref })) : [];
}

/** All that the copies of a pod's images depend on. */
function copiedPart(pod: Pod | undefined): object | undefined {
  const pins = pod !== undefined && isPodActive(pod) ? pinsOf(pod) : undefined;
  return pins && [pins.containers, pod?.spec.nodeName, pod?.status?.phase];
}

/** All that the checks of a pod's platform depend on. */
function checkedPart(pod: Pod | undefined): object | undefined {
  return pod && [pod.metadata.uid, pod.status?.nominatedNodeName, pod.status?.phase, mayBeForeign(pod)];
}

function platformTasks({ before, after }: IndexChange, { index }: ClusterView): readonly Task[] {
  const { ref } = after ?? before;
  const kind = kindKey(ref);
  if (!["/Pod", "/Node", "apps/DaemonSet"].includes(kind) || !hasMixedArchitectures(index)) return [];
  if (kind === "apps/DaemonSet") return isSame(before?.object.metadata, after?.object.metadata) ? [] : [copying];
  const moving = (pods: readonly Indexed<Pod>[]): readonly Task[] =>
    pods.filter(({ object }) => mayBeForeign(object)).map((pod) => ({ controller: "foreign-pod", ref: pod.ref }));
  if (kind === "/Node") {
    const refuses = usable<Node>([after]).some(({ object }) => refusedRequests(object).length > 0);
    return refuses ? moving(index.find(podsByNode, ref.name)) : [];
  }
  const [former, next] = [before, after].map((item) => checkedPart(usable<Pod>([item])[0]?.object));
  return [...(isSame(former, next) ? [] : [copying]), ...moving(usable<Pod>([after]))];
}

function podTasks({ before, after }: IndexChange, view: ClusterView): readonly Task[] {
  const former = usable<Pod>([before])[0]?.object;
  const next = after?.object as Pod | undefined;
  const tasks = isSame(copiedPart(former), copiedPart(next)) ? [] : [copying];
  if (after === undefined || next === undefined) return tasks;
  const isNew = former?.metadata.uid !== next.metadata.uid;
  if (passesOnPins(view, next) && pinsOf(next) !== undefined) {
    const task = { ref: handoverRef(next), subject: next };
    if (former !== undefined && !isNew && isPodActive(former)) tasks.push({ ...task, controller: "disrupted-pod" });
    // An evicted pod stays for days, long after its replacement.
    else if (isNew && next.metadata.deletionTimestamp !== undefined)
      tasks.push({ ...task, controller: "found-disrupted-pod" });
  }
  if (isNew && mayInherit(next)) tasks.push(...handoverTasks(view, controllerOf(next)?.uid));
  if (isUnpulled(next)) tasks.push({ controller: "unpulled-pod", ref: after.ref });
  return tasks;
}

function kindTasks(change: IndexChange, view: ClusterView): readonly Task[] {
  const { before, after } = change;
  const { ref, object } = after ?? before;
  switch (kindKey(ref)) {
    case "/Pod":
      return podTasks(change, view);
    case "/Node":
    case "/ServiceAccount": {
      const updates = view.index.find(pullingDeployments).map((one) => ({ controller: "deployment", ref: one.ref }));
      return updates.length > 0 || takesImageRequests(object) ? [copying, ...updates] : [];
    }
    case "/PersistentVolume":
    case kindKey(imageHoldKind):
      return [copying];
    case "apps/Deployment": {
      const versions = usable<Deployment>([before, after]);
      return versions.some((one) => conditionOf(one.object.status?.conditions, imagesPulledCondition)) ? [copying] : [];
    }
    case "apps/ReplicaSet":
    case "apps/StatefulSet":
      return handoverTasks(view, object.metadata.uid);
    case kindKey(handoverKind):
      return after === undefined ? [] : [{ controller: "image-handover", ref }];
    default:
      return [];
  }
}

export function imageTasks(change: IndexChange, view: ClusterView): readonly Task[] {
  const { after } = change;
  const tasks = [...kindTasks(change, view), ...platformTasks(change, view)];
  const isRestored = after?.object.metadata.annotations?.[restoredImagesAnnotation] !== undefined;
  return isRestored ? [...tasks, { controller: "restored-images", ref: after.ref }] : tasks;
}
