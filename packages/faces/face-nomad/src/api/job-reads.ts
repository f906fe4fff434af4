import { fail } from "../errors.ts";
import { blocking, inNamespace, page, queryMeta, sortedById } from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import { jobDiff } from "../job/diff.ts";
import { scoped } from "../names.ts";
import { specOf, versionsOf } from "../scheduler/jobs.ts";
import type { Query } from "../state/mirror.ts";
import { type Job, served } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { allocationStub, jobStub, jobView } from "./views.ts";

function readableKey({ rights, namespace, id }: Request): string {
  rights.requireIn(namespace, "read-job");
  return scoped(namespace, id);
}

export function listJobs(request: Request, state: State, jobs: readonly Job[]): readonly object[] {
  return page(request, jobs, {
    name: ({ ID }) => ID,
    token: ({ Namespace, ID }) => `${Namespace}.${ID}`,
    view: (job) => jobStub(state, job, request.flag("meta")),
  });
}

/** Without `all`, leaves out the records of an earlier job of the same id that was purged. */
function ofLineage<Row extends { readonly lineageId: string }>(request: Request, rows: readonly Row[]): Row[] {
  const job = request.api.store.state.get("jobs", readableKey(request));
  return rows.filter(({ lineageId }) => job === undefined || lineageId === job.lineageId || request.flag("all"));
}

function deployments(request: Request, state: State): readonly object[] {
  return ofLineage(request, state.by("deployments", "job", readableKey(request)))
    .sort((a, b) => b.CreateIndex - a.CreateIndex)
    .map(served);
}

function versions(request: Request, state: Query): object {
  const all = versionsOf(state, state.get("jobs", readableKey(request)) ?? fail(404, "job versions not found"));
  const diffs = request.flag("diffs")
    ? all.slice(1).map((older, index) => jobDiff(specOf(older), specOf(all[index] as Job)))
    : [];
  return { Versions: all.map(jobView), Diffs: diffs.length === 0 ? null : diffs, ...queryMeta(state.index()) };
}

function submission(request: Request, state: State): object {
  const job = state.get("jobs", readableKey(request));
  if (!/^\d+$/.test(request.param("version"))) fail(400, "Unable to parse job submission version parameter");
  const version = job && versionsOf(state, job).find(({ Version }) => Version === Number(request.param("version")));
  return served(state.get("submissions", version?.versionId ?? "") ?? fail(404, "job source not found"));
}

function actions(request: Request, state: State): readonly object[] {
  const job = state.get("jobs", readableKey(request)) ?? fail(404, "job not found");
  return job.TaskGroups.flatMap(({ Name: TaskGroupName, Tasks }) =>
    Tasks.flatMap(({ Name: TaskName, Actions = [] }) => Actions.map((one) => ({ ...one, TaskName, TaskGroupName }))),
  );
}

export const jobReadRoutes: Routes = {
  "GET /v1/jobs": blocking((request, state) =>
    listJobs(request, state, inNamespace(request, state.all("jobs"), "list-jobs")),
  ),
  "GET /v1/job/*": blocking((request, state) =>
    jobView(state.get("jobs", readableKey(request)) ?? fail(404, "job not found")),
  ),
  "GET /v1/job/*/summary": blocking(
    (request, state) => state.get("summaries", readableKey(request)) ?? fail(404, "job not found"),
  ),
  "GET /v1/job/*/allocations": blocking((request, state) =>
    sortedById(ofLineage(request, state.by("allocations", "job", readableKey(request)))).map(allocationStub),
  ),
  "GET /v1/job/*/evaluations": blocking((request, state) =>
    sortedById(state.by("evaluations", "job", readableKey(request))),
  ),
  "GET /v1/job/*/deployments": blocking(deployments),
  "GET /v1/job/*/deployment": blocking((request, state) => deployments(request, state)[0] ?? null),
  "GET /v1/job/*/actions": blocking(actions),
  "GET /v1/job/*/versions": blocking(versions),
  "GET /v1/job/*/submission": blocking(submission),
  "GET /v1/job/*/services": blocking((request, state) => {
    if (state.get("jobs", readableKey(request)) === undefined) fail(404, "job not found");
    return sortedById(state.by("services", "job", readableKey(request)));
  }),
};
