import { isFabricError, type RunSpec, type RunStatus } from "@revoada/fabric";
import { isUnresolved, type Unresolved } from "../core/agent/fields.ts";
import type { ProbeKind } from "../core/agent/probe.ts";
import { messageOf } from "../helpers/errors.ts";
import { containerStatusOf } from "../helpers/pods.ts";
import type { Container } from "../types/container.ts";
import { type Action, type ActionResult, runAction } from "./container-actions.ts";
import { type ContainerHealth, ContainerProbes } from "./container-probes.ts";
import { ContainerState } from "./container-state.ts";
import { type PodWorker, retryMs } from "./pod-worker.ts";

const postStartTimeoutMs = 120_000;

/** Kubelet's reasons for starts that fail because of the pod's spec, by error code. */
const failureReasons: Readonly<Record<string, string>> = {
  RUNTIME_COMMAND_NOT_FOUND: "StartError",
  RUNTIME_START_FAILED: "StartError",
  RUNTIME_IMAGE_NOT_FOUND: "ErrImagePull",
  RUNTIME_IMAGE_NEVER_PULL: "ErrImageNeverPull",
  RUNTIME_FORBIDDEN_USER: "CreateContainerConfigError",
  RUNTIME_UNSUPPORTED: "CreateContainerConfigError",
};

/** Starts, probes and stops one container, and runs its lifecycle hooks. */
export class ContainerWorker {
  readonly state: ContainerState;
  readonly #pod: PodWorker;
  #spec: Container;
  #probes: ContainerProbes | undefined;
  #pullFailures = 0;

  constructor(spec: Container, pod: PodWorker) {
    this.#spec = spec;
    this.#pod = pod;
    const stored = containerStatusOf(pod.pod, spec.name);
    this.state = new ContainerState(pod.runs.latest.get(spec.name), stored);
    if (this.state.isRunning)
      this.#startProbes({ isStarted: stored?.started === true, isReady: stored?.ready === true });
  }

  get spec(): Container {
    return this.#spec;
  }

  /** Restarts the container if its image has changed. */
  update(spec: Container): void {
    const hasNewImage = spec.image !== this.#spec.image;
    this.#spec = spec;
    if (!hasNewImage) return;
    this.#pullFailures = 0;
    this.state.unblock();
    this.#restart("definition changed");
  }

  /** Keeps the container waiting, with a reason for its status. */
  block(reason: string, message: string, delayMs: number = retryMs): void {
    this.state.block({ reason, message }, this.#pod.dependencies.clock.monotonicMs() + delayMs);
  }

  /** Never rejects: a failure becomes the container's status. */
  async start(spec: RunSpec | Unresolved): Promise<void> {
    if (isUnresolved(spec)) {
      this.#warn("Failed", `Error: ${spec.problem}`);
      return this.block("CreateContainerConfigError", spec.problem);
    }
    const pod = this.#pod;
    const onEvent = (reason: string, message: string): void => pod.event("Normal", reason, message, spec.name);
    try {
      this.state.begin(await pod.runs.start(pod.requireRuntime(), spec, { signal: pod.deleted, onEvent }));
    } catch (error) {
      return this.#onStartFailure(error);
    }
    this.#pullFailures = 0;
    onEvent("Started", `Started container ${spec.name}`);
    void this.#afterStart();
  }

  /** Runs the preStop hook, sends the stop signal, and kills the container once `graceMs` has passed. */
  async stop(graceMs: number, event = `Stopping container ${this.#spec.name}`): Promise<void> {
    if (!this.state.isRunning) return;
    const { clock } = this.#pod.dependencies;
    const { name, lifecycle: { preStop, stopSignal } = {} } = this.#spec;
    const untilMs = clock.monotonicMs() + graceMs;
    this.stopProbes();
    this.#pod.event("Normal", "Killing", event, name);
    if (preStop !== undefined && graceMs > 0) {
      const { isSuccess, message } = await this.#run(preStop, graceMs);
      if (!isSuccess) this.#warn("FailedPreStopHook", `PreStopHook failed: ${message}`);
    }
    const leftMs = Math.max(0, untilMs - clock.monotonicMs());
    const signal = stopSignal === undefined ? {} : { signal: stopSignal };
    await this.#pod.requireRuntime().stop(this.#pod.uid, name, { graceMs: leftMs, ...signal });
    const { run } = this.state.progress;
    if (leftMs > 0 && run?.cause === "stopped" && run.signal === "SIGKILL") {
      const limit = `${Math.ceil(leftMs / 1000)}s of ${stopSignal ?? "SIGTERM"}`;
      this.#warn("ExceededGracePeriod", `Container ${name} did not exit within ${limit} and was killed`);
    }
  }

  stopProbes(): void {
    this.#probes?.[Symbol.dispose]();
  }

  onRun(run: RunStatus): void {
    const { clock, backOff } = this.#pod.dependencies;
    const container = `Container ${run.program}`;
    if (run.state === "running") {
      if (run.hasLostLogs === true)
        this.#warn("LogsDropped", `${container} exceeded the log size limit: the oldest lines are deleted`);
      return;
    }
    if (run.cause === "session-ended")
      this.#warn("SessionEnded", `${container} was stopped because the node could not renew its session`);
    if ((run.leftBehind ?? 0) > 0)
      this.#warn(
        "ProcessesLeftBehind",
        `${container} left processes behind, which were killed: run it in the foreground`,
      );
    this.stopProbes();
    this.state.end(run, clock.monotonicMs(), backOff);
  }

