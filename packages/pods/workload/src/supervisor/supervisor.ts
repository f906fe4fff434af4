import { constants } from "node:os";
import { machineTime, Witness, type WitnessedNode } from "@revoada/utils/runtime";
import { parseHierarchies } from "../core/agent/control-group-files.ts";
import { ControlGroups, sendSignal } from "./control-groups.ts";
import type { LogLimits } from "./log-file.ts";
import { ProcessFamily } from "./process-table.ts";
import {
  protocolVersion,
  type RunRecord,
  type StartRun,
  type SupervisorHello,
  type SupervisorRequest,
} from "./protocol.ts";
import { ProgramRun } from "./run.ts";
import { RefusedRequest, RunKeeper } from "./run-keeper.ts";

const leftoverTries = 200;

function isSignal(name: string | undefined): name is NodeJS.Signals {
  return name !== undefined && Object.hasOwn(constants.signals, name);
}

/** Handles the daemon's requests. */
export class Supervisor {
  readonly #instance: string;
  readonly #groups: ControlGroups | undefined;
  readonly #logLimits: LogLimits;
  readonly #onEvent: (record: RunRecord) => void;
  readonly #onNotice: (record: RunRecord) => void;
  readonly #keeper: RunKeeper = new RunKeeper({ time: machineTime, begin: (spec) => this.#begin(spec) });
  readonly #witness = new Witness((error) => process.stderr.write(`cannot answer for the node: ${error.message}\n`));
  #node: WitnessedNode | undefined;

  constructor(options: {
    readonly instance: string;
    readonly mountInfo: string;
    readonly logLimits: LogLimits;
    readonly onEvent: (record: RunRecord) => void;
    readonly onNotice: (record: RunRecord) => void;
  }) {
    this.#instance = options.instance;
    this.#logLimits = options.logLimits;
    this.#onEvent = options.onEvent;
    this.#onNotice = options.onNotice;
    const groups = ControlGroups.open(`revoada/${options.instance}`, parseHierarchies(options.mountInfo));
    // If the supervisor cannot be moved, neither can programs: they are then tracked by session.
    if (groups?.enter(process.pid) === true) this.#groups = groups;
    else groups?.leave(process.pid);
  }

  /** Kills the programs of a previous supervisor, whose output and exit codes can no longer be collected. */
  async killLeftovers(): Promise<void> {
    for (let tries = 0; tries < leftoverTries; tries += 1) {
      const hasMarked = this.#groups === undefined && (await new ProcessFamily(undefined, `${this.#instance}/`).kill());
      const left = (this.#groups?.names() ?? []).filter((name) => {
        const group = this.#groups?.group(name);
        group?.kill();
        return group?.remove() === false;
      });
      if (left.length === 0 && !hasMarked) return;
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }

  isIdle(): boolean {
    return this.#keeper.runs().every(({ record }) => record.state === "exited");
  }

  isSessionOpen(): boolean {
    return this.#keeper.isSessionOpen();
  }

  async handle(request: SupervisorRequest): Promise<unknown> {
    switch (request.verb) {
      case "hello":
        return this.#hello();
      case "start":
        return this.#keeper.start(request).finally(() => this.#updateWitness());
      case "stop":
        return this.#keeper.find(request).stop(request.graceMs, isSignal(request.signal) ? request.signal : "SIGTERM");
      case "signal":
        return this.#signal(this.#keeper.find(request).record, request.signal);
      case "remove":
        return this.#remove(request.pod);
      case "list":
        return this.#keeper.runs().map(({ record }) => record);
      case "describe":
        return this.#keeper.find(request).spec;
      case "input":
        return this.#keeper
          .find(request)
          .input(request.data === undefined ? undefined : Buffer.from(request.data, "base64"));
      case "session":
        return this.#keeper.extendSession(BigInt(request.untilNs), request.graceMs);
      case "patience":
        return this.#keeper.setPatience(request.pod, request.patienceMs ?? Infinity);
      case "allow-pause":
        return this.#keeper.allowPause(request.pod, request.limitMs);
      case "resume":
        return this.#keeper.resume(request.pod);
      case "witness":
        this.#node = request.node;
        return this.#updateWitness();
      case "shutdown":
        return this.stopAll(request.graceMs);
      default:
        throw new RefusedRequest("RUNTIME_UNSUPPORTED", `this supervisor does not know ${JSON.stringify(request)}`);
    }
  }

  async stopAll(graceMs: number): Promise<void> {
    const pods = this.#keeper.runs().map(({ spec }) => spec.pod);
    await this.#keeper.stopAll(graceMs);
    for (const pod of pods) this.#removeGroup(pod);
  }

  /** Removes the cgroups. No program may be running. */
  close(): void {
    this.#groups?.leave(process.pid);
  }

  #updateWitness(): void {
    this.#witness.answerFor(this.isIdle() ? undefined : this.#node);
  }

  #signal({ state, pid, program }: RunRecord, signal: string): void {
    if (!isSignal(signal)) throw new RefusedRequest("RUNTIME_UNSUPPORTED", `unknown signal ${JSON.stringify(signal)}`);
    if (state !== "running") throw new RefusedRequest("RUNTIME_NOT_RUNNING", `${program} is not running`);
    sendSignal(pid, signal);
  }

  #hello(): SupervisorHello {
    const tracking = this.#groups === undefined ? "session" : "control-group";
    return {
      version: protocolVersion,
      pid: process.pid,
      tracking,
      limits: this.#groups?.limits() ?? [],
      groups: this.#groups?.directories ?? [],
    };
  }

  #begin(spec: StartRun): ProgramRun {
    this.#weigh(spec);
    return new ProgramRun(spec, {
      groups: this.#groups,
      instance: this.#instance,
      logLimits: { ...this.#logLimits, runs: spec.keptRuns ?? this.#logLimits.runs },
      onExit: (record) => {
        this.#updateWitness();
        this.#onEvent(record);
      },
      onNotice: this.#onNotice,
    });
  }

  /** Sets a pod's CPU weight to the sum of its programs' requests, including `next`. */
  #weigh(next: StartRun): void {
    const specs = this.#keeper.runs().map(({ spec }) => spec);
    const others = specs.filter(({ pod, program }) => pod === next.pod && program !== next.program);
    const total = [...others, next].reduce((sum, { limits }) => sum + (limits.cpuRequestMillis ?? 0), 0);
    this.#groups?.group(next.pod).weigh(total === 0 ? undefined : total);
  }

  async #remove(pod: string): Promise<void> {
    await this.#keeper.remove(pod);
    this.#removeGroup(pod);
  }

  #removeGroup(pod: string): void {
    if (this.#groups?.names().includes(pod) === true) this.#groups.group(pod).remove();
  }
}
