import { endingsOf } from "../../contract/endings.ts";
import { withPins } from "../../contract/image-pins.ts";
import { isLeaving, leavingAnnotation } from "../../contract/planned-reboot.ts";
import { createdMs } from "../../helpers/objects.ts";
import { timeOf, timestamp } from "../../helpers/time.ts";
import { conditionOf, withCondition } from "../../helpers/conditions.ts";
import { isPodActive, isPodFinished, isPodReady } from "../../helpers/pods.ts";
import { hasLabels } from "../../helpers/selectors.ts";
import { isSame } from "../../helpers/canonical.ts";
import type { ReplicaSet, ReplicaSetStatus } from "../../types/apps.ts";
import type { Condition, LabelSelector } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { pinsAfter } from "../images/handover.ts";
import { compareCosts } from "../scheduler/scores.ts";
import { concernsEndings, policyOf, recordEndings, withPolicy } from "./ended-pods.ts";
import { podFromTemplate } from "./new-pod.ts";
import { claimOwned, isStray } from "./owned.ts";
import { Plan, type Moment } from "./plan.ts";
import { PodCounts } from "./pod-counts.ts";

const component = "replicaset-controller";
const deletionCost = "controller.kubernetes.io/pod-deletion-cost";

/** The most pods created or deleted in one pass, to keep transactions small. */
const maxBurst = 50;

/** A template that always exceeds its storage limit, or names a node whose port is taken, would otherwise leave thousands of pods a day. */
const keptEvictedPods = 5;

const phaseWorth: Readonly<Record<string, number>> = { Pending: 0, Unknown: 1 };

/** A sort key: pods with lexicographically lower values are deleted first. */
function worthOf(pod: Pod, podsOnNode: ReadonlyMap<string, number>): readonly number[] {
  const { status, spec, metadata } = pod;
  const restarts = Math.max(0, ...(status?.containerStatuses ?? []).map(({ restartCount }) => restartCount));
  const readySinceMs = timeOf(conditionOf(status?.conditions, "Ready")?.lastTransitionTime) ?? 0;
  return [
    spec.nodeName === undefined ? 0 : 1,
    phaseWorth[status?.phase ?? "Pending"] ?? 2,
    isPodReady(pod) ? 1 : 0,
    Number(metadata.annotations?.[deletionCost] ?? 0) || 0,
    -(podsOnNode.get(spec.nodeName ?? "") ?? 0),
    isPodReady(pod) ? -readySinceMs : 0,
    -restarts,
    -(timeOf(metadata.creationTimestamp) ?? 0),
  ];
}

/** Selects `count` pods for a scale-down. */
function podsToDelete(pods: readonly Pod[], count: number): readonly Pod[] {
  if (count >= pods.length) return pods;
  const podsOnNode = new Map<string, number>();
  for (const { spec } of pods) podsOnNode.set(spec.nodeName ?? "", (podsOnNode.get(spec.nodeName ?? "") ?? 0) + 1);
  return pods
    .map((pod) => ({ pod, worth: worthOf(pod, podsOnNode) }))
    .toSorted((one, other) => compareCosts(one.worth, other.worth))
    .slice(0, count)
    .map(({ pod }) => pod);
}

function isEvicted(pod: Pod): boolean {
  return ["Evicted", "NodePorts"].includes(pod.status?.reason ?? "") && isPodFinished(pod);
}

function deleteOldEvictedPods(owner: ReplicaSet, pods: readonly Pod[], plan: Plan): void {
  const evicted = pods.filter(isEvicted);
  for (const pod of evicted.toSorted((one, other) => createdMs(other) - createdMs(one)).slice(keptEvictedPods))
    if (!plan.isFull) plan.tryRemove(pod, owner);
}

/** Makes a new pod run the images of one that it is to replace, on the node that was asked for. */
function asSuccessor(pod: Pod, leaving: Pod | undefined, moment: Moment): Pod {
  if (leaving === undefined) return pod;
  const nominatedNodeName = leaving.metadata.annotations?.[leavingAnnotation];
  const placed = nominatedNodeName ? { ...pod, status: { ...pod.status, nominatedNodeName } } : pod;
  return withPins(placed, pinsAfter(leaving, moment));
}

/** Sets the `ReplicaFailure` condition, or removes it if there is no `message`. */
export function withReplicaFailure(
  conditions: readonly Condition[] | undefined,
  message: string | undefined,
  now: string,
  reason = "FailedCreate",
): readonly Condition[] {
  if (message === undefined) return (conditions ?? []).filter(({ type }) => type !== "ReplicaFailure");
  return withCondition(conditions, { type: "ReplicaFailure", status: "True", reason, message }, now);
}

/** A ReplicationController differs from a ReplicaSet only in its selector, which is a plain map of labels. */
export function selectorOf({ kind, spec }: ReplicaSet): LabelSelector | undefined {
  if (kind === "ReplicaSet") return spec.selector;
  const matchLabels = (spec.selector as Record<string, string> | undefined) ?? spec.template?.metadata?.labels;
  return matchLabels === undefined ? undefined : { matchLabels };
}

