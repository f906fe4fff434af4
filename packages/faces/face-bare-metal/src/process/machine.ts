import { isFabricError, type RunStatus } from "@revoada/fabric";
import { fromMachineTime, type TaskContext } from "@revoada/utils";
import { processConfig, type ProcessConfig } from "../config/process-config.ts";
import { type ProcessReport, type ProcessSpec, type ProcessState, shouldRun } from "./state.ts";

const keptTransitions = 12;
/** supervisord's loop runs once a second, which paces its retries and restarts. */
const tickMs = 1000;

/** What the state machine needs of its node. */
export interface ProcessHost extends TaskContext {
  latestRun(): RunStatus | undefined;
  spawn(): Promise<RunStatus>;
  /** Sends the stop signal, and SIGKILL after `stopwaitsecs`. */
  kill(): Promise<void>;
  publish(report: ProcessReport): void;
}

/** The command is missing or not executable. */
export class CommandError extends Error {
  readonly fault: "NO_FILE" | "NOT_EXECUTABLE";

  constructor(fault: CommandError["fault"], message: string) {
    super(message);
    this.fault = fault;
  }
}

/**
 * supervisord's process states, for one process.
 *
 * Each step compares the report with the latest request and the latest run. So the same code handles an exit, a restart
 * of the daemon, and a move to another node.
 */
export class ProcessMachine {
  readonly #host: ProcessHost;
  readonly #config: ProcessConfig;
  #spec: ProcessSpec;
  #report: ProcessReport;
  #steps: Promise<void> = Promise.resolve();
  #cancelTimer: (() => void) | undefined;
  #isTerminated = false;

