import { constants } from "node:os";
import { isFabricError, type RunStatus } from "@revoada/fabric";
import { fromMachineTime, ignore, messageOf, retry, sleep } from "@revoada/utils";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";
import { quote } from "../errors.ts";
import { driverConfig } from "../job/driver-config.ts";
import { isBatch } from "../job/spec.ts";
import type { Task, Template } from "../job/types.ts";
import { formatDuration, isoTime, toMs, toNs } from "../time.ts";
import { fetchArtifact } from "./artifacts.ts";
import type { CommandExit } from "./calls.ts";
import { decideRestart } from "./restarts.ts";
import type { Sandbox } from "./sandbox.ts";
import { TaskRecord } from "./task-record.ts";
import { Templates } from "./templates.ts";

/** How one attempt to run a task ended. `failure` is subject to the restart policy; `fatal` is not. */
type Outcome = "success" | "failure" | "fatal" | "restart";

const retryMs = 500;
const mountRetryMs = 2_000;
/** How long a start waits for the runtime, or for a stopping allocation to free a port. */
const startPatienceMs = 60_000;

/** Runs one task: prepares its files, starts it, and restarts it by its policy until it is done or killed. */
export class TaskRunner {
  readonly record: TaskRecord;
  readonly #sandbox: Sandbox;
  readonly #agent: FaceWorkerContext;
  readonly #started = Promise.withResolvers<void>();
  #killed = new AbortController();
  #rendered: Promise<void> | undefined;
  #starting: Promise<RunStatus> | undefined;
  #onExit: ((run: RunStatus) => void) | undefined;
  /** Set when the current run is being stopped in order to restart it. */
  #requested: Outcome | undefined;

