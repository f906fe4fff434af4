import { own } from "../decode.ts";
import { maxCount } from "../job/limits.ts";
import { findGroup, isBatch } from "../job/spec.ts";
import type { TaskGroup } from "../job/types.ts";
import {
  type Allocation,
  type Deployment,
  hasEnded,
  isActive,
  isLive,
  isSuperseded,
  type Job,
  stopReasons,
} from "../state/records.ts";
import { jobKey } from "../state/tables.ts";
import { isoTime, toMs } from "../time.ts";
import { awaitsPromotion, currentDeployment, joinDeployment } from "./deployments.ts";
import { isCutOff, markUnknown, mayReplace } from "./disconnect.ts";
import { evaluate } from "./jobs.ts";
import { lostAtMs } from "./lost-after.ts";
import type { AllocationRequest, Plan } from "./plan.ts";
import { keepsOriginal } from "./reconnect.ts";
import { rescheduleAtMs } from "./reschedule.ts";

const isCanary = (allocation: Allocation): boolean => allocation.DeploymentStatus?.Canary === true;

/**
 * True if an allocation counts towards its group's `Count`. A failed one does until it is rescheduled, and a completed
 * batch allocation does so that it is not run again; a new version of the job releases both.
 */
export function holdsSlot(allocation: Allocation, job: Job): boolean {
  if (isSuperseded(allocation)) return false;
  if (!hasEnded(allocation) || allocation.DesiredStatus === "stop") return isLive(allocation);
  if (allocation.ClientStatus === "complete" && !isBatch(job)) return false;
  if (allocation.versionId === job.versionId) return true;
  // An old allocation that fails during an update still waits for its reschedule delay.
  return !isBatch(job) && allocation.lineageId === job.lineageId && (allocation.endedMs ?? 0) > toMs(job.SubmitTime);
}

/**
 * Reconciles one group of a service or batch job.
 *
 * Slots 0 to `Count - 1` each get one allocation. Canaries run beside them until they are promoted, and then displace
 * the older allocation of their slot.
 */
export class ReplicatedGroup {
  readonly #plan: Plan;
  readonly #job: Job;
  readonly #group: TaskGroup;
  #deployment: Deployment | undefined;

  constructor(plan: Plan, job: Job, group: TaskGroup) {
    this.#plan = plan;
    this.#job = job;
    this.#group = group;
    this.#deployment = currentDeployment(plan.tx, job);
  }

