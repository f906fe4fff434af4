import type { ChildProcess } from "node:child_process";
import { constants } from "node:os";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { pauseGroup, resumeGroup } from "@revoada/utils/runtime";
import { type ControlGroup, type ControlGroups, sendSignal } from "./control-groups.ts";
import { launch } from "./launch.ts";
import { LogFile, type LogLimits, type LogStream } from "./log-file.ts";
import { guardAgainstOrphans } from "./orphan-guard.ts";
import { ProcessFamily, runMark, startTicksOf } from "./process-table.ts";
import type { RunRecord, StartRun } from "./protocol.ts";
import type { SupervisedRun } from "./run-keeper.ts";

/** How long output may still arrive after the last process of a run was killed. */
const drainMs = 2_000;

/** A backup that was thawing the run may have missed the beginning of a pause. */
const freezeAgainMs = 250;

/** Reading pauses when this much output awaits the disk. */
const maxUnwrittenBytes = 256 * 1024;

/** The mark of a run's processes. It ends in a slash, so that no mark begins with another run's. */
export function markOf(instance: string, run: Pick<StartRun, "pod" | "program" | "run">): string {
  return `${instance}/${run.pod}/${run.program}/${run.run}/`;
}

export interface RunDependencies {
  /** Undefined without permission to create cgroups. */
  readonly groups: ControlGroups | undefined;
  /** Distinguishes several supervisors on one machine. */
  readonly instance: string;
  readonly logLimits: LogLimits;
  /** Called once the run has no processes left. */
  readonly onExit: (record: RunRecord) => void;
  /** Called when the record of the running program changes. */
  readonly onNotice: (record: RunRecord) => void;
}

/** One run of a program: from its start until no process of it is left. */
export class ProgramRun implements SupervisedRun {
  readonly spec: StartRun;
  readonly #dependencies: RunDependencies;
  readonly #family: ProcessFamily;
  readonly #group: ControlGroup | undefined;
  readonly #log: LogFile;
  readonly #child: ChildProcess;
  readonly #waiting: (() => void)[] = [];
  readonly #entered: Promise<boolean>;
  readonly #releaseGuard: (() => Promise<void>) | undefined;
  /** The first output on standard error, which explains a failed setup. */
  #setupError = "";
  #record: RunRecord;
  #cause: RunRecord["cause"];
  #killTimer: NodeJS.Timeout | undefined;
  #killAtMs = Number.POSITIVE_INFINITY;
  #isMainOver = false;
  #hasBegun = false;
  #isPaused = false;