  #onStartFailure(error: unknown): void {
    const { clock, backOff } = this.#pod.dependencies;
    const message = messageOf(error);
    const reason = isFabricError(error) ? failureReasons[error.code] : undefined;
    if (reason === undefined) return this.block("ContainerCreating", message);
    this.#warn("Failed", `Error: ${message}`);
    if (reason === "ErrImagePull") return this.#backOffPull(message);
    if (reason !== "StartError") return this.block(reason, message, 5 * retryMs);
    // Recorded as a run that exited at once, so that Jobs and the restart back-off count it.
    const run: RunStatus = {
      pod: this.#pod.uid,
      program: this.#spec.name,
      run: this.state.nextRun,
      state: "exited",
      startedMs: clock.wallMs(),
      exitCode: 128,
      notes: [],
    };
    this.state.begin(run);
    this.state.end({ ...run, reason, message }, clock.monotonicMs(), backOff);
    this.#pod.wake();
  }

  #backOffPull(message: string): void {
    const { firstMs, lastMs } = this.#pod.dependencies.backOff;
    const delayMs = Math.min(firstMs * 2 ** this.#pullFailures, lastMs);
    this.#pullFailures += 1;
    if (this.#pullFailures === 1) this.block("ErrImagePull", message, delayMs);
    else this.block("ImagePullBackOff", `Back-off pulling image "${this.#spec.image}": ${message}`, delayMs);
  }

  async #afterStart(): Promise<void> {
    const { postStart } = this.#spec.lifecycle ?? {};
    const { run } = this.state.progress;
    const hook = postStart === undefined ? undefined : await this.#run(postStart, postStartTimeoutMs);
    if (this.state.progress.run !== run || this.#pod.closed.aborted) return;
    if (hook?.isSuccess === false) {
      this.#warn("FailedPostStartHook", `PostStartHook failed: ${hook.message}`);
      return this.#restart("failed its postStart hook");
    }
    this.#startProbes();
    this.#pod.changed();
  }

  #startProbes(recovered?: ContainerHealth): void {
    this.#probes = new ContainerProbes(
      this.#spec,
      {
        clock: this.#pod.dependencies.clock,
        run: (probe, timeoutMs) => this.#run(probe, timeoutMs),
        listener: {
          onHealth: (health) => {
            this.state.setHealth(health);
            this.#pod.changed();
          },
          onFailure: (kind, message, isFatal) => this.#onProbeFailure(kind, message, isFatal),
        },
      },
      recovered,
    );
    this.state.setHealth(this.#probes.health);
  }

  #onProbeFailure(kind: ProbeKind, message: string, isFatal: boolean): void {
    this.#warn("Unhealthy", `${kind[0]?.toUpperCase()}${kind.slice(1)} probe failed: ${message}`);
    if (!isFatal) return;
    const seconds = this.#spec[`${kind}Probe`]?.terminationGracePeriodSeconds;
    this.#restart(`failed ${kind} probe`, seconds === undefined ? undefined : seconds * 1000);
  }

  /** Stops the current run. The restart policy decides whether another follows. */
  #restart(cause: string, graceMs = this.#pod.graceMs): void {
    this.stop(graceMs, `Container ${this.#spec.name} ${cause}, will be restarted`).catch((error: unknown) => {
      this.#warn("FailedKillPod", messageOf(error));
      if (this.state.isRunning && !this.#pod.closed.aborted) this.#startProbes(this.state.progress);
    });
  }

  async #run(action: Action, timeoutMs: number): Promise<ActionResult> {
    const { runtime, network, uid, dependencies } = this.#pod;
    if (runtime === undefined || network === undefined)
      return { isSuccess: false, message: "the container is not running" };
    const target = { runtime, pod: uid, container: this.#spec, network, clock: dependencies.clock };
    return runAction(action, target, timeoutMs);
  }

  #warn(reason: string, message: string): void {
    this.#pod.event("Warning", reason, message, this.#spec.name);
  }
}
