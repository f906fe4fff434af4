/** Asks the cluster to take a point or to roll back. It does the work itself, for as long as the operation that asks has its lease. */
import { randomBytes } from "node:crypto";
import { FabricError, isFabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import {
  historyGroup,
  type HistoryOrder,
  type HistoryRequest,
  type HistoryRequestStatus,
  operationAnnotation,
} from "@revoada/workload/internal/objects";
import { Progress } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { LeasedClient } from "../cluster/lease/leased-client.ts";

const kind = "HistoryRequest";

function isRollback({ spec }: HistoryRequest): boolean {
  return spec.action === "rollback" && spec.dryRun !== true;
}

function hasEnded({ status }: HistoryRequest): boolean {
  return status?.phase === "Succeeded" || status?.phase === "Failed";
}

/** Tells whether a rollback has yet to end. Each later request waits for it. */
export async function hasOpenRollback(api: ProjectApi): Promise<boolean> {
  return (await api.list<HistoryRequest>(kind)).some((request) => isRollback(request) && !hasEnded(request));
}

/** Makes a request, which is then to be created. */
export function requestOf({ client }: ProjectApi, spec: HistoryOrder): HistoryRequest {
  const metadata = {
    name: `${spec.action}-${randomBytes(5).toString("hex")}`,
    ...(client instanceof LeasedClient && { annotations: { [operationAnnotation]: client.id } }),
  };
  return { apiVersion: `${historyGroup}/v1`, kind, metadata, spec };
}

/** Resolves with the status of a request that has succeeded. Rejects with the code of its failure, or with `COMPOSE_TIMEOUT`. */
export async function awaitRequest(
  api: ProjectApi,
  { metadata: { name }, spec }: HistoryRequest,
  timeoutMs: number,
): Promise<HistoryRequestStatus> {
  const progress = new Progress(api.caller);
  const what = `the cluster to ${spec.action === "take" ? "take a point" : "roll back"}`;
  const status = await api.waitFor(what, timeoutMs, async () => {
    const live = await api.get<HistoryRequest>(kind, name).catch((error: unknown) => {
      // The next leader goes on with the request, however long the election takes.
      if (isFabricError(error, "KUBERNETES_UNREACHABLE", "KUBERNETES_FAILED")) return "unknown" as const;
      throw error;
    });
    if (live === "unknown") return false;
    if (live === undefined)
      throw new FabricError("FACE_CONFLICT", `the request ${name} was deleted. See: revoada compose history`);
    if (hasEnded(live)) return live.status;
    if (isRollback(live) && live.status?.message) progress.show("rollback", live.status.message);
    return false;
  });
  if (status.phase === "Succeeded") return status;
  throw new FabricError(status.code ?? "KUBERNETES_FAILED", status.message ?? `the request ${name} has failed`);
}

/** Creates a request, waits for its outcome, and deletes it, also after an interrupt. */
export async function sendRequest(
  api: ProjectApi,
  order: HistoryOrder,
  timeoutMs: number,
): Promise<HistoryRequestStatus> {
  const request = requestOf(api, order);
  try {
    await api.create(request);
    return await awaitRequest(api, request, timeoutMs);
  } finally {
    await api.uninterrupted().delete(request).catch(ignore("the cluster deletes it later"));
  }
}