  constructor(sandbox: Sandbox) {
    this.#sandbox = sandbox;
    this.#agent = sandbox.context.agent;
    this.record = new TaskRecord(this.#agent, sandbox.task.Name);
  }

  get task(): Task {
    return this.#sandbox.task;
  }

  get isRunning(): boolean {
    return this.record.state.State === "running";
  }

  /** After a reboot, the stored state says `running` until the task has been started again. */
  get hasProcess(): boolean {
    return this.isRunning && this.#agent.runs().get(this.#sandbox.program)?.state === "running";
  }

  /** What is not as in Nomad while the task runs, beyond the notes of its run. */
  get notes(): readonly string[] {
    return this.isRunning ? this.#sandbox.notes() : [];
  }

  get isDead(): boolean {
    return this.record.state.State === "dead";
  }

  /** Batch work that an outage interrupted is repeated only if its restart policy allows that. */
  get #isBatch(): boolean {
    return isBatch(this.#sandbox.context.assignment.job);
  }

  /** Resolves once the task has started for the first time, or never will. */
  get started(): Promise<void> {
    return this.#started.promise;
  }

  /** Resolves once the task is dead, or the daemon stops. */
  async run(): Promise<void> {
    const signal = AbortSignal.any([this.#killed.signal, this.#agent.signal]);
    if (this.record.state.StartedAt !== null) this.#started.resolve();
    if (!this.isDead) {
      while (this.#restartsAfter(await this.#attempt(signal), signal));
      this.record.update({ State: "dead", FinishedAt: isoTime(this.#agent.clock.wallMs()) });
    }
    this.#killed.abort();
    this.#started.resolve();
  }

  /** Lets a dead task run again. */
  revive(reason: string): void {
    this.#killed = new AbortController();
    this.#rendered = undefined;
    this.record.event("Restart Signaled", reason, { RestartReason: reason });
    this.#scheduleRestart(0, "");
  }

  onRun(run: RunStatus): void {
    if (run.program === this.#sandbox.program && run.state === "exited") this.#onExit?.(run);
  }

  /** Stops the task for good. `failure` marks it as failed, with this reason. */
  async kill({ skipsDelay = false, failure = "" }: { skipsDelay?: boolean; failure?: string } = {}): Promise<void> {
    if (this.#killed.signal.aborted || this.isDead) return;
    this.#killed.abort();
    const { ShutdownDelay, KillTimeout } = this.task;
    if (ShutdownDelay > 0 && this.isRunning && !skipsDelay) {
      this.record.event(
        "Waiting for shutdown delay",
        `Waiting for shutdown_delay of ${formatDuration(ShutdownDelay)} before killing the task.`,
      );
      await sleep(toMs(ShutdownDelay), this.#agent);
    }
    const fields =
      failure === ""
        ? { KillTimeout, Details: { kill_timeout: formatDuration(KillTimeout) } }
        : { KillReason: failure, FailsTask: true };
    this.record.event(
      "Killing",
      failure || `Sent interrupt. Waiting ${formatDuration(KillTimeout)} before force killing`,
      fields,
    );
    await this.#stopProgram();
  }

  /** Stops the program and leaves the task's state, from which it continues after the machine's boot. */
  async shutDown(): Promise<void> {
    const { ShutdownDelay } = this.task;
    if (ShutdownDelay > 0 && this.isRunning) await sleep(toMs(ShutdownDelay), this.#agent);
    await this.#stopProgram();
  }

  async restart(reason: string, outcome: "restart" | "failure" = "restart"): Promise<void> {
    if (!this.isRunning || this.#killed.signal.aborted) return;
    this.#requested = outcome;
    this.record.event("Restart Signaled", reason, { RestartReason: reason });
    await this.#stopProgram();
  }

  async signal(name: string, message = "Task being sent a signal"): Promise<void> {
    this.record.event("Signaling", message, { Details: { signal: name } });
    await this.#agent.runtime.signal(this.#agent.uid, this.#sandbox.program, name);
  }

  async #stopProgram(): Promise<void> {
    const { KillSignal, KillTimeout, Driver } = this.task;
    const signal = KillSignal.toUpperCase() || (Driver === "docker" ? "" : "SIGINT");
    const { runtime, uid } = this.#agent;
    if (this.#agent.runs().get(this.#sandbox.program)?.state !== "running") return;
    await retry("failed to stop a task", this.#agent, () =>
      runtime.stop(uid, this.#sandbox.program, { graceMs: toMs(KillTimeout), ...(signal === "" ? {} : { signal }) }),
    );
  }

  async #attempt(signal: AbortSignal): Promise<Outcome> {
    const { clock } = this.#agent;
    const latest = this.#agent.runs().get(this.#sandbox.program);
    if (latest !== undefined && latest.startedMs !== this.record.progress.handledRunMs) {
      // The run is from before a restart of the daemon.
      void this.#renderTemplates(signal);
      return this.#follow(latest);
    }
    if (latest === undefined && this.isRunning && this.#isBatch) {
      this.record.event("Terminated", "The task was lost when its machine restarted", { ExitCode: 137 });
      return "failure";
    }
    // A delay that began in the future, by a clock that was wrong then or is now, lasts no longer for that.
    const fromMs = Math.max(clock.wallMs(), Date.parse(this.record.state.LastRestart ?? "") || 0);
    await sleep(this.record.progress.notBeforeMs - fromMs, { clock, signal });
    try {
      signal.throwIfAborted();
      const obstacle = await this.#prepare(signal);
      if (obstacle !== undefined) return obstacle;
      const exit = this.#follow(await this.#start(signal));
      if (this.#killed.signal.aborted) await this.#stopProgram();
      return await exit;
    } catch (error) {
      if (!signal.aborted) this.record.event("Driver Failure", messageOf(error), { DriverError: messageOf(error) });
      return isFabricError(error) && (error.retryable || error.code === "RUNTIME_IMAGE_NOT_FOUND")
        ? "failure"
        : "fatal";
    }
  }

  /** Creates the task's files. Returns an outcome if the task cannot start. */
  async #prepare(signal: AbortSignal): Promise<Outcome | undefined> {
    const { record, task } = this;
    const sandbox = this.#sandbox;
    if (record.state.Restarts === 0)
      record.event("Task Setup", "Building Task Directory", { Message: "Building Task Directory" });
    await sandbox.create();
    if (sandbox.lacksSecretArtifacts()) record.progress.hasArtifacts = false;
    const required = task.Driver === "docker" ? "image" : "command";
    if (driverConfig(task)[required] === "") {
      const message = `failed to parse config: Missing required argument: The argument ${quote(required)} is required`;
      record.event("Failed Validation", message, { ValidationError: message });
      return "fatal";
    }
    await this.#readSecrets(signal);
    if (!record.progress.hasArtifacts && !(await this.#fetchInputs(signal))) return "failure";
    await this.#renderTemplates(signal);
    return undefined;
  }

  async #fetchInputs(signal: AbortSignal): Promise<boolean> {
    const { record, task } = this;
    const sandbox = this.#sandbox;
    const { Payload } = sandbox.context.assignment.job;
    if (Payload && task.DispatchPayload?.File)
      await sandbox.context.directory.write(
        sandbox.resolve(`local/${task.DispatchPayload.File}`),
        Buffer.from(Payload, "base64"),
        0o755,
        await sandbox.owner(),
      );
    if (task.Artifacts.length > 0) record.event("Downloading Artifacts", "Client is downloading artifacts");
    for (const artifact of task.Artifacts) {
      try {
        await fetchArtifact(sandbox, artifact, signal);
      } catch (error) {
        const message = `failed to download artifact ${quote(artifact.GetterSource)}: ${messageOf(error)}`;
        if (!signal.aborted) record.event("Failed Artifact Download", message, { DownloadError: message });
        return false;
      }
    }
    record.progress.hasArtifacts = true;
    return true;
  }

  async #start(signal: AbortSignal): Promise<RunStatus> {
    const { clock } = this.#agent;
    let deadlineMs = clock.monotonicMs() + startPatienceMs;
    let shown = "";
    for (;;) {
      signal.throwIfAborted();
      try {
        this.#starting = this.#agent.start(this.#sandbox.programSpec());
        return await this.#starting;
      } catch (error) {
        const lacksVolume = isFabricError(error, "RUNTIME_VOLUME_NOT_READY");
        const isBusy = lacksVolume || isFabricError(error, "RUNTIME_UNAVAILABLE", "RUNTIME_PORT_IN_USE");
        if (lacksVolume && error.message !== shown) {
          shown = error.message;
          this.record.event("Task Setup", shown, { Message: shown });
        }
        // A post-stop task would keep its allocation from ending.
        const waitsForVolume = lacksVolume && this.task.Lifecycle?.Hook !== "poststop";
        // With `stop_on_client_after`, a task waits for as long as its node is cut off.
        if (waitsForVolume || isFabricError(error, "RUNTIME_SESSION_ENDED"))
          deadlineMs = clock.monotonicMs() + startPatienceMs;
        else if (!isBusy || clock.monotonicMs() > deadlineMs) throw error;
        await sleep(lacksVolume ? mountRetryMs : retryMs, { clock, signal });
      }
    }
  }

  async #follow(run: RunStatus): Promise<Outcome> {
    const { record } = this;
    const StartedAt = isoTime(fromMachineTime(this.#agent.clock, run.startedMs));
    const started = [
      "Task started by client",
      ...run.notes.filter((note) => note.startsWith("not ")),
      ...this.#sandbox.notes(),
    ];
    if (record.state.StartedAt !== StartedAt)
      record.event("Started", started.join("; "), {}, { State: "running", StartedAt });
    this.#started.resolve();
    const latest = this.#agent.runs().get(run.program) ?? run;
    const exit =
      latest.state === "exited" ? latest : await new Promise<RunStatus>((resolve) => (this.#onExit = resolve));
    const ExitCode = exit.exitCode ?? 1;
    const Signal = constants.signals[exit.signal as NodeJS.Signals] ?? 0;
    const isOom = exit.cause === "out-of-memory";
    const message = `Exit Code: ${ExitCode}${Signal === 0 ? "" : `, Signal: ${Signal}`}${isOom ? ', Exit Message: "OOM Killed"' : ""}`;
    record.progress.handledRunMs = run.startedMs;
    record.event("Terminated", message, {
      ExitCode,
      Signal,
      Details: { exit_code: String(ExitCode), signal: String(Signal), oom_killed: String(isOom) },
    });
    if (this.#killed.signal.aborted) record.event("Killed", "Task successfully killed");
    const requested = this.#requested;
    this.#requested = undefined;
    if (exit.cause !== "session-ended") return requested ?? (ExitCode === 0 ? "success" : "failure");
    const KillReason = "Stopped because the client was disconnected for longer than stop_on_client_after";
    record.event("Killed", KillReason, { KillReason });
    return this.#isBatch ? "failure" : "restart";
  }

  #restartsAfter(outcome: Outcome, signal: AbortSignal): boolean {
    const { record, task } = this;
    const runsOnce =
      task.Lifecycle === null ? this.#isBatch : !task.Lifecycle.Sidecar || task.Lifecycle.Hook === "poststop";
    if (signal.aborted || (outcome === "success" && runsOnce)) return false;
    if (outcome === "restart") return this.#scheduleRestart(0, "");
    const { window, delayMs, reason } = decideRestart(
      task.RestartPolicy,
      record.progress.window,
      this.#agent.clock.wallMs(),
      Math.random(),
    );
    record.progress.window = window;
    if (outcome !== "fatal" && delayMs !== undefined) return this.#scheduleRestart(delayMs, reason);
    const RestartReason = outcome === "fatal" && task.RestartPolicy.Attempts > 0 ? "Error was unrecoverable" : reason;
    record.event("Not Restarting", RestartReason, { RestartReason, FailsTask: true });
    return false;
  }

  #scheduleRestart(delayMs: number, RestartReason: string): true {
    const { record } = this;
    const nowMs = this.#agent.clock.wallMs();
    record.progress.notBeforeMs = nowMs + delayMs;
    record.event(
      "Restarting",
      `Task restarting in ${formatDuration(toNs(delayMs))}`,
      { RestartReason, StartDelay: toNs(delayMs) },
      { State: "pending", Restarts: record.state.Restarts + 1, LastRestart: isoTime(nowMs), FinishedAt: null },
    );
    return true;
  }

  #reportMissing(dependency: string): void {
    const message = `Missing: ${dependency}`;
    if (this.record.state.Events.at(-1)?.DisplayMessage !== message) this.record.event("Template", message);
  }

  async #readSecrets(signal: AbortSignal): Promise<void> {
    if (this.task.Secrets === undefined || this.#sandbox.secrets !== undefined) return;
    const done = new AbortController();
    const reader = new Templates(this.#sandbox, {}, AbortSignal.any([signal, done.signal]));
    this.#sandbox.secrets = await reader.secrets((name) => this.#reportMissing(name)).finally(() => done.abort());
  }

  /** Resolves after the first rendering, and keeps the files up to date from then on. */
  #renderTemplates(signal: AbortSignal): Promise<void> {
    if (this.task.Templates.length === 0) return Promise.resolve();
    this.#rendered ??= new Promise((resolve) => {
      void this.#watchTemplates(signal, resolve)
        .catch((error: unknown) =>
          signal.aborted ? undefined : this.kill({ failure: `Template failed: ${messageOf(error)}` }),
        )
        .finally(resolve);
    });
    return this.#rendered;
  }

  async #watchTemplates(signal: AbortSignal, onRendered: () => void): Promise<never> {
    const { record } = this;
    await this.#readSecrets(signal);
    const templates = new Templates(this.#sandbox, record.progress.templateDigests, signal);
    for (;;) {
      const changed = await templates.next((dependency) => this.#reportMissing(dependency));
      if (changed.length > 0) record.update();
      // A start that is under way has read the earlier output.
      await this.#starting?.catch(ignore("its caller gets the error"));
      const wasRunning = this.#agent.runs().get(this.#sandbox.program)?.state === "running";
      onRendered();
      if (wasRunning)
        await this.#applyChangeModes(
          changed.filter(({ ChangeMode }) => ChangeMode !== "noop"),
          signal,
        );
    }
  }

  async #applyChangeModes(changed: readonly Template[], signal: AbortSignal): Promise<void> {
    await sleep(toMs(Math.random() * Math.max(0, ...changed.map(({ Splay }) => Splay))), {
      clock: this.#agent.clock,
      signal,
    });
    if (signal.aborted || !this.isRunning) return;
    if (changed.some(({ ChangeMode }) => ChangeMode === "restart"))
      return this.restart("Template with change_mode restart re-rendered");
    const signals = changed
      .filter(({ ChangeMode }) => ChangeMode === "signal")
      .map(({ ChangeSignal }) => ChangeSignal || "SIGHUP");
    for (const name of new Set(signals))
      await this.signal(name, "Template re-rendered").catch((error: unknown) => {
        // A task that has just exited reads the new files when it restarts.
        if (!isFabricError(error, "RUNTIME_NOT_RUNNING")) throw error;
      });
    for (const { ChangeMode, ChangeScript } of changed)
      if (ChangeMode === "script" && ChangeScript !== null) await this.#runScript(ChangeScript);
  }

  async #runScript({ Command, Args, Timeout, FailOnError }: NonNullable<Template["ChangeScript"]>): Promise<void> {
    const command = [Command, ...Args].map((word) => this.#sandbox.expand(word));
    const problem = await this.#exec(command, toMs(Timeout)).catch(messageOf);
    if (problem === undefined)
      return this.record.event("Task hook message", `Template successfully ran script ${Command}`);
    this.record.event("Task hook failed", `Template failed to run script ${Command}: ${problem}`);
    if (FailOnError) await this.kill({ failure: "Template script failed, task is being killed" });
  }

  /** Runs a command in the task, and returns what went wrong. */
  async #exec(command: readonly string[], timeoutMs: number): Promise<string | undefined> {
    const { runtime, uid, clock } = this.#agent;
    const stream = await runtime.exec(uid, this.#sandbox.program, { command, stdin: false, tty: false });
    const cancel = clock.schedule(timeoutMs, () => void stream[Symbol.asyncDispose]());
    try {
      for await (const { channel, bytes } of stream.receive()) {
        if (channel !== "exit") continue;
        const { code, signal, error } = JSON.parse(Buffer.from(bytes).toString()) as CommandExit;
        return code === 0 ? undefined : (error ?? signal ?? `exit code ${code}`);
      }
      return "timed out";
    } finally {
      cancel();
      await stream[Symbol.asyncDispose]();
    }
  }
}
