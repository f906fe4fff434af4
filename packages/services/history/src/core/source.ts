/** Whose points a project has. */
import type { PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import { isOfProject, mainClaim } from "./names.ts";

/** The claim that has the project's data: the common one, or else the only one that can have a history. */
export function chooseClaim(
  all: readonly PersistentVolumeClaim[],
  isStandby: (claim: PersistentVolumeClaim) => boolean,
): PersistentVolumeClaim | undefined {
  const claims = all.filter((one) => isOfProject(one) && one.metadata.deletionTimestamp === undefined);
  return claims.find(({ metadata }) => metadata.name === mainClaim) ?? claims.find(isStandby) ?? claims[0];
}

export function whyNoHistory({ metadata: { namespace, name } }: PersistentVolumeClaim, hasVolume: boolean): string {
  if (!hasVolume) return `the claim ${name} has no data yet`;
  const backups = `Only a backup brings its data back: see revoada backup list, and revoada backup restore --namespace ${namespace}`;
  const remedy =
    "For a history from now on, run revoada compose up, with --storage-class none if that was set. It says if it cannot give one";
  return `the claim ${name} is no standby volume, and keeps no history. ${backups}. ${remedy}`;
}
