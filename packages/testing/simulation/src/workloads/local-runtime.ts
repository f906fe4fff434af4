import {
  PodRuntimeError,
  type AgentStream,
  type HeldPod,
  type PodNetwork,
  type PodRuntime,
  type PodRuntimeErrorCode,
  type PodRuntimeManifest,
  type RunPod,
  type RunSpec,
  type RunStatus,
  type RunUsage,
} from "@revoada/fabric";
import type { RunRecord } from "@revoada/workload/internal/testing";
import type { MachineClock } from "./machine-clock.ts";
import type { SupervisorProcess } from "./supervisor-process.ts";

/** How long a message takes between a daemon and its supervisor. */
const socketMs = 0.1;

/** Fails to start on every machine. */
export const unstartableCommand = "unstartable";

function statusOf(record: RunRecord): RunStatus {
  const { pod, program, run, state, startedMs, finishedMs, exitCode, cause, isPaused } = record;
  return {
    ...{ pod, program, run, state, startedMs, notes: [] },
    ...(finishedMs === undefined ? {} : { finishedMs }),
    ...(exitCode === undefined ? {} : { exitCode }),
    ...(cause === undefined ? {} : { cause }),
    ...(isPaused === undefined ? {} : { isPaused }),
  };
}

function unsupported(): Promise<never> {
  return Promise.reject(new PodRuntimeError("RUNTIME_UNSUPPORTED", "simulated programs only run"));
}

export interface RuntimeSpec {
  /** The images that it has, if it runs containers instead of processes. It reaches no registry. */
  readonly images?: ReadonlySet<string> | undefined;
  /** Pauses every singleton for at most this time, and not only those on standby volumes. */
  readonly pauseLimitMs?: number | undefined;
  /** The memory that a pod of this name uses. */
  readonly usedBytesOf?: (pod: string) => number;
}

/** The runtime of one daemon process, connected to a supervisor that outlives it. */
export class LocalRuntime implements PodRuntime {
  readonly manifest: PodRuntimeManifest;
  readonly storage: PodRuntime["storage"];
  readonly #spec: RuntimeSpec;
  readonly #clock: MachineClock;
  readonly #supervisor: SupervisorProcess;
  readonly #isBroken: () => boolean;
  readonly #listeners = new Set<(status: RunStatus) => void>();

