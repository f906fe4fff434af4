import { isSame } from "../../../helpers/canonical.ts";
import { resolveIntOrPercent } from "../../../helpers/int-or-string.ts";
import { availableFromMs, isPodActive, isPodFinished, isPodReady } from "../../../helpers/pods.ts";
import { matchesLabels } from "../../../helpers/selectors.ts";
import type { ControllerRevision, StatefulSet, StatefulSetStatus } from "../../../types/apps.ts";
import type { Pod } from "../../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../../types/volume.ts";
import { claimOwned } from "../owned.ts";
import { Plan, type Moment } from "../plan.ts";
import { markOf, revisionHistory, revisionLabel, templateOf, trimHistory, type RevisionHistory } from "../revisions.ts";
import { claimName, isBeingDeleted, newClaims, retained } from "./retention.ts";
import { ordinalOf, statefulPod } from "./stateful-pod.ts";

const component = "statefulset-controller";
/** The most pods created in one pass, to keep transactions small. */
const maxBurst = 50;

export interface StatefulSetView {
  readonly set: StatefulSet;
  /** Its own pods and the unowned pods that it selects. */
  readonly pods: readonly Pod[];
  readonly revisions: readonly ControllerRevision[];
  /** The claim of this name in its namespace. */
  readonly claimNamed: (name: string) => PersistentVolumeClaim | undefined;
  /** True if its namespace has a pod of this name. */
  readonly hasPod: (name: string) => boolean;
}

/** One reconcile of a StatefulSet. */
class Step {
  readonly set: StatefulSet;
  readonly plan: Plan;
  readonly history: RevisionHistory;
  readonly pods: Map<number, Pod>;
  readonly #view: StatefulSetView;
  readonly #isOrdered: boolean;

  constructor(view: StatefulSetView, plan: Plan) {
    const { set } = view;
    this.#view = view;
    this.set = set;
    this.plan = plan;
    this.#isOrdered = set.spec.podManagementPolicy !== "Parallel";
    this.history = revisionHistory(set, view.revisions, plan);
    const named = view.pods.filter((pod) => ordinalOf(set, pod.metadata.name) !== undefined);
    const owned = claimOwned(set, set.spec.selector, named, plan);
    this.pods = new Map(owned.map((pod) => [ordinalOf(set, pod.metadata.name) as number, pod]));
  }

