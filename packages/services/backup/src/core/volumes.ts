/** Which volumes a backup copies, and how. */
import { InvalidValueError } from "@revoada/fabric";
import { claimRefsOf } from "@revoada/workload/internal/controller";
import {
  controllerOf,
  isPodFinished,
  isReclaimable,
  isStandbyReclaimable,
  localProvisioner,
  nodeOfClaim,
  nodeOfVolume,
  type PersistentVolume,
  type PersistentVolumeClaim,
  placeOfVolume,
  primaryOf,
  standbyProvisioner,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { liesIn } from "./data-names.ts";
import type { VolumeEntry } from "./manifest.ts";
import { csiReason, nfsReason } from "./paths/uses.ts";
import type { BackupState } from "./types.ts";

/** `"false"` on a claim or a volume leaves its data out. */
export const backupAnnotation = "revoada.dev/backup";
export const hookAnnotations = {
  before: "revoada.dev/backup-before",
  after: "revoada.dev/backup-after",
  container: "revoada.dev/backup-container",
} as const;
/** `"false"` on a pod lets it run while its volumes are copied. */
export const freezeAnnotation = "revoada.dev/backup-freeze";

export const unusedVolume = "no pod has used it";

export function mayFreeze({ metadata: { namespace, name, annotations } }: Pod): boolean {
  const value = annotations?.[freezeAnnotation] ?? "true";
  if (value === "true" || value === "false") return value === "true";
  throw new InvalidValueError(`${freezeAnnotation} of pod ${namespace}/${name}`, value, '"true" or "false"');
}

/** What a volume is, if backups cannot copy it. */
function externalKindOf(volume: PersistentVolume): string | undefined {
  const { spec = {} } = volume;
  if ("csi" in spec) return csiReason;
  if ("nfs" in spec) return nfsReason;
  return placeOfVolume(volume) === undefined ? "not a local volume" : undefined;
}

function isReadOnly({ spec }: PersistentVolume): boolean {
  return (spec?.nfs ?? spec?.csi)?.readOnly === true || spec?.accessModes?.join() === "ReadOnlyMany";
}

function whyExcluded(volume: PersistentVolume, claim: PersistentVolumeClaim | undefined): string | undefined {
  const { spec = {} } = volume;
  if ([volume, claim].some((one) => one?.metadata.annotations?.[backupAnnotation] === "false"))
    return `annotated with ${backupAnnotation}: "false"`;
  if (claim !== undefined) return controllerOf(claim)?.kind === "Pod" ? "it ends with its pod" : undefined;
  if (spec.claimRef?.uid === undefined) return "no claim is bound to it";
  // A volume stays bound while its claim cannot be read.
  return isReclaimable(volume) || isStandbyReclaimable(volume) ? "it is being deleted" : undefined;
}

export function volumeEntries(
  volumes: readonly PersistentVolume[],
  claims: readonly PersistentVolumeClaim[],
): readonly VolumeEntry[] {
  const byUid = new Map(claims.map((claim) => [claim.metadata.uid, claim]));
  return volumes.map((one) => {
    const { name: volume, uid } = one.metadata;
    const reserver = byUid.get(one.spec?.claimRef?.uid ?? "");
    const claim = (reserver?.spec?.volumeName || volume) === volume ? reserver : undefined;
    const path = placeOfVolume(one);
    // Users of the namespace can change the node that the claim names.
    const node = path && (primaryOf(one) ?? nodeOfVolume(one) ?? (claim && nodeOfClaim(claim)));
    const name = claim === undefined ? volume : `${claim.metadata.namespace}/${claim.metadata.name}`;
    const external = externalKindOf(one);
    const why = whyExcluded(one, claim);
    const excluded = external ?? why ?? (node ? undefined : unusedVolume);
    const isUnchosen = external !== undefined && why === undefined && claim !== undefined && !isReadOnly(one);
    const provisioner = one.metadata.annotations?.["pv.kubernetes.io/provisioned-by"];
    const isProvisioned = provisioner === localProvisioner || provisioner === standbyProvisioner;
    return { volume, uid, name, node, path, excluded, isProvisioned, ...(isUnchosen && { isUnchosen }) };
  });
}

/** True if the pod has the claim of one of the volumes, or a `hostPath` in its directory. */
export function usesAny(pod: Pod, volumes: readonly Pick<VolumeEntry, "name" | "path">[]): boolean {
  if (isPodFinished(pod)) return false;
  const claims = claimRefsOf(pod).map(({ namespace, name }) => `${namespace}/${name}`);
  return volumes.some(
    ({ name, path }) => claims.includes(name) || pod.spec.volumes?.some(({ hostPath }) => liesIn(hostPath?.path, path)),
  );
}

/** Groups the volumes that share a pod or files: a database and its log must be copied at the same moment. */
export function copiedTogether(volumes: readonly VolumeEntry[], pods: readonly Pod[]): readonly VolumeEntry[][] {
  let groups = volumes.map((volume) => [volume]);
  const join = (node: string | undefined, belongs: (group: readonly VolumeEntry[]) => boolean): void => {
    const used = groups.filter((group) => group[0]?.node === node && belongs(group));
    if (used.length > 1) groups = [...groups.filter((group) => !used.includes(group)), used.flat()];
  };
  const countOf = (pod: Pod): number =>
    claimRefsOf(pod).length + (pod.spec.volumes ?? []).filter(({ hostPath }) => hostPath !== undefined).length;
  for (const pod of pods.filter((one) => countOf(one) > 1)) join(pod.spec.nodeName, (group) => usesAny(pod, group));
  for (const { node, path } of volumes.filter(({ isProvisioned }) => isProvisioned !== true))
    join(node, (group) => group.some((other) => liesIn(other.path, path) || liesIn(path, other.path)));
  return groups;
}

/** Groups without hooks come first, so that none waits for a hook. Among the others, the one with the oldest copy does. */
export function inCopyOrder(
  groups: readonly VolumeEntry[][],
  pods: readonly Pod[],
  copies: BackupState["copies"],
): readonly VolumeEntry[][] {
  const { before, after } = hookAnnotations;
  const hooked = pods.filter(({ metadata: { annotations } }) => annotations?.[before] || annotations?.[after]);
  const ranked = groups.map((group) => {
    const hasHooks = hooked.some((pod) => usesAny(pod, group));
    return { group, rank: hasHooks ? (copies?.[group[0]?.uid ?? ""]?.startedMs ?? 0) : -1 };
  });
  return ranked.toSorted((one, other) => one.rank - other.rank).map(({ group }) => group);
}
