import {
  type Clock,
  type HeldPod,
  type PodNetwork,
  type PodRuntime,
  PodRuntimeError,
  type RunPod,
  type RunSpec,
  type RunStatus,
  type RuntimeStorage,
} from "@revoada/fabric";
import type { VirtualImages } from "./virtual-images.ts";

/** One run of a program, on the time line that all machines share. */
export interface VirtualRun {
  readonly pod: string;
  readonly node: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly fromMs: number;
  toMs: number | undefined;
}

interface HeldRun {
  readonly spec: RunSpec;
  readonly record: VirtualRun;
  status: RunStatus;
  killAtMs: number;
  readonly waiting: (() => void)[];
}

const unsupported = async (): Promise<never> => {
  throw new PodRuntimeError("RUNTIME_UNSUPPORTED", "programs of this test only run");
};

/** A machine's supervisor without processes: programs run until they are stopped, and some take their whole grace period for it. */
export class VirtualRuntime implements PodRuntime {
  readonly manifest = { name: "process", images: false, memoryLimits: true, containment: true, sessions: true };
  /** While set, every start fails with this message. */
  fault: string | undefined;
  /** Pauses all singletons instead of stopping them, without a limit. */
  isPausing = false;
  readonly storage: RuntimeStorage | undefined;
  readonly #images: VirtualImages | undefined;
  readonly #node: string;
  readonly #clock: Clock;
  readonly #ignoresTerm: () => boolean;
  readonly #onRun: (run: VirtualRun) => void;
  readonly #pods = new Map<string, { readonly pod: RunPod; readonly runs: Map<string, HeldRun> }>();
  readonly #listeners = new Set<(status: RunStatus | undefined) => void>();
  #onNotice: ((status: RunStatus) => void) | undefined;
  readonly #patience = new Map<string, number>();
  #stopAtMs = 0;
  #graceMs = 0;
  #cancelSession: () => void = () => undefined;

  constructor(
    node: string,
    clock: Clock,
    options: {
      readonly ignoresTerm: () => boolean;
      readonly onRun: (run: VirtualRun) => void;
      readonly images?: VirtualImages | undefined;
    },
  ) {
    this.#images = options.images;
    this.storage = options.images?.storage;
    if (options.images) Object.assign(this.manifest, { name: "cri", images: true });
    this.#node = node;
    this.#clock = clock;
    this.#ignoresTerm = options.ignoresTerm;
    this.#onRun = options.onRun;
  }

  refusal(): undefined {
    return undefined;
  }

