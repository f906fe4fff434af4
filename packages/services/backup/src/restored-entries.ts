/** Rewrites a snapshot while it is restored, so that one commit switches resources, credentials and volumes together. */
import { randomUUID } from "node:crypto";
import type { FileHandle } from "node:fs/promises";
import type { Catalog, RestoredEntry, RestoreOptions } from "@revoada/fabric";
import { findResourceRef, resourceRange } from "@revoada/fabric/internal";
import { privateKey } from "@revoada/fabric/objects";
import { compareBytes, mapAsync } from "@revoada/utils";
import type { KubernetesObject } from "@revoada/workload/objects";
import { type Adaptation, adaptedKinds } from "./core/adaptation.ts";
import { projectRecordName } from "./core/compose-project.ts";
import { kindOf, kindOfRef, selectorOf } from "./core/kinds.ts";
import { relocatedKinds } from "./core/relocation.ts";
import type { BackupState } from "./core/types.ts";
import { accessKinds, concernsAccess, keptAccess, type LaterAccess } from "./kept-access.ts";
import { chunksOf } from "./scratch.ts";
import { scanSnapshot } from "./snapshot-scan.ts";
import { backupStateKey, decodeState } from "./store.ts";
import { entryOf, objectIn, readEntries } from "./stored-entries.ts";

const changedKinds = new Set([
  ...adaptedKinds,
  ...relocatedKinds,
  "networking.k8s.io/Ingress",
  "networking.k8s.io/NetworkPolicy",
]);
const ofAccess = new Set(accessKinds);
export const contentRange: Readonly<Record<"start" | "end", Uint8Array>> = {
  start: privateKey("content", Uint8Array.of()),
  end: privateKey("content", Uint8Array.of(255)),
};

/** What must be known of all of a snapshot before its first entry is rewritten. */
export interface Survey {
  readonly saved: readonly KubernetesObject[];
  /** What says who could visit its Compose projects. */
  readonly access: readonly KubernetesObject[];
  /** The keys that record its images and files. */
  readonly contentKeys: ReadonlySet<string>;
  readonly backupState: BackupState;
  /** The snapshot once more. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

export function isWithin({ start, end }: Readonly<Record<"start" | "end", Uint8Array>>, key: Uint8Array): boolean {
  return compareBytes(start, key) <= 0 && compareBytes(key, end) < 0;
}

export const contentKeyOf = (key: Uint8Array): string =>
  Buffer.from(key.subarray(contentRange.start.length)).toString();

function objectAmong(kinds: ReadonlySet<string>, entry: RestoredEntry): KubernetesObject | undefined {
  const ref = findResourceRef(entry.key);
  return ref !== undefined && kinds.has(kindOfRef(ref)) ? objectIn(entry) : undefined;
}

/** Checks a snapshot, copies it to `file`, and collects its objects of some kinds. */
export async function survey(
  catalog: Catalog,
  chunks: AsyncIterable<Uint8Array>,
  {
    file,
    kinds,
    signal,
  }: { readonly file: FileHandle; readonly kinds: readonly string[]; readonly signal: AbortSignal | undefined },
): Promise<Survey> {
  const wanted = new Set(kinds);
  const saved: KubernetesObject[] = [];
  const access: KubernetesObject[] = [];
  const contentKeys = new Set<string>();
  let stateEntry: { readonly value: Uint8Array } | undefined;
  const visit = (entry: RestoredEntry): void => {
    const object = objectAmong(wanted, entry);
    if (object !== undefined) saved.push(object);
    const published = object ?? objectAmong(ofAccess, entry);
    if (published !== undefined && ofAccess.has(kindOf(published)) && concernsAccess(published)) access.push(published);
    if (isWithin(contentRange, entry.key)) contentKeys.add(contentKeyOf(entry.key));
    if (compareBytes(entry.key, backupStateKey) === 0) stateEntry = { value: Buffer.from(entry.value) };
  };
  const copied = mapAsync(chunks, (chunk) => file.appendFile(chunk).then(() => chunk));
  await scanSnapshot(catalog, copied, visit, signal);
  const backupState = await decodeState(stateEntry);
  return { saved, access, contentKeys, backupState, chunks: mapAsync(chunksOf(file), (chunk) => Buffer.from(chunk)) };
}

/** The cluster's objects that an adaptation needs. One with a lease would lose it in the restore, and never end. */
export async function presentObjects(catalog: Catalog): Promise<readonly KubernetesObject[]> {
  const lists = await Promise.all(adaptedKinds.map((kind) => readEntries(catalog, resourceRange(selectorOf(kind)))));
  return lists.flat().flatMap((entry) => (entry.lease === undefined ? (objectIn(entry) ?? []) : []));
}

/** The records of images and files that were added after the snapshot. Without them, the nodes would delete their only copies. */
async function laterContent(catalog: Catalog, { contentKeys }: Survey): Promise<readonly RestoredEntry[]> {
  return (await readEntries(catalog, contentRange)).filter(({ key, lease }) => {
    // A hold goes with the record that it is named after.
    const record = contentKeyOf(key).replace(/^hold\/[^/]+\//, "");
    return lease === undefined && /^(file|image|repository)\//.test(record) && !contentKeys.has(record);
  });
}

interface Rewriting extends Pick<Adaptation, "kept" | "change"> {
  readonly keptEntries: readonly RestoredEntry[];
  readonly drops: (key: Uint8Array) => boolean;
  /** Who could visit at the time of a later backup. */
  readonly latestAccess?: LaterAccess;
}

/** The transform for `Catalog.restore`. An entry that is malformed, or that refers to a large value, is restored as it is. */
export async function restoreTransform(
  catalog: Catalog,
  surveyed: Survey,
  { kept, keptEntries, change, drops, latestAccess = { objects: [] } }: Rewriting,
): Promise<NonNullable<RestoreOptions["transform"]>> {
  const byKey = (one: RestoredEntry, other: RestoredEntry): number => compareBytes(one.key, other.key);
  const access = await keptAccess(catalog, surveyed.access, latestAccess, randomUUID);
  const own = [
    ...kept.map((one) => entryOf(one)),
    ...keptEntries,
    ...access.entries,
    ...(await laterContent(catalog, surveyed)),
  ].toSorted(byKey);
  const restored = (entry: RestoredEntry): readonly RestoredEntry[] => {
    // Of all ConfigMaps, only the record of a Compose project can change.
    const isRecord = findResourceRef(entry.key)?.name === projectRecordName;
    const before = isRecord ? objectIn(entry) : objectAmong(changedKinds, entry);
    const changed = before && change(before);
    const after = changed && access.change(changed);
    if (after === before) return [entry];
    return after === undefined ? [] : [entryOf(after, entry)];
  };
  return async function* (batches) {
    for await (const batch of batches) {
      const last = batch.at(-1);
      const due = own.splice(0, last === undefined ? 0 : own.findLastIndex((one) => byKey(one, last) <= 0) + 1);
      const replaced = new Set(due.map(({ key }) => key.toHex()));
      const entries = batch.filter(({ key }) => !drops(key) && !(replaced.size > 0 && replaced.has(key.toHex())));
      yield [...entries.flatMap(restored), ...due].toSorted(byKey);
    }
    yield own;
  };
}
