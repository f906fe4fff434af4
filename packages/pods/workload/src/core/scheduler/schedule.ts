import { imageWaitReason } from "../../contract/image-requests.ts";
import { isSingletonPod } from "../../contract/pod-marks.ts";
import { isHeldWithProject, projectHoldRef } from "../../contract/project-hold.ts";
import { ifGone, toRestore } from "../../contract/remedies.ts";
import { Plan, type Moment } from "../controllers/plan.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import type { Indexed } from "../engine/object-index.ts";
import { conditionOf, withCondition } from "../../helpers/conditions.ts";
import { timeOf, timestamp } from "../../helpers/time.ts";
import { isPodActive } from "../../helpers/pods.ts";
import type { Condition } from "../../types/meta.ts";
import type { Pod, PodStatus } from "../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { externalUsesOf, isSingleWriter } from "../storage/external-uses.ts";
import { imageCostsFor } from "../images/placement.ts";
import { type ImageWait, PlatformFit } from "../images/platform-wait.ts";
import { hasMixedArchitectures } from "../images/platforms.ts";
import { Census } from "./census.ts";
import { nodeStates, type NodeState } from "./node-state.ts";
import { Preemption, schedulerName as component } from "./preemption.ts";
import { compareCosts, costsFor } from "./scores.ts";
import { groupOfPod } from "./singleton-group.ts";
import { SingletonGroups, withImpliedSingleton } from "./singletons.ts";
import {
  chooseVolumes,
  missedVolumes,
  standbyCrowding,
  standbyRank,
  volumeRefusal,
  wrongAffinity,
} from "./volume-filters.ts";
import { type Hold, holdsOn, reopenSelection, requestVolumes, withAwaitedPods } from "./volume-waits.ts";
import { bindVolume, boundClaim, claimsOfPod, isExclusive, nodeOfClaim } from "./volumes.ts";

/** The most pods placed in one pass, to bound the transaction and the event loop turn. */
const maxPlacements = 50;
/** The pause before the reasons that did not fit into a plan are recorded. It lets controllers of a higher rank run. */
const reportPauseMs = 100;

/** Why a pod was not placed. */
interface Refusal {
  readonly reason:
    | "Unschedulable"
    | "SchedulerError"
    | "SchedulingGated"
    | "WaitingForFormerPod"
    | "WaitingForVolume"
    | ImageWait["reason"];
  readonly message: string;
  /** The node on which room is being made for it. */
  readonly nominatedNode?: string | undefined;
}

/** What restricts the nodes of a pod with volumes. */
interface Storage {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly holds: readonly Hold[];
  /** Only in a cluster of several architectures. */
  readonly platforms: PlatformFit | undefined;
}

function isBound({ spec }: Pod): boolean {
  return (spec.nodeName ?? "") !== "";
}

function isPending(pod: Pod): boolean {
  const { schedulerName = component } = pod.spec;
  return isPodActive(pod) && schedulerName === component;
}

/** True for a bound pod that lacks its singleton claim or a volume binding: it was created with a `nodeName`, or restored during its deletion. */
export function needsClaims(view: ClusterView, pod: Pod): boolean {
  if (!view.members.has(pod.spec.nodeName ?? "") || !isPodActive(pod)) return false;
  if (isSingletonPod(pod)) return !view.claims.has(pod.metadata.uid ?? "");
  if (pod.status?.phase !== "Pending") return false;
  const claims = claimsOfPod(view, pod);
  if (typeof claims === "string") return false;
  const external = externalUsesOf(view, pod).map(({ claim }) => claim);
  return claims.some((claim) => nodeOfClaim(claim) === undefined && !external.includes(claim));
}

/** Pods that wait for a node: by priority, then the oldest first. */
function pendingPods(view: ClusterView, among: Iterable<Indexed<Pod>>): readonly Pod[] {
  return [...among]
    .filter(
      ({ object: pod }) => pod.metadata.uid !== undefined && (isBound(pod) ? needsClaims(view, pod) : isPending(pod)),
    )
    .map(({ object: pod, arrival = 0 }) => ({
      pod,
      arrival,
      priority: pod.spec.priority ?? 0,
      createdMs: timeOf(pod.metadata.creationTimestamp) ?? 0,
    }))
    .sort(
      (one, other) => other.priority - one.priority || one.createdMs - other.createdMs || one.arrival - other.arrival,
    )
    .map(({ pod }) => pod);
}

