/** What a pod with external volumes waits for before it is bound: provisioners, and the nodes that hold its volumes. */
import { uniqueVolumeName } from "../../contract/external-volume.ts";
import { imageWaitReason } from "../../contract/image-requests.ts";
import { selectedNodeAnnotation } from "../../contract/local-volume.ts";
import { primaryOf, volumeWaitAnnotation } from "../../contract/standby-volume.ts";
import { conditionOf } from "../../helpers/conditions.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { Plan } from "../controllers/plan.ts";
import { type ClusterView, standingOf } from "../engine/cluster-view.ts";
import { nominatedPods } from "../engine/lookups.ts";
import { externalUsesOf, isSingleWriter, podsUsing } from "../storage/external-uses.ts";
import { describeHold, holdersOf } from "../storage/fencing.ts";
import {
  attemptRetryMs,
  attemptsOf,
  awaitedProvisioner,
  externalClassOf,
  forProvisioner,
  selectedNodeOf,
  withAnnotations,
  withoutAttempts,
  withSelectedNode,
} from "../storage/provisioning.ts";
import type { NodeState } from "./node-state.ts";
import type { VolumeChoice } from "./volume-filters.ts";
import { bindVolume, isExclusive } from "./volumes.ts";

const awaitedReasons: ReadonlySet<string | undefined> = new Set(["WaitingForVolume", imageWaitReason, "ErrImagePull"]);

/** A node that has one of a pod's single-writer volumes, so that the pod can go nowhere else. */
export interface Hold {
  readonly node: string;
  readonly message: string;
  /** True if the pod cannot go there either. */
  readonly isBlocking: boolean;
}

export function holdsOn(view: ClusterView, pod: Pod, wallMs: number): readonly Hold[] {
  return externalUsesOf(view, pod).flatMap((use) => {
    if (!isSingleWriter(use.claim)) return [];
    const primary = primaryOf(use.volume);
    const wait = use.volume.metadata.annotations?.[volumeWaitAnnotation];
    if (primary !== undefined && wait !== undefined) return [{ node: primary, message: wait, isBlocking: true }];
    const holders = holdersOf(view, use);
    const placed = podsUsing(view, use.name).map(({ spec }) => spec.nodeName ?? "");
    return (holders.length > 0 ? holders : placed.slice(0, 1)).map((node) => ({
      node,
      message: describeHold(view, use, node),
      // After a forced deletion, only the unmount shows that the former pod has stopped.
      isBlocking: isExclusive(use.claim) || standingOf(view, node, wallMs) !== "alive",
    }));
  });
}

/** Binds the external volumes of a choice and asks for the missing ones. Returns what the pod waits for; undefined if there are none. */
export function requestVolumes({ existing, provisioned }: VolumeChoice, node: string, plan: Plan): string | undefined {
  let wait: string | undefined;
  for (const [claim, volume] of existing) {
    if (uniqueVolumeName(volume) === undefined) continue;
    bindVolume(claim, volume, plan);
    wait = `persistentvolumeclaim "${claim.metadata.name}" is not bound yet`;
  }
  for (const [claim, storageClass] of provisioned) {
    if (selectedNodeOf(claim) !== node)
      plan.put(withSelectedNode(forProvisioner(claim, storageClass), node, plan.moment.wallMs));
    wait = `persistentvolumeclaim "${claim.metadata.name}" ${awaitedProvisioner(storageClass)}`;
  }
  return wait;
}

/** For a pod that fits nowhere: gives up a selected node that was lost, and after a pause forgets which nodes a provisioner has refused. */
export function reopenSelection(view: ClusterView, claims: readonly PersistentVolumeClaim[], plan: Plan): void {
  const { wallMs } = plan.moment;
  for (const claim of claims.filter((one) => externalClassOf(view, one) !== undefined)) {
    const selected = selectedNodeOf(claim);
    const { nodes, retryAtMs } = attemptsOf(claim);
    if (selected === undefined) {
      if (nodes.length > 0 && plan.hasWaited(retryAtMs, attemptRetryMs)) plan.put(withoutAttempts(claim));
    } else if (["lost", "removed"].includes(standingOf(view, selected, wallMs)))
      plan.put(withAnnotations(claim, { [selectedNodeAnnotation]: undefined }));
  }
}

/** The nodes as they will be once the other pods that wait for new volumes or images are bound. Otherwise all pods of a set would select the same node. */
export function withAwaitedPods({ index }: ClusterView, states: readonly NodeState[], pod: Pod): readonly NodeState[] {
  const waiting = index
    .find(nominatedPods)
    .map(({ object }) => object)
    .filter(({ status }) => awaitedReasons.has(conditionOf(status?.conditions, "PodScheduled")?.reason));
  const byNode = Map.groupBy(waiting, ({ status }) => status?.nominatedNodeName);
  return states.map((state) => {
    const others = byNode
      .get(state.name)
      ?.filter(({ metadata: { uid } }) => uid !== pod.metadata.uid && !state.has(uid));
    return others?.length ? state.withPods([...state.pods, ...others]) : state;
  });
}
