import type { RunStatus } from "@revoada/fabric";
import { interruptionReasons } from "../../contract/interruptions.ts";
import { type BackOffLimits, nextPauseMs } from "../../core/agent/back-off.ts";
import { type ContainerProgress, noProgress, type ObservedRun } from "../../core/agent/pod-plan.ts";
import { isOwnExit } from "../../core/agent/restart-policy.ts";
import { timeOf } from "../../helpers/time.ts";
import type { ContainerStateTerminated, ContainerStatus } from "../../types/pod.ts";
import type { ContainerHealth } from "../probes/container-probes.ts";

/** The runs, health and restart back-off of one container. */
export class ContainerState {
  progress: ContainerProgress = noProgress;

  /** Recovers the state after a restart from the runtime's latest run and the stored status. */
  constructor(held: RunStatus | undefined, stored: ContainerStatus | undefined) {
    const run = held ?? lostRun(stored);
    if (run === undefined) return;
    const last = stored?.lastState?.terminated;
    const previous = last === undefined ? {} : { previous: runOf(run.program, run.run - 1, last) };
    this.progress = { ...noProgress, run, ...previous };
  }

  get nextRun(): number {
    return (this.progress.run?.run ?? -1) + 1;
  }

  get isRunning(): boolean {
    return this.progress.run?.state === "running";
  }

  begin(run: RunStatus): void {
    const { obstacle: _cleared, run: previous, ...rest } = this.progress;
    this.progress = { ...rest, run, isStarted: false, isReady: false, ...(previous === undefined ? {} : { previous }) };
  }

  /** Records an exit and starts the back-off. `nowMs` is monotonic. */
  end(run: ObservedRun, nowMs: number, limits: BackOffLimits): void {
    const { startedMs, finishedMs = startedMs } = run;
    // An expired session is not the program's fault.
    const pauseMs =
      run.cause === "session-ended" ? 0 : nextPauseMs(this.progress.pauseMs, finishedMs - startedMs, limits);
    const failures = (this.progress.failures ?? 0) + Number(isOwnExit(run) && run.exitCode !== 0);
    this.progress = {
      ...this.progress,
      run,
      isStarted: false,
      isReady: false,
      failures,
      pauseMs,
      notBeforeMs: nowMs + pauseMs,
    };
  }

  /** Takes back the count of the newest failure, whose `reason` lies outside the program. */
  excuse(reason: string): void {
    const { run, failures = 1 } = this.progress;
    if (run !== undefined) this.progress = { ...this.progress, run: { ...run, reason }, failures: failures - 1 };
  }

  block(obstacle: NonNullable<ContainerProgress["obstacle"]>, notBeforeMs: number): void {
    this.progress = { ...this.progress, obstacle, notBeforeMs };
  }

  /** Allows an immediate retry of a blocked start. Does not shorten the restart back-off. */
  unblock(): void {
    if (this.progress.obstacle !== undefined) this.progress = { ...this.progress, notBeforeMs: 0 };
  }

  /** Forgets the back-off, because the container's definition has changed. */
  resetBackOff(): void {
    const { pauseMs: _, ...rest } = this.progress;
    this.progress = { ...rest, notBeforeMs: 0 };
  }

  /** Adds a termination message to the newest run. */
  setMessage(message: string): void {
    const { run } = this.progress;
    if (run !== undefined) this.progress = { ...this.progress, run: { ...run, message } };
  }

  setInPostStart(isInPostStart: boolean): void {
    this.progress = { ...this.progress, isInPostStart };
  }

  setHealth(health: ContainerHealth): void {
    this.progress = { ...this.progress, ...health };
  }
}

function runOf(program: string, run: number, state: ContainerStateTerminated): ObservedRun {
  const { exitCode, reason, message, startedAt, finishedAt = startedAt, containerID } = state;
  return {
    pod: "",
    program,
    run,
    state: "exited",
    startedMs: timeOf(startedAt) ?? 0,
    finishedMs: timeOf(finishedAt) ?? 0,
    exitCode,
    notes: [],
    ...(containerID === undefined ? {} : { containerId: containerID }),
    ...(reason === undefined ? {} : { reason }),
    ...(message === undefined ? {} : { message }),
  };
}

/** Reconstructs a run that the runtime has forgotten, as after a reboot. */
export function lostRun(status: ContainerStatus | undefined): ObservedRun | undefined {
  if (status?.containerID === undefined) return undefined;
  const { name, restartCount, containerID, state, lastState, image, imageID } = status;
  const terminated = state?.waiting === undefined ? state?.terminated : lastState?.terminated;
  const unknown = {
    exitCode: 137,
    reason: interruptionReasons.forgotten,
    message: "The container could not be located when the node started again",
    containerID,
    ...state?.running,
  };
  return { ...runOf(name, restartCount, terminated ?? unknown), ...(imageID && { image, imageId: imageID }) };
}
