/**
 * Runs one supervised process on its pod's node.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type AgentFrame, isFabricError, type RunStatus } from "@revoada/fabric";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import { ignore, retry } from "@revoada/utils";
import type { FaceWorker } from "@revoada/workload/controller";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";
import { controllerOf } from "@revoada/workload/internal/objects";
import type { Pod, PodStatus } from "@revoada/workload/objects";
import { processConfig, type ProcessConfig } from "./config/process-config.ts";
import { ListenerProtocol } from "./events/protocol.ts";
import {
  assignmentOf,
  containerName,
  podNamespace,
  processRef,
  reportAnnotation,
  reportOf,
  storedProcess,
} from "./objects.ts";
import type { WorkerCall } from "./process/calls.ts";
import { commandError, programSpec } from "./process/command.ts";
import { attachInput, type ProgramInput } from "./process/input.ts";
import { type ProcessHost, ProcessMachine } from "./process/machine.ts";
import { ProcessOutput } from "./process/output.ts";
import type { ProcessReport, ProcessSpec } from "./process/state.ts";

/** Creates the worker for the pod of a Process. */
export function podWorker(context: FaceWorkerContext): FaceWorker {
  return new ProcessWorker(context);
}

class ProcessWorker implements FaceWorker {
  readonly #context: FaceWorkerContext;
  readonly #config: ProcessConfig;
  readonly #output: ProcessOutput;
  readonly #machine: ProcessMachine;
  #copying: Promise<void> = Promise.resolve();
  #listener: ListenerProtocol | undefined;
  #stdin: Promise<ProgramInput> | undefined;

  constructor(context: FaceWorkerContext) {
    const { spec, previous } = assignmentOf(context.pod());
    const config = processConfig(spec.options);
    const reportPath = join(context.directory, "report.json");
    const host: ProcessHost = {
      ...context,
      latestRun: () => this.#latestRun(),
      spawn: () => this.#spawn(spec),
      kill: () =>
        context.runtime.stop(context.uid, containerName, {
          signal: config.stopSignal,
          graceMs: config.stopWaitSeconds * 1000,
        }),
      publish: (report) => this.#publish(reportPath, report),
    };
    this.#context = context;
    this.#config = config;
    this.#output = new ProcessOutput(context, config);
    const saved = readJsonFile<ProcessReport>(reportPath);
    this.#machine = new ProcessMachine(host, spec, saved ?? reportOf(context.pod()) ?? previous);
    const run = this.#latestRun();
    if (run !== undefined) this.#copying = this.#copyOutput(run);
  }

  update(pod: Pod): void {
    this.#machine.wake(assignmentOf(pod).spec);
  }

  onRun(): void {
    this.#machine.wake();
  }

