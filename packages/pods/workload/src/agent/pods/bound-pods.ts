import type { CatalogObject, ObjectValue, ResourceRef, Revision } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { isStaticUid } from "../../contract/pod-marks.ts";
import { readObject } from "../../core/engine/indexed.ts";
import { objectOf, refText, valueOf } from "../../helpers/objects.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import { retry } from "../../helpers/retry.ts";
import type { Pod } from "../../types/pod.ts";
import type { NodeSession } from "../node-session.ts";
import type { RecoveredPod } from "./pod-runs.ts";
import type { PodWorker } from "./pod-worker.ts";
import type { StaticPods, StaticPodsOptions } from "./static-pods.ts";
import type { StatusSource } from "./status-writer.ts";

export interface BoundPodsOptions extends StaticPodsOptions {
  readonly staticPods: StaticPods;
  readonly session: NodeSession | undefined;
}

/** Reads a pod that may be invalid or undecodable. */
function nodeNameOf(object: CatalogObject): unknown {
  try {
    return (object.value as Partial<Pod>).spec?.nodeName;
  } catch {
    return undefined;
  }
}

/** Keeps one worker for each pod that the catalog binds to this node. */
export class BoundPods implements StatusSource {
  readonly #options: BoundPodsOptions;
  /** The latest stored version of each pod, by uid. */
  readonly #objects = new Map<string, CatalogObject>();
  /** The uid of the pod stored under each name. */
  readonly #uids = new Map<string, string>();

  constructor(options: BoundPodsOptions) {
    this.#options = options;
  }

