import { mirrorAnnotation } from "../../contract/pod-marks.ts";
import { withCondition } from "../../helpers/conditions.ts";
import { controllerOf, refOf } from "../../helpers/objects.ts";
import { isPodActive } from "../../helpers/pods.ts";
import { timeOf, timestamp } from "../../helpers/time.ts";
import type { Pod } from "../../types/pod.ts";
import type { PodDisruptionBudget } from "../../types/policy.ts";
import { faceOfPod } from "../admission/face-objects.ts";
import type { Plan } from "../controllers/plan.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { nominatedPods } from "../engine/lookups.ts";
import { handOver } from "../images/handover.ts";
import { Census } from "./census.ts";
import { priorityOf } from "./demand.ts";
import { refusalsOf } from "./filters.ts";
import type { NodeState } from "./node-state.ts";
import { compareCosts } from "./scores.ts";

export const schedulerName = "default-scheduler";

/** Bounds the search in a large cluster. */
const maxCandidates = 100;

/** A node on which a pod fits once the victims are gone. */
interface Candidate {
  readonly node: string;
  readonly victims: readonly Pod[];
  /** How many of the victims exceed a disruption budget. */
  readonly violations: number;
}

/**
 * Deleting a static pod's mirror frees nothing, and the programs of other faces have no priority that their authors could raise. A pod whose template
 * names the node would be back at once, past the scheduler.
 */
function isPreemptible(pod: Pod, { index }: ClusterView): boolean {
  if (pod.metadata.annotations?.[mirrorAnnotation] !== undefined || faceOfPod(pod) !== undefined) return false;
  const owner = index.withUid(controllerOf(pod)?.uid ?? "")?.object as
    | { spec?: { template?: Partial<Pod> } }
    | undefined;
  return !owner?.spec?.template?.spec?.nodeName;
}

function startMsOf({ status }: Pod): number {
  return timeOf(status?.startTime) ?? Number.MAX_SAFE_INTEGER;
}

/** The criteria of kube-scheduler, in its order. Lower is better. */
function costsOf({ victims, violations }: Candidate): readonly number[] {
  const highest = Math.max(-(2 ** 31), ...victims.map(priorityOf));
  // The offset keeps a further victim with a negative priority from lowering the sum.
  const sum = victims.reduce((total, pod) => total + priorityOf(pod) + 2 ** 31, 0);
  const started = victims.filter((pod) => priorityOf(pod) === highest).map(startMsOf);
  return [violations, highest, sum, victims.length, -Math.min(Number.MAX_SAFE_INTEGER, ...started)];
}

/**
 * Makes room for pods during one pass of the scheduler, and keeps that room for them while their victims stop.
 *
 * A victim is deleted like any pod, with its grace period. A singleton keeps its claim until it has stopped.
 */
export class Preemption {
  readonly #view: ClusterView;
  readonly #plan: Plan;
  readonly #states: readonly NodeState[];
  /** By node and uid: the pods that wait for room there. */
  readonly #nominees = new Map<string, Map<string, Pod>>();
  /** The victims of this pass, which the view still shows as active. */
  readonly #victims = new Set<Pod>();
  readonly #disruptions = new Map<PodDisruptionBudget, number>();

  constructor(view: ClusterView, plan: Plan, states: readonly NodeState[]) {
    this.#view = view;
    this.#plan = plan;
    this.#states = states;
    for (const { object } of view.index.find(nominatedPods))
      if (isPodActive(object)) this.nominate(object, object.status?.nominatedNodeName);
  }

  isVictim(pod: Pod): boolean {
    return this.#victims.has(pod);
  }

  /** Moves a pod's reservation to a node, or ends it. */
  nominate(pod: Pod, node: string | undefined): void {
    const { uid = "" } = pod.metadata;
    this.#nominees.get(pod.status?.nominatedNodeName ?? "")?.delete(uid);
    if (node !== undefined)
      this.#nominees.set(node, (this.#nominees.get(node) ?? new Map<string, Pod>()).set(uid, pod));
  }

