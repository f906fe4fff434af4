import { inheritedImages } from "./images.ts";
import { isDestructive } from "../job/diff.ts";
import type { TaskGroup } from "../job/types.ts";
import { slug } from "../names.ts";
import { schedulerConfig } from "../state/defaults.ts";
import {
  type Allocation,
  commitIndex,
  hasEnded,
  isLive,
  type Job,
  newRecord,
  type PlacementMetrics,
  stopReasons,
} from "../state/records.ts";
import { objectKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { admitAllocation, refusalMetrics } from "./admission.ts";
import { isCutOff, markLost } from "./disconnect.ts";
import { lostAtMs } from "./lost-after.ts";
import { findPlacement, isInScope, mismatch, type PlacementRequest } from "./placement.ts";
import { annotatePod, stopAnnotation, versionAnnotation } from "./pods.ts";
import { rescheduleHistory } from "./reschedule.ts";

/** How many allocations of a group a plan treats in which way. */
export type GroupUpdates = Record<
  "Ignore" | "Place" | "Migrate" | "Stop" | "InPlaceUpdate" | "DestructiveUpdate" | "Canary" | "Preemptions",
  number
>;

export interface AllocationRequest extends PlacementRequest {
  readonly slot: number;
  readonly deploymentId?: string;
  readonly isCanary?: boolean;
  /** Without `previous`: a lost allocation whose bytes it runs. */
  readonly lost?: Allocation | undefined;
}

/** The fields of an allocation that nothing has happened to yet. */
export const freshAllocation = {
  DesiredStatus: "run",
  DesiredDescription: "",
  DesiredTransition: {},
  ClientStatus: "pending",
  ClientDescription: "",
  TaskStates: null,
  DeploymentID: "",
  DeploymentStatus: null,
  PreviousAllocation: "",
  NextAllocation: "",
  FollowupEvalID: "",
  RescheduleTracker: null,
  upSinceMs: null,
  endedMs: null,
} as const;

/** The changes that one evaluation makes to allocations and their pods. */
export class Plan {
  readonly tx: Transaction;
  readonly evalId: string;
  readonly updates: Map<string, GroupUpdates> = new Map();
  /** By group: why its first failed placement failed, and how many more did. */
  readonly failures: Map<string, PlacementMetrics> = new Map();
  readonly #destructive = new Map<string, boolean>();

  constructor(tx: Transaction, evalId: string) {
    this.tx = tx;
    this.evalId = evalId;
  }

  count(group: string, kind: keyof GroupUpdates, amount = 1): void {
    const updates = this.updates.get(group) ?? {
      Ignore: 0,
      Place: 0,
      Migrate: 0,
      Stop: 0,
      InPlaceUpdate: 0,
      DestructiveUpdate: 0,
      Canary: 0,
      Preemptions: 0,
    };
    updates[kind] += amount;
    this.updates.set(group, updates);
  }

  /** True if an allocation of an older version cannot be updated in place. */
  mustReplace(allocation: Allocation, job: Job, group: TaskGroup): boolean {
    const before = this.tx.get("versions", allocation.versionId);
    const node = this.tx.get("nodes", allocation.NodeID);
    if (before === undefined || node === undefined) return true;
    const key = `${before.versionId} ${group.Name}`;
    if (!this.#destructive.has(key)) this.#destructive.set(key, isDestructive(before, job, group.Name));
    return this.#destructive.get(key) === true || !isInScope(job, node) || mismatch(job, group, node) !== undefined;
  }

  stop(allocation: Allocation, reason: string, kind: keyof GroupUpdates = "Stop"): void {
    if (this.tx.isFull) return;
    this.count(allocation.TaskGroup, kind);
    this.#stop(allocation, reason);
  }

  updateInPlace(allocation: Allocation, job: Job, deploymentId = ""): void {
    const { tx } = this;
    if (tx.isFull) return;
    this.count(allocation.TaskGroup, "InPlaceUpdate");
    tx.patch("allocations", allocation, {
      EvalID: this.evalId,
      JobVersion: job.Version,
      versionId: job.versionId,
      lineageId: job.lineageId,
      AllocModifyIndex: commitIndex,
      ...(deploymentId === ""
        ? {}
        : { DeploymentID: deploymentId, DeploymentStatus: null, placedMs: tx.nowMs, upSinceMs: null }),
    });
    annotatePod(tx, allocation, versionAnnotation, String(job.Version));
  }

  /** Places an allocation and stops the one that it replaces. If no node fits, the old one stays. */
  place(request: AllocationRequest, kind?: keyof GroupUpdates): void {
    const { tx } = this;
    const { job, group, previous, slot } = request;
    if (tx.isFull) return;
    if (kind !== undefined) this.count(group.Name, kind);
    const failure = this.failures.get(group.Name);
    const isAlike = !Object.values(group.Volumes).some(({ PerAlloc }) => PerAlloc);
    const isHopeless = failure !== undefined && isAlike && request.node === undefined && previous === undefined;
    const { metrics, chosen } = isHopeless ? { metrics: failure, chosen: undefined } : findPlacement(tx, request);
    if (chosen === undefined) return this.#fail(group, metrics);
    const ID = tx.uuid();
    const isRescheduled =
      previous?.versionId === job.versionId && (previous.ClientStatus === "failed" || this.#mayReturn(previous));
    const images = inheritedImages(job, previous ?? request.lost);
    const allocation: Allocation = {
      ID,
      Name: `${job.ID}.${group.Name}[${slot}]`,
      Namespace: job.Namespace,
      JobID: job.ID,
      JobType: job.Type,
      JobVersion: job.Version,
      TaskGroup: group.Name,
      ...freshAllocation,
      ...newRecord,
      EvalID: this.evalId,
      NodeID: chosen.node.ID,
      NodeName: chosen.node.Name,
      Metrics: metrics,
      DeploymentID: request.deploymentId ?? "",
      DeploymentStatus:
        request.isCanary === true ? { Healthy: null, Canary: true, Timestamp: null, ModifyIndex: 0 } : null,
      PreviousAllocation: previous?.ID ?? "",
      RescheduleTracker:
        isRescheduled && group.ReschedulePolicy !== null
          ? { Events: rescheduleHistory(group.ReschedulePolicy, previous, tx.nowNs) }
          : null,
      AllocModifyIndex: commitIndex,
      CreateTime: tx.nowNs,
      ModifyTime: tx.nowNs,
      versionId: job.versionId,
      lineageId: job.lineageId,
      podName: `${slug(`${job.ID}-${group.Name}`)}-${ID.slice(0, 13)}`,
      slot,
      ports: chosen.ports,
      mayOversubscribe: schedulerConfig(tx).MemoryOversubscriptionEnabled,
      placedMs: tx.nowMs,
      ...(images && { images }),
    };
    // A new allocation waits for the end of the one that it replaces.
    const verdict = admitAllocation(tx, { job, group, allocation, node: chosen.node }, previous?.ID);
    if ("refusal" in verdict) return this.#fail(group, refusalMetrics(metrics, verdict));
    tx.put("allocations", allocation);
    tx.put("pods", verdict.pod);
    for (const quota of verdict.quotas) {
      tx.pin("quotas", objectKey(quota));
      tx.put("quotas", quota);
    }
    if (previous === undefined) return;
    const replaced = tx.patch("allocations", previous, { NextAllocation: ID });
    if (replaced.DesiredStatus === "stop" || this.#mayReturn(replaced)) return;
    if (isCutOff(tx, replaced)) markLost(tx, replaced);
    else this.#stop(replaced, isRescheduled ? stopReasons.rescheduled : stopReasons.updated);
  }

  #fail({ Name }: TaskGroup, metrics: PlacementMetrics): void {
    const first = this.failures.get(Name);
    this.failures.set(
      Name,
      first === undefined ? metrics : { ...first, CoalescedFailures: first.CoalescedFailures + 1 },
    );
  }

  /** True for an allocation that is cut off and within its `lost_after`. */
  #mayReturn(allocation: Allocation): boolean {
    return isLive(allocation) && isCutOff(this.tx, allocation) && lostAtMs(this.tx, allocation) !== undefined;
  }

  #stop(allocation: Allocation, reason: string): void {
    this.tx.patch("allocations", allocation, {
      DesiredStatus: "stop",
      DesiredDescription: reason,
      AllocModifyIndex: commitIndex,
    });
    if (!hasEnded(allocation))
      annotatePod(
        this.tx,
        allocation,
        stopAnnotation,
        allocation.DesiredTransition.NoShutdownDelay === true ? "now" : "graceful",
      );
  }
}