  constructor(clock: MachineClock, supervisor: SupervisorProcess, isBroken: () => boolean, spec: RuntimeSpec) {
    const { images } = spec;
    const name = images === undefined ? "process" : "cri";
    this.manifest = { name, images: images !== undefined, memoryLimits: true, containment: true, sessions: true };
    this.storage = images && {
      directory: "/",
      layers: async () => [],
      reclaim: async () => undefined,
      images: async () => [...images].map((image) => ({ names: [image], sizeBytes: 2 ** 20 })),
    };
    this.#spec = spec;
    this.#isBroken = isBroken;
    this.#clock = clock;
    this.#supervisor = supervisor;
    supervisor.connect((record) => {
      clock.host.input(socketMs, () => {
        for (const listener of this.#listeners) listener(statusOf(record));
      });
    });
  }

  refusal(): undefined {
    return undefined;
  }

  async prepare(pod: RunPod): Promise<PodNetwork> {
    const network = this.#supervisor.held.get(pod.id)?.network ?? { address: "127.0.0.1", ports: [] };
    this.#supervisor.held.set(pod.id, { pod, network });
    return network;
  }

  async checkStart(): Promise<void> {
    if (this.#isBroken()) await this.#failStart();
  }

  async start(
    pod: string,
    { name, image = "", command: [program], run, exclusive, limits, stdin }: RunSpec,
  ): Promise<RunStatus> {
    if (!this.#supervisor.held.has(pod)) throw new PodRuntimeError("RUNTIME_POD_NOT_FOUND", `pod ${pod} is not held`);
    if (this.#isBroken() || program === unstartableCommand) await this.#failStart();
    if (this.#spec.images?.has(image) === false)
      throw new PodRuntimeError("RUNTIME_IMAGE_NEVER_PULL", `image "${image}" is not present`);
    const command = { file: "", args: [], environment: {}, workingDirectory: "/", mounts: [], scratch: "" };
    const spec = { pod, program: name, run, command, limits, logDirectory: "", stdin, exclusive };
    const { keeper } = this.#supervisor;
    const { pauseLimitMs } = this.#spec;
    return this.#call(async () => {
      const record = await keeper.start(spec);
      if (pauseLimitMs !== undefined) keeper.allowPause(pod, pauseLimitMs);
      return statusOf(record);
    });
  }

  async stop(pod: string, program: string, { graceMs }: { readonly graceMs: number }): Promise<void> {
    try {
      await this.#call(async () => this.#supervisor.keeper.find({ pod, program }).stop(graceMs, "SIGTERM"));
    } catch (error) {
      if ((error as PodRuntimeError).code !== "RUNTIME_NOT_RUNNING") throw error;
    }
  }

  async remove(pod: string): Promise<void> {
    if (!this.#supervisor.held.has(pod)) return;
    await this.#call(() => this.#supervisor.keeper.remove(pod));
    this.#supervisor.held.delete(pod);
  }

  async pods(): Promise<readonly HeldPod[]> {
    const records = await this.#call(async () => this.#supervisor.keeper.runs().map(({ record }) => record));
    return [...this.#supervisor.held].map(([id, held]) => ({
      ...held,
      runs: records.filter(({ pod }) => pod === id).map(statusOf),
    }));
  }

  onExit(onExit: (status: RunStatus) => void, onNotice?: (status: RunStatus) => void): () => void {
    const listener = (status: RunStatus): void => (status.state === "exited" ? onExit(status) : onNotice?.(status));
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async extendSession(untilNs: bigint, options?: { readonly graceMs: number }): Promise<void> {
    await this.#call(async () => this.#supervisor.keeper.extendSession(untilNs, options?.graceMs));
  }

  async setPatience(pod: string, patienceMs: number): Promise<void> {
    await this.#call(async () => this.#supervisor.keeper.setPatience(pod, patienceMs));
  }

  async allowPause(pod: string, limitMs: number): Promise<void> {
    await this.#call(async () => this.#supervisor.keeper.allowPause(pod, limitMs));
  }

  async resume(pod: string): Promise<void> {
    await this.#call(async () => this.#supervisor.keeper.resume(pod));
  }

  async *logs(): AsyncGenerator<never> {
    // Simulated programs write nothing.
  }

  async release(): Promise<void> {
    // Simulated pods have no ports.
  }

  readonly signal: () => Promise<void> = unsupported;
  readonly exec: () => Promise<AgentStream> = unsupported;
  readonly attach: () => Promise<AgentStream> = unsupported;
  readonly forward: () => Promise<AgentStream> = unsupported;

  async statistics(): Promise<readonly RunUsage[]> {
    const running = (await this.pods()).flatMap(({ runs }) => runs).filter(({ state }) => state === "running");
    return running.map(({ pod, program }) => {
      const name = this.#supervisor.held.get(pod)?.pod.name ?? "";
      return { pod, program, memoryBytes: this.#spec.usedBytesOf?.(name) ?? 2 ** 20 };
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#listeners.clear();
  }

  /** A broken machine and a bad pod give the same error. */
  #failStart(): Promise<never> {
    return this.#call(() => Promise.reject(new Error("no space left on device")));
  }

  /** Simulates a request to the supervisor. Either process may stall during it. */
  #call<T>(act: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#supervisor.clock.host.input(socketMs, () => {
        const reply = (settle: () => void): void => void this.#clock.host.input(socketMs, settle);
        act().then(
          (value) => reply(() => resolve(value)),
          (error: unknown) => {
            const { code = "RUNTIME_START_FAILED", message } = error as Error & { readonly code?: PodRuntimeErrorCode };
            reply(() => reject(new PodRuntimeError(code, message)));
          },
        );
      });
    });
  }
}
