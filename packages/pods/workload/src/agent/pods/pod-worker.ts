import { join } from "node:path";
import {
  type PodNetwork,
  type PodRuntime,
  PodRuntimeError,
  type RunSpec,
  type RunStartOptions,
  type RunStatus,
} from "@revoada/fabric";
import { messageOf, waitAtMost } from "@revoada/utils";
import { startBlockedCondition } from "../../contract/node-problems.ts";
import { pauseLimitMs } from "../../contract/pause.ts";
import {
  fencingTokenAnnotation,
  formatPorts,
  isBuiltInRuntime,
  isSingletonPod,
  portsAnnotation,
  runtimeOfPod,
} from "../../contract/pod-marks.ts";
import { sandboxOf } from "../../core/agent/container-spec.ts";
import type { Verdict } from "../../core/agent/pod-status.ts";
import { portsOfPod } from "../../core/agent/run-spec.ts";
import { claimRefsOf } from "../../core/engine/pod-claims.ts";
import type { PodDirectory } from "../../faces/worker.ts";
import { durationMs } from "../../helpers/int64.ts";
import { objectOf } from "../../helpers/objects.ts";
import { containerPathOf, containerStatusOf, isPodFinished } from "../../helpers/pods.ts";
import { retry } from "../../helpers/retry.ts";
import type { RuntimeClass } from "../../types/core.ts";
import type { Pod, PodStatus } from "../../types/pod.ts";
import { PodMeter } from "../metrics/pod-meter.ts";
import { recordInterrupted, withInterruptions } from "./interrupted-runs.ts";
import type { PodDependencies } from "./pod-dependencies.ts";
import { PodImages } from "./pod-images.ts";
import { PodPause } from "./pod-pause.ts";
import { PodRuns, type RecoveredPod } from "./pod-runs.ts";
import { MachineFaultError } from "./start-check.ts";
import { PluginVolumes } from "../volumes/plugin-volumes.ts";
import { type MountedClaim, PodVolumes, removeDirectory } from "../volumes/pod-volumes.ts";

/** The delay before a failed step is retried. */
export const retryMs = 2_000;

export const staleMountsMessage =
  "waiting for the node to unmount the volumes of pods that were deleted in its absence";

/** The grace period of a pod that was deleted by force, and of a singleton without its object or claim. It is short because a replacement waits. */
export const orphanGraceMs = 5_000;

/** As in kubelet. The programs may still be filling the disk. */
const evictionGraceMs = 1_000;
/** After this, an eviction keeps removing containers in the background. */
const removalWaitMs = 15_000;

/** Node's timers overflow at 2^31 ms. */
const maxDelayMs = 86_400_000;

const runtimeHints: Readonly<Record<string, string>> = {
  cri: "install containerd, or set `runtimeClassName: process` and give a command that is installed on the node",
  process: "enable `processes` in the node's settings",
};

function withStartBlocked(status: PodStatus, isBlocked: boolean): PodStatus {
  const { conditions = [] } = status;
  const others = conditions.filter(({ type }) => type !== startBlockedCondition);
  const wasBlocked = others.length < conditions.length;
  if (isBlocked === wasBlocked) return status;
  return { ...status, conditions: isBlocked ? [...others, { type: startBlockedCondition, status: "True" }] : others };
}

/**
 * Manages one pod from binding to removal: its sync loop, network, singleton claim and cleanup.
 *
 * Subclasses decide when programs start and stop.
 */
