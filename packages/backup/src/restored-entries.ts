/** Rewrites the snapshot of a backup while it is restored, so that one commit switches resources, credentials and volumes together. */
import { isDeepStrictEqual } from "node:util";
import type { ResourceRef, RestoredEntry, RestoreOptions } from "@revoada/fabric";
import { findResourceRef, privateKey, resourceRange } from "@revoada/fabric/objects";
import { compareBytes, toHex } from "@revoada/fabric/util";
import { defaultFormats, storedObjectCodec } from "@revoada/format";
import { workloadKeys } from "@revoada/workload";
import { claimRange, isMemberNode, patienceRange } from "@revoada/workload/internal";
import { type KubernetesObject, type Node, objectOf, valueOf } from "@revoada/workload/objects";
import { relocated, type Relocation, withMarksOf } from "./core/relocation.ts";
import type { BackupState } from "./core/types.ts";
import type { BackupHost } from "./host.ts";
import type { OpenedBackup } from "./opened-backup.ts";
import { backupOwner, encodeJson, repositoryKey, stateKey } from "./store.ts";

const codec = storedObjectCodec(defaultFormats());

/** The kinds with objects that describe machines. Those of this cluster stay, and those of the backup are dropped. */
const machineKinds: readonly { group: string; kind: string; matches(object: KubernetesObject): boolean }[] = [
  { group: "", kind: "Node", matches: isMemberNode },
  { group: "addresses.revoada.dev", kind: "FloatingAddress", matches: () => true },
  { group: "storage.k8s.io", kind: "CSINode", matches: () => true },
  { group: "storage.k8s.io", kind: "VolumeAttachment", matches: () => true },
  {
    group: "networking.k8s.io",
    kind: "IPAddress",
    matches: (object) =>
      (object as { spec?: { parentRef?: { resource?: string } } }).spec?.parentRef?.resource === "nodes",
  },
];
const relocatedKinds = ["Pod", "PodTemplate", "ReplicationController", "PersistentVolume", "PersistentVolumeClaim"];
/** They are about pods that are not restored. */
const droppedRanges = [claimRange, patienceRange].map(({ start, end }) => ({
  start: privateKey(workloadKeys, start),
  end: privateKey(workloadKeys, end),
}));

/** An entry that is malformed, or that refers to a large value, is restored as it is. */
function changed(
  entry: RestoredEntry,
  ref: ResourceRef,
  change: (object: KubernetesObject) => KubernetesObject | undefined,
): readonly RestoredEntry[] {
  try {
    const before = objectOf({ ref, value: codec.decode(entry.value, ref) });
    const after = change(before);
    if (after === undefined) return [];
    return [isDeepStrictEqual(before, after) ? entry : { key: entry.key, value: codec.encode(valueOf(after), ref) }];
  } catch {
    return [entry];
  }
}

function restoredEntry(entry: RestoredEntry, relocation: Relocation): readonly RestoredEntry[] {
  const { key } = entry;
  if (droppedRanges.some(({ start, end }) => compareBytes(start, key) <= 0 && compareBytes(key, end) < 0)) return [];
  const ref = findResourceRef(key);
  if (ref === undefined) return [entry];
  const { group = "", kind } = ref;
  const machine = machineKinds.find((one) => one.group === group && one.kind === kind);
  if (machine !== undefined) return changed(entry, ref, (object) => (machine.matches(object) ? undefined : object));
  const namesNodes = group === "" ? relocatedKinds.includes(kind) : group === "apps" || group === "batch";
  return namesNodes ? changed(entry, ref, (object) => relocated(object, relocation)) : [entry];
}

async function machineEntries(host: BackupHost, before: readonly Node[], { nodes }: Relocation) {
  const marked = (node: Node): Node => {
    const sources = before.filter(({ metadata }) => nodes.get(metadata.name) === node.metadata.name);
    // The taints of one would keep off the pods of the others.
    return sources.reduce((sum, one) => withMarksOf(sources.length > 1 ? { ...one, spec: {} } : one, sum), node);
  };
  const kept: RestoredEntry[] = [];
  for (const machine of machineKinds) {
    const { group, kind } = machine;
    const change = (one: KubernetesObject) => (!machine.matches(one) ? undefined : kind === "Node" ? marked(one) : one);
    for (const entry of (await host.catalog.range(resourceRange({ group, kind }))).entries) {
      const ref = findResourceRef(entry.key);
      if (ref !== undefined && entry.lease === undefined) kept.push(...changed(entry, ref, change));
    }
  }
  return kept;
}

/** The transform for `Catalog.restore`. The cluster gets `state`, and keeps its repository if it has one. */
export async function restoreTransform(
  host: BackupHost,
  { manifest }: OpenedBackup,
  relocation: Relocation,
  state: BackupState,
): Promise<NonNullable<RestoreOptions["transform"]>> {
  const byKey = (one: RestoredEntry, other: RestoredEntry): number => compareBytes(one.key, other.key);
  const secretKey = privateKey(backupOwner, repositoryKey);
  const repository = await host.catalog.get(secretKey);
  const kept = [
    ...(await machineEntries(host, manifest.nodes, relocation)),
    { key: privateKey(backupOwner, stateKey), value: encodeJson(state) },
    ...(repository === undefined ? [] : [repository]),
  ].toSorted(byKey);
  const dropped = new Set([...manifest.leasedKeys, ...kept.map(({ key }) => toHex(key))]);
  if (state.settings === undefined) dropped.add(toHex(secretKey));
  return async function* (batches) {
    for await (const batch of batches) {
      const last = batch.at(-1);
      const due = kept.splice(0, last === undefined ? 0 : kept.findLastIndex((one) => byKey(one, last) <= 0) + 1);
      const entries = batch.flatMap((one) => (dropped.has(toHex(one.key)) ? [] : restoredEntry(one, relocation)));
      yield [...entries, ...due].toSorted(byKey);
    }
    yield kept;
  };
}
