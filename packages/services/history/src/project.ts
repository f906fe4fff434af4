/** Reads a project: whose points it has, and its objects. */
import { type CatalogObject, isFabricError } from "@revoada/fabric";
import { historiesKey, recordOf, type VolumeHistories } from "@revoada/standby/internal";
import {
  filesRollbackPrefix,
  type History,
  type PersistentVolume,
  type PersistentVolumeClaim,
  standbyIdOf,
  standbyKind,
} from "@revoada/workload/internal/objects";
import { namespaceKinds, type Objects } from "./core/kinds.ts";
import { isOfProject, recordName } from "./core/names.ts";
import { chooseClaim, whyNoHistory } from "./core/source.ts";
import type { HistoryHost } from "./host.ts";
import { listObjects, listStored, readObject, validObjects } from "./reader.ts";
import type { Store } from "./store.ts";

/** The work on one namespace. */
export interface Job {
  readonly host: HistoryHost;
  readonly namespace: string;
  readonly store: Store;
}

/** The claim whose files the points have. */
export interface Pool {
  readonly claim: { readonly namespace: string; readonly name: string };
  readonly histories: VolumeHistories;
  /** The node that has the files. */
  readonly primary: string;
  /** The revision of the volume's record. */
  readonly revision: number;
}

export interface Source {
  /** See `Manifest.source`. */
  readonly id: string;
  readonly history: History;
  /** The uid of the request behind the last rollback. */
  readonly rollbackId?: string | undefined;
  readonly pool?: Pool;
}

/** Why a project has no history. */
export interface Absence {
  readonly absence: string;
  /** True if its points may come back, so that their objects must stay. */
  readonly isTemporary?: boolean;
}

async function poolOf({ host, namespace }: Job, name: string, id: string): Promise<Source | Absence> {
  const { objects, signal } = host;
  const histories = host.service(historiesKey);
  const stored = await objects.get({ ...standbyKind, name: id }, { signal });
  const record = recordOf(stored);
  if (histories === undefined) return { absence: "the leader has no standby volumes", isTemporary: true };
  if (stored === undefined || record === undefined || record.isSearching)
    return { absence: `the claim ${name} is not ready; see revoada health`, isTemporary: true };
  const claim = { namespace, name };
  const points = (record.history ?? []).map(({ number, atMs, reason, note }) => ({ number, atMs, reason, note }));
  const last = record.lastRollback;
  const isFilesOnly = last?.id.startsWith(filesRollbackPrefix) || undefined;
  const lastRollback = last && { atMs: last.atMs, to: last.to, undo: last.undo, isFilesOnly };
  const pool = { claim, histories, primary: record.primary, revision: stored.revision };
  try {
    // Its points lack those whose nodes are away, and their objects must stay.
    const { warnings } = await histories.list(claim, signal);
    return { id, history: { points, lastRollback, warnings }, rollbackId: last?.id, pool };
  } catch (error) {
    if (isFabricError(error, "VOLUME_REFUSED")) return { absence: error.message, isTemporary: points.length > 0 };
    throw error;
  }
}

/** Undefined if the namespace has no project. */
export async function readSource(job: Job): Promise<Source | Absence | undefined> {
  const { host, namespace, store } = job;
  const claims = await listObjects<PersistentVolumeClaim>(host, {
    group: "",
    kind: "PersistentVolumeClaim",
    namespace,
  });
  const volumes = new Map<PersistentVolumeClaim, PersistentVolume>();
  for (const claim of claims.filter(isOfProject)) {
    const name = claim.spec?.volumeName;
    const volume = name ? await readObject<PersistentVolume>(host, { kind: "PersistentVolume", name }) : undefined;
    // Anybody can name a volume in a claim.
    if (volume !== undefined && volume.spec?.claimRef?.uid === claim.metadata.uid) volumes.set(claim, volume);
  }
  const idOf = (claim: PersistentVolumeClaim): string | undefined => {
    const volume = volumes.get(claim);
    return volume && standbyIdOf(volume);
  };
  const claim = chooseClaim(claims, (one) => idOf(one) !== undefined);
  if (claim !== undefined) {
    const id = idOf(claim);
    return id === undefined
      ? { absence: whyNoHistory(claim, volumes.has(claim)) }
      : poolOf(job, claim.metadata.name, id);
  }
  const record = await readObject(host, { kind: "ConfigMap", namespace, name: recordName });
  if (record === undefined || !isOfProject(record)) return undefined;
  const id = record.metadata.uid ?? "";
  const own = await store.history();
  if (own?.source !== id) return { id, history: { points: [] } };
  return { id, history: { points: own.points, lastRollback: own.lastRollback }, rollbackId: own.rollbackId };
}

/** The namespace at one revision. */
export interface State {
  readonly stored: readonly CatalogObject[];
  readonly objects: Objects;
  readonly nodes: Objects;
  /** See `Manifest.epoch`. */
  readonly epoch: number | undefined;
}

export async function readState({ host, namespace }: Job, revision?: number): Promise<State> {
  const selectors = namespaceKinds.map((kind) => ({ ...kind, namespace }));
  const stored = await listStored(host, selectors, revision);
  const record = stored.find(({ ref }) => ref.kind === "ConfigMap" && ref.name === recordName);
  const nodes = await listObjects(host, { group: "", kind: "Node" });
  return { stored, objects: validObjects(stored), nodes, epoch: record?.createRevision };
}
