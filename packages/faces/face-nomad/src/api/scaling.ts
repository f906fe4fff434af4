import { flag, integer, object, optional, own, pick, text, textMap } from "../decode.ts";
import { fail, quote } from "../errors.ts";
import { blocking, inNamespace, page } from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import { findGroup } from "../job/spec.ts";
import { checkJob } from "../job/support.ts";
import type { ScalingPolicy, TaskGroup } from "../job/types.ts";
import { scoped } from "../names.ts";
import { register, type Registration, specOf } from "../scheduler/jobs.ts";
import { type Indexed, isActive, isLive, type Job, newRecord } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { jobKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { checkRegistrationEnabled, enforceIndex, registered, writableJob } from "./job-writes.ts";

const keptEvents = 20;

export function scalingPolicies(state: State): readonly (ScalingPolicy & Indexed & { readonly Namespace: string })[] {
  return state
    .all("jobs")
    .flatMap(({ TaskGroups, Namespace, ParentID, CreateIndex, JobModifyIndex }) =>
      TaskGroups.flatMap(({ Scaling }) =>
        Scaling === null || ParentID !== ""
          ? []
          : [{ ...Scaling, Namespace, CreateIndex, ModifyIndex: JobModifyIndex }],
      ),
    );
}

function status({ rights, namespace, id }: Request, state: State): object {
  rights.requireIn(namespace, "read-job", "read-job-scaling");
  const job = state.get("jobs", scoped(namespace, id)) ?? fail(404, "job not found");
  const events = state.get("activities", jobKey(job))?.scalingEvents ?? {};
  const groups = job.TaskGroups.map(({ Name, Count }) => {
    const live = state.by("allocations", "job", jobKey(job)).filter((one) => one.TaskGroup === Name && isLive(one));
    const [Healthy, Unhealthy] = [true, false].map(
      (health) => live.filter((one) => one.DeploymentStatus?.Healthy === health).length,
    );
    return [
      Name,
      {
        Desired: Count,
        Placed: live.length,
        Running: live.filter((one) => one.ClientStatus === "running").length,
        Healthy,
        Unhealthy,
        Events: own(events, Name) ?? null,
      },
    ] as const;
  });
  return {
    JobID: job.ID,
    Namespace: job.Namespace,
    JobCreateIndex: job.CreateIndex,
    JobModifyIndex: job.ModifyIndex,
    JobStopped: job.Stop,
    TaskGroups: Object.fromEntries(groups),
  };
}

function setCount(tx: Transaction, job: Job, group: TaskGroup, Count: number): Registration {
  const { Min = 0, Max = Infinity } = group.Scaling ?? {};
  if (job.Type === "system" && Count > 1) fail(400, 'jobs of type "system" can only be scaled between 0 and 1');
  if (Count < Min) fail(400, `group count was less than scaling policy minimum: ${Count} < ${Min}`);
  if (Count > Max) fail(400, `group count was greater than scaling policy maximum: ${Count} > ${Max}`);
  if (tx.by("deployments", "job", jobKey(job)).some(isActive))
    fail(400, "job scaling blocked due to active deployment");
  const spec = { ...specOf(job), TaskGroups: job.TaskGroups.map((one) => (one === group ? { ...one, Count } : one)) };
  checkJob(spec, job);
  return register(tx, spec, "job-scaling");
}

async function scale(request: Request): Promise<object> {
  request.rights.requireIn(request.namespace, "scale-job", "submit-job");
  const { Target, JobModifyIndex, ...given } = request.body({
    Target: textMap,
    JobModifyIndex: integer,
    Count: optional(integer),
    Message: text,
    Error: flag,
    Meta: object,
  });
  if (Target["Job"] && Target["Job"] !== request.id) fail(400, "job ID in payload did not match URL");
  const name = Target["Group"] || fail(400, "missing task group name for scaling action");
  if (given.Count !== null && given.Count < 0) fail(400, "scaling action count can't be negative");
  if (given.Count !== null && given.Error) fail(400, "scaling action should not contain count if error is true");
  const committed = await request.commit("JobRegistered", (tx) => {
    checkRegistrationEnabled(request, tx);
    const job = writableJob(tx, request) ?? fail(404, `job ${quote(request.id)} not found`);
    const group =
      findGroup(job, name) ?? fail(400, `task group ${quote(name)} specified for scaling does not exist in job`);
    if (JobModifyIndex > 0) enforceIndex(job, JobModifyIndex);
    const result = given.Count === null ? { job, evalId: "" } : setCount(tx, job, group, given.Count);
    const activity = tx.get("activities", jobKey(job)) ?? { Namespace: job.Namespace, JobID: job.ID, ...newRecord };
    const event = {
      ...given,
      Time: tx.nowNs,
      PreviousCount: group.Count,
      EvalID: result.evalId || null,
      CreateIndex: tx.revision,
    };
    const events = [event, ...(own(activity.scalingEvents ?? {}, name) ?? [])].slice(0, keptEvents);
    tx.put("activities", { ...activity, scalingEvents: { ...activity.scalingEvents, [name]: events } });
    return result;
  });
  return registered(committed);
}

export const scalingRoutes: Routes = {
  "GET /v1/job/*/scale": blocking(status),
  "PUT /v1/job/*/scale": scale,
  "GET /v1/scaling/policies": blocking((request, state) => {
    const policies = inNamespace(request, scalingPolicies(state), "list-scaling-policies").filter(
      ({ Target, Type }) =>
        ["", Target["Job"]].includes(request.param("job")) && Type.startsWith(request.param("type")),
    );
    return page(request, policies, {
      name: ({ ID }) => ID,
      view: (policy) => pick(policy, "ID", "Enabled", "Type", "Target", "CreateIndex", "ModifyIndex"),
    });
  }),
  "GET /v1/scaling/policy/*": blocking(({ id, rights }, state) => {
    const { Namespace, ...policy } =
      scalingPolicies(state).find(({ ID }) => ID === id) ?? fail(404, "policy not found");
    rights.requireIn(Namespace, "read-scaling-policy");
    return policy;
  }),
};
