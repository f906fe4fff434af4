/** Notes in the record a change that has taken no point, so that the last rollback no longer counts as done. */
import type { ConfigMap } from "@revoada/workload/internal/objects";
import { recordName } from "../../names.ts";
import type { ProjectApi } from "../api/project-api.ts";
import type { ProjectHistory } from "./project-history.ts";

/** Names the rollback by its undo point, so the next rollback voids the note. */
const key = "changed-since-rollback";

export async function noteUnsavedChange(api: ProjectApi, history: ProjectHistory | undefined): Promise<void> {
  if (history?.lastRollback === undefined) return;
  const data = { [key]: String(history.lastRollback.undo) };
  const fields = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: recordName }, data };
  if ((await api.get("ConfigMap", recordName)) !== undefined) await api.amend(fields, "history");
}

export async function hasUnsavedChange(api: ProjectApi, { lastRollback }: ProjectHistory): Promise<boolean> {
  if (lastRollback === undefined) return false;
  return (await api.get<ConfigMap>("ConfigMap", recordName))?.data?.[key] === String(lastRollback.undo);
}
