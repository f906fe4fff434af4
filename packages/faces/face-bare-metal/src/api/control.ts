import type { ServedFaceContext } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { processConfig } from "../config/process-config.ts";
import { findSignal } from "../config/values.ts";
import { fullName, type Process, storedProcess } from "../objects.ts";
import { callWorker, splitText } from "../process/calls.ts";
import { currentState, shouldRun } from "../process/state.ts";
import { Fault, faultCodes, faultOf } from "./fault.ts";
import type { ProcessTable } from "./process-table.ts";

/** The outcome for one process of a call that concerns several. */
export interface ProcessResult {
  readonly name: string;
  readonly group: string;
  readonly status: number;
  readonly description: string;
}

const isStarted = ({ spec, status }: Process): boolean => shouldRun(spec, status.report);
export const isAlive = ({ status }: Process): boolean => status.report.pid !== 0 && status.waiting === undefined;
export const isStopped = (process: Process): boolean =>
  !isStarted(process) && currentState(process.spec, process.status) !== "STOPPING";
const nameOf = ({ spec }: Process): string => fullName(spec.group, spec.name);

/** Runs `action` for all processes at once, and collects the outcomes. */
export function forEachProcess(
  processes: readonly Process[],
  action: (process: Process) => Promise<unknown>,
): Promise<ProcessResult[]> {
  return Promise.all(processes.map((process) => resultOf(process, action(process))));
}

async function resultOf({ spec }: Process, action: Promise<unknown>): Promise<ProcessResult> {
  const { faultCode, faultString } = await action.then(
    () => ({ faultCode: faultCodes.SUCCESS, faultString: "OK" }),
    faultOf,
  );
  return { name: spec.name, group: spec.group, status: faultCode, description: faultString };
}

/** Starts and stops are stored in the catalog, so they outlive the process's node. Signals and input go straight there. */
export class ProcessControl {
  readonly #context: ServedFaceContext;
  readonly #table: ProcessTable;

  constructor(context: ServedFaceContext, table: ProcessTable) {
    this.#context = context;
    this.#table = table;
  }

  /** Reports failures of the cluster as SPAWN_ERROR, because supervisorctl crashes on a start that ends in FAILED. */
  async start(process: Process, wait: boolean): Promise<void> {
    try {
      await this.#start(process, wait);
    } catch (error) {
      const { faultCode, faultString } = faultOf(error);
      throw faultCode === faultCodes.FAILED ? new Fault("SPAWN_ERROR", faultString.replace("FAILED: ", "")) : error;
    }
  }

  async #start(process: Process, wait: boolean): Promise<void> {
    const serial = await this.#request(process, "start");
    const { startSeconds, stopWaitSeconds } = processConfig(process.spec.options);
    const { spec, status } = await this.#table.when(process, (startSeconds + stopWaitSeconds) * 1000, (latest) => {
      const { report } = latest.status;
      return (
        latest.spec.request.serial > serial ||
        (report.serial === serial && (report.startResult !== "" || (!wait && report.pid !== 0)))
      );
    });
    const { startResult, spawnError } = status.report;
    if (spec.request.serial > serial) throw new Fault("ABNORMAL_TERMINATION", nameOf(process));
    if (startResult !== "" && startResult !== "SUCCESS")
      throw new Fault(startResult, startResult === "SPAWN_ERROR" ? nameOf(process) : spawnError);
  }

  async stop(process: Process, wait: boolean): Promise<void> {
    const serial = await this.#request(process, "stop");
    const graceMs = processConfig(process.spec.options).stopWaitSeconds * 1000;
    if (wait)
      await this.#table.when(process, graceMs, (latest) => isStopped(latest) || latest.status.report.serial > serial);
  }

  /** Starts those that are not started. Processes of one priority start together, once those before them are spawned. */
  async startAll(processes: readonly Process[], wait: boolean): Promise<ProcessResult[]> {
    const waves = Map.groupBy(
      processes.filter((process) => !isStarted(process)),
      ({ spec }) => `${spec.groupPriority} ${spec.options["priority"]}`,
    );
    // In the order of completion, since supervisorctl takes its exit code from the last failure.
    const results: ProcessResult[] = [];
    const pending: Promise<unknown>[] = [];
    for (const wave of waves.values()) {
      const started = Promise.all(
        wave.map(async (process) => results.push(await resultOf(process, this.start(process, wait)))),
      );
      pending.push(started);
      const spawned = forEachProcess(wave, (process) =>
        this.#table.when(process, 0, ({ status }) => status.report.startMs !== process.status.report.startMs),
      );
      await Promise.race([started, spawned]);
    }
    await Promise.all(pending);
    return results;
  }

  stopAll(processes: readonly Process[], wait: boolean): Promise<ProcessResult[]> {
    return forEachProcess(processes.filter(isStarted), (process) => this.stop(process, wait));
  }

  async signal(process: Process, name: string): Promise<void> {
    const signal = findSignal(name);
    if (signal === undefined) throw new Fault("BAD_SIGNAL", name);
    if (!isAlive(process)) throw new Fault("NOT_RUNNING", nameOf(process));
    await callWorker(this.#context, process, { verb: "signal", signal });
  }

  signalAll(processes: readonly Process[], name: string): Promise<ProcessResult[]> {
    return forEachProcess(processes.filter(isAlive), (process) => this.signal(process, name));
  }

  async sendInput(process: Process, input: string): Promise<void> {
    if (!isAlive(process) || !isStarted(process)) throw new Fault("NOT_RUNNING", nameOf(process));
    for (const text of splitText(input)) await callWorker(this.#context, process, { verb: "stdin", text });
  }

  /** Stores a request and returns its serial. */
  async #request(process: Process, action: "start" | "stop"): Promise<number> {
    const { objects, signal } = this.#context;
    let serial = 0;
    const revision = await updateObject(
      objects,
      refOf(process),
      (stored) => {
        const current = storedProcess(stored);
        if (current === undefined) throw new Fault("BAD_NAME", nameOf(process));
        if (isStarted(current) === (action === "start")) return "keep";
        serial = current.spec.request.serial + 1;
        const updated: Process = { ...current, spec: { ...current.spec, request: { serial, action } } };
        return valueOf(updated);
      },
      { signal },
    );
    if (revision === undefined)
      throw new Fault(action === "start" ? "ALREADY_STARTED" : "NOT_RUNNING", nameOf(process));
    await this.#table.informer.synced(revision);
    return serial;
  }
}
