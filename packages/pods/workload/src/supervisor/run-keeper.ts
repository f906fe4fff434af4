import { Session, type SessionTime } from "@revoada/utils/runtime";
import type { RunRecord, StartRun } from "./protocol.ts";

/** A request that cannot be carried out. The code reaches the caller. */
export class RefusedRequest extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** One run of a program. */
export interface SupervisedRun {
  readonly spec: StartRun;
  readonly record: RunRecord;
  /** Resolves once the program runs. Rejects after cleaning up if its setup failed. */
  begun(): Promise<void>;
  /** Resolves once no process of the run is left. A later call can only shorten the grace period. */
  stop(graceMs: number, signal: NodeJS.Signals, cause?: "stopped" | "session-ended"): Promise<void>;
  /** Freezes the run until `resume`; `stop` then kills it at once. Returns false if it cannot be frozen, or is starting or stopping. Idempotent. */
  pause?(): boolean;
  /** Does nothing unless the run is paused. */
  resume?(): void;
  /** Writes to standard input with backpressure, or closes it if `data` is undefined. */
  input(data: Buffer | undefined): Promise<void>;
}

/** Tracks the runs of a node and enforces the session deadline. Spawns nothing itself, so the simulator can use it. */
export class RunKeeper {
  readonly #begin: (spec: StartRun) => SupervisedRun;
  readonly #time: SessionTime;
  readonly #session: Session;
  /** The pods that outlast the session, each with its later deadline. */
  readonly #patient = new Map<string, { readonly patienceMs: number; readonly session: Session }>();
  /** By pod: for how long its programs may be paused. */
  readonly #pauseLimitsMs = new Map<string, number>();
  /** By paused pod: cancels the kill at the limit. */
  readonly #paused = new Map<string, () => void>();
  #deadline: { readonly untilNs: bigint; readonly graceMs?: number | undefined } = { untilNs: 0n };
  /** By pod, then by program: the newest run. */
  readonly #pods = new Map<string, Map<string, SupervisedRun>>();

  constructor(options: { readonly time: SessionTime; readonly begin: (spec: StartRun) => SupervisedRun }) {
    this.#begin = options.begin;
    this.#time = options.time;
    this.#session = new Session(options.time, (graceMs) => {
      for (const pod of this.#pods.keys()) if (!this.#patient.has(pod)) this.#expire(pod, graceMs);
    });
  }

  /** The newest run of each program. */
  runs(): readonly SupervisedRun[] {
    return [...this.#pods.values()].flatMap((programs) => [...programs.values()]);
  }

  /** Throws `RUNTIME_NOT_RUNNING` if the program never ran. */
  find({ pod, program }: { readonly pod: string; readonly program: string }): SupervisedRun {
    const run = this.#pods.get(pod)?.get(program);
    if (run === undefined) throw new RefusedRequest("RUNTIME_NOT_RUNNING", `pod ${pod} has no run of ${program}`);
    return run;
  }

  async start(spec: StartRun): Promise<RunRecord> {
    const { pod, program, run, exclusive } = spec;
    const programs = this.#pods.get(pod) ?? new Map<string, SupervisedRun>();
    const before = programs.get(program);
    // A retried request.
    if (before?.spec.run === run) return before.record;
    if (before?.record.state === "running")
      throw new RefusedRequest("RUNTIME_ALREADY_RUNNING", `run ${before.spec.run} of ${program} has not ended`);
    if (exclusive && !this.#session.isOpen())
      throw new RefusedRequest("RUNTIME_SESSION_ENDED", `the node's session does not last long enough for ${program}`);
    const started = this.#begin(spec);
    programs.set(program, started);
    this.#pods.set(pod, programs);
    try {
      await started.begun();
    } catch (error) {
      if (programs.get(program) === started) programs.delete(program);
      throw error;
    }
    return started.record;
  }

  /** Kills the pod's programs and forgets the pod. */
  async remove(pod: string): Promise<void> {
    await Promise.all(this.#runsOf(pod).map((run) => run.stop(0, "SIGKILL")));
    this.#pods.delete(pod);
    this.#pauseLimitsMs.delete(pod);
    this.#endPause(pod);
    this.#patient.get(pod)?.session.cancel();
    this.#patient.delete(pod);
  }

  async stopAll(graceMs: number): Promise<void> {
    await Promise.all(this.runs().map((run) => run.stop(graceMs, "SIGTERM")));
    await Promise.all([...this.#pods.keys()].map((pod) => this.remove(pod)));
  }

  /** True while singletons may start. */
  isSessionOpen(): boolean {
    return this.#session.isOpen();
  }

  /** The session of the node lasts until this `process.hrtime.bigint()`. */
  extendSession(untilNs: bigint, graceMs?: number): void {
    this.#deadline = { untilNs, graceMs };
    this.#session.extend(untilNs, graceMs);
    for (const pod of this.#patient.keys()) this.#extendPatient(pod);
  }

  /** Lets the pod's exclusive programs outlast the session by `patienceMs`. Stops them if that time has passed already. */
  setPatience(pod: string, patienceMs: number): void {
    this.#patient.get(pod)?.session.cancel();
    this.#patient.delete(pod);
    if (patienceMs === 0) return this.#session.extend(this.#deadline.untilNs, this.#deadline.graceMs);
    this.#patient.set(pod, { patienceMs, session: new Session(this.#time, (graceMs) => this.#expire(pod, graceMs)) });
    this.#extendPatient(pod);
  }

  /** Has the pod's exclusive programs paused instead of stopped, and killed after `limitMs`. 0 has them stopped again. */
  allowPause(pod: string, limitMs: number): void {
    if (limitMs === 0) this.#pauseLimitsMs.delete(pod);
    else if (this.#pods.has(pod)) this.#pauseLimitsMs.set(pod, limitMs);
  }

  /** Lets the pod's paused programs run on. */
  resume(pod: string): void {
    if (!this.#session.isOpen()) throw new RefusedRequest("RUNTIME_SESSION_ENDED", "the node's session has expired");
    for (const run of this.#runsOf(pod)) run.resume?.();
    this.#endPause(pod);
  }

  #runsOf(pod: string): readonly SupervisedRun[] {
    return [...(this.#pods.get(pod)?.values() ?? [])];
  }

  #extendPatient(pod: string): void {
    const { patienceMs = Infinity, session } = this.#patient.get(pod) ?? {};
    const { untilNs, graceMs } = this.#deadline;
    if (patienceMs < Infinity) session?.extend(untilNs + BigInt(Math.floor(patienceMs)) * 1_000_000n, graceMs);
  }

  #expire(pod: string, graceMs: number): void {
    const limitMs = this.#pauseLimitsMs.get(pod);
    const runs = this.#runsOf(pod).filter(({ spec }) => spec.exclusive);
    // The timer of an earlier pause is left if that ended with a kill.
    if (!runs.some(({ record }) => record.isPaused === true)) this.#endPause(pod);
    for (const run of runs) {
      const isPaused = limitMs !== undefined && run.pause?.() === true;
      if (!isPaused) void run.stop(graceMs, "SIGTERM", "session-ended");
      else if (!this.#paused.has(pod)) this.#killPausedAfter(pod, limitMs);
    }
  }

  #killPausedAfter(pod: string, limitMs: number): void {
    const cancel = this.#time.schedule(limitMs, () => {
      for (const run of this.#runsOf(pod)) if (run.record.isPaused === true) void run.stop(0, "SIGKILL");
    });
    this.#paused.set(pod, cancel);
  }

  #endPause(pod: string): void {
    this.#paused.get(pod)?.();
    this.#paused.delete(pod);
  }
}
