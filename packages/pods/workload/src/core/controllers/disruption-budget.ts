import { isSame } from "../../helpers/canonical.ts";
import { withCondition } from "../../helpers/conditions.ts";
import { resolveIntOrPercent } from "../../helpers/int-or-string.ts";
import { controllerOf } from "../../helpers/objects.ts";
import { isPodFinished, isPodReady } from "../../helpers/pods.ts";
import { pastTimeOf, timestamp } from "../../helpers/time.ts";
import type { Condition } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import type { PodDisruptionBudget, PodDisruptionBudgetStatus } from "../../types/policy.ts";
import type { PodSummary } from "../engine/pod-summaries.ts";
import { Plan, type Moment } from "./plan.ts";
import { addCount } from "./pod-counts.ts";

const component = "controllermanager";
/** A granted eviction expires if its pod is not deleted in this time. */
const disruptionMs = 120_000;

/** The unfinished pods that a budget selects. */
export class BudgetPods implements PodSummary {
  readonly byName: Map<string, Pod> = new Map();
  /** The names of those that are ready and not being deleted. */
  readonly healthy: Set<string> = new Set();
  /** Their number by their controller's uid, which is empty for a pod without one. */
  readonly byController: Map<string, number> = new Map();

  replace(before: Pod | undefined, after: Pod | undefined): void {
    if (before !== undefined && this.byName.delete(before.metadata.name)) {
      this.healthy.delete(before.metadata.name);
      addCount(this.byController, controllerOf(before)?.uid ?? "", -1);
    }
    if (after === undefined || isPodFinished(after)) return;
    this.byName.set(after.metadata.name, after);
    if (isPodReady(after) && after.metadata.deletionTimestamp === undefined) this.healthy.add(after.metadata.name);
    addCount(this.byController, controllerOf(after)?.uid ?? "", 1);
  }
}

export interface DisruptionView {
  readonly budget: PodDisruptionBudget;
  readonly pods: BudgetPods;
  /** The total replicas of these pods' controllers. */
  readonly wanted: number;
}

/** The expected and the required healthy pods. Percentages refer to the desired replicas. */
function targetOf({ budget, pods, wanted }: DisruptionView): { readonly expected: number; readonly healthy: number } {
  const { minAvailable, maxUnavailable } = budget.spec ?? {};
  if (maxUnavailable !== undefined) {
    const missing = resolveIntOrPercent(maxUnavailable, wanted, "up") ?? 0;
    return { expected: wanted, healthy: Math.max(0, wanted - missing) };
  }
  const expected = typeof minAvailable === "string" && minAvailable.endsWith("%") ? wanted : pods.byName.size;
  return { expected, healthy: resolveIntOrPercent(minAvailable ?? 1, expected, "up") ?? 0 };
}

/** Evictions that were granted and have not deleted their pod yet. */
function pendingDisruptions({ budget, pods }: DisruptionView, plan: Plan): Readonly<Record<string, string>> {
  const isPending = ([name, grantedAt]: readonly [string, string]): boolean => {
    const pod = pods.byName.get(name);
    if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return false;
    const untilMs = (pastTimeOf(grantedAt, plan.moment.wallMs) ?? 0) + disruptionMs;
    plan.again(untilMs);
    return untilMs > plan.moment.wallMs;
  };
  return Object.fromEntries(Object.entries(budget.status?.disruptedPods ?? {}).filter(isPending));
}

/** Updates the status of a PodDisruptionBudget. */
export function reconcileDisruptionBudget(view: DisruptionView, moment: Moment): Plan {
  const plan = new Plan(moment);
  const { budget, pods } = view;
  const disruptedPods = pendingDisruptions(view, plan);
  const currentHealthy = pods.healthy.size - Object.keys(disruptedPods).filter((name) => pods.healthy.has(name)).length;
  const { expected, healthy: desiredHealthy } = targetOf(view);
  const disruptionsAllowed = expected === 0 ? 0 : Math.max(0, currentHealthy - desiredHealthy);
  const { generation } = budget.metadata;
  const condition: Condition = {
    type: "DisruptionAllowed",
    status: disruptionsAllowed > 0 ? "True" : "False",
    reason: disruptionsAllowed > 0 ? "SufficientPods" : "InsufficientPods",
    message: "",
    ...(generation === undefined ? {} : { observedGeneration: generation }),
  };
  const status: PodDisruptionBudgetStatus = {
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    ...(Object.keys(disruptedPods).length === 0 ? {} : { disruptedPods }),
    disruptionsAllowed,
    currentHealthy,
    desiredHealthy,
    expectedPods: expected,
    conditions: withCondition(budget.status?.conditions, condition, timestamp(moment.wallMs)),
  };
  if (isSame(status, budget.status)) return plan;
  if (pods.byName.size === 0 && budget.status === undefined) {
    const message = "No matching pods found";
    plan.event({ about: budget, type: "Normal", reason: "NoPods", message, component });
  }
  plan.put({ ...budget, status } as PodDisruptionBudget);
  return plan;
}

/** The updated budget for a granted eviction, or the reason for a refusal. */
export type EvictionVerdict =
  | { readonly isGranted: true; readonly budget: PodDisruptionBudget }
  | { readonly isGranted: false; readonly message: string };

/**
 * Decides an eviction. Store the returned budget with a compare on its revision, so that concurrent evictions cannot
 * exceed it.
 */
export function judgeEviction(budget: PodDisruptionBudget, pod: Pod, wallMs: number): EvictionVerdict {
  const { name, generation = 0 } = budget.metadata;
  const { status, spec } = budget;
  if (status === undefined || (status.observedGeneration ?? 0) < generation)
    return { isGranted: false, message: `The disruption budget ${name} is still being processed by the server.` };
  const { disruptionsAllowed, currentHealthy, desiredHealthy, disruptedPods = {} } = status;
  const mayGoUnready =
    spec?.unhealthyPodEvictionPolicy === "AlwaysAllow" || (currentHealthy >= desiredHealthy && desiredHealthy > 0);
  // Evicting an unready pod does not reduce availability.
  if (isPodFinished(pod) || (!isPodReady(pod) && mayGoUnready)) return { isGranted: true, budget };
  if (disruptionsAllowed <= 0)
    return {
      isGranted: false,
      message: `The disruption budget ${name} needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`,
    };
  const granted = { ...disruptedPods, [pod.metadata.name]: timestamp(wallMs) };
  const next = { ...status, disruptionsAllowed: disruptionsAllowed - 1, disruptedPods: granted };
  return { isGranted: true, budget: { ...budget, status: next } };
}
