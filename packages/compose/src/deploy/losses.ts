/** What a command would destroy of a project, for its caller to confirm. */
import { unlessCode } from "@revoada/fabric/unstable/failures";
import { readBackupNotice } from "@revoada/workload/unstable/volumes";
import { apiOf, type ProjectApi, type ProjectTarget } from "./project-api.ts";

/** Data that a command is about to destroy. */
export interface DataLoss {
  readonly what: string;
  /** When the newest backup that has it began. `unknown` if the cluster does not tell. */
  readonly backup: { readonly startedMs: number } | "none" | "unknown";
}

/** Gets the losses before anything has changed, if there are any. Rejects to change nothing. */
export type ConfirmLosses = (losses: readonly DataLoss[]) => Promise<void>;

export async function lastBackupOf(api: ProjectApi, claim: string): Promise<DataLoss["backup"]> {
  const warnings: string[] = [];
  await api.client
    .call(api.pathOf("PersistentVolumeClaim", claim), {
      method: "DELETE",
      query: { dryRun: "All" },
      onWarning: (warning) => warnings.push(warning),
      signal: api.caller.signal,
    })
    .catch(unlessCode("KUBERNETES_FORBIDDEN", "KUBERNETES_INVALID", "KUBERNETES_FAILED", "FACE_RESOURCE_NOT_FOUND"));
  return warnings.map(readBackupNotice).find((backup) => backup !== undefined) ?? "unknown";
}

/** The loss of all that is in a project's claim. */
export async function lossOfClaim(target: ProjectTarget, claim: string): Promise<DataLoss> {
  const api = apiOf(target);
  return { what: `the files of the claim ${api.namespace}/${claim}`, backup: await lastBackupOf(api, claim) };
}
