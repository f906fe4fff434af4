import { mkdir } from "node:fs/promises";
import { type AgentFrame, type PodRuntime, PodRuntimeError, type RunMount, type RunStatus } from "@revoada/fabric";
import { messageOf, waitAtMost } from "@revoada/utils";
import {
  fencingTokenAnnotation,
  fencingTokenVariable,
  isSingletonPod,
  workerAnnotation,
} from "../../contract/pod-marks.ts";
import { hasAdmissionGate } from "../../core/admission/gate.ts";
import { isUnresolved, type Unresolved } from "../../core/agent/fields.ts";
import { type ContainerProgress, noProgress } from "../../core/agent/pod-plan.ts";
import { podStatus, type Verdict } from "../../core/agent/pod-status.ts";
import { limitsOf } from "../../core/agent/run-spec.ts";
import { claimNameOf } from "../../core/engine/pod-claims.ts";
import type { FaceWorker, PodDirectory, ProgramSpec } from "../../faces/worker.ts";
import { containersOf, containerStatusOf, isPodFinished } from "../../helpers/pods.ts";
import type { Pod, PodStatus } from "../../types/pod.ts";
import type { Volume } from "../../types/volume.ts";
import { AgentError } from "../calls/call-errors.ts";
import { foreignClaimProblem } from "../volumes/ephemeral-claims.ts";
import { removeDirectory } from "../volumes/pod-volumes.ts";
import { lostRun } from "./container-state.ts";
import { typeOfStartEvent } from "./pod-images.ts";
import { PodWorker, retryMs, staleMountsMessage } from "./pod-worker.ts";

/** A pod whose programs are started and stopped by a face's worker. */
export class FacePod extends PodWorker {
  protected override readonly startsAfterDeletion: boolean = true;
  #worker: FaceWorker | undefined;
  #loadError: string | undefined;
  /** The version of the pod that the worker has seen. */
  #delivered: Pod | undefined;
  /** When the plugins must next be called, on the monotonic clock. */
  #volumesDueMs = 0;