  async terminate(): Promise<void> {
    await this.#machine.terminate();
    // The last output belongs in the log files.
    if (this.#config.stdout.file ?? this.#config.stderr.file) await this.#copying;
  }

  shutDown(): Promise<void> {
    return this.terminate();
  }

  /** Shows `Stopped`, `Fatal` or `Backoff` in `kubectl get pods`, in place of `Error` or `ContainerCreating`. */
  status(derived: PodStatus): PodStatus {
    const { state, spawnError: message } = this.#machine.report;
    if (!["STOPPED", "FATAL", "BACKOFF"].includes(state)) return derived;
    const waiting = { reason: state.charAt(0) + state.slice(1).toLowerCase(), message };
    const containerStatuses = (derived.containerStatuses ?? []).map((container) => ({
      ...container,
      ...(container.state?.terminated === undefined ? {} : { lastState: container.state }),
      state: { waiting },
    }));
    return { ...derived, containerStatuses };
  }

  annotations(): Record<string, string> {
    return { [reportAnnotation]: JSON.stringify(this.#machine.report) };
  }

  async *call(request: string, caller: AbortSignal): AsyncGenerator<AgentFrame> {
    const answer = await this.#answer(
      JSON.parse(request) as WorkerCall,
      AbortSignal.any([caller, this.#context.signal]),
    );
    for await (const bytes of typeof answer === "string" ? [Buffer.from(answer)] : (answer ?? []))
      yield { channel: "stdout", bytes };
  }

  async #answer(call: WorkerCall, signal: AbortSignal): Promise<AsyncIterable<Uint8Array> | string | void> {
    const { logs } = this.#output;
    switch (call.verb) {
      case "signal":
        return this.#context.runtime.signal(this.#context.uid, containerName, call.signal);
      case "stdin":
        return this.#write(call.text);
      case "ready":
        return this.#listener?.ready(signal);
      case "event":
        return this.#listener?.send(() => this.#write(call.text), signal);
      case "size":
        return String(await logs[call.channel].size());
      case "clear":
        return logs[call.channel].clear();
      case "read":
        return logs[call.channel].read(call.offset, call.length);
      case "follow":
        return logs[call.channel].follow(call.backlogBytes, signal);
    }
  }

  #latestRun(): RunStatus | undefined {
    return this.#context.runs().get(containerName);
  }

  /** A full disk must not keep the process from being supervised. */
  #publish(path: string, report: ProcessReport): void {
    this.#context.report();
    try {
      replaceFile(path, JSON.stringify(report), 0o600);
    } catch (error) {
      this.#context.logger.warn("failed to save the process state", { error });
    }
  }

  /** API servers of earlier releases let any pod carry an assignment, so the first start needs the word of its Process. */
  async #checkOwner({ group, name, options }: ProcessSpec): Promise<void> {
    const { objects, signal } = this.#context;
    const pod = this.#context.pod();
    const process = storedProcess(await objects.get(processRef(group, name), { signal }));
    const isPods = process !== undefined && controllerOf(pod)?.uid === process.metadata.uid;
    if (!isPods || pod.metadata.namespace !== podNamespace || !isDeepStrictEqual({ ...process.spec.options }, options))
      throw new Error(`pod ${pod.metadata.name} does not belong to a process of the supervisor face`);
  }

  async #spawn(assigned: ProcessSpec): Promise<RunStatus> {
    if (this.#latestRun() === undefined) await this.#checkOwner(assigned);
    // The runtime serves the logs of the latest run, so the previous one has to be copied first.
    await this.#copying;
    const stdin = this.#stdin;
    this.#stdin = undefined;
    await (await stdin?.catch(ignore("the write has failed with it")))?.[Symbol.asyncDispose]();
    const spec = programSpec(this.#config, assigned.group, this.#context.nodeName);
    try {
      const run = await this.#context.start(spec);
      this.#copying = this.#copyOutput(run);
      return run;
    } catch (error) {
      throw isFabricError(error, "RUNTIME_COMMAND_NOT_FOUND") ? commandError(spec) : error;
    }
  }

  /** Retries for as long as the process runs. */
  #copyOutput(run: RunStatus): Promise<void> {
    const onViolation = (output: string): void =>
      this.#context.event("Warning", "ListenerProtocol", `expected READY or RESULT, got ${JSON.stringify(output)}`);
    return retry("failed to copy the output of the process", this.#context, async () => {
      if (this.#config.events.length > 0) this.#listener = new ListenerProtocol(onViolation);
      try {
        await this.#output.copy(this.#latestRun() ?? run, (bytes) => this.#listener?.receive(bytes));
      } catch (error) {
        if (this.#latestRun()?.state === "running") throw error;
      } finally {
        this.#listener?.close();
      }
      await this.#output.finish();
    });
  }

  async #write(text: string): Promise<void> {
    this.#stdin ??= attachInput(this.#context, containerName).catch((error: unknown) => {
      this.#stdin = undefined;
      throw error;
    });
    await (await this.#stdin).send({ channel: "stdin", bytes: Buffer.from(text) });
  }
}
