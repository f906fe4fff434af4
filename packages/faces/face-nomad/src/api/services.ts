import { fail } from "../errors.ts";
import { blocking, inNamespace, page } from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import { compareText, digest, scoped } from "../names.ts";
import type { ServiceRegistration } from "../state/records.ts";
import type { State } from "../state/state.ts";

function list(request: Request, state: State): readonly object[] {
  const all = inNamespace(request, state.all("services"), "read-job").toSorted(
    (a, b) => compareText(a.Namespace, b.Namespace) || compareText(a.ServiceName, b.ServiceName),
  );
  return [...Map.groupBy(all, (one) => one.Namespace)].map(([Namespace, services]) => ({
    Namespace,
    Services: [...Map.groupBy(services, (one) => one.ServiceName)].map(([ServiceName, same]) => ({
      ServiceName,
      Tags: [...new Set(same.flatMap(({ Tags }) => Tags))],
    })),
  }));
}

function read(request: Request, state: State): readonly object[] {
  const { rights, namespace, id } = request;
  rights.requireIn(namespace, "read-job");
  const found = page(
    request,
    state.by("services", "name", scoped(namespace, id || fail(400, "missing service name"))),
    { name: ({ ID }) => ID, token: ({ ID }) => `${namespace}.${ID}` },
  );
  if (request.param("choose") === "") return found;
  // Rendezvous hashing: a key keeps its instances while others come and go.
  const [, count, key] =
    /^(\d+)\|(.+)$/.exec(request.param("choose")) ??
    fail(400, "failed to choose services: Parameter for choose must be in form '<number>|<key>'");
  const rank = (service: object): string => digest([key, (service as ServiceRegistration).ID]);
  return found.toSorted((a, b) => compareText(rank(a), rank(b))).slice(0, Number(count));
}

async function deregister(request: Request): Promise<void> {
  const { rights, namespace } = request;
  rights.requireIn(namespace, "submit-job");
  const id = request.id.split("/")[1] ?? fail(405, "Invalid method");
  await request.commit("ServiceDeregistration", (tx) => {
    const service = tx.get("services", id);
    if (service?.Namespace !== namespace) fail(500, "service registration not found");
    const allocation = tx.get("allocations", service.AllocID);
    if (allocation !== undefined)
      tx.patch("allocations", allocation, { deregistered: [...(allocation.deregistered ?? []), id] });
    tx.delete("services", id);
  });
}

export const serviceRoutes: Routes = {
  "GET /v1/services": blocking(list),
  "GET /v1/service/*": blocking(read),
  "DELETE /v1/service/*": deregister,
};