  async prepare(pod: RunPod): Promise<PodNetwork> {
    if (!this.#pods.has(pod.id)) this.#pods.set(pod.id, { pod, runs: new Map() });
    return { address: "127.0.0.1", ports: [] };
  }

  async checkStart(): Promise<void> {
    if (this.fault !== undefined) throw new PodRuntimeError("RUNTIME_START_FAILED", this.fault);
  }

  async start(id: string, spec: RunSpec): Promise<RunStatus> {
    const held = this.#pods.get(id);
    if (held === undefined) throw new PodRuntimeError("RUNTIME_POD_NOT_FOUND", id);
    const fault = spec.command[0] === "unstartable" ? "no space left on device" : this.fault;
    if (fault !== undefined) throw new PodRuntimeError("RUNTIME_START_FAILED", fault);
    if (spec.exclusive && this.#stopAtMs <= this.#clock.monotonicMs())
      throw new PodRuntimeError("RUNTIME_SESSION_ENDED", "too late");
    const image = this.#images?.start(spec);
    const { name: pod } = held.pod;
    const { environment } = spec;
    const record = { pod, node: this.#node, environment, fromMs: this.#clock.monotonicMs(), toMs: undefined };
    this.#onRun(record);
    const startedMs = this.#clock.wallMs();
    const status: RunStatus = {
      pod: id,
      program: spec.name,
      run: spec.run,
      state: "running",
      startedMs,
      notes: [],
      ...image,
    };
    held.runs.set(spec.name, { spec, record, status, killAtMs: Number.POSITIVE_INFINITY, waiting: [] });
    this.#enforce();
    return status;
  }

  stop(id: string, program: string, { graceMs }: { readonly graceMs: number }): Promise<void> {
    const run = this.#pods.get(id)?.runs.get(program);
    if (run?.status.state !== "running") return Promise.resolve();
    if (run.status.isPaused === true) return Promise.resolve(this.#end(run, 137));
    run.status = { cause: "stopped", ...run.status };
    const delayMs = this.#ignoresTerm() ? graceMs : Math.min(graceMs, 20);
    return new Promise((resolve) => {
      run.waiting.push(resolve);
      this.#clock.schedule(delayMs, () => this.#end(run));
    });
  }

  async remove(id: string): Promise<void> {
    for (const run of this.#pods.get(id)?.runs.values() ?? []) this.#end(run);
    this.#pods.delete(id);
  }

  async pods(): Promise<readonly HeldPod[]> {
    return [...this.#pods.values()].map(({ pod, runs }) => ({
      pod,
      network: { address: "127.0.0.1", ports: [] },
      runs: [...runs.values()].map(({ status }) => status),
    }));
  }

  onExit(listener: (status: RunStatus | undefined) => void, onNotice?: (status: RunStatus) => void): () => void {
    this.#onNotice = onNotice;
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async extendSession(untilNs: bigint, { graceMs } = { graceMs: 2_000 }): Promise<void> {
    this.#graceMs = graceMs;
    this.#stopAtMs = Number(untilNs) / 1e6 - 3_000 - graceMs;
    this.#enforce();
  }

  async setPatience(pod: string, patienceMs: number): Promise<void> {
    this.#patience.set(pod, patienceMs);
    this.#enforce();
  }

  async resume(pod: string): Promise<void> {
    for (const run of this.#pods.get(pod)?.runs.values() ?? []) this.#setPaused(run, false);
  }

  #setPaused(run: HeldRun, isPaused: boolean): void {
    run.status = { ...run.status, isPaused };
    this.#onNotice?.(run.status);
  }

  get isRunning(): boolean {
    return [...this.#pods.values()].some(({ runs }) => runs.values().some(({ status }) => status.state === "running"));
  }

  #enforce(): void {
    this.#cancelSession();
    let nextMs = Infinity;
    for (const { pod, runs } of this.#pods.values()) {
      const leftMs = this.#stopAtMs + (this.#patience.get(pod.id) ?? 0) - this.#clock.monotonicMs();
      if (leftMs > 0) nextMs = Math.min(nextMs, leftMs);
      for (const [program, run] of leftMs > 0 ? [] : runs) {
        if (!run.spec.exclusive || run.status.state !== "running") continue;
        if (this.isPausing) {
          this.#setPaused(run, true);
          continue;
        }
        run.status = { ...run.status, cause: "session-ended" };
        void this.stop(pod.id, program, { graceMs: this.#graceMs });
      }
    }
    if (nextMs < Infinity) this.#cancelSession = this.#clock.schedule(Math.ceil(nextMs), () => this.#enforce());
  }

  /** Ends everything at once, as a loss of power does. */
  kill(): void {
    for (const { runs } of this.#pods.values()) for (const run of runs.values()) this.#end(run);
  }

  /** Lets a program exit by itself. */
  finish(pod: string, program: string, exitCode = 0): void {
    const run = this.#pods.get(pod)?.runs.get(program);
    if (run !== undefined) this.#end(run, exitCode);
  }

  #end(run: HeldRun, exitCode = 143): void {
    if (run.status.state === "exited") return;
    run.record.toMs = this.#clock.monotonicMs();
    run.status = { ...run.status, state: "exited", exitCode, finishedMs: this.#clock.wallMs() };
    for (const listener of this.#listeners) listener(run.status);
    for (const resolve of run.waiting) resolve();
  }

  logs = (): never => {
    throw new PodRuntimeError("RUNTIME_UNSUPPORTED", "programs of this test write nothing");
  };
  release = async (): Promise<void> => undefined;
  signal = unsupported;
  exec = unsupported;
  attach = unsupported;
  forward = unsupported;
  statistics = async (): Promise<readonly []> => [];
  async [Symbol.asyncDispose](): Promise<void> {
    this.#listeners.clear();
    this.#onNotice = undefined;
  }
}
