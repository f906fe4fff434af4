/** What the backups of earlier releases lack, although their tags say `whole`. */
import { normalPath } from "../core/data-names.ts";
import type { Manifest, VolumeEntry } from "../core/manifest.ts";
import { csiReason, isDataPath, nfsReason } from "../core/paths/uses.ts";

/** The paths without their nodes, and the names of claims. A volume of a pod is known only by its kind, which its reason stands for. */
export function earlierGaps({
  paths,
  volumes,
  omitted = [],
}: Pick<Manifest, "paths" | "volumes" | "omitted">): string[] {
  if (paths !== undefined) return [];
  const reasons = [nfsReason, csiReason];
  const lines = [...omitted, ...volumes.flatMap(({ volume, excluded }) => (volume === "" ? (excluded ?? []) : []))];
  const ofPods = lines.flatMap((line) => {
    const [, path] = /the hostPath (\/.*); back it up on its node$/s.exec(line) ?? [];
    return path === undefined ? reasons.filter((one) => line.endsWith(one)) : [normalPath(path)].filter(isDataPath);
  });
  const ofClaims = volumes.filter(({ name, volume, excluded = "" }) => name !== volume && reasons.includes(excluded));
  return [...ofPods, ...ofClaims.map(({ name }) => name)];
}

/** Those manifests do not say what was only read. `present` does, and also what owners have chosen since. */
export function isUnchosenGap(gap: string, present: readonly VolumeEntry[]): boolean {
  return present.some(({ volume, name, path, excluded, isUnchosen }) => {
    if (volume !== "") return isUnchosen === true && name === gap;
    return (excluded === undefined || isUnchosen === true) && gap === (path ?? excluded);
  });
}
