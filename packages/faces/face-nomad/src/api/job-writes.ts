import { HclError } from "@revoada/format/hcl";
import { messageOf } from "@revoada/utils";
import {
  base64,
  type Fields,
  flag,
  integer,
  mapValues,
  object,
  optional,
  struct,
  text,
  textMap,
  textOr,
} from "../decode.ts";
import { errorList, fail, listed, quote } from "../errors.ts";
import { queryMeta } from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import { canonicalize, withClientDefaults } from "../job/canonicalize.ts";
import { nextLaunchMs } from "../job/cron.ts";
import { jobDiff } from "../job/diff.ts";
import { isParameterized } from "../job/spec.ts";
import { jobProblems, jobWarnings } from "../job/support.ts";
import type { JobSpec } from "../job/types.ts";
import { parseJobspec } from "../jobspec/parse.ts";
import { region, scoped } from "../names.ts";
import { admissionWarnings } from "../scheduler/admission.ts";
import {
  admit,
  deregister,
  evaluate,
  launch,
  markStable,
  newEvaluation,
  obstaclesOf,
  register,
  type Registration,
  specOf,
  versionsOf,
} from "../scheduler/jobs.ts";
import type { GroupUpdates } from "../scheduler/plan.ts";
import { blockedFields, planJob } from "../scheduler/schedule.ts";
import { schedulerConfig } from "../state/defaults.ts";
import { atIndex, commitIndex, isLive, type Job, newRecord } from "../state/records.ts";
import type { State } from "../state/state.ts";
import type { Committed } from "../state/store.ts";
import { jobKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { isoTime } from "../time.ts";
import { refuseReadOnly } from "./kubernetes-view.ts";
import { withNulls } from "./views.ts";

const maxPayloadBytes = 16_384;
const maxSubmissionBytes = 1_000_000;
const updateLabels: Fields<string> = {
  Ignore: "ignore",
  Place: "create",
  Migrate: "migrate",
  Stop: "destroy",
  InPlaceUpdate: "in-place update",
  DestructiveUpdate: "create/destroy update",
  Canary: "canary",
};

/** The job to change, if it exists. Throws for a Kubernetes Deployment. */
export function writableJob(tx: Transaction, { namespace, id }: Pick<Request, "namespace" | "id">): Job | undefined {
  const job = tx.pin("jobs", scoped(namespace, id));
  return job === undefined && tx.get("kubeDeployments", scoped(namespace, id)) !== undefined ? refuseReadOnly(id) : job;
}

export function checkRegistrationEnabled(request: Request, state: State): void {
  if (schedulerConfig(state).RejectJobRegistration && request.rights.token?.Type !== "management")
    fail(403, "Job registration, dispatch, and scale are disabled by the scheduler configuration");
}

export function registered({ result: { job, evalId }, index }: Committed<Registration>, Warnings = ""): object {
  return {
    EvalID: evalId,
    EvalCreateIndex: evalId === "" ? 0 : index,
    JobModifyIndex: atIndex(job, index).JobModifyIndex,
    Warnings,
    ...queryMeta(index),
    KnownLeader: false,
  };
}

/** Decodes no more of the job than its namespace until the caller is known to have the capability there. */
function submittedJob(request: Request, capability: string): JobSpec {
  const body = request.body({ Job: optional(object), Namespace: text });
  const job = body.Job ?? fail(400, "Job must be specified");
  const namespace =
    request.param("namespace") || body.Namespace || struct({ Namespace: textOr("default") })(job, "Job").Namespace;
  request.subject = namespace;
  request.rights.requireIn(namespace, capability);
  const spec = request.budget.run(() => canonicalize(job, namespace));
  request.subject = `${namespace}/${spec.ID}`;
  return spec.Region === region ? spec : fail(500, "No path to region");
}

function authorizeSubmission({ rights }: Request, spec: JobSpec): void {
  rights.requireIn(spec.Namespace, "submit-job");
  for (const { Type, Source, ReadOnly } of spec.TaskGroups.flatMap((group) => Object.values(group.Volumes)))
    if (Type === "csi") rights.requireIn(spec.Namespace, "csi-mount-volume");
    else if (!ReadOnly || !rights.may("mount-readonly", "host_volume", Source))
      rights.require("mount-readwrite", "host_volume", Source);
}

function warningsOf({ api: { store } }: Request, spec: JobSpec): string {
  return jobWarnings(spec, admissionWarnings(store.state, spec));
}

export function enforceIndex(current: Job | undefined, expected: number): void {
  const prefix = `Enforcing job modify index ${expected}`;
  if ((current?.JobModifyIndex ?? 0) === expected) return;
  if (current === undefined) fail(500, `${prefix}: job does not exist`);
  fail(
    500,
    expected === 0
      ? `${prefix}: job already exists`
      : `${prefix}: job exists with conflicting job modify index: ${current.JobModifyIndex}`,
  );
}

/** Checks the priority that a request gives its evaluation; 0 leaves it to the job. */
function setEvalPriority(tx: Transaction, evalId: string, Priority: number): void {
  if (Priority < 0 || Priority > 100) fail(400, "Eval priority must be between 1 and 100 inclusively");
  const evaluation = tx.get("evaluations", evalId);
  if (evaluation !== undefined && Priority !== 0) tx.patch("evaluations", evaluation, { Priority });
}

async function registerJob(request: Request): Promise<object> {
  const spec = submittedJob(request, "submit-job");
  const options = request.body({
    EnforceIndex: flag,
    JobModifyIndex: integer,
    PreserveCounts: flag,
    EvalPriority: integer,
    Submission: optional(struct({ Source: text, Format: text, Variables: text, VariableFlags: textMap })),
  });
  if (spec.ID === "") fail(400, "Job ID hasn't been provided");
  if (request.id !== "" && request.id !== spec.ID) fail(400, "Job ID does not match name");
  authorizeSubmission(request, spec);
  const committed = await request.commit("JobRegistered", (tx) => {
    checkRegistrationEnabled(request, tx);
    const current = writableJob(tx, { namespace: spec.Namespace, id: spec.ID });
    request.budget.fork().run(() => admit(tx, spec));
    if (options.EnforceIndex) enforceIndex(current, options.JobModifyIndex);
    const counts = new Map(options.PreserveCounts ? current?.TaskGroups.map(({ Name, Count }) => [Name, Count]) : []);
    const TaskGroups = spec.TaskGroups.map((group) => ({ ...group, Count: counts.get(group.Name) ?? group.Count }));
    const { job, evalId } = register(tx, { ...spec, TaskGroups, ParentID: current?.ParentID ?? "" });
    setEvalPriority(tx, evalId, options.EvalPriority);
    if (
      job !== current &&
      options.Submission !== null &&
      Buffer.byteLength(JSON.stringify(options.Submission)) <= maxSubmissionBytes
    )
      tx.put("submissions", {
        ...options.Submission,
        Namespace: job.Namespace,
        JobID: job.ID,
        Version: job.Version,
        JobModifyIndex: commitIndex,
        versionId: job.versionId,
        ...newRecord,
      });
    return { job, evalId };
  });
  return registered(committed, warningsOf(request, spec));
}

async function stopJob(request: Request): Promise<object> {
  request.rights.requireIn(request.namespace, "submit-job");
  const { result, index: committed } = await request.commit("JobDeregistered", (tx) => {
    const job = writableJob(tx, request);
    const purge = request.flag("purge");
    if (job === undefined) return undefined;
    for (const allocation of request.flag("no_shutdown_delay")
      ? tx.by("allocations", "job", jobKey(job)).filter(isLive)
      : [])
      tx.patch("allocations", allocation, { DesiredTransition: { NoShutdownDelay: true } });
    const evalId = deregister(tx, job, purge);
    setEvalPriority(tx, evalId, request.number("eval_priority", "Failed to parse eval_priority") ?? 0);
    return evalId;
  });
  const index = result === undefined ? 0 : committed;
  return {
    EvalID: result ?? "",
    EvalCreateIndex: index,
    JobModifyIndex: index,
    VolumeEvalID: "",
    VolumeEvalIndex: 0,
    ...queryMeta(index),
    KnownLeader: false,
  };
}

function labelled(updates: GroupUpdates): Fields<number> {
  return Object.fromEntries(
    Object.entries(updates).flatMap(([kind, count]) => (count > 0 ? [[updateLabels[kind] ?? kind, count]] : [])),
  );
}

function plan(request: Request): object {
  const spec = submittedJob(request, "submit-job");
  if (spec.ID === "") fail(400, "Job must have a valid ID");
  if (spec.ID !== request.id) fail(400, "Job ID does not match");
  authorizeSubmission(request, spec);
  const tx = request.api.store.draft();
  const current = writableJob(tx, { namespace: spec.Namespace, id: spec.ID });
  tx.maxWrites = Infinity;
  request.budget.fork().run(() => admit(tx, spec));
  const { job, evalId } = register(tx, spec);
  const { updates, failures } = planJob(tx, jobKey(spec), evalId);
  const DesiredTGUpdates = Object.fromEntries(updates);
  const FailedTGAllocs = failures.size === 0 ? null : Object.fromEntries(failures);
  const launchMs = spec.Periodic === null ? Infinity : nextLaunchMs(spec.Periodic, tx.nowMs);
  const index = current?.JobModifyIndex ?? 0;
  request.response.setHeader("X-Nomad-Index", index);
  return {
    Annotations: { DesiredTGUpdates, PreemptedAllocs: null },
    FailedTGAllocs,
    CreatedEvals:
      failures.size === 0
        ? null
        : [
            newEvaluation(tx, job, "queued-allocs", {
              ...blockedFields(evalId),
              FailedTGAllocs,
              CreateIndex: 0,
              ModifyIndex: 0,
              JobModifyIndex: index,
            }),
          ],
    Diff: request.body({ Diff: flag }).Diff
      ? jobDiff(current && specOf(current), spec, mapValues(DesiredTGUpdates, labelled))
      : null,
    NextPeriodicLaunch: launchMs === Infinity ? null : isoTime(launchMs),
    JobModifyIndex: index,
    Warnings: warningsOf(request, spec),
    Index: index,
  };
}

function validate(request: Request): object {
  const spec = submittedJob(request, "read-job");
  const problems = request.budget.run(() => jobProblems(spec));
  return {
    DriverConfigValidated: true,
    ValidationErrors: withNulls(listed(problems)),
    Error: problems.length === 0 ? "" : errorList(problems),
    Warnings: jobWarnings(spec, problems.length === 0 ? obstaclesOf(request.api.store.draft(), spec) : []),
  };
}

function parse(request: Request): unknown {
  request.rights.requireIn(request.namespace, "parse-job", "submit-job");
  const { JobHCL, Variables, Canonicalize } = request.body({ JobHCL: text, Variables: text, Canonicalize: flag });
  if (JobHCL === "") fail(400, "Job spec is empty");
  try {
    const job = request.budget.run(() => parseJobspec(JobHCL, { variablesText: Variables }));
    return Canonicalize ? withNulls(request.budget.run(() => withClientDefaults(job))) : job;
  } catch (error) {
    return fail(400, `Failed to parse job: ${error instanceof HclError ? error.diagnostic : messageOf(error)}`);
  }
}

/** Checks the `JobID` that these requests repeat in their body. */
function checkJobId(request: Request): void {
  request.rights.requireIn(request.namespace, "submit-job");
  const { JobID } = request.body({ JobID: text });
  if (JobID !== request.id) fail(400, JobID === "" ? "JobID must be specified" : "Job ID does not match");
}

function findVersion(tx: Transaction, request: Request): Job {
  const { JobVersion } = request.body({ JobVersion: integer });
  const job = writableJob(tx, request);
  return (
    (job && versionsOf(tx, job).find(({ Version }) => Version === JobVersion)) ??
    fail(500, `job ${quote(request.id)} in namespace ${quote(request.namespace)} at version ${JobVersion} not found`)
  );
}

async function revert(request: Request): Promise<object> {
  checkJobId(request);
  const { EnforcePriorVersion: prior } = request.body({ EnforcePriorVersion: optional(integer) });
  const committed = await request.commit("JobRegistered", (tx) => {
    const current = writableJob(tx, request) ?? fail(500, `job ${quote(request.id)} not found`);
    const target = findVersion(tx, request);
    if (target === current) fail(500, "can't revert to current version");
    if (prior !== null && prior !== current.Version)
      fail(500, `Current job has version ${current.Version}; enforcing version ${prior}`);
    checkRegistrationEnabled(request, tx);
    authorizeSubmission(request, target);
    admit(tx, target, target);
    const registration = register(tx, specOf(target));
    if (target.Stable) markStable(tx, registration.job, true);
    return registration;
  });
  return registered(committed);
}

async function setStable(request: Request): Promise<object> {
  checkJobId(request);
  const { index } = await request.commit("", (tx) =>
    markStable(tx, findVersion(tx, request), request.body({ Stable: flag }).Stable),
  );
  return { Index: index };
}

async function forceEvaluation(request: Request): Promise<object> {
  request.rights.requireIn(request.namespace, "submit-job");
  if (request.hasBody) checkJobId(request);
  const reschedules =
    request.hasBody && request.body({ EvalOptions: struct({ ForceReschedule: flag }) }).EvalOptions.ForceReschedule;
  const committed = await request.commit("AllocationUpdateDesiredStatus", (tx) => {
    const job = writableJob(tx, request) ?? fail(500, "job not found");
    if (job.Periodic !== null) fail(500, "can't evaluate periodic job");
    if (isParameterized(job)) fail(500, "can't evaluate parameterized job");
    for (const allocation of tx.by("allocations", "job", jobKey(job)))
      if (reschedules && allocation.ClientStatus === "failed" && allocation.NextAllocation === "")
        tx.patch("allocations", allocation, { DesiredTransition: { ForceReschedule: true } });
    return { job, evalId: evaluate(tx, job, "job-register") };
  });
  return registered(committed);
}

function checkDispatch(
  { Payload, MetaRequired, MetaOptional }: NonNullable<JobSpec["ParameterizedJob"]>,
  payload: string,
  keys: readonly string[],
): void {
  const size = Buffer.byteLength(payload, "base64");
  if (size === 0 && Payload === "required") fail(500, "Payload is not provided but required by parameterized job");
  if (size > 0 && Payload === "forbidden") fail(500, "Payload provided but forbidden by parameterized job");
  if (size > maxPayloadBytes) fail(500, `Payload exceeds maximum size; ${size} > ${maxPayloadBytes}`);
  const unknown = keys.filter((key) => !MetaRequired.includes(key) && !MetaOptional.includes(key));
  if (unknown.length > 0) fail(500, `Dispatch request included unpermitted metadata keys: [${unknown.join(" ")}]`);
  const missing = MetaRequired.filter((key) => !keys.includes(key));
  if (missing.length > 0) fail(500, `Dispatch did not provide required meta keys: [${missing.join(" ")}]`);
}

async function dispatch(request: Request): Promise<object> {
  request.rights.requireIn(request.namespace, "dispatch-job");
  const { JobID, Payload, Meta, IdPrefixTemplate } = request.body({
    JobID: text,
    Payload: base64,
    Meta: textMap,
    IdPrefixTemplate: text,
  });
  if (JobID !== "" && JobID !== request.id) fail(400, "Job ID does not match");
  const token = request.param("idempotency_token");
  const {
    result: { job, evalId },
    index,
  } = await request.commit("JobRegistered", (tx) => {
    checkRegistrationEnabled(request, tx);
    const parent = writableJob(tx, request) ?? fail(500, "parameterized job not found");
    if (parent.ParameterizedJob === null || parent.Dispatched)
      fail(500, `Specified job ${quote(parent.ID)} is not a parameterized job`);
    if (parent.Stop) fail(500, `Specified job ${quote(parent.ID)} is stopped`);
    checkDispatch(parent.ParameterizedJob, Payload, Object.keys(Meta));
    // Concurrent dispatches conflict on the parent's summary, so the later one finds the child of the earlier one.
    const earlier = tx
      .by("jobs", "parent", jobKey(parent))
      .find((child) => token !== "" && child.DispatchIdempotencyToken === token);
    if (earlier !== undefined) return { job: earlier, evalId: "" };
    const ID = [`${parent.ID}/dispatch`, IdPrefixTemplate, Math.floor(tx.nowMs / 1000), tx.uuid().slice(0, 8)]
      .filter(Boolean)
      .join("-");
    return register(tx, {
      ...specOf(parent),
      ID,
      Name: ID,
      ParentID: parent.ID,
      Dispatched: true,
      DispatchIdempotencyToken: token,
      Payload: Payload || null,
      Meta: { ...parent.Meta, ...Meta },
    });
  });
  return {
    DispatchedJobID: job.ID,
    EvalID: evalId,
    EvalCreateIndex: evalId === "" ? 0 : index,
    JobCreateIndex: atIndex(job, index).CreateIndex,
    Index: index,
  };
}

async function forceLaunch(request: Request): Promise<object> {
  request.rights.requireIn(request.namespace, "dispatch-job", "submit-job");
  const { result, index } = await request.commit("JobRegistered", (tx) => {
    const job = writableJob(tx, request) ?? fail(500, "job not found");
    if (job.Periodic === null) fail(500, "can't force launch non-periodic job");
    if (job.Stop || !job.Periodic.Enabled || isParameterized(job))
      fail(
        500,
        `force launch for job ${quote(job.ID)} failed: can't force run non-tracked job ${quote(job.ID)} (${job.Namespace})`,
      );
    return launch(tx, job, tx.nowMs);
  });
  return { EvalID: result.evalId, EvalCreateIndex: index, Index: index };
}

export const jobWriteRoutes: Routes = {
  "PUT /v1/jobs": registerJob,
  "PUT /v1/jobs/parse": parse,
  "PUT /v1/validate/job": validate,
  "PUT /v1/job/*": registerJob,
  "DELETE /v1/job/*": stopJob,
  "PUT /v1/job/*/plan": plan,
  "PUT /v1/job/*/revert": revert,
  "PUT /v1/job/*/stable": setStable,
  "PUT /v1/job/*/evaluate": forceEvaluation,
  "PUT /v1/job/*/dispatch": dispatch,
  "PUT /v1/job/*/periodic/force": forceLaunch,
};