  /** Starts the program, or throws without leaving a process. */
  constructor(spec: StartRun, dependencies: RunDependencies) {
    const { pod, program, run, command, limits } = spec;
    this.spec = spec;
    this.#dependencies = dependencies;
    const mark = markOf(dependencies.instance, spec);
    this.#log = new LogFile(spec.logDirectory, run, dependencies.logLimits, () => {
      this.#record = { ...this.#record, hasLostLogs: true };
      dependencies.onNotice(this.record);
    });
    this.#group = dependencies.groups?.group(`${pod}/${program}`);
    const unenforced = this.#group?.limit(limits) ?? namesOf(limits);
    const environment = this.#group === undefined ? { ...command.environment, [runMark]: mark } : command.environment;
    const launched = launch(
      { ...command, environment, endsWithParent: spec.exclusive },
      { group: this.#group, stdin: spec.stdin },
    );
    this.#child = launched.child;
    this.#entered = launched.entered;
    this.#releaseGuard = spec.exclusive && this.#group !== undefined ? guardAgainstOrphans(this.#group) : undefined;
    const { pid = 0 } = this.#child;
    this.#family = new ProcessFamily(this.#group, mark, pid);
    this.#record = {
      pod,
      program,
      run,
      state: "running",
      pid,
      startTicks: startTicksOf(pid) ?? "",
      startedMs: Date.now(),
      logDirectory: spec.logDirectory,
      groups: this.#group?.directories ?? [],
      unenforced,
    };
    this.#child.stderr?.once("data", (chunk: Buffer) => (this.#setupError = chunk.toString("utf8", 0, 1_000).trim()));
    this.#copy(this.#child.stdout, "stdout");
    this.#copy(this.#child.stderr, "stderr");
    this.#child.stdin?.on("error", () => undefined);
    this.#child.once("error", (error) => this.#fail(error));
    this.#child.once("exit", (code, signal) => this.#onMainExit(code, signal));
  }

  get record(): RunRecord {
    if (this.#isPaused) return { ...this.#record, isPaused: true };
    return this.#hasBegun ? this.#record : { ...this.#record, isStarting: true };
  }

  async begun(): Promise<void> {
    this.#hasBegun = await this.#entered.catch((error: Error) => {
      this.#setupError = error.message;
      return false;
    });
    if (this.#hasBegun) return;
    await this.stop(0, "SIGKILL");
    throw new Error(this.#setupError || `setup exited with code ${this.#record.exitCode}`);
  }

  stop(graceMs: number, signal: NodeJS.Signals, cause: "stopped" | "session-ended" = "stopped"): Promise<void> {
    if (this.#record.state === "exited") return Promise.resolve();
    if (this.#isPaused) {
      this.#cause = "session-ended";
      this.#kill();
      return new Promise((resolve) => this.#waiting.push(resolve));
    }
    const isFirst = this.#cause === undefined;
    if (isFirst || cause === "session-ended") this.#cause = cause;
    if (isFirst && graceMs > 0 && !this.#isMainOver) {
      if (this.spec.stopAsGroup === true) this.#family.signal(signal);
      else sendSignal(this.#record.pid, signal);
    }
    const killAtMs = performance.now() + graceMs;
    if (killAtMs < this.#killAtMs) {
      this.#killAtMs = killAtMs;
      clearTimeout(this.#killTimer);
      if (graceMs > 0) this.#killTimer = setTimeout(() => this.#kill(), graceMs);
      else this.#kill();
    }
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  pause(): boolean {
    if (this.#isPaused) return true;
    const group = this.#group?.directories[0];
    if (group === undefined || !this.#hasBegun || this.#isEnding || !pauseGroup(group)) return false;
    this.#isPaused = true;
    setTimeout(() => this.#isPaused && !this.#isEnding && pauseGroup(group), freezeAgainMs);
    this.#dependencies.onNotice(this.record);
    return true;
  }

  resume(): void {
    const group = this.#group?.directories[0];
    if (group === undefined || !this.#isPaused || this.#isEnding) return;
    resumeGroup(group);
    this.#isPaused = false;
    this.#dependencies.onNotice(this.record);
  }

  get #isEnding(): boolean {
    return this.#cause !== undefined || this.#isMainOver;
  }

  #kill(): void {
    void this.#family.kill();
    // Finding the family takes a file descriptor, and there may be none left.
    if (!this.#isMainOver) sendSignal(this.#record.pid, "SIGKILL");
  }

  input(data: Buffer | undefined): Promise<void> {
    const { stdin } = this.#child;
    return new Promise((resolve) => {
      if (stdin === null || !stdin.writable) return resolve();
      if (data === undefined) stdin.end(resolve);
      else stdin.write(data, () => resolve());
    });
  }

  /** Copies output to the log with backpressure. */
  #copy(stream: Readable | null, name: LogStream): void {
    let unwrittenBytes = 0;
    stream?.on("data", (chunk: Buffer) => {
      unwrittenBytes += chunk.length;
      if (unwrittenBytes >= maxUnwrittenBytes) stream.pause();
      this.#log.write(chunk, name, () => {
        unwrittenBytes -= chunk.length;
        if (unwrittenBytes < maxUnwrittenBytes) stream.resume();
      });
    });
    stream?.on("error", () => undefined);
  }

  #fail(error: Error): void {
    if (this.#child.pid !== undefined) return;
    this.#setupError = error.message;
    this.#log.write(Buffer.from(`${error.message}\n`), "stderr", () => undefined);
    this.#onMainExit(128, null);
  }

  /** As in a container, the remaining processes are killed when the main one exits. */
  #onMainExit(code: number | null, signal: NodeJS.Signals | null): void {
    this.#isMainOver = true;
    clearTimeout(this.#killTimer);
    const leftBehind = this.#cause === undefined ? this.#family.list().length : 0;
    if (leftBehind > 0) this.#record = { ...this.#record, leftBehind };
    const streams = [this.#child.stdout, this.#child.stderr].map(
      (stream) =>
        new Promise<void>((resolve) => (stream === null || stream.closed ? resolve() : stream.once("close", resolve))),
    );
    void this.#killUntilEmpty().then(() => {
      const giveUp = setTimeout(() => {
        this.#child.stdout?.destroy();
        this.#child.stderr?.destroy();
      }, drainMs);
      void Promise.all([...streams, Promise.resolve(this.#releaseGuard?.())]).then(() => {
        clearTimeout(giveUp);
        this.#log.end(() => this.#finish(code, signal));
      });
    });
  }

  async #killUntilEmpty(): Promise<void> {
    for (let waitMs = 1; await this.#family.kill(); waitMs = Math.min(2 * waitMs, 100)) await sleep(waitMs);
  }

  #finish(code: number | null, signal: NodeJS.Signals | null): void {
    const isOutOfMemory = (this.#group?.memoryKills() ?? 0) > 0 && (signal === "SIGKILL" || code !== 0);
    const cause = this.#cause ?? (isOutOfMemory ? "out-of-memory" : undefined);
    this.#isPaused = false;
    this.#removeGroup(1);
    this.#record = {
      ...this.#record,
      state: "exited",
      finishedMs: Date.now(),
      exitCode: code ?? 128 + (signal === null ? 0 : constants.signals[signal]),
      ...(signal === null ? {} : { signal }),
      ...(cause === undefined ? {} : { cause }),
    };
    this.#dependencies.onExit(this.#record);
    for (const resolve of this.#waiting) resolve();
  }

  /** The kernel may hold an empty group for a moment. One that stays is removed with its pod, or at the next start. */
  #removeGroup(waitMs: number): void {
    if (this.#group === undefined || this.#group.remove() || waitMs > 100) return;
    setTimeout(() => {
      if (this.#record.state === "exited") this.#removeGroup(2 * waitMs);
    }, waitMs);
  }
}

function namesOf(limits: StartRun["limits"]): readonly string[] {
  const { memoryBytes, cpuMillis, processes } = limits;
  return Object.entries({ memory: memoryBytes, cpu: cpuMillis, processes })
    .filter(([, value]) => value !== undefined)
    .map(([name]) => name);
}
