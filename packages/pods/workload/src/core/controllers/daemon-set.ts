import { isSame } from "../../helpers/canonical.ts";
import { resolveIntOrPercent } from "../../helpers/int-or-string.ts";
import { createdMs } from "../../helpers/objects.ts";
import { availableFromMs, isPodActive, isPodFinished, isPodReady } from "../../helpers/pods.ts";
import type { ControllerRevision, DaemonSet, DaemonSetStatus } from "../../types/apps.ts";
import type { Node } from "../../types/core.ts";
import type { Pod, PodSpec, Toleration } from "../../types/pod.ts";
import { isNodeSelected, tolerates } from "../scheduler/filters.ts";
import { concernsOtherRuntime } from "../scheduler/runtimes.ts";
import { podFromTemplate } from "./new-pod.ts";
import { claimOwned } from "./owned.ts";
import { Plan, type Moment } from "./plan.ts";
import { markOf, revisionHistory, revisionLabel, trimHistory } from "./revisions.ts";

const component = "daemonset-controller";

/** Pods of a DaemonSet stay on a node whatever its state. */
const ownTolerations: readonly Toleration[] = [
  { key: "node.kubernetes.io/not-ready", operator: "Exists", effect: "NoExecute" },
  { key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute" },
  { key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoSchedule" },
  { key: "node.kubernetes.io/disk-pressure", operator: "Exists", effect: "NoSchedule" },
  { key: "node.kubernetes.io/memory-pressure", operator: "Exists", effect: "NoSchedule" },
  { key: "node.kubernetes.io/pid-pressure", operator: "Exists", effect: "NoSchedule" },
  { key: "node.kubernetes.io/unschedulable", operator: "Exists", effect: "NoSchedule" },
];

/** Network plugins keep pods away with this taint until their own pod, which needs no pod network, has run. */
const hostNetworkToleration: Toleration = {
  key: "node.kubernetes.io/network-unavailable",
  operator: "Exists",
  effect: "NoSchedule",
};

function tolerationsOf({ tolerations = [], hostNetwork }: PodSpec): readonly Toleration[] {
  return [...tolerations, ...ownTolerations, ...(hostNetwork === true ? [hostNetworkToleration] : [])];
}

export interface DaemonSetView {
  readonly set: DaemonSet;
  readonly nodes: readonly Node[];
  /** Its own pods and the unowned pods of its namespace. */
  readonly pods: readonly Pod[];
  readonly revisions: readonly ControllerRevision[];
  /** True if a StatefulSet has the same name. With equal templates, the two would keep overwriting one revision. */
  readonly sharesName: boolean;
  /** True if a node has the runtime that the set's pods need. */
  readonly hasRuntime: (node: Node) => boolean;
  /** An image of the set whose architecture a node cannot run. */
  readonly foreignImageOn: (node: Node) => string | undefined;
}

/** The node that a pod is bound or pinned to. */
function nodeOf({ spec }: Pod): string | undefined {
  const required = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const field = required?.nodeSelectorTerms[0]?.matchFields?.find(({ key }) => key === "metadata.name");
  return spec.nodeName || field?.values?.[0];
}

function specFor(set: DaemonSet, node: string): PodSpec {
  const { spec } = set.spec.template;
  const { nodeAffinity, ...affinity } = spec.affinity ?? {};
  const terms = nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}];
  const matchFields = [{ key: "metadata.name", operator: "In" as const, values: [node] }];
  return {
    ...spec,
    affinity: {
      ...affinity,
      nodeAffinity: {
        ...nodeAffinity,
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: terms.map((term) => ({ ...term, matchFields })),
        },
      },
    },
    tolerations: tolerationsOf(spec),
  };
}

/** A `NoSchedule` taint keeps a new pod away but does not remove an existing one. */
function isWanted({ spec }: DaemonSet, node: Node, hasPod: boolean): boolean {
  const effects = hasPod ? ["NoExecute"] : ["NoExecute", "NoSchedule"];
  const { template } = spec;
  const tolerations = tolerationsOf(template.spec);
  return (
    (template.spec.nodeName || node.metadata.name) === node.metadata.name &&
    isNodeSelected(template.spec, node) &&
    (node.spec?.taints ?? []).every(
      (taint) =>
        !effects.includes(taint.effect) || tolerates(tolerations, taint) || concernsOtherRuntime(taint, template, node),
    )
  );
}