export type ReplicaCounts = PodCounts<
  "active" | "ready" | "fullyLabeled" | "deleted" | "terminating" | "evicted" | "stray" | "ending" | "leaving"
>;

/** The counts of no pods. They depend on the selector, the template's labels, `minReadySeconds` and the restart policy. */
export function replicaCounts(replicaSet: ReplicaSet): ReplicaCounts {
  const { minReadySeconds, template } = replicaSet.spec;
  const selector = selectorOf(replicaSet);
  const policy = policyOf(replicaSet);
  return new PodCounts((pod) => {
    const active = isPodActive(pod);
    const deleted = pod.metadata.deletionTimestamp !== undefined;
    return {
      active,
      deleted,
      ready: active && isPodReady(pod),
      fullyLabeled: active && hasLabels(pod.metadata.labels, template?.metadata?.labels ?? {}),
      terminating: deleted && !isPodFinished(pod),
      evicted: isEvicted(pod),
      stray: isStray(pod, selector),
      ending: concernsEndings(pod, policy),
      leaving: active && isLeaving(pod),
    };
  }, minReadySeconds);
}

export interface ReplicaSetView {
  readonly replicaSet: ReplicaSet;
  /** Of the pods that it controls. */
  readonly counts: ReplicaCounts;
  /** Lists those pods. */
  readonly pods: () => readonly Pod[];
  /** The unowned pods that it selects. */
  readonly orphans: readonly Pod[];
}

function statusOf(replicaSet: ReplicaSet, counts: ReplicaCounts, plan: Plan): ReplicaSetStatus {
  const { wallMs } = plan.moment;
  const reason = plan.createFailure === undefined ? "FailedDelete" : "FailedCreate";
  const conditions = withReplicaFailure(
    replicaSet.status?.conditions,
    plan.createFailure ?? plan.attemptFailure,
    timestamp(wallMs),
    reason,
  );
  const generation = replicaSet.metadata.generation ?? replicaSet.status?.observedGeneration;
  return {
    replicas: counts.of("active"),
    fullyLabeledReplicas: counts.of("fullyLabeled"),
    readyReplicas: counts.of("ready"),
    availableReplicas: counts.available(plan),
    ...(replicaSet.kind === "ReplicaSet" ? { terminatingReplicas: counts.of("terminating") } : {}),
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    ...(conditions.length === 0 ? {} : { conditions }),
  };
}

/** Maintains the replica count. Reads its pods only to release or delete some. */
export function reconcileReplicaSet(view: ReplicaSetView, moment: Moment): Plan {
  const { replicaSet } = view;
  const plan = new Plan(moment);
  const selector = selectorOf(replicaSet);
  const kept = view.counts.of("stray") > 0 ? claimOwned(replicaSet, selector, view.pods(), plan) : undefined;
  const adopted = claimOwned(replicaSet, selector, view.orphans, plan);
  const owned = (): readonly Pod[] => [...(kept ?? view.pods()), ...adopted];
  const counts = kept === undefined ? view.counts.with(adopted) : replicaCounts(replicaSet).with(owned());
  const active = counts.of("active");
  const recorded = recordEndings(replicaSet, counts.of("ending") > 0 ? owned() : [], plan);
  const { template } = replicaSet.spec;
  const wanted = (replicaSet.spec.replicas ?? 1) - endingsOf(recorded).length;
  const leaving = counts.of("leaving") > 0 ? owned().filter((pod) => isPodActive(pod) && isLeaving(pod)) : [];
  const replicas = wanted + Math.min(leaving.length, Math.max(0, wanted));
  const created: Pod[] = [];
  const deleted = new Set<Pod>();
  if (replicaSet.metadata.deletionTimestamp === undefined && template !== undefined) {
    for (let count = Math.min(maxBurst, replicas - active); count > 0 && !plan.isFull; count -= 1) {
      const fresh = podFromTemplate(withPolicy(template, replicaSet), replicaSet, moment);
      const pod = plan.createPod(asSuccessor(fresh, leaving[count - 1], moment), replicaSet, component);
      if (pod === undefined) break;
      created.push(pod);
    }
    const surplus = Math.min(maxBurst, active - replicas);
    for (const pod of surplus > 0 ? podsToDelete(owned().filter(isPodActive), surplus) : []) {
      if (plan.isFull) break;
      if (plan.tryRemove(pod, replicaSet)) deleted.add(pod);
    }
  }
  if (counts.of("evicted") > keptEvictedPods) deleteOldEvictedPods(replicaSet, owned(), plan);
  const tell = (reason: string, message: string): void =>
    plan.event({ about: replicaSet, type: "Normal", reason, message, component });
  for (const pod of created) tell("SuccessfulCreate", `Created pod: ${pod.metadata.name}`);
  for (const pod of deleted) tell("SuccessfulDelete", `Deleted pod: ${pod.metadata.name}`);
  for (const pod of deleted) counts.replace(pod, undefined);
  const status = statusOf(replicaSet, counts.with(created), plan);
  if (recorded !== replicaSet || !isSame(status, replicaSet.status)) plan.put({ ...recorded, status } as ReplicaSet);
  return plan;
}
