// The pods of allocations obey the Pod Security level, LimitRanges, quotas, policies and webhooks of their namespace.
import { admitFacePod, type FacePodVerdict } from "@revoada/workload/controller";
import { admissionRefusalOf, type ObjectLister } from "@revoada/workload/internal/controller";
import { withPins } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { quote } from "../errors.ts";
import { portsOf } from "../job/spec.ts";
import type { JobSpec } from "../job/types.ts";
import { apiGroup, objectName } from "../names.ts";
import { schedulerConfig } from "../state/defaults.ts";
import { type Allocation, pendingTask, type PlacementMetrics, type TaskState } from "../state/records.ts";
import { groupOf, type State } from "../state/state.ts";
import { tableOf } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { type Assignment, taskVariables } from "./environment.ts";
import { newPod } from "./pods.ts";

/** Stands for the dynamic ports of a job that is not placed yet. */
const samplePort = 20_000;

function listerOf(state: State): ObjectLister {
  return (kind, group = "", namespace) => {
    const table = tableOf({ group, kind, name: "" });
    const rows = (table === undefined ? [] : state.all(table)) as readonly KubernetesObject[];
    return rows.filter(({ metadata }) => metadata.namespace === namespace);
  };
}

/** The pod of a new allocation, or why it may not run. `replacedId`: the allocation whose share of the quotas it takes over. */
export function admitAllocation(state: State, assignment: Assignment, replacedId: string | undefined): FacePodVerdict {
  const { job, group, allocation, node } = assignment;
  const pod = newPod(group, {
    allocation,
    rootJob: job.ParentID || job.ID,
    hostVolumes: node.HostVolumes,
    valuesOf: (task) => taskVariables(assignment, task),
  });
  return admitFacePod(
    withPins(pod, allocation.images ?? undefined),
    listerOf(state),
    ({ metadata }) => metadata.uid === replacedId,
  );
}

/** Puts a refusal where Nomad's clients look for the reason of a failed placement. */
export function refusalMetrics(
  metrics: PlacementMetrics,
  { refusal, isQuota }: Extract<FacePodVerdict, { readonly refusal: string }>,
): PlacementMetrics {
  if (isQuota) return { ...metrics, QuotaExhausted: [refusal], ScoreMetaData: [] };
  const remaining = metrics.NodesEvaluated - metrics.NodesFiltered;
  const ConstraintFiltered = { ...metrics.ConstraintFiltered, [refusal]: remaining };
  return { ...metrics, NodesFiltered: metrics.NodesEvaluated, ConstraintFiltered, ScoreMetaData: [] };
}

/** Names the groups of a valid job that its namespace would not admit now. */
export function admissionWarnings(state: State, job: JobSpec): readonly string[] {
  const mayOversubscribe = schedulerConfig(state).MemoryOversubscriptionEnabled;
  const { Namespace, ID: JobID } = job;
  const isOwn = ({ metadata }: Pod): boolean => metadata.labels?.[`${apiGroup}/job`] === objectName(JobID);
  return job.TaskGroups.filter(({ Count }) => Count > 0).flatMap((group) => {
    const ports = portsOf(group).map(({ Label, Value, To }) => ({ Label, Value: Value || samplePort, To, HostIP: "" }));
    const unplaced = { ID: "", JobVersion: 0, NodeName: "", CreateTime: 0, podName: "", slot: 0 };
    const allocation = { ...unplaced, Namespace, JobID, ports, mayOversubscribe };
    const pod = newPod(group, { allocation, rootJob: JobID, hostVolumes: {}, valuesOf: () => ({}) });
    const verdict = admitFacePod(pod, listerOf(state), isOwn);
    return "refusal" in verdict ? `Group ${quote(group.Name)} cannot be placed: ${verdict.refusal}` : [];
  });
}

/** Tells `nomad alloc status` why a webhook or a policy holds an allocation back. */
export function showRefusal(tx: Transaction, allocation: Allocation, pod: Pod): void {
  const refusal = admissionRefusalOf(pod);
  if (refusal === undefined || refusal === allocation.ClientDescription) return;
  const event = { Type: "Admission Refused", DisplayMessage: refusal, Time: tx.nowNs, Details: {} };
  const state: TaskState = {
    ...pendingTask,
    Events: [{ ...event, FailsTask: false, ExitCode: 0, Signal: 0 }],
  };
  const tasks = groupOf(tx, allocation)?.Tasks ?? [];
  tx.patch("allocations", allocation, {
    ClientDescription: refusal,
    TaskStates: Object.fromEntries(tasks.map(({ Name }) => [Name, state])),
  });
}