  /** Lists the pods, calls `onListed`, and follows changes until the watch ends. */
  async watch(onListed: () => void): Promise<void> {
    const { objects, workers, staticPods, session, signal } = this.#options;
    const selector = { group: "", kind: "Pod" };
    const recovered = await workers.recover();
    const mounted = await this.#options.plugins.pods();
    const { items, revision } = await objects.list(selector, { signal });
    const claimed = (await session?.claimed(revision)) ?? [];
    if (signal.aborted) return;
    const listed = new Set(items.map(({ ref }) => refText(ref)));
    for (const key of this.#uids.keys()) if (!listed.has(key)) this.#orphan(key);
    for (const object of items) this.#onPut(object, recovered);
    const skipped = this.#skippedPods(items, recovered);
    void this.#removeStrays(recovered, { claimed, mounted }, new Set(skipped.values()));
    workers.resync();
    staticPods.syncMirrors();
    onListed();
    for await (const batch of objects.watch(selector, { fromRevision: (revision + 1) as Revision, signal })) {
      for (const change of batch.type === "changes" ? batch.changes : []) {
        // Only a new list adopts or removes the programs of a pod that had no worker.
        if (skipped.has(refText(change.type === "put" ? change.object.ref : change.ref))) return;
        if (change.type === "put") this.#onPut(change.object, []);
        else this.#onDelete(change.ref);
      }
    }
  }

  /** Gives workers to programs of a daemon that has had no quorum since its start. The pods may be outdated, so this is only good for stopping them. */
  async adoptLastKnown(recovered: readonly RecoveredPod[]): Promise<void> {
    const { objects, signal } = this.#options;
    for (const { id, namespace, name } of recovered.map(({ pod }) => pod)) {
      const object = await objects.get({ kind: "Pod", namespace, name }, { consistency: "stale", signal });
      if (object !== undefined && objectOf(object).metadata.uid === id) this.#onPut(object, recovered);
    }
  }

  current(uid: string): CatalogObject | undefined {
    return this.#options.workers.get(uid)?.isOrphan === false ? this.#objects.get(uid) : undefined;
  }

  next(uid: string, current: CatalogObject): ObjectValue {
    const worker = this.#options.workers.get(uid);
    if (worker === undefined || worker.unfinishedStatuses > 0) return current.value;
    return valueOf(worker.withStatus(objectOf<Pod>(current)));
  }

  onWritten(uid: string, object: CatalogObject): void {
    if (object.revision <= (this.#objects.get(uid)?.revision ?? Number.POSITIVE_INFINITY)) return;
    this.#objects.set(uid, object);
    this.#options.workers.get(uid)?.update(objectOf<Pod>(object));
  }

  #onPut(object: CatalogObject, recovered: readonly RecoveredPod[]): void {
    const { nodeName, workers, staticPods } = this.#options;
    const key = refText(object.ref);
    // A node with full rights receives the pods of all nodes, and validating them costs more than decoding them.
    if (!this.#uids.has(key) && nodeNameOf(object) !== nodeName) return;
    const { item } = readObject(object);
    const pod = item.object as Pod;
    const { uid } = pod.metadata;
    // A pod that was just applied again has no uid until the controllers restore it.
    if (item.ignored !== undefined || uid === undefined) return;
    const isBoundHere = pod.spec.nodeName === nodeName;
    if (!isBoundHere || this.#uids.get(key) !== uid) this.#orphan(key);
    const isGated = (pod.spec.schedulingGates ?? []).length > 0 && pod.metadata.deletionTimestamp === undefined;
    if (!isBoundHere || isGated) return;
    if (isStaticUid(uid)) return staticPods.syncMirror(object.ref);
    this.#uids.set(key, uid);
    if (this.#objects.has(uid)) return this.onWritten(uid, object);
    try {
      void this.#deleteWhenRemoved(workers.add(pod, recovered), object.ref);
      this.#objects.set(uid, object);
    } catch (error) {
      this.#options.logger.warn("ignoring a malformed pod", { pod: key, error });
    }
  }

  #onDelete(ref: ResourceRef): void {
    this.#orphan(refText(ref));
    if (this.#options.staticPods.has(ref)) this.#options.staticPods.syncMirror(ref);
  }

  #orphan(key: string): void {
    const uid = this.#uids.get(key);
    this.#uids.delete(key);
    if (uid !== undefined) this.#options.workers.get(uid)?.orphan();
  }

  /** Completes a graceful deletion. A pod with finalizers only gets its final status. */
  async #deleteWhenRemoved(worker: PodWorker, ref: ResourceRef): Promise<void> {
    const { objects, workers } = this.#options;
    const { uid } = worker;
    await worker.removed;
    await retry("failed to delete a terminated pod", this.#options, () =>
      updateObject(objects, ref, (current) => {
        const pod = current === undefined ? undefined : objectOf<Pod>(current);
        if (pod?.metadata.uid !== uid || pod.metadata.deletionTimestamp === undefined) return "keep";
        if ((pod.metadata.finalizers ?? []).length === 0) return "delete";
        if (pod.metadata.deletionGracePeriodSeconds === 0 && isPodFinished(pod)) return "keep";
        const next = worker.withStatus(pod);
        return valueOf({ ...next, metadata: { ...next.metadata, deletionGracePeriodSeconds: 0 } });
      }),
    );
    const latest = this.#objects.get(uid);
    workers.delete(uid);
    this.#objects.delete(uid);
    // A restored backup can bring a pod back while its worker is removing it.
    const isWanted = worker.isOrphan || worker.pod.metadata.deletionTimestamp === undefined;
    if (isWanted && latest !== undefined && this.#uids.get(refText(ref)) === uid) this.#onPut(latest, []);
  }

  /** By name, the uids of invalid pods that have programs and no worker. They keep running: a newer release may check more than the one that started them. */
  #skippedPods(items: readonly CatalogObject[], recovered: readonly RecoveredPod[]): ReadonlyMap<string, string> {
    const { workers } = this.#options;
    const unowned = new Set(recovered.map(({ pod }) => pod.id).filter((uid) => workers.get(uid) === undefined));
    const skipped = new Map<string, string>();
    for (const object of unowned.size === 0 ? [] : items) {
      const { item } = readObject(object);
      const { uid = "", deletionTimestamp } = item.object.metadata;
      if (item.ignored === "invalid" && unowned.has(uid) && deletionTimestamp === undefined)
        skipped.set(refText(object.ref), uid);
    }
    return skipped;
  }

  /** Removes programs whose pod was deleted while the agent was down, then releases their claims and volumes. */
  async #removeStrays(
    recovered: readonly RecoveredPod[],
    { claimed, mounted }: Readonly<Record<"claimed" | "mounted", readonly string[]>>,
    kept: ReadonlySet<string>,
  ): Promise<void> {
    const { workers, session, plugins } = this.#options;
    const isStray = (uid: string): boolean => workers.get(uid) === undefined && !isStaticUid(uid) && !kept.has(uid);
    const strays = recovered.filter(({ pod }) => isStray(pod.id));
    const strayClaims = claimed.filter(isStray);
    for (const uid of mounted.filter(isStray)) {
      plugins.markStale(uid);
      if (!strays.some(({ pod }) => pod.id === uid)) plugins.unmountStray(uid, isStray);
    }
    // By pod, because programs that hang on one volume must not keep the others mounted.
    const remove = async ([uid, parts]: readonly [string, readonly RecoveredPod[]]): Promise<void> => {
      const hasLostVolume = mounted.includes(uid) && !claimed.includes(uid);
      await Promise.all(parts.map((stray) => workers.removeStray(stray, hasLostVolume)));
      if (mounted.includes(uid)) plugins.unmountStray(uid, isStray);
    };
    await retry("failed to remove orphaned pods", this.#options, async () => {
      await Promise.all([...Map.groupBy(strays, ({ pod }) => pod.id)].map(remove));
      for (const uid of strayClaims) await session?.release(uid);
    });
  }
}
