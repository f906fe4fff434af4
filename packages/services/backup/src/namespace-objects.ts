/** Reads and writes the objects of one namespace. Ordinary transactions leave the rest of the cluster, and its watches, undisturbed. */
import { isDeepStrictEqual } from "node:util";
import {
  type CatalogObject,
  type CatalogOperation,
  type Fence,
  isFabricError,
  type ObjectListOptions,
  type ResourceRef,
  type ResourceSelector,
  type RestoredEntry,
} from "@revoada/fabric";
import { findResourceRef, formatResourceRef } from "@revoada/fabric/internal";
import { objectCatalog, resourceKey, updateObject } from "@revoada/fabric/objects";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import { accessRecordName, type RevisionCondition, refOf, refTo, valueOf } from "@revoada/workload/internal/objects";
import { type KubernetesObject, objectOf } from "@revoada/workload/objects";
import { kindOfRef, selectorOf } from "./core/kinds.ts";
import { resourcesPart } from "./core/manifest.ts";
import { idOf, type NamespacePlan, needsOf, relatedKinds, withOwners } from "./core/namespace-plan.ts";
import { poolKind, serviceRangeKind } from "./core/network.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import { listObjects } from "./objects.ts";
import type { OpenedBackup } from "./opened-backup.ts";
import { scanSnapshot } from "./snapshot-scan.ts";
import { codec, entryOf, objectIn } from "./stored-entries.ts";

/** Within the limits of a transaction. */
const maxBatch = { objects: 1_000, bytes: 3 * 2 ** 20 };

export interface SavedNamespace {
  readonly objects: readonly KubernetesObject[];
  /** As they were stored, by {@link idOf}. */
  readonly entries: ReadonlyMap<string, RestoredEntry>;
  readonly unreadable: readonly string[];
}

export async function readSaved(
  { host, signal }: Job,
  backup: OpenedBackup,
  namespace: string,
): Promise<SavedNamespace> {
  const { keys, leasedKeys, resourceBytes } = backup.manifest;
  const leased = new Set(leasedKeys);
  const objects: KubernetesObject[] = [];
  const entries = new Map<string, RestoredEntry>();
  const unreadable: string[] = [];
  const visit = async (stored: RestoredEntry): Promise<void> => {
    const ref = findResourceRef(stored.key);
    if (ref === undefined || (ref.namespace !== namespace && !relatedKinds.includes(kindOfRef(ref)))) return;
    if (leased.has(stored.key.toHex())) return;
    const value = (await host.plainValue?.(stored, keys, signal)) ?? stored.value;
    // A copy, which does not keep the rest of its chunk in memory.
    const entry = { key: resourceKey(ref), value: Uint8Array.from(value) };
    const object = objectIn(entry);
    entries.set(formatResourceRef(ref), entry);
    if (object !== undefined) objects.push(object);
    else if (ref.namespace === namespace) unreadable.push(formatResourceRef(ref));
  };
  await scanSnapshot(host.catalog, backup.read(resourcesPart(resourceBytes)), visit, signal);
  return { objects, entries, unreadable };
}

/** What the cluster has of the objects that a plan considers, by {@link idOf}. */
export async function readPresent(
  host: BackupHost,
  namespace: string,
  saved: SavedNamespace,
): Promise<ReadonlyMap<string, CatalogObject>> {
  // The host's own lists do not decrypt.
  const objects = objectCatalog(host.catalog, codec);
  const found = new Map<string, CatalogObject>();
  const selectors: ResourceSelector[] = [
    { namespace },
    ...["PersistentVolume", "Service", "networking.k8s.io/Ingress", poolKind, serviceRangeKind].map(selectorOf),
  ];
  for (const selector of selectors) {
    for (let from: ObjectListOptions | undefined = {}; from !== undefined;) {
      const { items, next, revision } = await objects.list(selector, { limit: 100, count: false, ...from });
      for (const item of items) found.set(formatResourceRef(item.ref), item);
      from = next && { after: next, revision };
    }
  }
  const owners = saved.objects
    .flatMap(({ metadata }) => metadata.ownerReferences ?? [])
    .filter((owner) => !saved.entries.has(formatResourceRef(refTo(owner, owner.name, namespace))))
    .map((owner) => refTo(owner, owner.name, undefined));
  // A project that is down has its guards only in its record. It may be this one under a new name.
  const records = (await listObjects(host, "Namespace")).map(({ metadata }) => ({
    kind: "ConfigMap",
    namespace: metadata.name,
    name: accessRecordName,
  }));
  const refs = [{ kind: "Namespace", name: namespace }, ...needsOf(namespace, saved.objects), ...owners, ...records];
  for (const [id, ref] of new Map(refs.map((one) => [formatResourceRef(one), one]))) {
    try {
      const item = await objects.get(ref);
      if (item !== undefined) found.set(id, item);
    } catch (error) {
      // Users can refer to a name that no object can have.
      if (!isFabricError(error, "FABRIC_INVALID_VALUE")) throw error;
    }
  }
  return found;
}

