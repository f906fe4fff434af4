/** Notes in the record that an update has begun and not ended. It outlasts `down`, and goes back and forth with a rollback. */
import type { ConfigMap } from "@revoada/workload/objects";
import { recordName } from "../../names.ts";
import type { ProjectApi } from "../project-api.ts";

/** The services that the update changes. Undefined unless the project is half updated. */
export function unfinishedServices(record: ConfigMap | undefined): readonly string[] | undefined {
  const [state, ...services] = record?.data?.["update"]?.split(" ") ?? [];
  return state === "unfinished" ? services : undefined;
}

/** The record must exist. `undefined` says that the update has ended. */
export function noteUnfinished(api: ProjectApi, services: readonly string[] | undefined): Promise<void> {
  const update = services === undefined ? "finished" : ["unfinished", ...new Set(services)].join(" ");
  const fields = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: recordName }, data: { update } };
  return api.amend(fields);
}
