/** The data that goes with the resources that `revoada delete` removes. */
import type { LastBackups } from "@revoada/builtin-services/internal/client";
import type { CatalogObject, ResourceReader, ResourceRef } from "@revoada/fabric";
import type { PersistentVolume } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { Loss } from "./losses.ts";

/** Ends a cycle of owners. */
const maxOwnerDepth = 8;

/** Any value can be stored under any kind. */
type Stored<Type extends KubernetesObject> = Partial<Type>;

/** The PersistentVolumes that a claim has used. */
async function listUsedVolumes(read: ResourceReader): Promise<readonly CatalogObject[]> {
  const all = await read({ group: "", kind: "PersistentVolume" });
  return all.filter(({ value }) => (value as Stored<PersistentVolume>).spec?.claimRef?.uid !== undefined);
}

function isAmong(deleted: readonly ResourceRef[], kind: string, name: string, namespace?: string): boolean {
  const isInScope = (ref: ResourceRef): boolean => ref.namespace === undefined || ref.namespace === namespace;
  return deleted.some((ref) => ref.kind === kind && ref.name === name && isInScope(ref));
}

/** Whether the garbage collector deletes an object once `deleted` are gone, as it does the claims of some StatefulSets. */
async function losesOwners(
  read: ResourceReader,
  deleted: readonly ResourceRef[],
  { ref: { namespace }, value }: CatalogObject,
  depth = 0,
): Promise<boolean> {
  const owners = (value as Stored<KubernetesObject>).metadata?.ownerReferences ?? [];
  // The claim of an ephemeral volume is meant to end with its pod.
  if (depth === maxOwnerDepth || (depth === 0 && owners.some(({ kind }) => kind === "Pod"))) return false;
  for (const { apiVersion, kind, name } of owners) {
    if (isAmong(deleted, kind, name, namespace)) return true;
    const group = apiVersion.includes("/") ? apiVersion.replace(/\/.*/, "") : "";
    const [owner] = await read({ group, kind, ...(namespace !== undefined && { namespace }) }, name);
    if (owner !== undefined && (await losesOwners(read, deleted, owner, depth + 1))) return true;
  }
  return false;
}

/** A claim whose volume is retained loses nothing, and is listed only if it goes with its namespace. */
async function lostVolumes(
  read: ResourceReader,
  deleted: readonly ResourceRef[],
  volumes: readonly CatalogObject[],
): Promise<readonly { readonly volume: string; readonly what: string }[]> {
  if (volumes.length === 0) return [];
  const claims = await read({ group: "", kind: "PersistentVolumeClaim" });
  const lost: { readonly volume: string; readonly what: string }[] = [];
  for (const { ref, value } of volumes) {
    const { claimRef, persistentVolumeReclaimPolicy: policy } = (value as Stored<PersistentVolume>).spec ?? {};
    const { namespace = "default", name = "" } = claimRef ?? {};
    const claim = claims.find((one) => one.ref.name === name && (one.ref.namespace ?? "default") === namespace);
    const losesNamespace = isAmong(deleted, "Namespace", namespace);
    const losesClaim = async (stored: CatalogObject): Promise<boolean> =>
      losesNamespace ||
      isAmong(deleted, "PersistentVolumeClaim", name, namespace) ||
      losesOwners(read, deleted, stored);
    if (isAmong(deleted, "PersistentVolume", ref.name))
      lost.push({ volume: ref.name, what: `the volume ${ref.name} of ${namespace}/${name}` });
    else if (policy === "Delete" && claim !== undefined && (await losesClaim(claim)))
      lost.push({ volume: ref.name, what: `the data of ${namespace}/${name}` });
    else if (claim !== undefined && losesNamespace)
      lost.push({
        volume: ref.name,
        what: `the claim ${namespace}/${name}, whose data stays in the volume ${ref.name}`,
      });
  }
  return lost;
}

/** The Secrets that go with a namespace without being named. They may be the only copies of keys and passwords. */
async function lostSecrets(read: ResourceReader, deleted: readonly ResourceRef[]): Promise<readonly CatalogObject[]> {
  const namespaces = deleted.filter(({ kind }) => kind === "Namespace");
  const lists = await Promise.all(namespaces.map(({ name }) => read({ group: "", kind: "Secret", namespace: name })));
  return lists.flat().filter(({ ref }) => !isAmong(deleted, "Secret", ref.name, ref.namespace));
}

function secretLoss({ ref, value }: CatalogObject, whole: LastBackups["whole"]): Loss {
  const createdMs = Date.parse((value as Stored<KubernetesObject>).metadata?.creationTimestamp ?? "");
  const isNewer = typeof whole === "object" && createdMs > whole.startedMs;
  return { what: `the Secret ${ref.namespace}/${ref.name}`, backup: isNewer ? "none" : whole };
}

/** `findDeleted` looks up each resource, and is called only if there is anything to lose. */
export async function lossesOfDeletion(
  read: ResourceReader,
  namespaces: readonly ResourceRef[],
  findDeleted: () => Promise<readonly ResourceRef[]>,
  lastBackups: () => Promise<LastBackups>,
): Promise<readonly Loss[]> {
  const used = await listUsedVolumes(read);
  if (used.length + namespaces.length === 0) return [];
  const deleted = [...namespaces, ...(await findDeleted())];
  const volumes = await lostVolumes(read, deleted, used);
  const secrets = await lostSecrets(read, deleted);
  if (volumes.length + secrets.length === 0) return [];
  const backups = await lastBackups();
  const backupOf = (volume: string): Loss["backup"] =>
    backups.volumes.find((one) => one.volume === volume)?.backup ?? "unknown";
  return [
    ...volumes.map(({ volume, what }) => ({ what, backup: backupOf(volume) })),
    ...secrets.map((secret) => secretLoss(secret, backups.whole)),
  ];
}
