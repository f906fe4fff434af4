import type { ConfigMap } from "@revoada/workload/internal/objects";
import { recordName } from "../../../names.ts";
import { parseRecord, type ProjectRecord, recordData } from "../../../record.ts";
import { refusal } from "../../api/errors.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { findHistory } from "../../history/project-history.ts";
import { noteUnsavedChange } from "../../history/unsaved-change.ts";

/** Rejects with `COMPOSE_REFUSED` if a part cannot be read, since a volume would then look unused. */
export function parseWhole(stored: ConfigMap | undefined): ProjectRecord {
  return parseRecord(stored, (fault) => {
    throw refusal(`the ConfigMap ${recordName} ${fault}`);
  });
}

/** Changes what the record says of volumes, and leaves the rest as it is. */
export async function changeVolumes(api: ProjectApi, change: (record: ProjectRecord) => void): Promise<void> {
  const stored = await api.get<ConfigMap>("ConfigMap", recordName);
  if (stored === undefined) return;
  const record = parseWhole(stored);
  change(record);
  const all = recordData(record);
  const data = Object.fromEntries(
    ["places", "names", "mounts", "retired", "flags"].map((key) => [key, all[key] ?? "{}"]),
  );
  const fields: ConfigMap = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: recordName }, data };
  await api.amend(fields, "volumes");
  await noteUnsavedChange(api, (await findHistory(api)).history);
}
