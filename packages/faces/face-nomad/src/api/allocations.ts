import { fail, quote } from "../errors.ts";
import { blocking, checkedUuid, checkUuidPrefix, inNamespace, pageByCreation, sortedById } from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import { evaluate } from "../scheduler/jobs.ts";
import type { Allocation } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { ownerKey } from "../state/tables.ts";
import { kubernetesLineage, refuseReadOnly, withKubernetes } from "./kubernetes-view.ts";
import { allocationResources, allocationStub, allocationView } from "./views.ts";

function readable({ id, rights }: Request, state: State, missing = "alloc not found"): Allocation {
  if (id.includes("/")) fail(404, "resource not found");
  const allocation = state.get("allocations", checkedUuid(id, "alloc")) ?? fail(404, missing);
  rights.requireIn(allocation.Namespace, "read-job");
  return allocation;
}

function findAllocation({ id, api: { store } }: Request): Allocation | undefined {
  return withKubernetes(store.query(), store.state).get("allocations", checkedUuid(id, "alloc"));
}

/** The allocation that a request acts on. The caller needs one of the capabilities. */
export function targetAllocation(request: Request, ...capabilities: readonly string[]): Allocation {
  const { id, rights } = request;
  if (id === "") fail(400, "must provide a valid alloc id");
  const allocation = findAllocation(request) ?? fail(404, `Unknown allocation ${quote(id)}`);
  rights.requireIn(allocation.Namespace, ...capabilities);
  if (allocation.lineageId !== kubernetesLineage || capabilities.includes("read-job")) return allocation;
  if (!capabilities.includes("read-logs")) refuseReadOnly(allocation.Name);
  // Rights in a Nomad namespace do not extend to the output of Kubernetes' pods.
  rights.requireManagement();
  return allocation;
}

function list(request: Request, state: State): readonly object[] {
  checkUuidPrefix(request, "alloc");
  return pageByCreation(request, inNamespace(request, state.all("allocations"), "read-job"), (allocation) => ({
    ...allocationStub(allocation),
    ...(request.flag("task_states", true) ? {} : { TaskStates: null }),
    ...(request.flag("resources")
      ? {
          AllocatedResources: allocationResources(allocation, state.get("versions", allocation.versionId))[
            "AllocatedResources"
          ],
        }
      : {}),
  }));
}

async function stop(request: Request): Promise<object> {
  const { result: EvalID, index } = await request.commit("AllocationUpdateDesiredStatus", (tx) => {
    const allocation = findAllocation(request)
      ? targetAllocation(request, "alloc-lifecycle")
      : fail(404, "allocation not found");
    tx.patch("allocations", allocation, {
      DesiredTransition: { Migrate: true, NoShutdownDelay: request.flag("no_shutdown_delay") },
      images: null,
    });
    const job = tx.get("jobs", ownerKey(allocation)) ?? tx.get("versions", allocation.versionId);
    return job === undefined ? "" : evaluate(tx, job, "alloc-stop");
  });
  return { EvalID, Index: index };
}

export const allocationRoutes: Routes = {
  "GET /v1/allocations": blocking(list),
  "GET /v1/allocation/*": blocking((request, state) => allocationView(state, readable(request, state))),
  "GET /v1/allocation/*/services": blocking((request, state) =>
    sortedById(
      state
        .by("services", "job", ownerKey(readable(request, state, "allocation not found")))
        .filter(({ AllocID }) => AllocID === request.id),
    ),
  ),
  "PUT /v1/allocation/*/stop": stop,
};
