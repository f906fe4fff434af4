/** A project's lease, through the Kubernetes API. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { unlessCode } from "@revoada/utils";
import {
  leaseOf,
  type LeaseStore,
  operationOf,
  type ProjectLease,
  projectLeaseRef,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { ClusterClient } from "../../api/client.ts";

const applying = { fieldManager: "revoada-compose", force: "true" };
const unlessChanged = unlessCode("FACE_CONFLICT", "FACE_RESOURCE_NOT_FOUND");

/** Tells whether a write has failed because its namespace is missing or being deleted. The latter has the same code as a lack of rights. */
async function meansNoNamespace(
  { code }: FabricError,
  client: ClusterClient,
  namespace: string,
  signal: AbortSignal,
): Promise<boolean> {
  if (code !== "KUBERNETES_FORBIDDEN") return code === "FACE_RESOURCE_NOT_FOUND";
  try {
    const { metadata } = await client.call<KubernetesObject>(`/api/v1/namespaces/${namespace}`, { signal });
    return metadata.deletionTimestamp !== undefined;
  } catch (error) {
    if (isFabricError(error, "KUBERNETES_FORBIDDEN")) return false;
    if (isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) return true;
    throw error;
  }
}

/** Opens the lease of a project. Its creation rejects with `FACE_RESOURCE_NOT_FOUND` while the namespace is missing or being deleted. */
export function apiLeases(client: ClusterClient, namespace: string): LeaseStore {
  const collection = `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`;
  const path = `${collection}/${projectLeaseRef(namespace).name}`;
  const read: LeaseStore["read"] = (signal) =>
    client.call<ProjectLease>(path, { signal }).catch(unlessCode("FACE_RESOURCE_NOT_FOUND"));
  const create = (body: ProjectLease, signal: AbortSignal): Promise<ProjectLease | undefined> =>
    client.call<ProjectLease>(collection, { method: "POST", body, signal }).catch(async (error: unknown) => {
      if (isFabricError(error, "FACE_CONFLICT")) return undefined;
      if (!isFabricError(error) || !(await meansNoNamespace(error, client, namespace, signal))) throw error;
      // A restore has the lease before it brings the namespace back.
      if ((await read(signal)) !== undefined) return undefined;
      throw new FabricError("FACE_RESOURCE_NOT_FOUND", error.message, { cause: error });
    });
  return {
    namespace,
    clock: systemClock(),
    read,
    write(next, previous, signal) {
      if (previous === undefined) return create(next, signal);
      // Without the uid, an apply would create a lease that was deleted.
      const { uid, resourceVersion } = previous.metadata;
      const body = { ...next, metadata: { ...next.metadata, uid, resourceVersion } };
      return client.call<ProjectLease>(path, { method: "PATCH", query: applying, body, signal }).catch(unlessChanged);
    },
    async remove({ metadata: { uid, resourceVersion } }, signal) {
      const body = { apiVersion: "v1", kind: "DeleteOptions", preconditions: { uid, resourceVersion } };
      return (await client.call(path, { method: "DELETE", body, signal }).catch(unlessChanged)) !== undefined;
    },
    async nowMs(signal) {
      // The API gives each write its own time. One of 0.6.0 answers with ours.
      const body = leaseOf(namespace, { id: "", what: "", who: "", sinceMs: 0, renewedMs: Date.now() });
      const call = { method: "PATCH", query: { ...applying, dryRun: "All" }, body, signal } as const;
      return operationOf((await client.call<ProjectLease>(path, call).catch(unlessChanged)) ?? body).renewedMs;
    },
  };
}