export abstract class PodWorker {
  readonly uid: string;
  readonly runs: PodRuns;
  readonly pause: PodPause = new PodPause(this);
  readonly meter: PodMeter;
  readonly dependencies: PodDependencies;
  /** Undefined if this node lacks the pod's runtime. */
  readonly runtime: PodRuntime | undefined;
  /** The number of containers whose exit still lacks its message. Clients read that once, so no status is written meanwhile. */
  unfinishedStatuses = 0;
  /** Holds the pod's volumes, and is deleted with the pod. */
  protected readonly directory: string;
  protected readonly volumes: PodVolumes;
  protected readonly external: PluginVolumes;
  /** True if the pod may have post-stop steps. */
  protected readonly startsAfterDeletion: boolean = false;
  readonly #removed = Promise.withResolvers<void>();
  readonly #terminated = Promise.withResolvers<void>();
  readonly #closed = new AbortController();
  readonly #deleted = new AbortController();
  #pod: Pod;
  #network: PodNetwork | undefined;
  #fencingToken: number | undefined;
  #stage: "active" | "released" | "removed" = "active";
  #isOrphan = false;
  /** `stopped`: a shutdown has ended its programs and unmounted its volumes. */
  #halt: "none" | "stopping" | "stopped" = "none";
  /** True from a start that failed because of the machine until the next that does not. */
  #isStartBlocked = false;
  /** False while no runtime was asked to start a program of the pod. */
  #mayHaveStarted: boolean;
  /** The programs whose latest start has not succeeded. A runtime that hangs may still carry it out. */
  readonly #unconfirmed = new Set<string>();
  /** The longest grace period that is left to the pod. */
  #maxGraceMs = Number.POSITIVE_INFINITY;
  readonly #images: PodImages;
  #isBusy = false;
  #isDirty = false;
  #cancelWake: () => void = () => undefined;

