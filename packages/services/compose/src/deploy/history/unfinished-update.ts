/** Notes in the record that an update has begun and not ended. It outlasts `down`, and goes back and forth with a rollback. */
import type { ConfigMap } from "@revoada/workload/internal/objects";
import { recordName } from "../../names.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { stateOfService } from "../cluster/service-state.ts";
import { isStopped, type LiveWorkload, serviceOf } from "../cluster/workloads.ts";
import type { ProjectHistory, ProjectWithHistory } from "./project-history.ts";

/** An app may also be broken while its services are ready, so attempts that follow each other this closely count as one update. */
const attemptsMs = 3_600_000;

/** The services that the update changes. Undefined unless the project is half updated. */
function unfinishedServices(record: ConfigMap | undefined): readonly string[] | undefined {
  const [state, ...services] = record?.data?.["update"]?.split(" ") ?? [];
  return state === "unfinished" ? services : undefined;
}

/** The record must exist. `undefined` says that the update has ended. */
export function noteUnfinished(api: ProjectApi, services: readonly string[] | undefined): Promise<void> {
  const update = services === undefined ? "finished" : ["unfinished", ...new Set(services)].join(" ");
  const fields = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: recordName }, data: { update } };
  return api.amend(fields);
}

function isInUse(record: ConfigMap, { points }: ProjectHistory, running: readonly LiveWorkload[]): boolean {
  const started = running.flatMap(({ workload }) => (isStopped(workload) ? [] : serviceOf(workload)));
  if (!unfinishedServices(record)?.every((service) => started.includes(service))) return false;
  if (running.length === 0 || running.some((one) => stateOfService(one).phase !== "ready")) return false;
  const last = points.findLast(({ reason }) => reason !== "schedule" && reason !== "manual");
  const lastMs = last?.atMs ?? Date.parse(record.metadata.creationTimestamp ?? "");
  return last?.reason === "rollback" || Date.now() - lastMs > attemptsMs;
}

/**
 * Ends an update that has come to work after its `up` failed, or that a rollback has gone to. A later rollback would otherwise set aside all
 * writes since that update. Resolves with the services of one that remains unfinished.
 */
export async function settleUpdate(
  { api, history }: ProjectWithHistory,
  record: ConfigMap | undefined,
  running: readonly LiveWorkload[],
): Promise<readonly string[] | undefined> {
  if (record === undefined || history === undefined || !isInUse(record, history, running))
    return unfinishedServices(record);
  await noteUnfinished(api, undefined);
  return undefined;
}