  get #first(): number {
    return this.set.spec.ordinals?.start ?? 0;
  }

  #isWanted(ordinal: number): boolean {
    return ordinal >= this.#first && ordinal < this.#first + (this.set.spec.replicas ?? 1);
  }

  isAvailable(pod: Pod): boolean {
    const { minReadySeconds = 0 } = this.set.spec;
    return isPodActive(pod) && this.plan.hasWaited(availableFromMs(pod, minReadySeconds), minReadySeconds * 1000);
  }

  /** The revision of pods that are not updated yet. */
  get former(): ControllerRevision {
    const name = this.set.status?.currentRevision;
    const found = this.history.all.find(({ metadata }) => metadata.name === name);
    // `revoada apply` can change the selector. The set would then release each pod that it creates.
    return found && matchesLabels(this.set.spec.selector, templateOf(found).metadata?.labels)
      ? found
      : this.history.current;
  }

  /** True for an ordinal below the partition. */
  #isBelowPartition(ordinal: number): boolean {
    return ordinal < this.#first + (this.set.spec.updateStrategy?.rollingUpdate?.partition ?? 0);
  }

  /** Creates missing pods. Returns false if later steps must wait. */
  fill(): boolean {
    const limit = this.pods.size + maxBurst;
    for (let ordinal = this.#first; this.#isWanted(ordinal); ordinal += 1) {
      if (this.plan.createFailure !== undefined || this.plan.isFull || this.pods.size >= limit) return false;
      const pod = this.pods.get(ordinal);
      if (pod === undefined) this.#create(ordinal);
      // A finished pod is recreated under the same name.
      else if (isPodFinished(pod)) this.#remove(ordinal, pod);
      if (this.#isOrdered && (pod === undefined || !this.isAvailable(pod))) return false;
    }
    return true;
  }

  /**
   * Deletes surplus pods from the highest ordinal down. Returns false while any remain.
   *
   * In an ordered set, a pod that is not available goes only if it is the first such pod. Otherwise the set may be in an outage that another loss would deepen.
   */
  shrink(): boolean {
    const surplus = [...this.pods].filter(([ordinal]) => !this.#isWanted(ordinal));
    const unavailable = surplus.filter(([, pod]) => !this.isAvailable(pod)).map(([ordinal]) => ordinal);
    for (const [ordinal, pod] of surplus.toSorted(([one], [other]) => other - one)) {
      const mustWait =
        this.#isOrdered && unavailable.length > 1 && unavailable.includes(ordinal) && !isPodFinished(pod);
      if (pod.metadata.deletionTimestamp === undefined && !mustWait) this.#remove(ordinal, pod);
      if (this.#isOrdered) break;
    }
    return surplus.length === 0;
  }

  /**
   * Deletes outdated pods from the highest ordinal down to the partition, at most `maxUnavailable` at a time.
   *
   * Unavailable pods are replaced even if the budget is used up, so that a corrected template repairs a stuck set.
   * `isBrokenOnly` spares available pods.
   */
  update({ isBrokenOnly }: { readonly isBrokenOnly: boolean }): void {
    const { updateStrategy = {}, replicas = 1 } = this.set.spec;
    if (updateStrategy.type === "OnDelete") return;
    const limit = Math.max(1, resolveIntOrPercent(updateStrategy.rollingUpdate?.maxUnavailable ?? 1, replicas) ?? 1);
    const isOld = (pod: Pod): boolean =>
      pod.metadata.deletionTimestamp === undefined &&
      pod.metadata.labels?.[revisionLabel] !== markOf(this.set, this.history.current);
    const wanted = [...this.pods].filter(([ordinal]) => this.#isWanted(ordinal));
    const missing = wanted.filter(([, pod]) => !this.isAvailable(pod));
    let unavailable = missing.length;
    let underWay = missing.filter(([, pod]) => !isOld(pod)).length;
    for (const [ordinal, pod] of wanted.toSorted(([one], [other]) => other - one)) {
      if (this.#isBelowPartition(ordinal) || underWay >= limit) break;
      const isServing = this.isAvailable(pod);
      if (!isOld(pod) || (isServing && (isBrokenOnly || unavailable >= limit))) continue;
      if (isServing) unavailable += 1;
      underWay += 1;
      this.#remove(ordinal, pod);
    }
  }

  #create(ordinal: number): void {
    const { set, plan } = this;
    const revision = this.#isBelowPartition(ordinal) ? this.former : this.history.current;
    const pod = statefulPod(set, ordinal, revision, plan.moment);
    const { name } = pod.metadata;
    // For example, the pod of a deleted set of the same name may still be stopping.
    if (this.#view.hasPod(name)) {
      const message = `create Pod ${name} in StatefulSet ${set.metadata.name} failed: a pod that the set does not own has this name`;
      return plan.event({ about: set, type: "Warning", reason: "FailedCreate", message, component });
    }
    const claims = newClaims(set, name, plan.moment).map((claim) => ({
      claim,
      found: this.#view.claimNamed(claim.metadata.name),
    }));
    if (claims.some(({ found }) => found !== undefined && isBeingDeleted(found))) return;
    for (const { claim, found } of claims) {
      if (found !== undefined) continue;
      if (!plan.createVolumeClaim(claim, set, component)) return;
      this.#notify(`create Claim ${claim.metadata.name} Pod ${name} in StatefulSet ${set.metadata.name} success`);
    }
    const created = plan.createPod(pod, set, component);
    if (created === undefined) return;
    this.pods.set(ordinal, created);
    this.#notify(`create Pod ${name} in StatefulSet ${set.metadata.name} successful`);
  }

  #remove(ordinal: number, pod: Pod): void {
    if (this.plan.isFull || !this.plan.tryRemove(pod, this.set)) return;
    if (this.plan.drops(pod)) this.pods.delete(ordinal);
    this.#notify(`delete Pod ${pod.metadata.name} in StatefulSet ${this.set.metadata.name} successful`);
  }

  #notify(message: string): void {
    const reason = message.startsWith("create") ? "SuccessfulCreate" : "SuccessfulDelete";
    this.plan.event({ about: this.set, type: "Normal", reason, message, component });
  }

  /** Applies the retention policy to all claims. Must precede any pod deletion. */
  retainClaims(): void {
    for (const [ordinal, pod] of this.pods) {
      for (const { metadata } of this.set.spec.volumeClaimTemplates ?? []) {
        const claim = this.#view.claimNamed(claimName(metadata.name, pod.metadata.name));
        if (claim === undefined) continue;
        const next = retained(claim, this.set, this.#isWanted(ordinal) ? undefined : pod);
        if (next !== claim && !this.plan.isFull) this.plan.put(next);
      }
    }
  }
}

function statusOf(step: Step): StatefulSetStatus {
  const { set, history, pods, former } = step;
  const present = [...pods.values()].filter((pod) => !isPodFinished(pod));
  const isOf = (pod: Pod, revision: ControllerRevision): boolean =>
    pod.metadata.labels?.[revisionLabel] === markOf(set, revision) && isPodActive(pod);
  const updatedReplicas = present.filter((pod) => isOf(pod, history.current)).length;
  const readyReplicas = present.filter(isPodReady).length;
  const replicas = set.spec.replicas ?? 1;
  const isComplete = updatedReplicas === replicas && readyReplicas === replicas && present.length === replicas;
  const current = isComplete ? history.current : former;
  const generation = set.metadata.generation ?? set.status?.observedGeneration;
  return {
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    replicas: present.length,
    readyReplicas,
    availableReplicas: present.filter((pod) => step.isAvailable(pod)).length,
    currentReplicas: present.filter((pod) => isOf(pod, current)).length,
    updatedReplicas,
    currentRevision: current.metadata.name,
    updateRevision: history.current.metadata.name,
    collisionCount: set.status?.collisionCount ?? 0,
    ...(set.status?.conditions === undefined ? {} : { conditions: set.status.conditions }),
  };
}

/**
 * Creates pods in order and deletes them in reverse. The scheduler binds a recreated pod only after its predecessor has
 * provably stopped.
 */
export function reconcileStatefulSet(view: StatefulSetView, moment: Moment): Plan {
  const plan = new Plan(moment);
  const { set } = view;
  const step = new Step(view, plan);
  if (set.metadata.deletionTimestamp === undefined) {
    step.retainClaims();
    const isFull = step.fill();
    // As in Kubernetes, scaling down waits for the wanted pods, and updates wait for both.
    const isExact = (isFull || set.spec.podManagementPolicy === "Parallel") && step.shrink();
    step.update({ isBrokenOnly: !isExact });
    const used = new Set([...step.pods.values()].map(({ metadata }) => metadata.labels?.[revisionLabel] ?? ""));
    trimHistory(set, step.history, used.add(markOf(set, step.former)), plan);
  }
  const status = statusOf(step);
  if (!isSame(status, set.status)) plan.put({ ...set, status } as StatefulSet);
  return plan;
}