/** One pod per node, or two during a surge. */
type PodsByNode = ReadonlyMap<string, readonly Pod[]>;

function isAvailable(pod: Pod, set: DaemonSet, plan: Plan): boolean {
  const { minReadySeconds = 0 } = set.spec;
  return isPodActive(pod) && plan.hasWaited(availableFromMs(pod, minReadySeconds), minReadySeconds * 1000);
}

/** The next step of a rolling update: pods to delete, and nodes that get a surge pod. */
function nextOfUpdate(
  set: DaemonSet,
  wanted: PodsByNode,
  hash: string,
  plan: Plan,
): { readonly removed: readonly Pod[]; readonly surged: readonly string[] } {
  const { updateStrategy = {} } = set.spec;
  if (updateStrategy.type === "OnDelete") return { removed: [], surged: [] };
  const { maxSurge = 0, maxUnavailable = 1 } = updateStrategy.rollingUpdate ?? {};
  const surge = resolveIntOrPercent(maxSurge, wanted.size, "up") ?? 0;
  const isOld = (pod: Pod): boolean => pod.metadata.labels?.[revisionLabel] !== hash;
  const nodes = [...wanted].map(([node, pods]) => ({
    node,
    old: pods.filter((pod) => isOld(pod) && isPodActive(pod)),
    current: pods.filter((pod) => !isOld(pod)),
  }));
  if (surge > 0) {
    const replaced = nodes.filter(({ current }) => current.some((pod) => isAvailable(pod, set, plan)));
    const underWay = nodes.filter(({ old, current }) => old.length > 0 && current.length > 0).length;
    const next = nodes.filter(({ old, current }) => old.length > 0 && current.length === 0);
    const isUp = (pod: Pod): boolean => isAvailable(pod, set, plan);
    const up = next.filter(({ old }) => old.some(isUp));
    const down = next.filter(({ old }) => !old.some(isUp));
    // An old pod that is not ready, such as that of a failed update, must not pile up beside its successors.
    const broken = nodes.flatMap(({ old }) => old.filter((pod) => !isPodReady(pod)));
    return {
      removed: [...new Set([...replaced.flatMap(({ old }) => old), ...broken])],
      surged: [...down, ...up.slice(0, Math.max(0, surge - underWay))].map(({ node }) => node),
    };
  }
  const isServed = (pods: readonly Pod[]): boolean => pods.some((pod) => isAvailable(pod, set, plan));
  const missing = [...wanted.values()].filter((pods) => !isServed(pods)).length;
  const room = Math.max(1, resolveIntOrPercent(maxUnavailable, wanted.size, "up") ?? 1) - missing;
  const idle = nodes.flatMap(({ old }) => old.filter((pod) => !isAvailable(pod, set, plan)));
  const serving = nodes.flatMap(({ old }) => old.filter((pod) => isAvailable(pod, set, plan)));
  return { removed: [...idle, ...serving.slice(0, Math.max(0, room))], surged: [] };
}

/** All but the oldest of a node's pods of each revision. They come from adoption. */
function duplicatesAmong(pods: readonly Pod[]): readonly Pod[] {
  const oldestFirst = pods.filter(isPodActive).toSorted((one, other) => createdMs(one) - createdMs(other));
  const byRevision = Map.groupBy(oldestFirst, ({ metadata }) => metadata.labels?.[revisionLabel]);
  return [...byRevision.values()].flatMap((same) => same.slice(1));
}

