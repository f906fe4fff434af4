/** What a command would destroy of a project, for its caller to confirm. */
import { unlessCode } from "@revoada/utils";
import { type BackupNotice, readBackupNotice } from "@revoada/workload/internal/agent";
import { isWithin } from "../../storage/mounts.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../api/project-api.ts";

/** Data that a command is about to destroy. */
export interface DataLoss {
  readonly what: string;
  /** When the newest backup that has it began, and the relative paths that backups leave out. `unknown` if the cluster does not tell. */
  readonly backup: { readonly startedMs: number; readonly without?: readonly string[] } | "none" | "unknown";
}

/** Gets the losses before anything has changed, if there are any. Rejects to change nothing. */
export type ConfirmLosses = (losses: readonly DataLoss[]) => Promise<void>;

/** Learns a claim's last backup from a dry run of its deletion. Resolves with undefined if the cluster does not tell. */
export async function askForBackup(api: ProjectApi, claim: string): Promise<BackupNotice | undefined> {
  const warnings: string[] = [];
  await api.client
    .call(api.pathOf("PersistentVolumeClaim", claim), {
      method: "DELETE",
      query: { dryRun: "All" },
      onWarning: (warning) => warnings.push(warning),
      signal: api.caller.signal,
    })
    .catch(unlessCode("KUBERNETES_FORBIDDEN", "KUBERNETES_INVALID", "KUBERNETES_FAILED", "FACE_RESOURCE_NOT_FOUND"));
  return warnings.map(readBackupNotice).find((backup) => backup !== undefined);
}

/** What the backups of a claim have of one of its directories, or of all of it. One from before `emptiedMs` has none of the present files. */
export function backupAt(notice: BackupNotice | undefined, subPath?: string, emptiedMs = 0): DataLoss["backup"] {
  if (notice === undefined) return "unknown";
  const { savedMs: startedMs, without = [] } = notice;
  if (startedMs === undefined || startedMs < emptiedMs) return "none";
  if (subPath === undefined) return { startedMs, without };
  if (without.some((path) => isWithin(subPath, path))) return "none";
  return {
    startedMs,
    without: without.flatMap((path) => (isWithin(path, subPath) ? path.slice(subPath.length + 1) : [])),
  };
}

export async function lastBackupOf(api: ProjectApi, claim: string): Promise<DataLoss["backup"]> {
  return backupAt(await askForBackup(api, claim));
}

/** The loss of all that is in a project's claim. */
export async function lossOfClaim(target: ProjectTarget, claim: string): Promise<DataLoss> {
  const api = apiOf(target);
  return { what: `the files of the claim ${api.namespace}/${claim}`, backup: await lastBackupOf(api, claim) };
}
