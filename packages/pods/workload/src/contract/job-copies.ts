/**
 * A Job in a namespace with standby volumes completes only after their controller has seen to its writes. It need not mount one: a migration
 * usually talks to a database that does.
 */
import { conditionOf, isConditionTrue } from "../helpers/conditions.ts";
import { controllerOf } from "../helpers/objects.ts";
import type { Job } from "../types/batch.ts";
import type { PersistentVolume } from "../types/storage.ts";
import { standbyIdOf, standbyParametersOf } from "./standby-volume.ts";

/** On a Job that may complete. It is false if a standby lacks its writes, so that a failover would run it again. */
export const writesCopiedCondition: string = "revoada.dev/WritesCopied";

/** On a claim: the names of the deleted Jobs whose writes a failover may have lost, with commas between them. It stays until a user removes it. */
export const lostJobsAnnotation: string = "revoada.dev/lost-jobs";

/** After this, a Job completes without that condition, as under a leader that runs without standby volumes. */
export const maxCopyWaitMs: number = 60_000;

/** True for a volume whose class asks for standbys. */
export function wantsStandbys(volume: PersistentVolume): boolean {
  return standbyIdOf(volume) !== undefined && Number(standbyParametersOf(volume)["copies"] ?? 1) !== 0;
}

/** True until a Job has ended or may complete. A CronJob runs again anyway, and a copy for each run would wear the disks. */
export function needsCopies(job: Job): boolean {
  const { conditions } = job.status ?? {};
  if (controllerOf(job)?.kind === "CronJob" || conditionOf(conditions, writesCopiedCondition) !== undefined)
    return false;
  return !["Complete", "Failed", "FailureTarget"].some((type) => isConditionTrue(conditions, type));
}
