import { join } from "node:path";
import type { PodRuntime, RunStatus } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { claimRefsOf } from "../../core/engine/pod-claims.ts";
import { workerAnnotation } from "../../faces/worker.ts";
import { refText } from "../../helpers/objects.ts";
import type { Pod } from "../../types/pod.ts";
import { FacePod } from "./face-pod.ts";
import { KubernetesPod } from "./kubernetes-pod.ts";
import type { PodDependencies } from "./pod-dependencies.ts";
import type { RecoveredPod } from "./pod-runs.ts";
import { removeDirectory } from "../volumes/pod-volumes.ts";
import { orphanGraceMs, type PodWorker } from "./pod-worker.ts";

/** The pod workers of a node. Routes runtime events to them. */
export class PodWorkers {
  readonly #dependencies: PodDependencies;
  readonly #workers = new Map<string, PodWorker>();
  /** The uids of recovered pods that are being removed. */
  readonly #strays = new Set<string>();
  readonly #unsubscribe: readonly (() => void)[];

  constructor(dependencies: PodDependencies) {
    this.#dependencies = dependencies;
    const observe = (run: RunStatus): void => this.#workers.get(run.pod)?.runs.observe(run);
    this.#unsubscribe = dependencies.runtimes.map((runtime) =>
      runtime.onExit((run) => (run === undefined ? void this.#resync(runtime) : observe(run)), observe),
    );
  }

  get(uid: string): PodWorker | undefined {
    return this.#workers.get(uid);
  }

  all(): readonly PodWorker[] {
    return [...this.#workers.values()];
  }

  /** The pods that the runtimes hold. Pass them to `add`, then call `resync`. */
  async recover(): Promise<readonly RecoveredPod[]> {
    const held = this.#dependencies.runtimes.map(async (runtime) =>
      (await runtime.pods()).map((pod) => ({ ...pod, runtime })),
    );
    return (await Promise.all(held)).flat();
  }

  /** Starts a worker, which adopts the pod's recovered runs. */
  add(pod: Pod, recovered: readonly RecoveredPod[]): PodWorker {
    const Worker = pod.metadata.annotations?.[workerAnnotation] === undefined ? KubernetesPod : FacePod;
    const own = recovered.filter((held) => held.pod.id === pod.metadata.uid);
    const worker = new Worker(pod, own, this.#dependencies);
    this.#workers.set(worker.uid, worker);
    worker.update(pod);
    return worker;
  }

  /** Forgets a removed pod. */
  delete(uid: string): void {
    this.#workers.delete(uid);
  }

  /** Reports exits and pauses that happened between `recover` and `add`. */
  resync(): void {
    for (const runtime of this.#dependencies.runtimes) void this.#resync(runtime);
  }

  /** Stops and removes a recovered pod that should no longer run here. */
  async removeStray({ runtime, pod, runs }: RecoveredPod, hasLostVolume = false): Promise<void> {
    // Only singletons have no grace period of their own. Whatever one writes after the loss of its volume is lost.
    const { graceMs = hasLostVolume ? 0 : orphanGraceMs } = pod;
    this.#strays.add(pod.id);
    this.#dependencies.plugins.interruptAfter(pod.id, () => graceMs);
    await Promise.all(runs.map(({ program }) => runtime.stop(pod.id, program, { graceMs })));
    this.#strays.delete(pod.id);
    await runtime.remove(pod.id);
    await removeDirectory(join(this.#dependencies.volumes.directory, pod.id));
  }

  /** True while a pod that the cluster has forgotten may still use one of this pod's volume claims. Those of a stray are unknown. */
  hasPredecessor(pod: Pod): boolean {
    const claims = new Set(claimRefsOf(pod).map(refText));
    if (claims.size === 0) return false;
    const isUser = (other: PodWorker): boolean =>
      other.isOrphan && !other.isRemoved && claimRefsOf(other.pod).some((ref) => claims.has(refText(ref)));
    return this.#strays.size > 0 || this.all().some(isUser);
  }

  close(): void {
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    for (const worker of this.#workers.values()) worker.close();
  }

  /** Compares only runs known before the request: the answer may predate later starts. */
  async #resync(runtime: PodRuntime): Promise<void> {
    const running = this.all().flatMap(({ runs }) =>
      runs.running().filter(({ program }) => runs.runtimeOf(program) === runtime),
    );
    // An unreachable runtime asks for another resync when it reconnects.
    const held = await runtime.pods().catch(ignore("a reconnect tries again"));
    if (held === undefined) return;
    const runsByPod = new Map(held.map(({ pod, runs }) => [pod.id, runs]));
    const finishedMs = this.#dependencies.clock.wallMs();
    for (const known of running) {
      const found = runsByPod
        .get(known.pod)
        ?.find(({ program, run }) => program === known.program && run === known.run);
      const run = found ?? { ...known, state: "exited", exitCode: 137, finishedMs, isLost: true };
      if (run.state === "exited" || run.isPaused !== known.isPaused) this.#workers.get(known.pod)?.runs.observe(run);
    }
  }
}