  constructor(pod: Pod, recovered: readonly RecoveredPod[], dependencies: PodDependencies) {
    this.uid = pod.metadata.uid ?? "";
    this.#pod = pod;
    this.#mayHaveStarted = recovered.length > 0;
    this.dependencies = dependencies;
    this.directory = join(dependencies.volumes.directory, this.uid);
    const named = (name: string): PodRuntime | undefined =>
      dependencies.runtimes.find(({ manifest }) => manifest.name === name);
    this.runtime = named(runtimeOfPod(pod)) ?? (isBuiltInRuntime(runtimeOfPod(pod)) ? undefined : named("cri"));
    this.#network = recovered.find(({ runtime }) => runtime === this.runtime)?.network;
    this.meter = new PodMeter(dependencies, recovered.length === 0);
    const held = recovered.map((one) => withInterruptions(this.directory, one));
    this.runs = new PodRuns(this.uid, held, dependencies.clock, this.meter, (run, before) => {
      this.pause.changed();
      if (run.state === "running" && run.isPaused !== before.isPaused) return;
      // A program that exits with 0 because of a shutdown has not finished its work.
      if (this.closed.aborted || (dependencies.shutdown.aborted && !this.#isTerminating)) return;
      this.#images.onRun(this.#pod, run);
      this.onRun(run);
      this.changed();
    });
    this.#images = new PodImages(pod, this.runs.latest);
    const { plugins, objects, bootId, volumes } = dependencies;
    const isRunning = (): boolean => this.runs.running().length > 0;
    this.external = new PluginVolumes(this.directory, {
      ...{ plugins, objects, bootId, isRunning, issueToken: volumes.issueToken },
      signal: () =>
        this.deleted.aborted && this.startsAfterDeletion ? this.closed : AbortSignal.any([this.closed, this.deleted]),
    });
    const isShared = (claim: string): boolean =>
      dependencies.workers().some((other) => other !== this && other.hasMounted(pod.metadata.namespace, claim));
    const users = { runtime: this.runtime, isRunning, isShared, external: this.external };
    this.volumes = new PodVolumes(this.directory, this.runtime?.manifest.images === true, volumes, users);
  }

  /** Brings the programs in line with the pod. Resolves with the delay until the next call. */
  protected abstract sync(): Promise<number>;
  /** Stops the programs of a deleted pod within `graceMs`. */
  protected abstract terminate(graceMs: number): Promise<void>;
  protected abstract onRun(run: RunStatus): void;
  /** Stops the programs because the machine shuts down. The pod stays, and continues after the boot. */
  protected abstract halt(graceMs: number): Promise<void>;
  /** The current status, merged into that of the stored `pod`. */
  abstract status(pod: Pod): PodStatus;
  /** The directories that the programs write to, except for host paths. */
  abstract directories(): readonly PodDirectory[];
  abstract get isEvictable(): boolean;
  /** Makes the pod fail once its programs have stopped. */
  protected abstract fail(verdict: Verdict): void;
  protected abstract removeEphemeralFiles(): Promise<void>;

  /** True once the pod has succeeded or failed, even if that is not stored yet. */
  get isFinished(): boolean {
    return isPodFinished(this.#pod) || isPodFinished(this.withStatus(this.#pod));
  }

  /** True once pods that start after this one may start. */
  get hasStarted(): boolean {
    return this.runs.running().length > 0;
  }

  get pod(): Pod {
    return this.#pod;
  }

  /** The pod with the resources that it has on this node. They differ from its spec while a resize waits for room. */
  get grantedPod(): Pod {
    return this.#pod;
  }

  /** That of the claim under which a singleton's programs were started. After a restart, only the stored pod has it. */
  get fencingToken(): number | undefined {
    const stored = this.#pod.metadata.annotations?.[fencingTokenAnnotation];
    return this.#fencingToken ?? (stored === undefined ? undefined : Number(stored));
  }

  get network(): PodNetwork | undefined {
    return this.#network;
  }

  /** True once the pod's object is gone or was replaced by another pod of the same name. */
  get isOrphan(): boolean {
    return this.#isOrphan;
  }

  /** Resolves once nothing of the pod is left on this node. */
  get removed(): Promise<void> {
    return this.#removed.promise;
  }

  /** Aborts when this worker is closed. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  /** Aborts when the pod is deleted, to cancel image pulls. */
  get deleted(): AbortSignal {
    return this.#deleted.signal;
  }

  get graceMs(): number {
    const { metadata, spec } = this.#pod;
    const seconds = metadata.deletionGracePeriodSeconds ?? spec.terminationGracePeriodSeconds ?? 30;
    return durationMs(seconds < 0 ? 1 : seconds);
  }

  get isRemoved(): boolean {
    return this.#stage === "removed";
  }

  /** A pod that is deleted while a shutdown stops it is removed only after that, so that no hook runs twice. */
  get #isTerminating(): boolean {
    return this.deleted.aborted && this.#halt !== "stopping";
  }

  /** A pod on a standby volume that was given up in the node's absence is killed: whatever it still answered would be lost. */
  get #orphanGraceMs(): number {
    const { singletons } = this.dependencies;
    const wasAway = !singletons.hasSession() || singletons.isReturning();
    return wasAway && pauseLimitMs(this.#pod) > 0 ? 0 : orphanGraceMs;
  }

  /** Resolves once the programs have stopped. Those of a deleted pod are stopping already, and no hook may run twice. */
  async shutDown(graceMs: number): Promise<void> {
    const isTerminating = this.#isTerminating;
    if (!isTerminating) this.#halt = "stopping";
    try {
      if (!isTerminating) recordInterrupted(this.directory, this.runs.running());
    } catch (error) {
      this.dependencies.logger.warn("failed to record a shutdown", { pod: this.#pod.metadata.name, error });
    }
    // A paused program can neither run a hook nor handle a signal.
    if (this.pause.isPaused) await this.pause.kill();
    return isTerminating ? this.#terminated.promise : this.halt(graceMs);
  }

  /** Unmounts the volumes of plugins, unless a program has outlived the shutdown. From then on a deletion frees the pod's claim at once. */
  async unmountAfterShutdown(): Promise<void> {
    if (this.runs.running().length > 0) return;
    await this.#unmount();
    if (this.#halt === "stopping") this.#halt = "stopped";
    this.wake();
  }

  /** The number of a program's latest run. After a reboot only the stored status knows it. */
  latestRun(program: string): number | undefined {
    const stored = containerStatusOf(this.#pod, program);
    return this.runs.latest.get(program)?.run ?? (stored?.containerID === undefined ? undefined : stored.restartCount);
  }

  claims(): readonly MountedClaim[] {
    return this.volumes.claimsOf(this.#pod);
  }

  hasMounted(namespace: string | undefined, claim: string): boolean {
    if (this.#stage !== "active" || this.#pod.metadata.namespace !== namespace) return false;
    // A restarted daemon has not set the volumes of running programs up yet.
    const claims = this.runs.running().length > 0 ? claimRefsOf(this.#pod) : this.claims();
    return claims.some(({ name }) => name === claim);
  }

  update(pod: Pod): void {
    const previousGraceMs = this.graceMs;
    this.#pod = pod;
    if (this.deleted.aborted && this.graceMs < previousGraceMs) this.#stopWithin(this.graceMs);
    if (pod.metadata.deletionTimestamp !== undefined) this.#onDeleted();
    if (isSingletonPod(pod)) this.dependencies.singletons.changed();
    this.pause.changed();
    this.wake();
  }

  /** Removes the pod because its object is gone. If that happened while the node was away, nobody has forced it, and the grace period holds. */
  orphan(): void {
    if (this.#isOrphan) return;
    this.#isOrphan = true;
    if (isSingletonPod(this.#pod) || !this.dependencies.singletons.isReturning()) {
      this.#maxGraceMs = this.#orphanGraceMs;
      if (this.deleted.aborted || this.#halt !== "none" || this.#maxGraceMs === 0) this.#stopWithin(this.#maxGraceMs);
    }
    this.#onDeleted();
    this.wake();
  }

  /** Stops a singleton pod whose claim is gone. It restarts here only under a new claim. */
  revoke(): void {
    if (isSingletonPod(this.#pod)) this.#stopWithin(this.#orphanGraceMs);
  }

  /** Fails the pod unless it has finished, and frees its ephemeral storage. Bypasses the sync loop, which may be waiting for a quorum. */
  async evict(verdict: Verdict): Promise<void> {
    if (this.closed.aborted) return;
    if (!this.isFinished) {
      this.event("Warning", verdict.reason, verdict.message);
      this.fail(verdict);
    }
    this.#stage = "released";
    const context = { ...this.dependencies, signal: this.closed };
    // A runtime may be unable to record an exit until there is space again.
    const stopped = Promise.allSettled([this.runs.stopAll(evictionGraceMs)]);
    await waitAtMost(2 * evictionGraceMs, stopped, context);
    this.changed();
    await this.removeEphemeralFiles();
    const removed = retry("failed to remove the containers of an evicted pod", context, async () => {
      for (const runtime of this.#usedRuntimes()) if (runtime.storage !== undefined) await runtime.remove(this.uid);
    });
    await waitAtMost(removalWaitMs, removed, context);
  }

  /** Syncs the pod now, or after the sync in progress. */
  wake(): void {
    this.#isDirty = true;
    if (!this.#isBusy) void this.#loop();
  }

  /** Reports the status and syncs the pod. */
  changed(): void {
    this.dependencies.report(this.uid);
    this.wake();
  }

  /** Stops managing the pod. Its programs keep running. */
  close(): void {
    this.#closed.abort();
    this.#cancelWake();
  }

  /** The annotations written by the agent: assigned node ports and the fencing token. */
  annotations(): Readonly<Record<string, string>> {
    const ports = this.runtime?.manifest.images === false ? (this.#network?.ports ?? []) : [];
    return {
      ...(ports.length === 0 ? {} : { [portsAnnotation]: formatPorts(ports) }),
      ...(this.#fencingToken === undefined ? {} : { [fencingTokenAnnotation]: String(this.#fencingToken) }),
    };
  }

  /** The stored `pod` with the current status and annotations. */
  withStatus(pod: Pod): Pod {
    const annotations = { ...pod.metadata.annotations, ...this.annotations() };
    const metadata = Object.keys(annotations).length === 0 ? pod.metadata : { ...pod.metadata, annotations };
    return { ...pod, metadata, status: withStartBlocked(this.status(pod), this.#isStartBlocked) };
  }

  /** Starts a program of the prepared pod. */
  async startRun(runtime: PodRuntime, spec: RunSpec, options: RunStartOptions): Promise<RunStatus> {
    this.#mayHaveStarted = true;
    this.#unconfirmed.add(spec.name);
    const run = await this.#watchStart(
      runtime,
      this.#images.start(
        this.#pod,
        spec,
        (pinned) => this.runs.start(runtime, pinned, options),
        (message) => this.event("Warning", "ImageChanged", message, spec.name),
      ),
    );
    this.#unconfirmed.delete(spec.name);
    this.#setStartBlocked(false);
    this.pause.changed();
    return run;
  }

  event(type: "Normal" | "Warning", reason: string, message: string, container?: string): void {
    const { nodeName: host, recordEvent } = this.dependencies;
    const field = container === undefined ? {} : { fieldPath: containerPathOf(this.#pod, container) };
    recordEvent({ about: this.#pod, type, reason, message, component: "kubelet", host, ...field });
  }

  /** Throws `RUNTIME_UNSUPPORTED` if this node lacks the pod's runtime. */
  requireRuntime(): PodRuntime {
    if (this.runtime !== undefined) return this.runtime;
    const name = runtimeOfPod(this.#pod);
    const hint = runtimeHints[name] ?? "neither an installed package nor a container runtime provides it";
    throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `this node does not run pods of the runtime "${name}": ${hint}`);
  }

  /**
   * Checks the claim of a singleton pod and prepares the pod's network. Resolves with a check that must run in the same turn as the start. Both
   * throw `RUNTIME_SESSION_ENDED` if the pod may not run here.
   */
  protected async prepare(runtime: PodRuntime): Promise<() => void> {
    const { singletons } = this.dependencies;
    const pod = this.#pod;
    const handler = this.#network === undefined && runtime === this.runtime ? await this.#handler(runtime) : undefined;
    const admission = isSingletonPod(pod) ? await singletons.admit(pod) : undefined;
    if (admission !== undefined && "obstacle" in admission)
      throw new PodRuntimeError("RUNTIME_SESSION_ENDED", admission.obstacle);
    // The token of the paused programs is still needed.
    if (this.pause.isPaused) throw new PodRuntimeError("RUNTIME_SESSION_ENDED", "the pod is paused");
    this.#fencingToken = admission?.fencingToken;
    const assertAdmitted = (): void => {
      if (this.#stage !== "active" || this.closed.aborted)
        throw new PodRuntimeError("RUNTIME_POD_NOT_FOUND", `pod ${pod.metadata.name} has finished`);
      if (this.dependencies.shutdown.aborted && !this.#isTerminating)
        throw new PodRuntimeError("RUNTIME_SESSION_ENDED", "the machine is shutting down");
      if (this.dependencies.isCopied(this.uid) && !this.deleted.aborted)
        throw new PodRuntimeError("RUNTIME_UNAVAILABLE", "the pod is frozen while its volumes are copied");
      if (admission !== undefined && !singletons.isValid(admission))
        throw new PodRuntimeError("RUNTIME_SESSION_ENDED", "the node's session ended while the pod was prepared");
    };
    assertAdmitted();
    const prepared = runtime.prepare({
      id: this.uid,
      namespace: pod.metadata.namespace ?? "default",
      name: pod.metadata.name,
      ports: portsOfPod(pod),
      hostNetwork: pod.spec.hostNetwork === true,
      ...(isSingletonPod(pod) ? {} : { graceMs: this.graceMs }),
      ...(handler === undefined ? {} : { handler }),
      ...(runtime.manifest.images ? { sandbox: sandboxOf(pod) } : {}),
    });
    const measured = this.#network === undefined ? this.meter.operation("run_podsandbox", prepared) : prepared;
    this.#network = await this.#watchStart(runtime, measured);
    return assertAdmitted;
  }

  /** Kills the remaining programs of a finished pod, then frees its ports and its claim. Logs are kept. */
  protected async release(): Promise<void> {
    this.#stage = "released";
    await this.runs.stopAll(0);
    for (const runtime of this.#usedRuntimes()) await runtime.release(this.uid);
    if (isPodFinished(this.#pod)) await this.#unmount();
    // Until the final phase is stored, the scheduler would claim the pod again, and keep overtaking the write of that phase.
    if (isPodFinished(this.#pod)) await this.#releaseClaim();
  }

  async #watchStart<Result>(runtime: PodRuntime, step: Promise<Result>): Promise<Result> {
    try {
      return await (this.dependencies.startChecks.get(runtime)?.watch(this, step) ?? step);
    } catch (error) {
      this.#setStartBlocked(error instanceof MachineFaultError);
      throw error;
    }
  }

  #setStartBlocked(isBlocked: boolean): void {
    if (this.#isStartBlocked === isBlocked) return;
    this.#isStartBlocked = isBlocked;
    this.dependencies.report(this.uid);
  }

  /** The handler of the pod's RuntimeClass. The runtime remembers it, so that containers restart without the class or a quorum. */
  async #handler({ manifest }: PodRuntime): Promise<string | undefined> {
    const name = runtimeOfPod(this.#pod);
    if (name === manifest.name) return undefined;
    const stored = await this.dependencies.objects.get({ group: "node.k8s.io", kind: "RuntimeClass", name });
    const handler = stored && objectOf<RuntimeClass>(stored).handler;
    if (typeof handler === "string") return handler;
    throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `RuntimeClass "${name}" not found`);
  }

  async #remove(): Promise<void> {
    if (this.#halt === "none") await this.terminate(Math.min(this.graceMs, this.#maxGraceMs));
    this.#stage = "released";
    await this.runs.stopAll(0);
    this.#terminated.resolve();
    try {
      for (const runtime of this.#usedRuntimes())
        await this.meter.operation("remove_podsandbox", runtime.remove(this.uid));
      await this.#unmount();
      await removeDirectory(this.directory);
    } catch (error) {
      // A machine that cannot start a pod often cannot clean up after it either, and the replacement waits for the claim.
      if (this.#isOrphan && this.#unconfirmed.size === 0 && this.runs.running().length === 0) {
        if (this.#mayHaveStarted) await this.#unmount();
        await this.#releaseClaim();
      }
      throw error;
    }
    await this.#releaseClaim();
    this.#stage = "removed";
    this.dependencies.singletons.changed();
    this.close();
    this.#removed.resolve();
  }

  #onDeleted(): void {
    const { singletons, plugins } = this.dependencies;
    if (!this.deleted.aborted && singletons.isReturning()) plugins.markStale(this.uid);
    if (!this.deleted.aborted) plugins.interruptAfter(this.uid, () => Math.min(this.graceMs, this.#maxGraceMs));
    this.#deleted.abort();
  }

  async #unmount(): Promise<void> {
    await this.external.unmount(this.uid).catch((error: unknown) => {
      this.event("Warning", "FailedUnmount", messageOf(error));
      throw error;
    });
  }

  async #releaseClaim(): Promise<void> {
    if (isSingletonPod(this.#pod)) await this.dependencies.singletons.release(this.uid);
  }

  /** Leaves out other runtimes, so that a hung containerd does not block process pods. */
  #usedRuntimes(): ReadonlySet<PodRuntime> {
    const runtimes = [this.runtime, ...[...this.runs.latest.keys()].map((program) => this.runs.runtimeOf(program))];
    return new Set(runtimes.filter((runtime) => runtime !== undefined));
  }

  #stopWithin(graceMs: number): void {
    this.runs.stopAll(graceMs).catch(() => this.wake());
  }

  async #loop(): Promise<void> {
    this.#isBusy = true;
    // A paused pod is left as it is, so that one that was deleted meanwhile can still stop cleanly. The end of the pause wakes this loop.
    while (this.#isDirty && !this.closed.aborted && !this.pause.isPaused) {
      this.#isDirty = false;
      this.#cancelWake();
      try {
        if (this.#isTerminating) await this.#remove();
        else if (!this.dependencies.shutdown.aborted) {
          const startedMs = this.dependencies.clock.monotonicMs();
          this.#wakeIn(await this.sync());
          this.meter.synced(startedMs, () => this.#pod.spec.containers.every(({ name }) => this.runs.latest.has(name)));
        }
      } catch (error) {
        const { namespace, name } = this.#pod.metadata;
        this.dependencies.logger.warn("failed to sync pod", { namespace, pod: name, error });
        this.#wakeIn(retryMs);
      }
    }
    this.#isBusy = false;
  }

  #wakeIn(delayMs: number): void {
    if (this.closed.aborted || delayMs === Number.POSITIVE_INFINITY) return;
    this.#cancelWake = this.dependencies.clock.schedule(Math.max(0, Math.min(delayMs, maxDelayMs)), () => this.wake());
  }
}