/** For example `0/3 nodes are available: 1 Insufficient cpu, 2 node(s) were unschedulable.` */
function refusalText(refusals: readonly (readonly string[])[]): string {
  const counts = new Map<string, number>();
  for (const texts of refusals) for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1);
  const parts = [...counts].map(([text, count]) => `${count} ${text}`).toSorted();
  const available = `0/${refusals.length} nodes are available`;
  return parts.length === 0 ? `${available}: no node has registered yet.` : `${available}: ${parts.join(", ")}.`;
}

/** True for a pod that a release without preemption found no room for. It goes on waiting, so that an upgrade stops no program. */
function predatesPreemption({ status }: Pod): boolean {
  const condition = conditionOf(status?.conditions, "PodScheduled");
  return condition?.reason === "Unschedulable" && condition.observedGeneration === undefined;
}

/** The status with a new `PodScheduled` condition and without a nomination. */
function scheduledStatus(pod: Pod, verdict: Omit<Condition, "type">, { moment }: Plan): PodStatus {
  const { nominatedNodeName: _, phase = "Pending", ...status } = pod.status ?? {};
  const { generation } = pod.metadata;
  const observed = generation === undefined ? {} : { observedGeneration: generation };
  const ofRefusal = predatesPreemption(pod) ? {} : { observedGeneration: generation ?? 0 };
  const condition = { type: "PodScheduled", ...verdict, ...(verdict.status === "False" ? ofRefusal : observed) };
  const conditions = withCondition(status.conditions, condition, timestamp(moment.wallMs));
  return { ...status, ...(isBound(pod) ? {} : observed), phase, conditions };
}

/** Places pods one after the other; each sees those before it. */
class Placement {
  readonly #view: ClusterView;
  readonly #plan: Plan;
  readonly #states: readonly NodeState[];
  readonly preemption: Preemption;
  #groups: SingletonGroups | undefined;
  /** Claims that got their node in this call, by namespace and name. */
  readonly #claimed = new Map<string, { readonly node: string; readonly by: string }>();
  /** True once a placement has taken a volume that the view still shows as free. That ends the pass. */
  hasTakenVolume = false;