  /** The filters' reasons against a node, also if it were to run the nominated pods that this one must not displace. */
  refusals(pod: Pod, state: NodeState, census: Census = new Census(this.#states)): readonly string[] {
    const refusals = refusalsOf(pod, state, census);
    const waiting = this.#nominees.get(state.name);
    if (refusals.length > 0 || waiting === undefined) return refusals;
    const ahead = [...waiting.values()].filter(
      (other) =>
        other.metadata.uid !== pod.metadata.uid &&
        priorityOf(other) >= priorityOf(pod) &&
        !state.has(other.metadata.uid),
    );
    if (ahead.length === 0) return refusals;
    const full = state.withPods([...state.pods, ...ahead]);
    return refusalsOf(pod, full, this.#replacing(full));
  }

  /** Deletes the cheapest set of pods that makes room on an allowed node, and returns that node. */
  makeRoom(pod: Pod, isAllowed: (state: NodeState) => boolean): string | undefined {
    if (pod.spec.preemptionPolicy === "Never") return undefined;
    const isNominated = ({ name }: NodeState): number => Number(name === pod.status?.nominatedNodeName);
    const states = this.#states.filter((state) => state.lowestPriority < priorityOf(pod) && isAllowed(state));
    const candidates: Candidate[] = [];
    for (const state of states.sort((one, other) => isNominated(other) - isNominated(one))) {
      const candidate = this.#candidate(pod, state);
      if (candidate === undefined) continue;
      if (candidate.victims.length === 0) return candidate.node;
      if (candidates.push(candidate) === maxCandidates) break;
    }
    const [best] = candidates.sort((one, other) => compareCosts(costsOf(one), costsOf(other)));
    if (best === undefined) return undefined;
    for (const victim of best.victims) if (!this.#plan.isFull) this.#delete(victim, pod, best.node);
    return best.node;
  }

  /** Takes all pods of a lower priority off the node, then gives back as many as fit: first those that a budget protects, then by importance. */
  #candidate(pod: Pod, state: NodeState): Candidate | undefined {
    const isLower = (other: Pod): boolean => priorityOf(other) < priorityOf(pod) && isPreemptible(other, this.#view);
    const fitsBeside = (pods: readonly Pod[]): boolean => {
      const rest = state.withPods(pods);
      return this.refusals(pod, rest, this.#replacing(rest)).length === 0;
    };
    const kept = state.pods.filter((other) => !isLower(other));
    if (!fitsBeside(kept)) return undefined;
    const running = state.pods
      .filter((other) => isLower(other) && isPodActive(other) && !this.isVictim(other))
      .sort((one, other) => priorityOf(other) - priorityOf(one) || startMsOf(one) - startMsOf(other));
    if (fitsBeside([...kept, ...running])) return { node: state.name, victims: [], violations: 0 };
    const protectedPods = this.#beyondBudgets(running);
    const victims: Pod[] = [];
    for (const other of new Set([...protectedPods, ...running]))
      (fitsBeside([...kept, other]) ? kept : victims).push(other);
    return { node: state.name, victims, violations: this.#beyondBudgets(victims).length };
  }

  /** The pods that would exceed a disruption budget if all were deleted in this order. */
  #beyondBudgets(pods: readonly Pod[], disruptions = new Map(this.#disruptions)): readonly Pod[] {
    return pods.filter((pod) => {
      const item = { ref: refOf(pod), object: pod, revision: 0 } as const;
      let isBeyond = false;
      for (const { object } of this.#view.index.selecting("policy/PodDisruptionBudget", item)) {
        const budget: PodDisruptionBudget = object;
        if (budget.status?.disruptedPods?.[pod.metadata.name] !== undefined) continue;
        const count = (disruptions.get(budget) ?? 0) + 1;
        disruptions.set(budget, count);
        isBeyond ||= count > (budget.status?.disruptionsAllowed ?? 0);
      }
      return isBeyond;
    });
  }

  #delete(victim: Pod, preemptor: Pod, node: string): void {
    const condition = {
      type: "DisruptionTarget",
      status: "True",
      reason: "PreemptionByScheduler",
      message: `${schedulerName}: preempting to accommodate a higher priority pod`,
    } as const;
    const conditions = withCondition(victim.status?.conditions, condition, timestamp(this.#plan.moment.wallMs));
    this.#plan.remove({ ...victim, status: { ...victim.status, conditions } } as Pod);
    if (this.#plan.drops(victim)) handOver(victim, this.#plan);
    this.#victims.add(victim);
    this.#beyondBudgets([victim], this.#disruptions);
    // By uid, because the victim's owner may not be allowed to see the other namespace.
    const message = `Preempted by pod ${preemptor.metadata.uid} on node ${node}`;
    this.#plan.event({ about: victim, type: "Normal", reason: "Preempted", message, component: schedulerName });
  }

  #replacing(state: NodeState): Census {
    return new Census(this.#states.map((other) => (other.name === state.name ? state : other)));
  }
}
