import { existsSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { type DeviceGrant, isFabricError, type RunDockerOptions, type RunSpec, type RunStatus } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { interruptionReasons } from "../../contract/interruptions.ts";
import { dependencyWaitReason, type DockerOptions, dockerOptionsAnnotation } from "../../contract/docker-options.ts";
import { isStaticUid } from "../../contract/pod-marks.ts";
import { containerOf } from "../../core/agent/container-spec.ts";
import { withDevices } from "../../core/agent/device-request.ts";
import { getsServiceVariables } from "../../core/agent/compose-pods.ts";
import {
  awaitedContainersOf,
  dockerOptionsOf,
  startDependenciesOf,
  withHostDevices,
} from "../../core/agent/docker-options.ts";
import { environmentOf, type PodSources } from "../../core/agent/environment.ts";
import { isUnresolved, type PodFacts, type Unresolved } from "../../core/agent/fields.ts";
import { isolationNotes, seLinuxNotes } from "../../core/agent/isolation-notes.ts";
import { imageMountsOf } from "../../core/agent/image-mounts.ts";
import { type ContainerProgress, isSidecar, noProgress, planPod, type PodPlan } from "../../core/agent/pod-plan.ts";
import { podStatus, type Verdict } from "../../core/agent/pod-status.ts";
import { processOptionsOf } from "../../core/agent/process-options.ts";
import { oomScoreOf } from "../../core/agent/resize.ts";
import { durationMsOf, hasEnded, mayEnd } from "../../core/agent/restart-policy.ts";
import { runSpecOf } from "../../core/agent/run-spec.ts";
import { demandOf, doPortsClash } from "../../core/scheduler/demand.ts";
import type { PodDirectory } from "../../faces/worker.ts";
import { durationMs } from "../../helpers/int64.ts";
import { containersOf, isPodFinished } from "../../helpers/pods.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import { deadlineStart, timeOf } from "../../helpers/time.ts";
import type { Container } from "../../types/container.ts";
import type { Pod, PodStatus } from "../../types/pod.ts";
import { recordBoot, type RunsBeforeBoot, runsBeforeBoot } from "./boot-record.ts";
import { ContainerWorker } from "./container-worker.ts";
import { drain } from "./drain.ts";
import { GivenAddresses } from "./given-addresses.ts";
import { recordInterrupted } from "./interrupted-runs.ts";
import { foreignClaimProblem } from "../volumes/ephemeral-claims.ts";
import type { PodDependencies } from "./pod-dependencies.ts";
import type { RecoveredPod } from "./pod-runs.ts";
import { PodSizes } from "./pod-sizes.ts";
import { StartOrder } from "./start-order.ts";
import { removeDirectory } from "../volumes/pod-volumes.ts";
import { PodWorker, retryMs, staleMountsMessage } from "./pod-worker.ts";

/** How often volumes with service account tokens are rewritten. */
const tokenRefreshMs = 60_000;
/** A pod that waits for others is woken when they change. This only catches a change of its own annotation. */
const dependencyRetryMs = 10_000;
/** A shorter run has hardly outlived a dependency that was there at its start. */
const minServingMs = 10_000;

const deadlineExceeded = {
  reason: "DeadlineExceeded",
  message: "Pod was active on the node longer than the specified deadline",
};

function cdiMessage(names: string): string {
  return `The CDI devices ${names} need a container on CRI-O, or on containerd 1.7 or newer with enable_cdi`;
}

/** A pod that runs as kubelet would run it: volumes, init containers, sidecars and restart policies. */
export class KubernetesPod extends PodWorker {
  readonly isEvictable = true;
  readonly #containers = new Map<string, ContainerWorker>();
  readonly #sizes: PodSizes = new PodSizes(this);
  readonly #order: StartOrder = new StartOrder(this, () => this.refresh());
  readonly #addresses: GivenAddresses = new GivenAddresses(this.directory, this.dependencies.logger);
  #runsBeforeBoot: RunsBeforeBoot;
  #verdict: Verdict | undefined;
  /** Resolves once it is known whether the last failure ends the pod. */
  #failureJudged: Promise<void> | undefined;
  #conflictSinceMs: number | undefined;
  /** When the volumes must next be updated, on the monotonic clock. Their sources may have changed while the daemon was down. */
  #volumesDueMs = 0;

  constructor(pod: Pod, recovered: readonly RecoveredPod[], dependencies: PodDependencies) {
    super(pod, recovered, dependencies);
    this.#trackContainers(pod);
    this.#runsBeforeBoot = this.#findRunsBeforeBoot();
    if (mayEnd(pod)) for (const run of this.runs.latest.values()) this.#recordIfInterrupted(run);
    const { phase, reason, message = "" } = pod.status ?? {};
    if (phase === "Failed" && reason !== undefined) this.#verdict = { reason, message };
  }

  override update(pod: Pod): void {
    const { labels, annotations } = this.pod.metadata;
    if (!isDeepStrictEqual([labels, annotations], [pod.metadata.labels, pod.metadata.annotations]))
      this.#volumesDueMs = 0;
    this.#trackContainers(pod);
    super.update(pod);
    // A status may be written before the next sync, and must not pass a new size off as handled.
    this.#grantSizes();
  }

  override get grantedPod(): Pod {
    return this.#sizes.pod;
  }

  override get hasStarted(): boolean {
    return this.pod.spec.containers.every(({ name }) => this.#container(name).hasStarted);
  }

  /** Called when a ConfigMap, Secret or dependency that the pod refers to has changed. */
  refresh(): void {
    this.#volumesDueMs = 0;
    for (const { state } of this.#containers.values()) state.unblock();
    this.wake();
  }

  override close(): void {
    super.close();
    this.dependencies.sources.forget(this);
    for (const container of this.#containers.values()) container.stopProbes();
  }

  status(pod: Pod): PodStatus {
    const { clock } = this.dependencies;
    const plan = this.#plan();
    const isSuccess = this.pod.spec.containers.every(({ name }) => this.runs.latest.get(name)?.exitCode === 0);
    const isOver = plan.outcome !== undefined || this.runs.running().length === 0;
    return podStatus({
      pod,
      plan: this.isRemoved ? { outcome: isSuccess ? "Succeeded" : "Failed", ...plan } : plan,
      progress: (name) => this.#containers.get(name)?.state.progress ?? noProgress,
      notes: [
        ...(this.runtime?.manifest.images === false
          ? isolationNotes(pod, this.runs.latest)
          : seLinuxNotes(pod, () => existsSync("/sys/fs/selinux/enforce"))),
        ...this.volumes.notes,
      ],
      network: this.network,
      runtime: this.runtime?.manifest.name ?? "none",
      engine: this.runtime?.manifest.engine,
      sizes: this.#sizes.facts,
      nowMs: clock.wallMs(),
      monotonicMs: clock.monotonicMs(),
      ...(this.#verdict !== undefined && isOver ? { verdict: this.#verdict } : {}),
    });
  }

  protected async halt(graceMs: number): Promise<void> {
    for (const container of this.#containers.values()) {
      container.stopProbes();
      container.state.setHealth({ isStarted: container.state.progress.isStarted, isReady: false });
    }
    this.dependencies.report(this.uid);
    await this.terminate(graceMs);
    await this.runs.stopAll(graceMs);
  }

  directories(): readonly PodDirectory[] {
    return this.volumes.directoriesOf(this.pod);
  }

  protected fail(verdict: Verdict): void {
    this.#verdict ??= verdict;
  }

  /** Includes the boot record, so that init containers run again if the daemon restarts before an eviction is stored. */
  protected removeEphemeralFiles(): Promise<void> {
    return removeDirectory(this.directory);
  }

  protected onRun(run: RunStatus): void {
    const container = this.#containers.get(run.program);
    container?.onRun(run);
    if (mayEnd(this.pod) && !this.deleted.aborted) {
      this.#recordIfInterrupted(run);
      if (container !== undefined && durationMsOf(run) >= minServingMs && this.#plan().outcome === "Failed")
        this.#failureJudged ??= this.#judgeFailure(container, run);
    }
    if (run.state === "running" || container?.state.progress.pauseMs === 0) return;
    if (this.deleted.aborted || this.#verdict !== undefined || this.#plan().outcome !== undefined) return;
    const { name, namespace = "default" } = this.pod.metadata;
    const message = `Back-off restarting failed container ${run.program} in pod ${name}_${namespace}(${this.uid})`;
    this.event("Warning", "BackOff", message, run.program);
  }

  protected async sync(): Promise<number> {
    const { clock, report } = this.dependencies;
    if (this.#failureJudged !== undefined) await this.#failureJudged;
    this.#failureJudged = undefined;
    const plan = this.#plan();
    const isFinished = isPodFinished(this.pod) || plan.outcome !== undefined || this.#verdict !== undefined;
    if (isFinished || this.#untilDeadlineMs() <= 0) {
      if (!isFinished) {
        this.event("Normal", deadlineExceeded.reason, deadlineExceeded.message);
        this.fail(deadlineExceeded);
      }
      await this.terminate(this.graceMs);
      await this.release();
      report(this.uid);
      if (isPodFinished(this.pod)) await this.removeEphemeralFiles();
      return Number.POSITIVE_INFINITY;
    }
    this.#followAddress();
    this.#grantSizes();
    if (this.#sizes.facts.isInProgress) await this.#sizes.apply(this.#containers.values());
    if (plan.start.length > 0) await this.#start(plan.start.map((name) => this.#container(name)));
    else if (this.#volumesDueMs <= clock.monotonicMs()) await this.#updateVolumes();
    report(this.uid);
    const next = this.#plan();
    if (next.start.length > 0) return 0;
    const delayMs = Math.min(next.wakeAtMs, this.#volumesDueMs) - clock.monotonicMs();
    return Math.min(delayMs, this.#untilDeadlineMs(), this.#sizes.mustRetry ? retryMs : Infinity);
  }

  protected async terminate(graceMs: number): Promise<void> {
    const { clock, shutdown, singletons } = this.dependencies;
    const isServing = (this.deleted.aborted || shutdown.aborted) && this.runs.running().length > 0;
    // A machine that shuts down may have no quorum to change the endpoints.
    const isRouted = (): boolean =>
      (this.deleted.aborted || singletons.hasSession()) && this.dependencies.isRouted?.(this.pod) === true;
    const drainMs = await drain(
      { drainMs: isServing ? (this.dependencies.drainMs?.(this.pod) ?? 0) : 0, isRouted, limitMs: graceMs / 2 },
      { clock, signal: this.closed },
    );
    const sidecars = (this.pod.spec.initContainers ?? []).filter(isSidecar).map(({ name }) => this.#container(name));
    const others = [...this.#containers.values()].filter((container) => !sidecars.includes(container));
    // All preStop hooks start at once. Sidecars get their signal last, in reverse order.
    const stops = others.map((container) => container.stop(graceMs - drainMs));
    for (const sidecar of sidecars.toReversed()) stops.push(sidecar.stop(graceMs - drainMs, Promise.allSettled(stops)));
    await Promise.all(stops);
  }

  /** A server that fails while its database moves to another machine waits for that, and starts again. */
  async #judgeFailure(container: ContainerWorker, run: RunStatus): Promise<void> {
    const servers = startDependenciesOf(this.pod).dependencies.filter(({ condition }) => condition !== "completed");
    if (servers.length === 0) return;
    this.unfinishedStatuses += 1;
    const areThere = await this.#order.areMet(servers);
    this.unfinishedStatuses -= 1;
    if (areThere) return;
    container.state.excuse(interruptionReasons.dependencyLost);
    container.hasStarted = false;
    this.#recordIfInterrupted({ ...run, cause: "stopped" });
  }

  /** A runtime forgets why a run has ended when the daemon restarts. */
  #recordIfInterrupted(run: RunStatus): void {
    if (run.cause !== "stopped" && run.cause !== "session-ended") return;
    try {
      recordInterrupted(this.directory, [run]);
    } catch (error) {
      this.dependencies.logger.warn("failed to record an interruption", { pod: this.pod.metadata.name, error });
    }
  }

  get #repeatsInitialization(): boolean {
    const { initContainers = [], restartPolicy } = this.pod.spec;
    return initContainers.length > 0 && restartPolicy !== "Never" && !isPodFinished(this.pod);
  }

  /** Makes the init containers run in a new sandbox. Returns false if there is nothing to repeat. */
  #initializeAgain(): boolean {
    if (!this.#repeatsInitialization) return false;
    const latest = Object.fromEntries([...this.#containers].map(([name, { state }]) => [name, state.nextRun - 1]));
    this.#runsBeforeBoot = recordBoot(this.directory, this.dependencies.bootId, latest);
    return true;
  }

  #findRunsBeforeBoot(): RunsBeforeBoot {
    if (!this.#repeatsInitialization && !mayEnd(this.pod)) return {};
    // Pods of older releases have no record. One that still runs has not seen a reboot.
    const containers = this.runs.running().length > 0 ? [] : [...this.#containers];
    const latest = Object.fromEntries(containers.map(([name, { state }]) => [name, state.nextRun - 1]));
    return runsBeforeBoot(this.directory, this.dependencies.bootId, latest);
  }

  /** Only servers are restarted: a Job would lose its work. */
  #followAddress(): void {
    const { containers, initContainers = [], restartPolicy = "Always" } = this.pod.spec;
    const servers = containers.filter((spec) => (spec.restartPolicy ?? restartPolicy) === "Always");
    for (const spec of [...initContainers.filter(isSidecar), ...servers]) {
      const container = this.#container(spec.name);
      if (container.state.isRunning && this.#addresses.isOutdated(spec, this.network))
        container.restartOnce("has the node's former address in a variable");
    }
  }

  /** Files of the downward API show the resources. */
  #grantSizes(): void {
    if (this.#sizes.grant()) this.#volumesDueMs = 0;
  }

  #trackContainers(pod: Pod): void {
    for (const spec of containersOf(pod)) {
      const known = this.#containers.get(spec.name);
      if (known === undefined) this.#containers.set(spec.name, new ContainerWorker(spec, this));
      else known.update(spec);
    }
  }

  async #start(containers: readonly ContainerWorker[]): Promise<void> {
    const block = (reason: string, message: string): void => {
      for (const container of containers) container.block(reason, message);
    };
    try {
      const runtime = this.requireRuntime();
      const conflict = this.#portConflict();
      if (conflict !== undefined) return this.#onPortConflict(conflict, block);
      // An image pull can take minutes. Processes start at once, which saves this write.
      if (runtime.manifest.images) this.dependencies.report(this.uid);
      await Promise.all(containers.map(({ exitRecorded }) => exitRecorded));
      const foreign =
        this.runs.latest.size === 0 ? await foreignClaimProblem(this.pod, this.dependencies.objects) : undefined;
      if (foreign !== undefined) return block("ContainerCreating", foreign);
      if (await this.dependencies.plugins.mustWait(this.pod)) return block("ContainerCreating", staleMountsMessage);
      await this.dependencies.devices.prepareHostPaths(this.pod);
      const attempt = this.network?.attempt;
      const assertAdmitted = await this.prepare(runtime);
      if (attempt !== undefined && attempt !== this.network?.attempt && this.#initializeAgain()) return;
      const sources = await this.#updateVolumes();
      if (isUnresolved(sources)) return block("ContainerCreating", sources.problem);
      if (this.runs.latest.size === 0 && this.dependencies.hasPredecessor(this.pod))
        return block("ContainerCreating", "waiting for a deleted pod to stop using the volume");
      if (await this.#holdForDependencies(containers)) return;
      const specs = await this.#runSpecs(containers, sources);
      if (this.deleted.aborted || this.dependencies.shutdown.aborted) return;
      assertAdmitted();
      await Promise.all(specs.map(({ container, spec }) => container.start(spec)));
    } catch (error) {
      const message = messageOf(error);
      if (isFabricError(error, "RUNTIME_SESSION_ENDED")) return block("WaitingForSession", message);
      if (isFabricError(error, "RUNTIME_PORT_IN_USE")) {
        this.event("Warning", "HostPortConflict", `Cannot start the pod: ${message}`);
        return block("HostPortConflict", message);
      }
      this.event("Warning", "FailedCreatePodSandBox", message);
      block(this.runtime === undefined ? "CreateContainerConfigError" : "ContainerCreating", message);
    }
  }

  /** True if the containers must wait. As under Docker, a restart after a crash does not. */
  async #holdForDependencies(containers: readonly ContainerWorker[]): Promise<boolean> {
    if (this.#containers.values().some(({ hasStarted }) => hasStarted)) return false;
    const { dependencies, problem } = startDependenciesOf(this.pod);
    const obstacle = dependencies.length === 0 ? problem : await this.#order.obstacle(dependencies);
    const reason = problem === undefined ? dependencyWaitReason : "CreateContainerConfigError";
    for (const container of containers) {
      if (obstacle !== undefined) container.block(reason, obstacle, dependencyRetryMs);
      else if (container.state.progress.obstacle?.reason === dependencyWaitReason) {
        // A long pull may follow.
        container.block("ContainerCreating", "its dependencies are met", 0);
        this.dependencies.report(this.uid);
      }
    }
    return obstacle !== undefined;
  }

  /** Names the host port of a new pod that another pod has and keeps. A port that is about to be free is only waited for. */
  #portConflict(): string | undefined {
    const wanted = demandOf(this.pod).hostPorts;
    const hasRun = [...this.#containers.values()].some(({ state }) => state.nextRun > 0);
    if (wanted.length === 0 || hasRun || this.network !== undefined || isStaticUid(this.uid)) return undefined;
    const taken = this.dependencies
      .workers()
      .filter((other) => other !== this && other.network !== undefined && !other.deleted.aborted)
      .flatMap((other) =>
        demandOf(other.pod).hostPorts.length === 0 || other.isFinished ? [] : demandOf(other.pod).hostPorts,
      );
    const [protocol, , port] = wanted.find((one) => taken.some((other) => doPortsClash(one, other)))?.split("/") ?? [];
    return port === undefined ? undefined : `another pod has ${protocol} port ${port} of the node`;
  }

  /** Fails the pod at the second attempt. The pause slows a controller that keeps creating it on this node. */
  #onPortConflict(conflict: string, block: (reason: string, message: string) => void): void {
    this.#conflictSinceMs ??= this.dependencies.clock.monotonicMs();
    block("HostPortConflict", conflict);
    if (this.dependencies.clock.monotonicMs() - this.#conflictSinceMs < retryMs / 2) return;
    const message = `Pod was rejected: ${conflict}`;
    this.event("Warning", "NodePorts", message);
    this.fail({ reason: "NodePorts", message });
    this.wake();
  }

  /** Leaves out the containers that must wait for devices. */
  async #runSpecs(
    containers: readonly ContainerWorker[],
    sources: PodSources,
  ): Promise<readonly { readonly container: ContainerWorker; readonly spec: RunSpec | Unresolved }[]> {
    const prepared = containers.map(async (container) => {
      const grant = await this.#grantDevices(container);
      return grant === "waiting" ? [] : [{ container, spec: await this.#tryRunSpec(container, sources, grant) }];
    });
    return (await Promise.all(prepared)).flat();
  }

  async #grantDevices(container: ContainerWorker): Promise<DeviceGrant | "waiting" | undefined> {
    const { name } = container.spec;
    try {
      const grant = await this.dependencies.devices.allocate(this.pod, container.spec, this.deleted);
      const ignored = this.runtime?.manifest.cdi === true ? "" : (grant?.cdiDevices.join(", ") ?? "");
      // Many plugins name the same devices as mounts or variables too.
      if (ignored !== "" && grant?.mounts.length === 0 && Object.keys(grant.environment).length === 0)
        throw new Error(cdiMessage(ignored));
      if (ignored !== "") this.event("Warning", "CDIUnsupported", cdiMessage(ignored), name);
      return grant;
    } catch (error) {
      if (!this.deleted.aborted) this.event("Warning", "FailedDeviceAllocation", messageOf(error), name);
      container.block("ContainerCreating", messageOf(error));
      return "waiting";
    }
  }

  async #tryRunSpec(
    container: ContainerWorker,
    sources: PodSources,
    grant: DeviceGrant | undefined,
  ): Promise<RunSpec | Unresolved> {
    try {
      const spec = await this.#runSpec(container, sources, grant?.environment);
      return grant === undefined || isUnresolved(spec) ? spec : withDevices(spec, grant);
    } catch (error) {
      if (!isFabricError(error, "RUNTIME_UNSUPPORTED")) throw error;
      return { problem: error.message };
    }
  }

  async #runSpec(
    { spec: wanted, state }: ContainerWorker,
    sources: PodSources,
    deviceVariables: DeviceGrant["environment"] | undefined,
  ): Promise<RunSpec | Unresolved> {
    const pod = this.grantedPod;
    const container = this.#sizes.sized(wanted);
    this.#sizes.onStart(container);
    this.#addresses.record(container, this.network);
    const runtime = this.requireRuntime();
    const { images } = runtime.manifest;
    const ofServices = getsServiceVariables(pod) ? this.dependencies.serviceEnvironment?.(pod) : {};
    const defaults = { ...ofServices, ...deviceVariables };
    const environment = environmentOf(container, this.#facts(), sources, { passesPorts: !images, defaults });
    if (isUnresolved(environment)) return environment;
    const asked = dockerOptionsOf(pod, container);
    if (isUnresolved(asked)) return asked;
    const docker = asked && (await this.#resolveDockerOptions(container, asked));
    if (isUnresolved(docker)) return docker;
    const volumes = await this.volumes.mountsOf(pod, container, environment, docker?.fill);
    const mounts = isUnresolved(volumes) ? volumes : withHostDevices(volumes, asked?.devices);
    if (isUnresolved(mounts)) return mounts;
    const imageMounts = imageMountsOf(pod, container, environment);
    if (isUnresolved(imageMounts)) return imageMounts;
    const plain = runSpecOf(pod, container, { run: state.nextRun, environment, mounts });
    const oomScoreAdjust = oomScoreOf(
      pod,
      container,
      parseQuantity(this.dependencies.allocatable["memory"]) || Infinity,
    );
    const target = pod.spec.ephemeralContainers?.find(({ name }) => name === container.name)?.targetContainerName;
    const spec = {
      ...plain,
      limits: { ...plain.limits, oomScoreAdjust },
      ...(target && { target }),
      ...(imageMounts.length > 0 && { imageMounts }),
    };
    const refusal = runtime.refusal(spec);
    if (refusal !== undefined) return { problem: `container ${container.name} cannot run: ${refusal}` };
    if (images) return { ...spec, container: { ...containerOf(pod, container, sources), ...(docker && { docker }) } };
    const options = processOptionsOf(pod, container);
    return isUnresolved(options) ? options : { ...spec, process: options };
  }

  async #resolveDockerOptions({ name }: Container, options: DockerOptions): Promise<RunDockerOptions | Unresolved> {
    if (this.runtime?.manifest.dockerOptions !== true)
      return { problem: `the annotation ${dockerOptionsAnnotation} needs a container on containerd` };
    const { anonymousVolumes, imageHealthCheck: _check, devices: _devices, ...others } = options;
    if (anonymousVolumes === undefined) return others;
    const holder = { name: `${name}.anonymous`, volumeMounts: [{ ...anonymousVolumes, mountPath: "/" }] };
    const mounts = await this.volumes.mountsOf(this.pod, holder, {}, ["/"]);
    return isUnresolved(mounts) ? mounts : { ...others, ...(mounts[0] && { anonymousVolumes: mounts[0] }) };
  }

  /** Creates the volumes or rewrites their files. Resolves with the ConfigMaps and Secrets that were read. */
  async #updateVolumes(): Promise<PodSources | Unresolved> {
    const { clock } = this.dependencies;
    const dueIn = (delayMs: number): void => {
      this.#volumesDueMs = Math.min(this.#volumesDueMs, clock.monotonicMs() + delayMs);
    };
    this.#volumesDueMs = Number.POSITIVE_INFINITY;
    const result = await this.dependencies.sources
      .read(this)
      .then(async (sources) => (await this.volumes.update(this.#facts(), sources)) ?? sources)
      .catch((error: unknown) => ({ problem: messageOf(error) }));
    if (this.volumes.hasTokens) dueIn(tokenRefreshMs);
    dueIn(this.external.refreshMs);
    if (isUnresolved(result) && !this.deleted.aborted) {
      this.event("Warning", "FailedMount", result.problem);
      dueIn(5 * retryMs);
    }
    return result;
  }

  #plan(): PodPlan {
    const { clock, backOff } = this.dependencies;
    const nowMs = clock.monotonicMs();
    const isBeforeBoot = ({ program, run }: RunStatus): boolean => run <= (this.#runsBeforeBoot[program] ?? -1);
    const progress = (name: string): ContainerProgress => this.#container(name).state.progress;
    const { spec } = this.pod;
    const isOver = spec.containers.some(({ name }) => hasEnded(this.pod, progress(name), isBeforeBoot, backOff));
    const awaited = (container: Container): readonly string[] => awaitedContainersOf(this.pod, container);
    return planPod(isOver ? { ...spec, restartPolicy: "Never" } : spec, progress, nowMs, isBeforeBoot, awaited);
  }

  #container(name: string): ContainerWorker {
    return this.#containers.get(name) as ContainerWorker;
  }

  #facts(): PodFacts {
    const { metadata } = this.pod;
    const annotations = { ...metadata.annotations, ...this.annotations() };
    return {
      pod: { ...this.grantedPod, metadata: { ...metadata, annotations } },
      network: this.network ?? { address: "", ports: [] },
      allocatable: this.dependencies.allocatable,
    };
  }

  #untilDeadlineMs(): number {
    const { activeDeadlineSeconds } = this.pod.spec;
    const { startTime } = this.pod.status ?? {};
    if (activeDeadlineSeconds === undefined || startTime === undefined) return Number.POSITIVE_INFINITY;
    const nowMs = this.dependencies.clock.wallMs();
    return (timeOf(deadlineStart(startTime, nowMs)) ?? nowMs) + durationMs(activeDeadlineSeconds) - nowMs;
  }
}