  constructor(view: ClusterView, plan: Plan) {
    this.#view = view;
    this.#plan = plan;
    this.#states = nodeStates(view, plan.moment.wallMs);
    this.preemption = new Preemption(view, plan, this.#states);
  }

  /** Binds the pod to the best node, or returns why there is none. */
  place(pod: Pod): Refusal | undefined {
    const gates = pod.spec.schedulingGates ?? [];
    if (gates.length > 0)
      return { reason: "SchedulingGated", message: "Scheduling is blocked due to non-empty scheduling gates" };
    if (this.#view.index.get(projectHoldRef(pod.metadata.namespace)) !== undefined && isHeldWithProject(pod))
      return { reason: "WaitingForVolume", message: "its project is being rolled back" };
    const claims = claimsOfPod(this.#view, pod);
    if (typeof claims === "string") {
      const message = `0/${this.#states.length} nodes are available: ${claims}.`;
      return { reason: "Unschedulable", message };
    }
    const holds = isBound(pod) ? [] : holdsOn(this.#view, pod, this.#plan.moment.wallMs);
    const blocking = holds.find(({ isBlocking }) => isBlocking);
    if (blocking !== undefined) return { reason: "WaitingForVolume", message: blocking.message };
    const obstacle = isSingletonPod(pod) ? this.#singletons.obstacle(pod, this.#plan) : undefined;
    if (obstacle !== undefined) return { reason: "WaitingForFormerPod", message: obstacle };
    if (isBound(pod)) {
      const state = this.#states.find(({ name, isAlive }) => name === pod.spec.nodeName && isAlive);
      return state === undefined
        ? { reason: "Unschedulable", message: "the node is not ready" }
        : this.#bind(pod, state, claims);
    }
    const absence = this.#volumeNodeProblem(pod, claims);
    const platforms = hasMixedArchitectures(this.#view.index) ? new PlatformFit(this.#view, pod) : undefined;
    const storage = { claims, holds, platforms };
    const best = absence === undefined ? this.#best(pod, storage) : { refusals: [] };
    if ("state" in best) return this.#awaitImages(pod, best.state, platforms) ?? this.#bind(pod, best.state, claims);
    this.#changeVolumes(() => reopenSelection(this.#view, claims, this.#plan));
    const nominatedNode = predatesPreemption(pod)
      ? undefined
      : this.preemption.makeRoom(pod, (state) => this.#volumeRefusals(pod, storage, state) === undefined);
    return { reason: "Unschedulable", message: absence ?? refusalText(best.refusals), nominatedNode };
  }

  /** Forgets the volumes of a placement that admission has held up. Its room stays taken for this pass, so that the pods after it do not all get the same node. */
  releaseVolumes(pod: Pod): void {
    this.hasTakenVolume = false;
    for (const [claim, { by }] of this.#claimed) if (by === pod.metadata.uid) this.#claimed.delete(claim);
  }

  /** The nomination asks the node for the images, and keeps the pod's room there. */
  #awaitImages(pod: Pod, state: NodeState, platforms: PlatformFit | undefined): Refusal | undefined {
    const wait = this.#view.isDryRun === true ? undefined : platforms?.waitOn(state.node);
    if (wait === undefined) return undefined;
    // The next pods of this pass must spread as if it were there.
    if (pod.status?.nominatedNodeName !== state.name) state.add(pod);
    return { ...wait, nominatedNode: state.name };
  }

  get #singletons(): SingletonGroups {
    this.#groups ??= new SingletonGroups(this.#view);
    return this.#groups;
  }

  /** Explains why the node that holds the pod's volumes cannot run it, if so. */
  #volumeNodeProblem(pod: Pod, claims: readonly PersistentVolumeClaim[]): string | undefined {
    const homes = claims
      .map((claim) => ({ claim, node: this.#nodeOf(claim) }))
      .filter(({ node }) => node !== undefined);
    const [home] = homes;
    if (home === undefined || homes.some(({ node }) => node !== home.node)) return undefined;
    const waiting = `waiting for node ${home.node}, which has the data of persistentvolumeclaim "${home.claim.metadata.name}"`;
    const state = this.#states.find(({ name }) => name === home.node);
    if (state === undefined)
      return `${waiting} and is not a member. If its disk is intact, reset it (as a service: systemctl stop revoada && revoada reset --data-dir /var/lib/revoada) and join with --name ${home.node}. ${toRestore(home.claim.metadata)}`;
    if (!state.isAlive) return `${waiting}. ${ifGone(state.name)}`;
    const refusals = this.preemption.refusals(pod, state);
    return refusals.length === 0 ? undefined : `${waiting}: ${refusals.join(", ")}`;
  }

  /** The best node for the pod, or each node's reasons for rejecting it. */
  #best(
    pod: Pod,
    storage: Storage,
  ): { readonly state: NodeState } | { readonly refusals: readonly (readonly string[])[] } {
    const refusals: (readonly string[])[] = [];
    let best: { readonly state: NodeState; readonly costs: readonly number[] } | undefined;
    const { platforms } = storage;
    const mayWait = storage.claims.length > 0 || platforms !== undefined;
    const states = mayWait ? withAwaitedPods(this.#view, this.#states, pod) : this.#states;
    const census = new Census(states);
    const ownCosts = costsFor(pod, census, this.#view.placement, standbyCrowding(this.#view, storage.claims));
    const missed = missedVolumes(this.#view, storage.claims);
    const rank = standbyRank(this.#view, pod);
    const { afterFailure } = imageCostsFor(pod);
    const costsOf: typeof ownCosts =
      !mayWait && afterFailure === undefined
        ? ownCosts
        : (state) => [
            afterFailure?.(state.node) ?? 0,
            missed(state.node),
            rank(state.name),
            platforms?.cost(state.node) ?? 0,
            ...ownCosts(state),
          ];
    for (const [at, state] of states.entries()) {
      const actual = this.#states[at] as NodeState;
      const isNominated = state.name === pod.status?.nominatedNodeName;
      // The filters take longer than the costs, and once a node fits, only a better one matters.
      const matters =
        best === undefined || isNominated || (state.isAlive && compareCosts(costsOf(state), best.costs) < 0);
      if (!matters) continue;
      const refusal = this.#volumeRefusals(pod, storage, state) ?? this.preemption.refusals(pod, state, census);
      if (refusal.length > 0) refusals.push(refusal);
      // Room was made for it there.
      else if (isNominated) return { state: actual };
      else best = { state: actual, costs: costsOf(state) };
    }
    return best ?? { refusals };
  }

  #volumeRefusals(pod: Pod, { claims, holds, platforms }: Storage, state: NodeState): readonly string[] | undefined {
    if (claims.length === 0 && pod.spec.volumes?.some(({ csi }) => csi) !== true) return undefined;
    if (claims.some((claim) => (this.#nodeOf(claim) ?? state.name) !== state.name)) return [wrongAffinity];
    const hold = holds.find(({ node }) => node !== state.name);
    const refusal = hold
      ? `node(s) couldn't have the volume (${hold.message})`
      : volumeRefusal(this.#view, pod, claims, state);
    return refusal === undefined ? platforms?.refusals(state.node) : [refusal];
  }

  /** Ends the pass if `change` writes a claim or a volume, which later pods must see. */
  #changeVolumes<Result>(change: () => Result): Result {
    const before = this.#plan.writeCount;
    const result = change();
    this.hasTakenVolume ||= this.#plan.writeCount > before;
    return result;
  }

  #nodeOf(claim: PersistentVolumeClaim): string | undefined {
    return nodeOfClaim(claim) ?? this.#claimed.get(`${claim.metadata.namespace}/${claim.metadata.name}`)?.node;
  }

  #bind(pod: Pod, state: NodeState, claims: readonly PersistentVolumeClaim[]): Refusal | undefined {
    const plan = this.#plan;
    const choice = chooseVolumes(this.#view, claims, state.node);
    if (typeof choice === "string") {
      this.#changeVolumes(() => reopenSelection(this.#view, claims, plan));
      return { reason: "Unschedulable", message: choice };
    }
    const wait = this.#changeVolumes(() => requestVolumes(choice, state.name, plan));
    // The nomination keeps the pod's room while its volumes are created.
    if (wait !== undefined)
      return { reason: "WaitingForVolume", message: wait, nominatedNode: isBound(pod) ? undefined : state.name };
    const external = externalUsesOf(this.#view, pod).map(({ claim }) => claim);
    this.hasTakenVolume = choice.existing.size > 0 || claims.some(isExclusive) || external.some(isSingleWriter);
    const { namespace = "", name, uid = "" } = pod.metadata;
    const status = scheduledStatus(pod, { status: "True" }, plan);
    const bound: Pod = { ...pod, spec: { ...pod.spec, nodeName: state.name }, status };
    plan.put(bound);
    if (!isBound(pod)) state.add(bound);
    for (const claim of claims) {
      if (this.#nodeOf(claim) !== undefined || external.includes(claim)) continue;
      const pinned = boundClaim(claim, state.name);
      const volume = choice.existing.get(claim);
      if (volume === undefined) plan.put(pinned);
      else bindVolume(pinned, volume, plan);
      this.#claimed.set(`${claim.metadata.namespace}/${claim.metadata.name}`, { node: state.name, by: uid });
    }
    if (isSingletonPod(pod)) {
      const claim = { node: state.name, namespace, name, group: groupOfPod(this.#view, pod) };
      plan.claim(bound, claim);
      this.#singletons.add(uid, claim);
    }
    const message = `Successfully assigned ${namespace}/${name} to ${state.name}`;
    plan.event({ about: pod, type: "Normal", reason: "Scheduled", message, component });
    return undefined;
  }
}

/** Records why a pod is pending, unless the reason is unchanged. */
function reportRefusal(pod: Pod, { reason, message, nominatedNode }: Refusal, plan: Plan): void {
  const before = conditionOf(pod.status?.conditions, "PodScheduled");
  const isKnown = before?.status === "False" && before.reason === reason && before.message === message;
  const isObserved = predatesPreemption(pod) || before?.observedGeneration === (pod.metadata.generation ?? 0);
  if (isKnown && isObserved && pod.status?.nominatedNodeName === nominatedNode) return;
  const status = scheduledStatus(pod, { status: "False", reason, message }, plan);
  plan.put({ ...pod, status: { ...status, ...(nominatedNode && { nominatedNodeName: nominatedNode }) } } as Pod);
  // A gate, or a wait for a volume or an image with a node in view, is the normal course.
  const isOnItsWay = reason === imageWaitReason || (reason === "WaitingForVolume" && nominatedNode !== undefined);
  if (isKnown || reason === "SchedulingGated" || isOnItsWay) return;
  plan.event({ about: pod, type: "Warning", reason: "FailedScheduling", message, component });
}

/** A pod that cannot be evaluated must not keep the others from being placed. */
function tryPlace(view: ClusterView, placement: Placement, pod: Pod): Refusal | undefined {
  try {
    return placement.place(withImpliedSingleton(view, pod));
  } catch (error) {
    return { reason: "SchedulerError", message: `the pod cannot be processed: ${String(error)}` };
  }
}

/** Binds a pod or nominates a node for it. Returns why it waits, if that is still to be reported. */
function advance(view: ClusterView, placement: Placement, pod: Pod, plan: Plan): Refusal | "advanced" | undefined {
  const refusal = tryPlace(view, placement, pod);
  placement.preemption.nominate(pod, refusal?.nominatedNode);
  if (refusal === undefined) return "advanced";
  if (isBound(pod)) return undefined;
  if (refusal.nominatedNode === pod.status?.nominatedNodeName) return refusal;
  // A nomination must commit with the deletion of its victims, or other pods would take the room.
  reportRefusal(pod, refusal, plan);
  return "advanced";
}

/** Like {@link advance}, unless a policy or webhook refuses a write or has yet to answer. */
function advanceIfAdmitted(...given: Parameters<typeof advance>): ReturnType<typeof advance> {
  const [, placement, pod, plan] = given;
  let result: ReturnType<typeof advance>;
  const obstacle = plan.attempt(() => (result = advance(...given)));
  if (obstacle === undefined) return result;
  placement.releaseVolumes(pod);
  if (obstacle.refusal === undefined || isBound(pod)) return undefined;
  const what = obstacle.operation === "DELETE" ? "preemption" : "Binding rejected";
  return { reason: "SchedulerError", message: `${what}: ${obstacle.refusal}` };
}

/** Binds up to 50 of the pending pods among these. `isDone` is false if more remain. */
export function schedule(
  view: ClusterView,
  among: Iterable<Indexed<Pod>>,
  moment: Moment,
): { readonly plan: Plan; readonly isDone: boolean } {
  const plan = new Plan(moment);
  const pods = pendingPods(view, among);
  if (pods.length === 0) return { plan, isDone: true };
  const placement = new Placement(view, plan);
  let placed = 0;
  const refused: (readonly [Pod, Refusal])[] = [];
  for (const pod of pods) {
    if (placed >= maxPlacements || plan.isFull || placement.hasTakenVolume) return { plan, isDone: false };
    if (placement.preemption.isVictim(pod)) continue;
    const result = advanceIfAdmitted(view, placement, pod, plan);
    if (result === "advanced") placed += 1;
    else if (result !== undefined) refused.push([pod, result]);
  }
  for (const [pod, refusal] of refused) if (!plan.isFull) plan.attemptFor(pod, () => reportRefusal(pod, refusal, plan));
  if (plan.isFull) plan.again(moment.wallMs + reportPauseMs);
  return { plan, isDone: true };
}
