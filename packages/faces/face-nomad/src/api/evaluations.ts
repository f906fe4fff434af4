import { text, texts } from "../decode.ts";
import { fail } from "../errors.ts";
import {
  blocking,
  checkedUuid,
  checkUuidPrefix,
  filterOf,
  inNamespace,
  pageByCreation,
  queryMeta,
  sortedById,
} from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import { schedulerConfig } from "../state/defaults.ts";
import type { Evaluation } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { ownerKey } from "../state/tables.ts";
import { allocationStub } from "./views.ts";

/** Filters may name the fields that an evaluation omits. */
const emptyFields = {
  StatusDescription: "",
  NodeID: "",
  DeploymentID: "",
  PreviousEval: "",
  NextEval: "",
  BlockedEval: "",
};

function find({ id, rights }: Request, state: State): Evaluation | undefined {
  const evaluation = state.get("evaluations", checkedUuid(id, "failed to lookup eval: eval"));
  if (evaluation !== undefined) rights.requireIn(evaluation.Namespace, "read-job");
  return evaluation;
}

function list(request: Request, state: State): readonly object[] {
  checkUuidPrefix(request, "eval");
  if (request.param("filter") !== "" && request.param("job") + request.param("status") !== "")
    fail(400, "Filter expression cannot be used with other filter parameters");
  const evaluations = inNamespace(request, state.all("evaluations"), "read-job").filter(
    ({ JobID, Status }) => ["", JobID].includes(request.param("job")) && ["", Status].includes(request.param("status")),
  );
  return pageByCreation(request, evaluations, (evaluation) => ({ ...emptyFields, ...evaluation }));
}

function read(request: Request, state: State): object {
  const evaluation = find(request, state) ?? fail(404, "eval not found");
  if (!request.flag("related")) return evaluation;
  const ofJob = state.by("evaluations", "job", ownerKey(evaluation));
  const related = new Set([evaluation]);
  for (const one of related)
    for (const other of ofJob)
      if (other.PreviousEval === one.ID || [one.PreviousEval, one.BlockedEval].includes(other.ID)) related.add(other);
  return { ...evaluation, RelatedEvals: [...related].slice(1) };
}

async function remove(request: Request): Promise<object> {
  request.rights.requireManagement();
  const { EvalIDs, Filter } = request.body({ EvalIDs: texts, Filter: text });
  if (EvalIDs.length > 0 && Filter !== "") fail(400, "evals cannot be deleted by both ID and filter");
  if (EvalIDs.length === 0 && Filter === "") fail(400, "evals must be deleted by either ID or filter");
  const { state } = request.api.store;
  if (!schedulerConfig(state).PauseEvalBroker)
    fail(500, "eval broker is enabled; eval broker must be paused to delete evals");
  const matches = filterOf(Filter);
  const chosen =
    Filter === ""
      ? EvalIDs.map((id) => state.get("evaluations", id) ?? fail(500, "eval not found"))
      : state.all("evaluations").filter((one) => matches({ ...emptyFields, ...one }));
  const Index = await request.commitAll("", (tx) => {
    for (const { ID } of chosen) if (!tx.isFull) tx.delete("evaluations", ID);
  });
  return { Count: chosen.length, Index };
}

export const evaluationRoutes: Routes = {
  "GET /v1/evaluations": blocking(list),
  "DELETE /v1/evaluations": remove,
  "GET /v1/evaluations/count": blocking((request, state) => ({
    Count: list(request, state).length,
    ...queryMeta(state.index()),
  })),
  "GET /v1/evaluation/*": blocking(read),
  "GET /v1/evaluation/*/allocations": blocking((request, state) => {
    const evaluation = find(request, state);
    const ofJob = evaluation === undefined ? [] : state.by("allocations", "job", ownerKey(evaluation));
    return sortedById(ofJob.filter(({ EvalID }) => EvalID === evaluation?.ID)).map(allocationStub);
  }),
};