/** Throws for a claim or a volume that cannot be read: overwriting it could release its data. */
export function validObjects(
  present: ReadonlyMap<string, CatalogObject>,
  saved: SavedNamespace,
): readonly KubernetesObject[] {
  return [...present].flatMap(([id, item]) => {
    if (storedFault(item) === undefined) return usableObject(item);
    if (!kindOfRef(item.ref).startsWith("PersistentVolume") || !saved.entries.has(id)) return [];
    throw new BackupError("BACKUP_REFUSED", `${id} is invalid; correct it first`);
  });
}

type Present = ReadonlyMap<string, CatalogObject>;

/** Without an object, it deletes. */
interface Write {
  readonly ref: ResourceRef;
  readonly object?: KubernetesObject;
  /** It rests on the present object, which must not have changed. */
  readonly isGuarded: boolean;
}

/** Leaves out what would not change, so that most namespaces need one transaction. */
function writesOf({ groups, stopped, deleted }: NamespacePlan, present: Present): readonly (readonly Write[])[] {
  const isNew = (object: KubernetesObject): boolean => {
    const now = present.get(idOf(object));
    return now === undefined || storedFault(now) !== undefined || !isDeepStrictEqual(usableObject(now), object);
  };
  const restoring = (object: KubernetesObject): Write => {
    const ref = refOf(object);
    return { ref, object, isGuarded: /^(Namespace|PersistentVolume(Claim)?)$/.test(kindOfRef(ref)) };
  };
  return [
    ...groups.filter((group) => group.some(isNew)).map((group) => group.map(restoring)),
    ...deleted.map((ref) => [{ ref, isGuarded: ref.kind === "Pod" }]),
    ...stopped.filter(isNew).map((object) => [{ ref: refOf(object), object, isGuarded: true }]),
  ];
}

/** The transactions of a plan. */
export function batchesOf(plan: NamespacePlan, present: Present): readonly (readonly Write[])[] {
  const batches: Write[][] = [];
  let batch: Write[] = [];
  let bytes = 0;
  // From the end, so that claims, the programs that use them and their pods change together.
  for (const group of writesOf(plan, present).toReversed()) {
    const size = group.reduce((sum, { object }) => sum + (object ? entryOf(object).value.length : 0), 0);
    if (batch.length >= maxBatch.objects || (batch.length > 0 && bytes + size > maxBatch.bytes)) {
      batches.unshift(batch);
      batch = [];
      bytes = 0;
    }
    batch.unshift(...group);
    bytes += size;
  }
  return [batch, ...batches];
}

interface Writing {
  readonly saved: Pick<SavedNamespace, "entries">;
  readonly present: Present;
  readonly fence: Fence;
  /** Called just before each transaction, for what else it expects. */
  readonly conditions: () => Promise<readonly RevisionCondition[]>;
}

/** Returns the last revision, or undefined if a claim, a volume, the namespace, what is stopped or a condition has changed since it was read. */
export async function writePlan(
  { catalog, objects }: BackupHost,
  plan: NamespacePlan,
  { saved, present, fence, conditions }: Writing,
): Promise<number | undefined> {
  const presentUids = new Set(
    [...present.values()].flatMap((one) => (storedFault(one) ? [] : usableObject(one).metadata.uid)),
  );
  const absent = new Set(
    plan.groups.flat().flatMap(({ metadata: { uid } }) => (presentUids.has(uid) ? [] : (uid ?? []))),
  );
  const early: KubernetesObject[] = [];
  let revision = 0;
  for (const batch of batchesOf(plan, present)) {
    for (const { object } of batch) absent.delete(object?.metadata.uid ?? "");
    const then = batch.map(({ ref, object }): CatalogOperation => {
      if (object === undefined) return { type: "delete", key: resourceKey(ref) };
      // The garbage collector would delete an object that comes before its owner.
      const isEarly = object.metadata.ownerReferences?.some(({ uid }) => absent.has(uid)) === true;
      if (isEarly) early.push(object);
      return { type: "put", ...entryOf(isEarly ? withOwners(object, []) : object, saved.entries.get(idOf(object))) };
    });
    const guarded = batch
      .filter(({ isGuarded }) => isGuarded)
      .map(({ ref }) => ({ ref, revision: present.get(formatResourceRef(ref))?.revision ?? 0 }));
    const compare = [...guarded, ...(await conditions())].map(
      ({ ref, revision: value }) => ({ key: resourceKey(ref), target: "modRevision", is: "=", value }) as const,
    );
    const result = await catalog.txn({ compare, then, else: [], fence });
    if (!result.succeeded) return undefined;
    revision = result.revision;
  }
  for (const object of early) {
    const owners = object.metadata.ownerReferences ?? [];
    await updateObject(objects, refOf(object), (now) => (now ? valueOf(withOwners(objectOf(now), owners)) : "keep"), {
      fence,
    });
  }
  return revision;
}