  status(pod: Pod): PodStatus {
    const { clock } = this.dependencies;
    if (this.#worker === undefined && this.#loadError === undefined) return pod.status ?? {};
    const derived = podStatus({
      pod,
      plan: {
        start: [],
        wakeAtMs: Number.POSITIVE_INFINITY,
        isInitialized: true,
        ...(this.isRemoved ? { outcome: "Failed" } : {}),
      },
      progress: (name) => this.#progress(name),
      network: this.network,
      runtime: this.runtime?.manifest.name ?? "none",
      nowMs: clock.wallMs(),
      monotonicMs: clock.monotonicMs(),
    });
    return this.#guarded((worker) => worker.status?.(derived)) ?? derived;
  }

  override annotations(): Readonly<Record<string, string>> {
    return { ...super.annotations(), ...this.#guarded((worker) => worker.annotations?.()) };
  }

  call(request: string, signal: AbortSignal): AsyncIterable<AgentFrame> {
    if (this.#worker?.call === undefined)
      throw new AgentError("AGENT_NOT_RUNNING", `the worker of pod ${this.pod.metadata.name} accepts no calls yet`);
    return this.#worker.call(request, signal);
  }

  protected async halt(graceMs: number): Promise<void> {
    const { clock, logger } = this.dependencies;
    const untilMs = clock.monotonicMs() + graceMs;
    const worker = this.runs.running().length === 0 ? this.#worker : await this.#load();
    try {
      if (worker?.shutDown !== undefined)
        await waitAtMost(graceMs, worker.shutDown(graceMs), { clock, signal: this.closed });
    } catch (error) {
      logger.warn("face worker failed to stop its pod", { pod: this.pod.metadata.name, error });
    }
    this.close();
    await this.runs.stopAll(Math.max(0, untilMs - clock.monotonicMs()));
  }

  directories(): readonly PodDirectory[] {
    return this.#guarded((worker) => worker.directories?.()) ?? [];
  }

  get isEvictable(): boolean {
    return this.#worker?.evict !== undefined;
  }

  protected fail({ message }: Verdict): void {
    this.#guarded((worker) => worker.evict?.(message));
  }

  protected async removeEphemeralFiles(): Promise<void> {
    for (const { path, isPersistent } of this.directories()) if (!isPersistent) await removeDirectory(path);
  }

  protected async sync(): Promise<number> {
    const worker = await this.#load();
    const { pod } = this;
    if (worker === undefined) return 5 * retryMs;
    if (this.#delivered !== pod && !this.deleted.aborted) {
      worker.update(pod);
      this.#delivered = pod;
      this.dependencies.report(this.uid);
    }
    if (isPodFinished(pod)) await this.release();
    if (this.runs.running().length === 0) return Number.POSITIVE_INFINITY;
    const nowMs = this.dependencies.clock.monotonicMs();
    // Not awaited: the worker must get the next version of the pod even if a driver hangs.
    if (this.#volumesDueMs <= nowMs) void this.#updateVolumes().then(() => this.#scheduleVolumes());
    return this.#volumesDueMs - nowMs;
  }

  protected async terminate(graceMs: number): Promise<void> {
    const { clock, logger } = this.dependencies;
    const worker = await this.#load();
    if (worker === undefined) return this.runs.stopAll(graceMs);
    try {
      await waitAtMost(graceMs, worker.terminate(graceMs), { clock, signal: this.closed });
    } catch (error) {
      logger.warn("face worker failed to stop its pod", { pod: this.pod.metadata.name, error });
    }
    this.closed.throwIfAborted();
  }

  protected onRun(run: RunStatus): void {
    this.#guarded((worker) => worker.onRun(run));
  }

  /** Keeps a bug in one face's worker from affecting other pods. */
  #guarded<Result>(call: (worker: FaceWorker) => Result): Result | undefined {
    try {
      return this.#worker === undefined ? undefined : call(this.#worker);
    } catch (error) {
      this.dependencies.logger.error("face worker failed", { pod: this.pod.metadata.name, error });
      return undefined;
    }
  }

  async #load(): Promise<FaceWorker | undefined> {
    // A pod that is deleted before its admission gets no worker, which would run its post-stop steps.
    if (hasAdmissionGate(this.pod)) return undefined;
    try {
      this.#worker ??= await this.#createWorker();
      this.#loadError = undefined;
    } catch (error) {
      this.#loadError = messageOf(error);
      this.event("Warning", "FailedCreatePodSandBox", this.#loadError);
      this.dependencies.report(this.uid);
    }
    return this.#worker;
  }

  async #createWorker(): Promise<FaceWorker> {
    const { loadWorker, runtimes, runsAsNodeUser, nodeName, objects, clock, logger, report } = this.dependencies;
    const { uid, directory } = this;
    const face = this.pod.metadata.annotations?.[workerAnnotation] ?? "";
    const runtime = this.requireRuntime();
    if (loadWorker === undefined) throw new Error(`this node has no worker for the face "${face}"`);
    const module = await loadWorker(face);
    await mkdir(directory, { recursive: true });
    this.closed.throwIfAborted();
    return module.podWorker({
      ...{ uid, directory, runtime, runtimes, runsAsNodeUser, nodeName, objects, clock },
      logger: logger.child({ face, pod: this.pod.metadata.name }),
      signal: this.closed,
      pod: () => this.pod,
      runs: () => this.runs.latest,
      start: (spec, chosen = runtime) => this.#start(spec, chosen),
      wasFrozen: (sinceMs) => this.dependencies.wasFrozen(uid, sinceMs),
      report: () => report(uid),
      event: (type, reason, message) => this.event(type, reason, message),
    });
  }

  async #start(spec: ProgramSpec, runtime: PodRuntime): Promise<RunStatus> {
    const assertAdmitted = await this.prepare(runtime);
    if (!this.deleted.aborted && (await this.dependencies.plugins.mustWait(this.pod)))
      throw new PodRuntimeError("RUNTIME_UNAVAILABLE", staleMountsMessage);
    const claimed = await this.#mountsOf(spec);
    if (isUnresolved(claimed)) throw new PodRuntimeError("RUNTIME_VOLUME_NOT_READY", claimed.problem);
    const mounts = [...(spec.mounts ?? []), ...claimed];
    assertAdmitted();
    const token = super.annotations()[fencingTokenAnnotation];
    const environment = { ...spec.environment, ...(token === undefined ? {} : { [fencingTokenVariable]: token }) };
    const defaults = { run: (this.latestRun(spec.name) ?? -1) + 1, args: [], stdin: false };
    // Admission may have added limits that the face does not know of.
    const container = this.pod.spec.containers.find(({ name }) => name === spec.name);
    const limits = { ...(container && limitsOf(container)), ...spec.limits };
    const run = await this.startRun(
      runtime,
      { ...defaults, ...spec, environment, limits, mounts, exclusive: isSingletonPod(this.pod) },
      {
        // Post-stop steps start after the deletion.
        signal: this.deleted.aborted ? this.closed : this.deleted,
        onEvent: (reason, message) => this.event(typeOfStartEvent(reason), reason, message, spec.name),
      },
    );
    this.dependencies.report(this.uid);
    this.#scheduleVolumes();
    return run;
  }

  /** The volumes that the agent provides. All others are left to the face's worker. */
  #ownVolumes(): readonly Volume[] {
    const { pod, dependencies } = this;
    return (pod.spec.volumes ?? []).filter((one) => claimNameOf(pod, one) ?? dependencies.plugins.find(one));
  }

