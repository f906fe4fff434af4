import { createHash } from "node:crypto";
import type { Logger, ObjectCatalog, ResourceRef } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { sleepAligned } from "@revoada/utils";
import { isSingletonPod, isStaticUid, mirrorAnnotation, staticUidPrefix } from "../../contract/pod-marks.ts";
import { pendingPod } from "../../core/controllers/new-pod.ts";
import { faultOf } from "../../core/engine/check-object.ts";
import { withoutNulls } from "../../core/engine/shape.ts";
import { WorkQueue } from "../../faces/work-queue.ts";
import { canonicalText, isSame } from "../../helpers/canonical.ts";
import { objectOf, refOf, valueOf } from "../../helpers/objects.ts";
import { retry, type TaskContext } from "../../helpers/retry.ts";
import { timestamp } from "../../helpers/time.ts";
import type { Pod } from "../../types/pod.ts";
import type { PodWorker } from "./pod-worker.ts";
import type { PodWorkers } from "./pod-workers.ts";
import type { VolumePlugins } from "../volumes/volume-plugins.ts";

const pollMs = 2_000;

/** Explains why an object cannot run as a static pod. Returns undefined if it can. */
export function staticPodProblem(pod: Pod): string | undefined {
  if (pod.kind !== "Pod") return `only Pods can run without a quorum, not a ${pod.kind}: use \`revoada apply\``;
  const fault = faultOf(refOf(pod), valueOf(pod));
  return fault ?? (isSingletonPod(pod) ? "a static pod cannot be a singleton, which needs a quorum" : undefined);
}

export interface StaticPodsOptions extends TaskContext {
  readonly nodeName: string;
  readonly objects: ObjectCatalog;
  readonly workers: PodWorkers;
  readonly plugins: VolumePlugins;
}

function keyOf({ namespace, name }: Pick<ResourceRef, "namespace" | "name">): string {
  return `${namespace}/${name}`;
}

/** Runs pods defined on the node itself, with or without a quorum, and mirrors them into the catalog for `kubectl`. */
export class StaticPods {
  readonly #options: StaticPodsOptions;
  /** By namespace and name. */
  readonly #workers = new Map<string, PodWorker>();
  readonly #mirrors: WorkQueue;
  readonly #loaded = Promise.withResolvers<void>();

  constructor(options: StaticPodsOptions) {
    this.#options = options;
    this.#mirrors = new WorkQueue(options, (key) => this.#writeMirror(key));
  }

  /** Polls `read` until the signal aborts, and applies its result whenever it is a different array. */
  async run(read: ((logger: Logger) => Promise<readonly Pod[]>) | undefined): Promise<void> {
    if (read === undefined) return this.#loaded.resolve();
    let applied: readonly Pod[] | undefined;
    while (!this.#options.signal.aborted) {
      await retry("failed to apply static pods", this.#options, async () => {
        const pods = await read(this.#options.logger);
        if (pods !== applied) await this.#apply(pods.map((pod) => this.#bind(withoutNulls(pod))));
        applied = pods;
      });
      this.#loaded.resolve();
      await sleepAligned(pollMs, this.#options);
    }
  }

  has(ref: ResourceRef): boolean {
    return this.#workers.has(keyOf(ref));
  }

  /** Schedules the creation, update or deletion of a mirror pod. */
  syncMirror(ref: ResourceRef): void {
    this.#mirrors.add(keyOf(ref));
  }

  syncMirrors(): void {
    for (const key of this.#workers.keys()) this.#mirrors.add(key);
  }

  /** The uid is a hash of the definition, so a restarted daemon finds the running pod and an edit replaces it. */
  #bind(pod: Pod): Pod {
    const { nodeName, clock } = this.#options;
    const { name, namespace = "default", labels = {}, annotations } = pod.metadata;
    const hash = createHash("sha256").update(canonicalText({ pod, nodeName })).digest("hex").slice(0, 32);
    const metadata = {
      name: `${name}-${nodeName}`,
      namespace,
      uid: staticUidPrefix + hash,
      creationTimestamp: timestamp(clock.wallMs()),
      labels,
      annotations: { ...annotations, [mirrorAnnotation]: hash, "kubernetes.io/config.hash": hash },
    };
    return pendingPod({ ...pod, metadata, spec: { ...pod.spec, nodeName } });
  }

  /** Removes outdated pods first: their replacements may need the same ports. */
  async #apply(pods: readonly Pod[]): Promise<void> {
    const { workers, plugins, signal } = this.#options;
    const wanted = new Set(pods.map(({ metadata }) => metadata.uid));
    const outdated = [...this.#workers.values()].filter(({ uid }) => !wanted.has(uid));
    await Promise.all(outdated.map((worker) => this.#remove(worker)));
    const recovered = await workers.recover();
    const strays = recovered.filter(({ pod }) => isStaticUid(pod.id) && !wanted.has(pod.id));
    await Promise.all(strays.map((stray) => workers.removeStray(stray)));
    if (signal.aborted) return;
    for (const pod of pods)
      if (!this.has(refOf(pod))) this.#workers.set(keyOf(pod.metadata), workers.add(pod, recovered));
    workers.resync();
    for (const uid of (await plugins.pods()).filter(isStaticUid))
      plugins.unmountStray(uid, () => workers.get(uid) === undefined);
  }

  async #remove(worker: PodWorker): Promise<void> {
    const { pod } = worker;
    const deletionTimestamp = timestamp(this.#options.clock.wallMs());
    worker.update({ ...pod, metadata: { ...pod.metadata, deletionTimestamp } });
    await worker.removed;
    this.#options.workers.delete(worker.uid);
    this.#workers.delete(keyOf(pod.metadata));
    this.syncMirror(refOf(pod));
  }

  async #writeMirror(key: string): Promise<void> {
    const { objects, signal } = this.#options;
    const [namespace = "", name = ""] = key.split("/");
    await this.#loaded.promise;
    await updateObject(
      objects,
      { kind: "Pod", namespace, name },
      (current) => {
        const worker = this.#workers.get(key);
        if (current === undefined)
          return worker?.deleted.aborted === false ? valueOf(worker.withStatus(worker.pod)) : "keep";
        const stored = objectOf<Pod>(current);
        if (!isStaticUid(stored.metadata.uid ?? "")) return "keep";
        // Deleting a mirror does not stop the pod: the deletion completes, and the mirror is created again.
        if (worker === undefined || stored.metadata.uid !== worker.uid) return "delete";
        if (stored.metadata.deletionTimestamp !== undefined) return "delete";
        // After a reboot a finished static pod runs again, so the stored phase is not final.
        const next = worker.withStatus({ ...stored, status: { ...stored.status, phase: "Pending" } });
        return isSame(next, stored) ? "keep" : valueOf(next);
      },
      { signal },
    );
  }
}