  reconcile(): void {
    const plan = this.#plan;
    const job = this.#job;
    const group = this.#group;
    this.#reconnect();
    this.#stopSurplus();
    if (plan.tx.isFull) return;
    const outdated = this.#holders().filter((one) => one.versionId !== job.versionId);
    const toReplace = new Set(outdated.filter((one) => hasEnded(one) || plan.mustReplace(one, job, group)));
    this.#startDeployment(toReplace.size > 0);
    for (const allocation of outdated)
      if (!toReplace.has(allocation)) plan.updateInPlace(allocation, job, this.#deploymentId());
    this.#fill(group.Count, false);
    if (this.#wantedCanaries() > 0) {
      if (!this.#isHalted()) this.#fill(this.#wantedCanaries(), true);
    } else {
      // An unknown allocation that is still here must not be replaced, or fits nowhere else.
      const remaining = this.#holders().filter(
        (one) => toReplace.has(one) && one.ClientStatus !== "unknown" && !isCutOff(plan.tx, one),
      );
      for (const previous of remaining.slice(0, this.#updateLimit()))
        plan.place({ ...this.#request(), slot: previous.slot, previous }, "DestructiveUpdate");
    }
    plan.count(group.Name, "Ignore", this.#holders().filter(({ EvalID }) => EvalID !== plan.evalId).length);
  }

  #allocations(): readonly Allocation[] {
    return this.#plan.tx
      .by("allocations", "job", jobKey(this.#job))
      .filter((one) => one.TaskGroup === this.#group.Name);
  }

  /** By slot, the newest first. */
  #holders(): readonly Allocation[] {
    return this.#allocations()
      .filter((one) => holdsSlot(one, this.#job))
      .sort((a, b) => a.slot - b.slot || b.JobVersion - a.JobVersion);
  }

  #isHalted(): boolean {
    return this.#deployment?.Status === "paused" || this.#deployment?.Status === "failed";
  }

  #deploymentId(): string {
    const deployment = this.#deployment;
    return deployment !== undefined && isActive(deployment) && Object.hasOwn(deployment.TaskGroups, this.#group.Name)
      ? deployment.ID
      : "";
  }

  #request(): Omit<AllocationRequest, "slot"> {
    return { job: this.#job, group: this.#group, deploymentId: this.#deploymentId() };
  }

  #wantedCanaries(): number {
    const rollout = own(this.#deployment?.TaskGroups ?? {}, this.#group.Name);
    return rollout !== undefined && awaitsPromotion(rollout) ? rollout.DesiredCanaries : 0;
  }

  /** While the new version must not spread, a slot is refilled only with the version that it had. */
  #sameVersion(previous: Allocation | undefined): Omit<AllocationRequest, "slot"> | undefined {
    if (previous?.versionId === this.#job.versionId) return this.#request();
    const job = this.#plan.tx.get("versions", previous?.versionId ?? "");
    const group = findGroup(job, this.#group.Name);
    return job && group && { job, group };
  }

  /** False if the slot starts afresh: after a purge, a stop, scaling in, or a batch run of an older version. */
  #isSucceeded({ lineageId, versionId, DesiredStatus, DesiredDescription }: Allocation): boolean {
    if (lineageId !== this.#job.lineageId || DesiredDescription === stopReasons.unneeded) return false;
    return !isBatch(this.#job) || versionId === this.#job.versionId || DesiredStatus === "stop";
  }

  /** Stops either an allocation whose node has returned, or the one that took its slot. */
  #reconnect(): void {
    const plan = this.#plan;
    const tx = this.#plan.tx;
    for (const original of this.#allocations().filter(isSuperseded)) {
      if (tx.isFull) return;
      if (original.DesiredTransition.Migrate === true) {
        plan.stop(original, stopReasons.migrated);
        continue;
      }
      if (original.ClientStatus === "unknown" || isCutOff(tx, original)) continue;
      const holder = this.#holders().find((one) => one.slot === original.slot && isCanary(one) === isCanary(original));
      if (holder !== undefined && !keepsOriginal(original, holder, this.#group)) {
        plan.stop(original, stopReasons.unneeded);
        continue;
      }
      if (holder !== undefined) {
        plan.stop(holder, stopReasons.reconnected);
        tx.patch("allocations", holder, { NextAllocation: original.ID });
      }
      tx.patch("allocations", original, { NextAllocation: "" });
    }
  }

  #stopSurplus(): void {
    const taken = new Set<number>();
    for (const allocation of this.#holders()) {
      const isSurplus = isCanary(allocation)
        ? allocation.DeploymentID !== this.#deploymentId()
        : allocation.slot >= this.#group.Count || taken.has(allocation.slot);
      if (isSurplus) this.#plan.stop(allocation, stopReasons.unneeded);
      else if (allocation.DesiredTransition.Migrate === true)
        this.#plan.stop(allocation, stopReasons.migrated, "Migrate");
      if (!isCanary(allocation)) taken.add(allocation.slot);
    }
  }

  #startDeployment(isDestructive: boolean): void {
    const { Update, Count, Name } = this.#group;
    if (Update === null || Update.MaxParallel === 0 || Count === 0) return;
    if (this.#deployment !== undefined && (!isActive(this.#deployment) || this.#deploymentId() !== "")) return;
    this.#deployment = joinDeployment(this.#plan.tx, this.#job, Name, {
      AutoRevert: Update.AutoRevert,
      AutoPromote: Update.AutoPromote,
      ProgressDeadline: Update.ProgressDeadline,
      DesiredTotal: Count,
      DesiredCanaries: isDestructive ? Update.Canary : 0,
    });
  }

  /** Fills the empty slots below `count`, and those whose allocation failed or is cut off and is due to be replaced. */
  #fill(count: number, withCanaries: boolean): void {
    const candidates = this.#allocations().filter((one) => isCanary(one) === withCanaries && one.NextAllocation === "");
    const bySlot = Map.groupBy(candidates, ({ slot }) => slot);
    const isHeldBack = this.#isHalted() || (this.#wantedCanaries() > 0 && !withCanaries);
    for (let slot = 0; slot < Math.min(count, maxCount) && !this.#plan.tx.isFull; slot += 1) {
      const earlier = (bySlot.get(slot) ?? []).sort((a, b) => b.CreateTime - a.CreateTime);
      const holder = earlier.find((one) => holdsSlot(one, this.#job));
      if (holder !== undefined && !this.#isReplacementDue(holder)) continue;
      const last = holder ?? earlier[0];
      const previous = last && this.#isSucceeded(last) ? last : undefined;
      const request = isHeldBack ? this.#sameVersion(previous) : this.#request();
      if (request === undefined) continue;
      const kind = withCanaries ? "Canary" : "Place";
      this.#plan.place(
        { ...request, slot, previous, isCanary: withCanaries },
        previous?.DesiredDescription === stopReasons.migrated ? undefined : kind,
      );
    }
  }

  /** An allocation that is cut off is replaced at once, or within its `lost_after` like a failed one. */
  #isReplacementDue(allocation: Allocation): boolean {
    const { tx } = this.#plan;
    if (allocation.ClientStatus === "failed") return this.#isRescheduleDue(allocation);
    if (!isCutOff(tx, allocation) || !mayReplace(tx, allocation)) return false;
    return lostAtMs(tx, allocation) === undefined || this.#isRescheduleDue(markUnknown(tx, allocation));
  }

  /** Also announces a delayed reschedule as a waiting evaluation. */
  #isRescheduleDue(allocation: Allocation): boolean {
    const { tx, evalId } = this.#plan;
    if (allocation.DesiredTransition.ForceReschedule === true) return true;
    if (this.#isHalted() && allocation.DeploymentID === this.#deployment?.ID) return false;
    const atMs = rescheduleAtMs(this.#group.ReschedulePolicy, allocation);
    if (tx.isDue(atMs)) return true;
    if (atMs < Infinity && allocation.FollowupEvalID === "") {
      const fields = {
        WaitUntil: isoTime(atMs),
        StatusDescription: "created for delayed rescheduling",
        PreviousEval: evalId,
      };
      tx.patch("allocations", allocation, { FollowupEvalID: evaluate(tx, this.#job, "alloc-failure", fields) });
    }
    return false;
  }

  /** How many more allocations may be replaced now. */
  #updateLimit(): number {
    const { Update } = this.#group;
    if (Update === null || Update.MaxParallel === 0) return Infinity;
    const health = this.#holders()
      .filter(({ DeploymentID }) => DeploymentID === this.#deployment?.ID)
      .map(({ DeploymentStatus }) => DeploymentStatus?.Healthy);
    if (this.#isHalted() || health.includes(false)) return 0;
    return Math.max(0, Update.MaxParallel - health.filter((isHealthy) => isHealthy !== true).length);
  }
}
