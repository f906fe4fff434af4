import { isFabricError, type RunSpec, type RunStatus } from "@revoada/fabric";
import { ignore, messageOf, waitAtMost } from "@revoada/utils";
import { withHealthCheck } from "../../core/agent/docker-options.ts";
import { isUnresolved, type Unresolved } from "../../core/agent/fields.ts";
import type { ProbeKind } from "../../core/agent/probe.ts";
import { durationMs } from "../../helpers/int64.ts";
import { containerStatusOf } from "../../helpers/pods.ts";
import type { Container } from "../../types/container.ts";
import { type Action, type ActionResult, runAction } from "../probes/container-actions.ts";
import { type ContainerHealth, ContainerProbes } from "../probes/container-probes.ts";
import { ContainerState } from "./container-state.ts";
import { logTail } from "./log-tail.ts";
import { typeOfStartEvent } from "./pod-images.ts";
import { type PodWorker, retryMs } from "./pod-worker.ts";

/** How long the status of a pod waits for the end of a log. */
const logTailMs = 10_000;

const postStartTimeoutMs = 120_000;
/** The time between the stop signal and the kill when a hook or other containers have used up the grace period. */
const minGraceMs = 2_000;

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
  /** A restart waits for this, because it replaces the log that the termination message is read from. */
  exitRecorded: Promise<void> = Promise.resolve();
  /** True if it has run since the boot, and since the node last lost its session. */
  hasStarted: boolean;
  readonly #pod: PodWorker;
  #spec: Container;
  #probes: ContainerProbes | undefined;
  #pullFailures = 0;
  /** The run that is being stopped for a resize or a new address. */
  #restartedRun: number | undefined;

  constructor(spec: Container, pod: PodWorker) {
    this.#spec = spec;
    this.#pod = pod;
    const stored = containerStatusOf(pod.pod, spec.name);
    this.state = new ContainerState(pod.runs.latest.get(spec.name), stored);
    this.hasStarted = this.state.isRunning;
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
    this.state.resetBackOff();
    this.#restart("definition changed");
  }

  /** Restarts the current run once, without a back-off. */
  restartOnce(cause: string): void {
    if (this.#restartedRun === this.state.nextRun - 1) return;
    this.#restartedRun = this.state.nextRun - 1;
    this.state.resetBackOff();
    this.#restart(cause);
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
    const onEvent = (reason: string, message: string): void =>
      pod.event(typeOfStartEvent(reason), reason, message, spec.name);
    let imageId: string | undefined;
    const onImage = (id: string): void => void (imageId = id);
    try {
      this.state.begin(await pod.startRun(pod.requireRuntime(), spec, { signal: pod.deleted, onEvent, onImage }));
    } catch (error) {
      return this.#onStartFailure(error, imageId);
    }
    this.#pullFailures = 0;
    this.hasStarted = true;
    onEvent("Started", `Started container ${spec.name}`);
    void this.#afterStart();
  }

  /** Stops the container for good. Its stop signal also waits for `turn`. */
  stop(graceMs: number, turn?: Promise<unknown>): Promise<void> {
    this.stopProbes();
    return this.#stopRun(graceMs, `Stopping container ${this.#spec.name}`, turn);
  }

  /** Runs the preStop hook, sends the stop signal, and kills the container once `graceMs` has passed. */
  async #stopRun(graceMs: number, event: string, turn?: Promise<unknown>): Promise<void> {
    if (!this.state.isRunning) return;
    const { clock } = this.#pod.dependencies;
    const { name, lifecycle: { preStop, stopSignal } = {} } = this.#spec;
    const { nextRun } = this.state;
    const untilMs = clock.monotonicMs() + graceMs;
    this.#pod.event("Normal", "Killing", event, name);
    if (preStop !== undefined && graceMs > 0) {
      const { isSuccess, message } = await this.#run("hook", preStop, graceMs);
      if (!isSuccess) this.#warn("FailedPreStopHook", `PreStopHook failed: ${message}`);
    }
    await turn;
    // The container exited and was restarted meanwhile.
    if (this.state.nextRun !== nextRun) return;
    const leftMs = Math.max(Math.min(minGraceMs, graceMs), untilMs - clock.monotonicMs());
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
    if (run.cause === "session-ended") {
      this.hasStarted = false;
      this.#warn("SessionEnded", `${container} was stopped because the node could not renew its session`);
    }
    if ((run.leftBehind ?? 0) > 0)
      this.#warn(
        "ProcessesLeftBehind",
        `${container} left processes behind, which were killed: run it in the foreground`,
      );
    this.stopProbes();
    this.state.end(run, clock.monotonicMs(), backOff);
    if (this.#spec.terminationMessagePolicy === "FallbackToLogsOnError") this.exitRecorded = this.#addLogTail(run);
  }

  /** Gives a failed run without a termination message the end of its log. */
  async #addLogTail(run: RunStatus): Promise<void> {
    const { runtime, closed } = this.#pod;
    if (runtime === undefined || run.exitCode === 0 || run.message !== undefined) return;
    const tail = logTail(runtime, run, closed).catch(ignore("the message is optional", ""));
    this.#pod.unfinishedStatuses += 1;
    const message = await waitAtMost(logTailMs, tail, { clock: this.#pod.dependencies.clock });
    this.#pod.unfinishedStatuses -= 1;
    if (closed.aborted) return;
    if (message) this.state.setMessage(message);
    this.#pod.changed();
  }

  #onStartFailure(error: unknown, imageId: string | undefined): void {
    const { clock, backOff } = this.#pod.dependencies;
    const message = messageOf(error);
    const reason = isFabricError(error) ? failureReasons[error.code] : undefined;
    if (reason === undefined) return this.block("ContainerCreating", message);
    if (reason === "ErrImageNeverPull") this.#warn(reason, message);
    if (reason === "ErrImagePull") return this.#backOffPull(message);
    this.#warn("Failed", `Error: ${message}`);
    if (reason !== "StartError") return this.block(reason, message, 5 * retryMs);
    // Recorded as a run that exited at once, so that Jobs and the restart back-off count it.
    const run: RunStatus = {
      pod: this.#pod.uid,
      program: this.#spec.name,
      run: this.state.nextRun,
      state: "exited",
      startedMs: clock.wallMs(),
      exitCode: 128,
      ...(imageId !== undefined && { imageId }),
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
    // Nothing goes before the message: it begins with the cause, and tables cut it short.
    this.#warn("Failed", message);
    this.block(this.#pullFailures === 1 ? "ErrImagePull" : "ImagePullBackOff", message, delayMs);
  }

  async #afterStart(): Promise<void> {
    const { postStart } = this.#spec.lifecycle ?? {};
    const { run } = this.state.progress;
    this.state.setInPostStart(postStart !== undefined);
    const hook = postStart === undefined ? undefined : await this.#run("hook", postStart, postStartTimeoutMs);
    if (this.state.progress.run !== run || this.#pod.closed.aborted) return;
    this.state.setInPostStart(false);
    if (hook?.isSuccess === false) {
      this.#warn("FailedPostStartHook", `PostStartHook failed: ${hook.message}`);
      return this.#restart("failed its postStart hook");
    }
    this.#startProbes();
    this.#pod.changed();
  }

  #startProbes(recovered?: ContainerHealth): void {
    this.stopProbes();
    this.#probes = new ContainerProbes(
      withHealthCheck(this.#pod.pod, this.#spec, this.state.progress.run),
      {
        clock: this.#pod.dependencies.clock,
        run: (probe, timeoutMs) => this.#run("probe", probe, timeoutMs),
        wasFrozen: (sinceMs) => this.#pod.dependencies.wasFrozen(this.#pod.uid, sinceMs),
        listener: {
          onHealth: (health) => {
            this.state.setHealth(health);
            this.#pod.changed();
          },
          onResult: (kind, result) => this.#pod.meter.probed(this.#spec.name, kind, result),
          onFailure: (kind, result, isFatal) => this.#onProbeFailure(kind, result, isFatal),
        },
      },
      recovered,
    );
    this.state.setHealth(this.#probes.health);
  }

  #onProbeFailure(kind: ProbeKind, { message, isError }: ActionResult, isFatal: boolean): void {
    const outcome = isError === true ? "errored" : "failed";
    this.#warn("Unhealthy", `${kind[0]?.toUpperCase()}${kind.slice(1)} probe ${outcome}: ${message}`);
    if (!isFatal) return;
    const seconds = this.#spec[`${kind}Probe`]?.terminationGracePeriodSeconds;
    this.#restart(`failed ${kind} probe`, seconds === undefined ? undefined : durationMs(seconds));
  }

  /** Stops the current run. The restart policy decides whether another follows. */
  #restart(cause: string, graceMs = this.#pod.graceMs): void {
    // The readiness probe goes on, so that a hung container loses its traffic during the grace period.
    this.#probes?.stop(["startup", "liveness"]);
    this.#stopRun(graceMs, `Container ${this.#spec.name} ${cause}, will be restarted`).catch((error: unknown) => {
      this.#warn("FailedKillPod", messageOf(error));
      this.#restartedRun = undefined;
      if (this.state.isRunning && !this.#pod.closed.aborted) this.#startProbes(this.state.progress);
    });
  }

  async #run(use: "probe" | "hook", action: Action, timeoutMs: number): Promise<ActionResult> {
    const { runtime, network, uid, dependencies } = this.#pod;
    if (runtime === undefined || network === undefined)
      return { isSuccess: false, message: "the container is not running" };
    const target = { runtime, pod: uid, container: this.#spec, network, clock: dependencies.clock };
    return runAction(use, action, target, timeoutMs);
  }

  #warn(reason: string, message: string): void {
    this.#pod.event("Warning", reason, message, this.#spec.name);
  }
}
