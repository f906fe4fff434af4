/** Keeps a project's objects at each of its points, and shows the points in its `AppHistory`. */
import { updateObject } from "@revoada/fabric/objects";
import { toPlain, unlessCode } from "@revoada/utils";
import { uuidOf } from "@revoada/workload/internal/controller";
import {
  type AppHistory,
  type AppPoint,
  type History,
  historyGroup,
  type HistoryPoint,
  isSame,
  keepImages,
  timestamp,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { captureOf } from "./core/capture.ts";
import { type Absence, type Job, readSource, readState, type Source, type State } from "./project.ts";
import { readObject } from "./reader.ts";
import type { Manifest } from "./records.ts";
import { describes } from "./store.ts";

/** Of a project without a claim. A pool has its own rules. */
const maxOwnPoints = 20;

/** Waits until the watch has reached `seenRevision`. See `Timeline.revisionAt`. */
export type RevisionAt = (timeMs: number, seenRevision: number) => Promise<number | undefined>;

/** Why a point with this manifest cannot come back. */
export function obstacleOf(manifest: Manifest | undefined): string | undefined {
  if (manifest === undefined)
    return "its services and settings are not known, because no leader saw that instant; revoada volume rollback brings back its files alone";
  return manifest.epoch === undefined ? "the project did not exist yet" : manifest.obstacle;
}

/** The manifests of the points that the source has. */
export function manifestsOf({ id, history }: Source, stored: ReadonlyMap<number, Manifest>): Map<number, Manifest> {
  const own = history.points.flatMap(({ number, atMs }) => {
    const manifest = stored.get(number);
    return manifest?.source === id && manifest.atMs === atMs ? [[number, manifest] as const] : [];
  });
  return new Map(own);
}

export function save({ store }: Job, source: Source, point: HistoryPoint, state: State): Promise<Manifest> {
  return store.save(point, captureOf([...state.objects, ...state.nodes]), { source: source.id, epoch: state.epoch });
}

/** The next point of a project without a claim. */
export function nextOwnPoint(
  { host }: Job,
  { points }: History,
  why: Pick<HistoryPoint, "reason" | "note">,
): HistoryPoint {
  return { number: (points.at(-1)?.number ?? 0) + 1, atMs: Math.floor(host.clock.wallMs()), ...why };
}

export function withOwnPoint({ points }: History, point: HistoryPoint): readonly HistoryPoint[] {
  return [...points, point].slice(-maxOwnPoints);
}

/** The objects are read first: a migration that they show as done is then in the files. */
export async function takePoint(job: Job, source: Source, why: Pick<HistoryPoint, "reason" | "note">): Promise<number> {
  const { pool, history, id, rollbackId } = source;
  const state = await readState(job);
  const point = pool ? await pool.histories.take(pool.claim, why, job.host.signal) : nextOwnPoint(job, history, why);
  await save(job, source, point, state);
  if (pool === undefined)
    await job.store.setHistory({ ...history, source: id, rollbackId, points: withOwnPoint(history, point) });
  return point.number;
}

/** Adds the manifests of the points that the pool has taken by itself, as far as their instants are known. */
async function captureNew(job: Job, source: Source, manifests: Map<number, Manifest>, revisionAt: RevisionAt) {
  let present: State | undefined;
  let previous: Manifest | undefined;
  for (const point of source.history.points) {
    if (source.pool !== undefined && !manifests.has(point.number)) {
      const revision = await revisionAt(point.atMs, source.pool.revision);
      let state =
        revision === undefined ? undefined : await readState(job, revision).catch(unlessCode("CATALOG_COMPACTED"));
      // Each change of a workload raises its generation. So what is the same before and after a point was the same at it.
      if (state === undefined && previous !== undefined) {
        present ??= await readState(job);
        const isUnchanged = describes(previous, captureOf([...present.objects, ...present.nodes]));
        if (isUnchanged && previous.epoch === present.epoch) state = present;
      }
      if (state !== undefined) manifests.set(point.number, await save(job, source, point, state));
    }
    previous = manifests.get(point.number) ?? previous;
  }
}

function statusOf(source: Source | Absence, manifests: ReadonlyMap<number, Manifest>): AppHistory["status"] {
  if ("absence" in source) return { points: [], absence: source.absence };
  let lastMounts: AppPoint["mounts"];
  const points = source.history.points.map((point): AppPoint => {
    const manifest = manifests.get(point.number);
    const { services: images = {}, mounts = {} } = manifest ?? {};
    const areNew = Object.keys(mounts).length > 0 && !isSame(mounts, lastMounts);
    if (areNew) lastMounts = mounts;
    return { ...point, images, mounts: areNew ? mounts : undefined, obstacle: obstacleOf(manifest) };
  });
  return { ...source.history, points, claim: source.pool?.claim.name };
}

/** Nothing is read back from it, so whoever may write it gains nothing. */
async function publish({ host, namespace }: Job, given: AppHistory["status"]): Promise<void> {
  const { objects, clock, random, signal } = host;
  const ref = { group: historyGroup, kind: "AppHistory", namespace, name: namespace };
  const isEnding = (await readObject(host, { kind: "Namespace", name: namespace }))?.metadata.deletionTimestamp;
  const status = given && toPlain(given);
  const change: Parameters<typeof updateObject>[2] = (stored) => {
    if (status === undefined || isEnding) return stored === undefined ? "keep" : "delete";
    if (stored !== undefined && isSame(objectOf<AppHistory>(stored).status, status as object)) return "keep";
    const identity = { uid: uuidOf(random.bytes(16)), creationTimestamp: timestamp(clock.wallMs()), generation: 1 };
    const metadata = stored?.value["metadata"] ?? { name: namespace, namespace, ...identity };
    return { apiVersion: `${historyGroup}/v1`, kind: ref.kind, metadata, status };
  };
  await updateObject(objects, ref, change, { signal });
}

/** Brings the stored points in line with the project. Without `mayDelete` it only adds, since a rollback may yet commit its undo point. */
export async function syncPoints(job: Job, revisionAt: RevisionAt, mayDelete: boolean): Promise<void> {
  const { host, store } = job;
  const source = await readSource(job);
  const hasPoints = source !== undefined && !("absence" in source);
  const manifests = hasPoints ? manifestsOf(source, await store.manifests()) : new Map<number, Manifest>();
  if (hasPoints) await captureNew(job, source, manifests, revisionAt);
  await publish(job, source && statusOf(source, manifests));
  if (source !== undefined && "absence" in source && source.isTemporary) return;
  const newestFirst = [...manifests].toSorted(([one], [other]) => other - one).flatMap(([, { images }]) => images);
  const claim = hasPoints ? source.pool?.claim.name : undefined;
  await keepImages(host.objects, { namespace: job.namespace, claim }, newestFirst, host.signal);
  if (!mayDelete) return;
  await store.keepOnly(manifests);
  const own = await store.history();
  if (own !== undefined && !(hasPoints && own.source === source.id)) await store.setHistory(undefined);
}