  constructor(host: ProcessHost, spec: ProcessSpec, report: ProcessReport) {
    this.#host = host;
    this.#config = processConfig(spec.options);
    this.#spec = spec;
    this.#report = report;
    host.signal.addEventListener("abort", () => this.#cancelTimer?.(), { once: true });
  }

  get report(): ProcessReport {
    return this.#report;
  }

  /** Call after a new request or an exit. */
  wake(spec: ProcessSpec = this.#spec): void {
    this.#spec = spec;
    this.#steps = this.#steps.then(() => this.#advance());
  }

  /** Stops the process and keeps its state, so that the next pod resumes from there. */
  async terminate(): Promise<void> {
    this.#isTerminated = true;
    await this.#steps;
    await this.#host.kill();
  }

  async #advance(): Promise<void> {
    const { clock, logger, signal } = this.#host;
    this.#cancelTimer?.();
    while (!signal.aborted && !this.#isTerminated) {
      const delayMs = await this.#step().catch((error: unknown) => {
        logger.warn("failed to start or stop the process; retrying", { error });
        return tickMs;
      });
      if (delayMs === undefined) continue;
      if (delayMs !== Infinity && !signal.aborted) this.#cancelTimer = clock.schedule(delayMs, () => this.wake());
      return;
    }
  }

  /** Makes one change, or returns how long to wait for the next. */
  async #step(): Promise<number | void> {
    const { state, serial, pid, startMs, stopMs, failedStarts } = this.#report;
    const run = this.#host.latestRun();
    if (pid !== 0 && run?.state !== "running") return this.#exited(run);
    if (state === "STOPPING") return this.#host.kill().then(() => tickMs);
    // The daemon stopped between spawning the process and saving that.
    if (pid === 0 && run?.state === "running") return this.#spawned(run);
    if (serial !== this.#spec.request.serial) return this.#handleRequest();
    if (state === "STARTING")
      return pid === 0 ? this.#spawn() : this.#after(startMs, this.#config.startSeconds * 1000, () => this.#running());
    if (state === "BACKOFF" && failedStarts > this.#config.startRetries)
      return this.#enter(
        "FATAL",
        { failedStarts: 0 },
        "",
        `INFO gave up: ${this.#spec.name} entered FATAL state, too many start retries too quickly`,
      );
    if (state === "BACKOFF")
      return this.#after(Math.max(startMs, stopMs), failedStarts * tickMs, () => this.#starting());
    return state === "EXITED" && shouldRun(this.#spec, this.#report)
      ? this.#after(startMs, tickMs, () => this.#starting())
      : Infinity;
  }

  /** Acts once `delayMs` has passed. If the clock was set back to before `sinceMs`, that is now. */
  #after(sinceMs: number, delayMs: number, action: () => void): number | void {
    const elapsedMs = this.#host.clock.wallMs() - sinceMs;
    return elapsedMs >= delayMs || elapsedMs < -tickMs ? action() : delayMs - elapsedMs;
  }

  #handleRequest(): void {
    const { serial, action } = this.#spec.request;
    const { pid, state } = this.#report;
    // A start that finds the process running has overtaken its stop. It is handled after that stop.
    if (pid !== 0) return this.#enter("STOPPING", action === "stop" ? { serial } : {}, `pid:${pid}`);
    if (action === "start") return this.#starting({ serial, startResult: "", failedStarts: 0 });
    return state === "STOPPED" ? this.#update({ serial }) : this.#enter("STOPPED", { serial }, "pid:0");
  }

  #starting(changes: Partial<ProcessReport> = {}): void {
    this.#enter(
      "STARTING",
      { spawnError: "", exitStatus: 0, ...changes },
      `tries:${changes.failedStarts ?? this.#report.failedStarts}`,
    );
  }

  async #spawn(): Promise<void> {
    try {
      this.#spawned(await this.#host.spawn());
    } catch (error) {
      const { message } = error as Error;
      if (isFabricError(error) && error.retryable) {
        if (this.#report.spawnError !== message) this.#update({ spawnError: message });
        throw error;
      }
      const changes = { spawnError: message, startMs: this.#host.clock.wallMs() };
      this.#backOff(error instanceof CommandError ? error.fault : "SPAWN_ERROR", changes, `INFO spawnerr: ${message}`);
    }
  }

  #spawned({ pid = -1, startedMs }: RunStatus): void {
    this.#enter(
      "STARTING",
      { pid, startMs: fromMachineTime(this.#host.clock, startedMs), spawnError: "" },
      "",
      `INFO spawned: '${this.#spec.name}' with pid ${pid}`,
    );
  }

  #running(): void {
    const { name, startSeconds } = this.#config;
    const message = `INFO success: ${name} entered RUNNING state, process has stayed up for > than ${startSeconds} seconds (startsecs)`;
    this.#enter(
      "RUNNING",
      { failedStarts: 0, startResult: this.#report.startResult || "SUCCESS" },
      `pid:${this.#report.pid}`,
      message,
    );
  }

  #backOff(result: ProcessReport["startResult"], changes: Partial<ProcessReport>, message: string): void {
    const failedStarts = this.#report.failedStarts + 1;
    this.#enter(
      "BACKOFF",
      { ...changes, failedStarts, startResult: this.#report.startResult || result },
      `tries:${failedStarts}`,
      message,
    );
  }

  /** `run` is undefined if the process ran on another node, or before a reboot. */
  #exited(run: RunStatus | undefined): void {
    const { name, exitCodes, startSeconds } = this.#config;
    const { state, pid, startMs } = this.#report;
    const exitStatus = run?.signal === undefined ? (run?.exitCode ?? -1) : -1;
    const { clock } = this.#host;
    const stopMs = run?.finishedMs === undefined ? clock.wallMs() : fromMachineTime(clock, run.finishedMs);
    const ended = { pid: 0, stopMs, exitStatus };
    const isExpected = exitCodes.includes(exitStatus);
    const level = isExpected ? "INFO" : "WARN";
    const how = run?.signal === undefined ? `exit status ${exitStatus}` : `terminated by ${run.signal}`;
    if (state === "STOPPING") return this.#enter("STOPPED", ended, `pid:${pid}`, `${level} stopped: ${name} (${how})`);
    if (run === undefined || run.cause === "session-ended") {
      this.#enter(
        "EXITED",
        ended,
        `expected:0 pid:${pid}`,
        `WARN exited: ${name} (its pod or node was lost; not expected)`,
      );
      return this.#starting();
    }
    if (state === "STARTING") {
      if (ended.stopMs - startMs >= startSeconds * 1000) return this.#running();
      const spawnError = "Exited too quickly (process log may have details)";
      return this.#backOff(
        "SPAWN_ERROR",
        { ...ended, exitStatus: 0, spawnError },
        `WARN exited: ${name} (${how}; not expected)`,
      );
    }
    const changes = { ...ended, spawnError: isExpected ? "" : `Bad exit code ${exitStatus}` };
    this.#enter(
      "EXITED",
      changes,
      `expected:${Number(isExpected)} pid:${pid}`,
      `${level} exited: ${name} (${how}; ${isExpected ? "" : "not "}expected)`,
    );
  }

  #enter(to: ProcessState, changes: Partial<ProcessReport>, details: string, message: string = ""): void {
    const { state: from, transitions } = this.#report;
    const sequence = (transitions.at(-1)?.sequence ?? 0) + 1;
    const transition = { sequence, timeMs: this.#host.clock.wallMs(), from, to, details, message };
    this.#update({ ...changes, state: to, transitions: [...transitions, transition].slice(-keptTransitions) });
  }

  #update(changes: Partial<ProcessReport>): void {
    this.#report = { ...this.#report, ...changes };
    this.#host.publish(this.#report);
  }
}
