// Registering, stopping and purging jobs. The API and the controller both go through here.
import { isDeepStrictEqual } from "node:util";
import { isFields, omit } from "../decode.ts";
import { ApiError, errorList, fail, quote } from "../errors.ts";
import { canonicalize } from "../job/canonicalize.ts";
import { nextLaunchMs } from "../job/cron.ts";
import { type JobManifest, manifestOf } from "../job/manifest.ts";
import { isParameterized, isParent } from "../job/spec.ts";
import { checkJob } from "../job/support.ts";
import type { JobSpec } from "../job/types.ts";
import { digest, objectName, scoped } from "../names.ts";
import { deriveJob } from "../state/derive.ts";
import { commitIndex, type Evaluation, type Job, newRecord } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { jobKey, objectKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { isoTime, toMs } from "../time.ts";
import { admissionWarnings } from "./admission.ts";

const keptVersions = 6;

export interface Registration {
  readonly job: Job;
  /** Empty for periodic and parameterized jobs. */
  readonly evalId: string;
}

export function specOf(job: Job): JobSpec {
  return omit(
    job,
    "Status",
    "StatusDescription",
    "Stable",
    "Version",
    "SubmitTime",
    "CreateIndex",
    "ModifyIndex",
    "JobModifyIndex",
    "versionId",
    "lineageId",
    "manifestDigest",
  );
}

/** The versions that a job can be reverted to, newest first. The latest stable one is always among them. */
export function versionsOf(state: State, job: Job): readonly Job[] {
  const older = state
    .by("versions", "job", jobKey(job))
    .filter((one) => one.lineageId === job.lineageId && one.Version < job.Version);
  const versions = [job, ...older.sort((a, b) => b.Version - a.Version)];
  const stable = versions.findIndex(({ Stable, Stop }) => Stable && !Stop);
  return versions.filter((_, index) => index === stable || index < keptVersions - Number(stable >= keptVersions));
}

export function markStable(tx: Transaction, version: Job, Stable: boolean): void {
  tx.patch("versions", version, { Stable });
  if (tx.get("jobs", jobKey(version))?.versionId === version.versionId) tx.patch("jobs", version, { Stable });
}

export function newEvaluation(
  tx: Transaction,
  job: Job,
  TriggeredBy: string,
  fields: Partial<Evaluation> = {},
): Evaluation {
  const { Namespace, Priority, Type, JobModifyIndex } = job;
  return {
    ID: tx.uuid(),
    Namespace,
    JobID: job.ID,
    Priority,
    Type,
    TriggeredBy,
    JobModifyIndex,
    Status: "pending",
    CreateTime: tx.nowNs,
    ModifyTime: tx.nowNs,
    ...newRecord,
    ...fields,
  };
}

/** Creates an evaluation and returns its id. */
export function evaluate(tx: Transaction, job: Job, trigger: string, fields: Partial<Evaluation> = {}): string {
  return tx.put("evaluations", newEvaluation(tx, job, trigger, fields)).ID;
}

function checkUpdate(current: JobSpec | undefined, spec: JobSpec): void {
  if (current === undefined)
    return spec.Dispatched ? fail(500, "job can't be submitted with 'Dispatched' set") : undefined;
  if (current.Type !== spec.Type)
    fail(500, `cannot update job from type ${quote(current.Type)} to ${quote(spec.Type)}`);
  if (current.Dispatched !== spec.Dispatched) fail(500, "field 'Dispatched' is read-only");
  for (const [field, word] of [
    ["Periodic", "periodic"],
    ["ParameterizedJob", "parameterized"],
  ] as const) {
    const [from, to] = [current, spec].map((job) => (job[field] === null ? `non-${word}` : word));
    if (from !== to) fail(500, `cannot update ${from} job to being ${to}`);
  }
}

/** Throws unless a job that a user submitted is valid, supported and fits the state of the cluster. `version` is the stored one that it repeats. */
export function admit(tx: Transaction, spec: JobSpec, version?: Job): void {
  const refuse = (message: string): never => fail(500, errorList([message]));
  const current = tx.get("jobs", jobKey(spec));
  checkJob(spec, version ?? current);
  const namespace =
    tx.pin("namespaces", spec.Namespace) ??
    refuse(`job ${quote(spec.ID)} is in nonexistent namespace ${quote(spec.Namespace)}`);
  if (tx.pin("pools", spec.NodePool) === undefined)
    refuse(`job ${quote(spec.ID)} is in nonexistent node pool ${quote(spec.NodePool)}`);
  const { EnabledTaskDrivers: enabled = [], DisabledTaskDrivers: disabled = [] } = namespace.Capabilities ?? {};
  for (const { Driver } of spec.TaskGroups.flatMap((group) => group.Tasks))
    if (disabled.includes(Driver) || (enabled.length > 0 && !enabled.includes(Driver)))
      refuse(`used task driver ${quote(Driver)} is not allowed in namespace ${quote(spec.Namespace)}`);
  checkUpdate(current, spec);
}

/** What in the cluster keeps a valid job from being registered or placed. It may change, so validation only warns of it. */
export function obstaclesOf(draft: Transaction, spec: JobSpec): readonly string[] {
  try {
    admit(draft, spec);
    return admissionWarnings(draft, spec);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return [`the job will not be registered: ${error.message.trim().replaceAll(/\s*\n\s*/g, " ")}`];
  }
}

function putManifest(tx: Transaction, spec: JobSpec): JobManifest {
  const manifest = manifestOf(spec);
  const { metadata = { ...manifest.metadata, uid: tx.uuid(), creationTimestamp: isoTime(tx.nowMs) } } =
    tx.get("manifests", objectKey(manifest)) ?? {};
  return tx.put("manifests", { ...manifest, metadata });
}

/** Stores `spec` as the job's next version. */
export function addVersion(tx: Transaction, spec: JobSpec, manifest: JobManifest = putManifest(tx, spec)): Job {
  const current = tx.get("jobs", jobKey(spec));
  const job: Job = {
    ...spec,
    Status: current?.Status ?? "pending",
    StatusDescription: "",
    // Stopping keeps the flag, as in Nomad.
    Stable: spec.Stop && current?.Stable === true,
    Version: current === undefined ? 0 : current.Version + 1,
    SubmitTime: tx.nowNs,
    CreateIndex: current?.CreateIndex ?? commitIndex,
    ModifyIndex: commitIndex,
    JobModifyIndex: commitIndex,
    versionId: tx.uuid(),
    lineageId: current?.lineageId ?? tx.uuid(),
    manifestDigest: digest(manifest.spec),
  };
  if (current !== undefined) tx.put("versions", current);
  tx.put("versions", job);
  return tx.put("jobs", job);
}

/** Evaluates a job, after adding a version if `spec` differs from the current one. */
export function register(
  tx: Transaction,
  spec: JobSpec,
  trigger = "job-register",
  manifest?: JobManifest,
): Registration {
  const current = tx.pin("jobs", jobKey(spec));
  const job =
    current !== undefined && isDeepStrictEqual(specOf(current), spec) ? current : addVersion(tx, spec, manifest);
  return { job, evalId: isParent(job) ? "" : evaluate(tx, job, trigger) };
}

/** Deletes a job. Its allocations, evaluations and deployments stay until they are collected. */
export function deleteJob(tx: Transaction, job: Job): void {
  for (const table of ["jobs", "summaries", "activities"] as const) tx.delete(table, jobKey(job));
  tx.delete("manifests", scoped(job.Namespace, objectName(job.ID)));
}

/** Stops or purges a job, and returns the id of the evaluation. */
export function deregister(tx: Transaction, job: Job, purge: boolean): string {
  if (purge) deleteJob(tx, job);
  else addVersion(tx, { ...specOf(job), Stop: true });
  return isParent(job) ? "" : evaluate(tx, job, "job-deregister", { JobModifyIndex: commitIndex });
}

/** The job of a manifest. Throws unless the manifest has that job's name. */
export function specOfManifest({ metadata: { name, namespace }, spec: given }: JobManifest): JobSpec {
  const spec = canonicalize(given, namespace ?? fail(400, "metadata.namespace is missing"));
  if (objectName(spec.ID) !== name)
    fail(400, `metadata.name must be ${quote(objectName(spec.ID))} for job ${quote(spec.ID)}`);
  return spec;
}

/** A manifest keeps its `spec` when its status changes. */
const specDigests = new WeakMap<object, string>();

function specDigest({ spec }: JobManifest): string {
  if (!isFields(spec)) return digest(spec);
  const known = specDigests.get(spec) ?? digest(spec);
  specDigests.set(spec, known);
  return known;
}

/** Follows a manifest that `revoada apply` wrote or `revoada delete` removed. */
export function applyManifest(tx: Transaction, key: string): void {
  const manifest = tx.pin("manifests", key);
  const [job] = tx.by("jobs", "name", key);
  if (manifest === undefined) {
    if (job !== undefined) deregister(tx, job, true);
    return;
  }
  const manifestDigest = specDigest(manifest);
  if (manifestDigest === job?.manifestDigest && manifest.status?.phase !== "refused") return deriveJob(tx, jobKey(job));
  try {
    const spec = specOfManifest(manifest);
    admit(tx, spec);
    tx.patch("manifests", manifest, { status: {} });
    tx.patch("jobs", register(tx, spec, "job-register", manifest).job, { manifestDigest });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    tx.patch("manifests", manifest, {
      status: { ...manifest.status, phase: "refused", message: error.message.trim() },
    });
  }
}

/** Registers the child of a periodic job for the launch at `atMs`. */
export function launch(tx: Transaction, parent: Job, atMs: number): Registration {
  const ID = `${parent.ID}/periodic-${Math.floor(atMs / 1000)}`;
  return register(tx, { ...specOf(parent), ID, Name: ID, ParentID: parent.ID, Periodic: null }, "periodic-job");
}

/** Launches a periodic job if it is due. Launches that were missed during an outage are made up for by one. */
export function launchIfDue(tx: Transaction, key: string): void {
  const job = tx.pin("jobs", key);
  if (!job?.Periodic || job.Stop || isParameterized(job)) return;
  const activity = tx.get("activities", key) ?? { Namespace: job.Namespace, JobID: job.ID, ...newRecord };
  const dueMs = nextLaunchMs(job.Periodic, Math.max(activity.launchedMs ?? 0, toMs(job.SubmitTime)));
  if (!tx.isDue(dueMs)) return;
  tx.put("activities", { ...activity, launchedMs: tx.nowMs });
  if (!job.Periodic.ProhibitOverlap || tx.by("jobs", "parent", key).every(({ Status }) => Status === "dead"))
    launch(tx, job, dueMs);
}