  #scheduleVolumes(): void {
    if (this.#ownVolumes().length > 0) this.wake();
  }

  async #updateVolumes(): Promise<Unresolved | undefined> {
    const volumes = this.#ownVolumes();
    this.#volumesDueMs = Number.POSITIVE_INFINITY;
    if (volumes.length === 0) return undefined;
    const pod = { ...this.pod, spec: { ...this.pod.spec, volumes } };
    const facts = { pod, network: { address: "", ports: [] }, allocatable: this.dependencies.allocatable };
    const failure = await foreignClaimProblem(pod, this.dependencies.objects)
      .then(async (problem) =>
        problem === undefined ? this.volumes.update(facts, { configMaps: new Map(), secrets: new Map() }) : { problem },
      )
      .catch((error: unknown) => ({ problem: messageOf(error) }));
    this.#volumesDueMs =
      this.dependencies.clock.monotonicMs() + (failure === undefined ? this.external.refreshMs : 5 * retryMs);
    if (failure !== undefined) this.event("Warning", "FailedMount", failure.problem);
    return failure;
  }

  /** What the container of the program's name mounts of the agent's volumes. */
  async #mountsOf({ name, environment = {} }: ProgramSpec): Promise<readonly RunMount[] | Unresolved> {
    const { pod, dependencies } = this;
    const names = new Set(this.#ownVolumes().map((volume) => volume.name));
    const container = containersOf(pod).find((one) => one.name === name);
    if (names.size === 0 || container === undefined) return [];
    if (this.runs.latest.size === 0 && dependencies.hasPredecessor(pod))
      return { problem: "waiting for a deleted pod to stop using the volume" };
    const volumeMounts = (container.volumeMounts ?? []).filter((mount) => names.has(mount.name));
    return (await this.#updateVolumes()) ?? this.volumes.mountsOf(pod, { ...container, volumeMounts }, environment);
  }

  #progress(name: string): ContainerProgress {
    const run = this.runs.latest.get(name);
    if (run !== undefined) return { ...noProgress, run, isStarted: true, isReady: true };
    // After a reboot, the logs and the number of the next run are found by the stored status.
    const lost = lostRun(containerStatusOf(this.pod, name));
    const progress = lost === undefined ? noProgress : { ...noProgress, run: lost };
    if (this.#loadError === undefined || (lost !== undefined && isPodFinished(this.pod))) return progress;
    return { ...progress, obstacle: { reason: "CreateContainerConfigError", message: this.#loadError } };
  }
}