function statusOf(set: DaemonSet, wanted: PodsByNode, misplaced: number, hash: string, plan: Plan): DaemonSetStatus {
  const active = [...wanted.values()].map((pods) => pods.filter(isPodActive));
  const count = (isCounted: (pod: Pod) => boolean): number => active.filter((pods) => pods.some(isCounted)).length;
  const isUpdated = (pod: Pod): boolean => pod.metadata.labels?.[revisionLabel] === hash;
  const numberAvailable = count((pod) => isAvailable(pod, set, plan));
  const generation = set.metadata.generation ?? set.status?.observedGeneration;
  return {
    currentNumberScheduled: count(() => true),
    desiredNumberScheduled: wanted.size,
    numberMisscheduled: misplaced,
    numberReady: count(isPodReady),
    // During a surge the old pod is the available one, so the rollout would look finished while the new one still starts.
    updatedNumberScheduled: active.filter((pods) => pods.length > 0 && pods.every(isUpdated)).length,
    numberAvailable,
    numberUnavailable: wanted.size - numberAvailable,
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    ...(set.status?.conditions === undefined ? {} : { conditions: set.status.conditions }),
  };
}

/** Explains why a pod that was made for a node goes again, and none follows. */
function reportSkipped({ set, nodes, foreignImageOn }: DaemonSetView, pod: Pod, plan: Plan): void {
  const node = nodes.find(({ metadata }) => metadata.name === nodeOf(pod));
  const image = node && foreignImageOn(node);
  if (image === undefined) return;
  const message = `node ${nodeOf(pod)} is skipped: it cannot run the architecture of image "${image}"`;
  plan.event({ about: set, type: "Warning", reason: "WrongArchitecture", message, component });
}

/** Keeps one pod on every eligible node. */
export function reconcileDaemonSet(view: DaemonSetView, moment: Moment): Plan {
  const plan = new Plan(moment);
  const { set, nodes, revisions } = view;
  const history = revisionHistory(set, revisions, plan, set.metadata.name + (view.sharesName ? "-daemon" : ""));
  const hash = markOf(set, history.current);
  const owned = claimOwned(set, set.spec.selector, view.pods, plan);
  const occupied = new Set(owned.map(({ spec }) => spec.nodeName));
  const wantedNodes = new Set(
    nodes
      .filter((node) => view.hasRuntime(node) && isWanted(set, node, occupied.has(node.metadata.name)))
      .filter((node) => view.foreignImageOn(node) === undefined)
      .map(({ metadata }) => metadata.name),
  );
  const wanted = new Map([...wantedNodes].map((name): [string, Pod[]] => [name, []]));
  const misplaced: Pod[] = [];
  for (const pod of owned) {
    const pods = wanted.get(nodeOf(pod) ?? "");
    if (pods === undefined) misplaced.push(pod);
    // A finished pod is recreated.
    else if (isPodFinished(pod)) plan.tryRemove(pod, set);
    else pods.push(pod);
  }
  if (set.metadata.deletionTimestamp === undefined) {
    const tell = (reason: string, message: string): void =>
      plan.event({ about: set, type: "Normal", reason, message, component });
    const { removed, surged } = nextOfUpdate(set, wanted, hash, plan);
    for (const pod of new Set([...misplaced, ...removed, ...wanted.values().flatMap(duplicatesAmong)])) {
      if (plan.isFull) break;
      if (pod.metadata.deletionTimestamp !== undefined) continue;
      if (!plan.tryRemove(pod, set)) continue;
      tell("SuccessfulDelete", `Deleted pod: ${pod.metadata.name}`);
      reportSkipped(view, pod, plan);
    }
    const empty = [...wanted].filter(([, pods]) => pods.length === 0).map(([node]) => node);
    for (const node of [...empty, ...surged]) {
      if (plan.isFull) break;
      const labels = { ...set.spec.template.metadata?.labels, [revisionLabel]: hash };
      const requested = podFromTemplate({ ...set.spec.template, spec: specFor(set, node) }, set, moment, { labels });
      const pod = plan.createPod(requested, set, component);
      if (pod === undefined) break;
      wanted.get(node)?.push(pod);
      tell("SuccessfulCreate", `Created pod: ${pod.metadata.name}`);
    }
    trimHistory(set, history, new Set(owned.map(({ metadata }) => metadata.labels?.[revisionLabel] ?? "")), plan);
  }
  const status = statusOf(set, wanted, misplaced.length, hash, plan);
  if (!isSame(status, set.status)) plan.put({ ...set, status } as DaemonSet);
  return plan;
}
