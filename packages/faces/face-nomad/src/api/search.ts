import { denied } from "../acl/authorize.ts";
import { type Fields, mapValues, pick, text } from "../decode.ts";
import { fail, quote } from "../errors.ts";
import { blocking, queryMeta } from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import { compareText } from "../names.ts";
import type { Query } from "../state/mirror.ts";
import type { Job } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { scalingPolicies } from "./scaling.ts";
import { listableVariables } from "./variables.ts";

/** A prefix search matches `id`. A fuzzy search matches `name`, or the start of `id` for records without a name. */
interface Candidate {
  readonly id: string;
  readonly name?: string;
  readonly scope?: readonly string[];
}

const maxPrefixMatches = 20;
const maxFuzzyMatches = 100;
const uuidContexts = new Set(["allocs", "nodes", "evals", "deployment"]);

function readable<Row extends { readonly Namespace: string }>(
  { rights, namespace }: Request,
  rows: readonly Row[],
): readonly Row[] {
  return rows.filter(
    ({ Namespace }) => [Namespace, "*"].includes(namespace) && rights.may("read-job", "namespace", Namespace),
  );
}

function candidatesOf(request: Request, state: State, context: string): Fields<readonly Candidate[]> {
  const { rights } = request;
  if (!rights.isManagement && rights.policies.length === 0) denied();
  const unnamed = ({ ID }: { readonly ID: string }): Candidate => ({ id: ID });
  const named = ({ ID, Name, Namespace }: Pick<Job, "ID" | "Name" | "Namespace">): Candidate => ({
    id: ID,
    name: Name,
    scope: [Namespace, ID],
  });
  const sources: Fields<() => readonly Candidate[]> = {
    allocs: () => readable(request, state.all("allocations")).map(named),
    jobs: () => readable(request, state.all("jobs")).map(named),
    nodes: () =>
      (rights.may("read", "node") ? state.all("nodes") : []).map(({ ID, Name }) => ({
        id: ID,
        name: Name,
        scope: [ID],
      })),
    node_pools: () =>
      state.all("pools").flatMap(({ Name }) => (rights.may("read", "node_pool", Name) ? { id: Name, name: Name } : [])),
    evals: () => readable(request, state.all("evaluations")).map(unnamed),
    deployment: () => readable(request, state.all("deployments")).map(unnamed),
    plugins: () => [],
    volumes: () => [],
    scaling_policy: () => readable(request, scalingPolicies(state)).map(unnamed),
    vars: () =>
      listableVariables(request, state).map(({ Namespace, Path }) => named({ ID: Path, Name: Path, Namespace })),
    namespaces: () =>
      state
        .all("namespaces")
        .flatMap(({ Name }) => (rights.may("any", "namespace", Name) ? { id: Name, name: Name } : [])),
  };
  if (context !== "all" && !Object.hasOwn(sources, context))
    fail(
      500,
      `context must be one of [${Object.keys(sources).join(" ")}] or 'all' for all contexts; got ${quote(context)}`,
    );
  return mapValues(context === "all" ? sources : pick(sources, context), (source) => source());
}

/** The groups, tasks, services, images and commands of a job, each with its context. */
function* partsOf(job: Job): Generator<Candidate & { readonly context: string }> {
  const part = (context: string, name: string, ...path: readonly string[]): Candidate & { context: string } => ({
    context,
    id: name,
    name,
    scope: [job.Namespace, job.ID, ...path],
  });
  for (const group of job.TaskGroups) {
    yield part("groups", group.Name);
    for (const service of group.Services) yield part("services", service.Name, group.Name);
    for (const { Name, Services, Config, Driver } of group.Tasks) {
      const [context, value] = Driver === "docker" ? ["images", Config["image"]] : ["commands", Config["command"]];
      yield part("tasks", Name, group.Name);
      for (const service of Services) yield part("services", service.Name, group.Name, Name);
      if (typeof value === "string") yield part(context, value, group.Name, Name);
    }
  }
}

function results(
  state: Query,
  found: Fields<readonly unknown[]>,
  limit: number,
): { readonly Matches: Fields; readonly Truncations: Fields } {
  return {
    Matches: mapValues(found, (all) => (all.length === 0 ? null : all.slice(0, limit))),
    Truncations: mapValues(found, (all) => all.length > limit),
    ...queryMeta(state.index()),
  };
}

function prefixSearch(request: Request, state: Query): object {
  const { Prefix, Context } = request.body({ Prefix: text, Context: text });
  const contexts = Object.entries(candidatesOf(request, state, Context)).filter(
    ([context]) => !uuidContexts.has(context) || /^[\da-f-]*$/.test(Prefix),
  );
  return results(
    state,
    mapValues(Object.fromEntries(contexts), (all) =>
      all
        .map(({ id }) => id)
        .filter((id) => id.startsWith(Prefix))
        .sort(),
    ),
    maxPrefixMatches,
  );
}

function fuzzySearch(request: Request, state: Query): object {
  const { Text, Context } = request.body({ Text: text, Context: text });
  if (Text.length < 2) fail(500, `fuzzy search query must be at least 2 characters, got ${Text.length}`);
  const position = ({ id, name }: Candidate): number =>
    name?.toLowerCase().indexOf(Text.toLowerCase()) ?? (id.startsWith(Text) ? 0 : -1);
  const matches = (candidate: Candidate): boolean => position(candidate) >= 0;
  const candidates = candidatesOf(request, state, Context);
  const parts =
    "jobs" in candidates
      ? readable(request, state.all("jobs")).flatMap((job) => [...partsOf(job).filter(matches)])
      : [];
  const found = mapValues({ ...candidates, ...Object.groupBy(parts, ({ context }) => context) }, (all = []) =>
    all
      .filter(matches)
      .sort(
        (a, b) =>
          position(a) - position(b) ||
          (a.name?.length ?? 0) - (b.name?.length ?? 0) ||
          compareText(a.name ?? a.id, b.name ?? b.id),
      )
      .map(({ id, name = id, scope }) => ({ ID: name, Scope: scope })),
  );
  const all = results(state, found, maxFuzzyMatches);
  return { ...all, Truncations: pick(all.Truncations, ...Object.keys(candidates)) };
}

export const searchRoutes: Routes = {
  "PUT /v1/search": blocking(prefixSearch),
  "PUT /v1/search/fuzzy": blocking(fuzzySearch),
};
