/**
 * Runs the pod of an allocation on its node, with Nomad's semantics for tasks.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import type { AgentFrame, ReadOptions, RunStatus } from "@revoada/fabric";
import { messageOf, retry } from "@revoada/utils";
import type { FaceWorker, PodDirectory } from "@revoada/workload/controller";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";
import { type ContainerStatus, timestamp, withCondition } from "@revoada/workload/internal/objects";
import type { Pod, PodStatus } from "@revoada/workload/objects";
import {
  addressAnnotation,
  clientStatusOf,
  reportAnnotation,
  stopAnnotation,
  versionAnnotation,
} from "./scheduler/pods.ts";
import { AllocationRunner } from "./worker/allocation-runner.ts";
import { readAssignment, rootOf, succeedPrevious } from "./worker/assignment.ts";
import { listFiles, readFile, statFile } from "./worker/browse.ts";
import type { WorkerCall } from "./worker/calls.ts";
import { AllocationDirectory } from "./worker/directory.ts";

const frameBytes = 32_768;
const neverStarted = "the allocation ended before this task started";

async function answer(runner: AllocationRunner, call: Exclude<WorkerCall, { verb: "read" }>): Promise<unknown> {
  switch (call.verb) {
    case "ls":
      return listFiles(runner.context.directory, call.path);
    case "stat":
      return statFile(runner.context.directory, call.path);
    case "checks":
      return runner.checks.results();
    case "restart":
      return runner.restart(call.task, call.allTasks);
    case "signal":
      return Promise.all(runner.running(call.task).map((task) => task.signal(call.signal)));
  }
}

/** A task of an allocation that has ended. kubectl shows its reason instead of the pod's phase. */
function asEnded(container: ContainerStatus, isComplete: boolean): ContainerStatus {
  const { terminated, waiting } = container.state ?? {};
  if (waiting?.reason === "ContainerCreating")
    return { ...container, state: { waiting: { reason: isComplete ? "Completed" : "Error", message: neverStarted } } };
  // A task that was told to stop has not failed, whatever its exit code.
  return terminated !== undefined && isComplete
    ? { ...container, state: { terminated: { ...terminated, reason: "Completed" } } }
    : container;
}

/** Changes whenever the assignment must be read again. */
function versionOf(annotations: Pod["metadata"]["annotations"] = {}): string {
  return `${annotations[versionAnnotation]} ${annotations[addressAnnotation]}`;
}

class AllocationWorker implements FaceWorker {
  readonly #agent: FaceWorkerContext;
  readonly #stopped = new AbortController();
  readonly #finished: Promise<void>;
  #runner: AllocationRunner | undefined;
  #version: string;
  #isShuttingDown = false;

  constructor(agent: FaceWorkerContext) {
    this.#agent = agent;
    this.#version = versionOf(agent.pod().metadata.annotations);
    this.#finished = retry("failed to start an allocation", agent, async () => {
      const runner = await this.#open();
      this.update(agent.pod());
      await succeedPrevious(runner.context, AbortSignal.any([this.#stopped.signal, agent.signal]));
    })
      .then(() => (this.#isShuttingDown ? undefined : this.#runner?.run()))
      .catch((error: unknown) => this.#fail(error));
  }

  async #open(options?: ReadOptions): Promise<AllocationRunner> {
    const agent = this.#agent;
    if (this.#runner !== undefined) return this.#runner;
    const assignment = await readAssignment(agent, options);
    const directory = new AllocationDirectory(rootOf(agent, agent.uid));
    return (this.#runner ??= new AllocationRunner({ agent, assignment, directory }));
  }

  /** An unhandled rejection would end the daemon. */
  #fail(error: unknown): void {
    if (this.#agent.signal.aborted) return;
    const message = `the allocation cannot be processed: ${messageOf(error)}`;
    this.#agent.event("Warning", "InvalidObject", message);
    this.#runner?.fail(message);
  }

  update({ metadata: { annotations = {} } }: Pod): void {
    const runner = this.#runner;
    if (annotations[stopAnnotation] !== undefined) this.#stopped.abort();
    if (this.#stopped.signal.aborted)
      runner?.stop(annotations[stopAnnotation] === "now").catch((error: unknown) => this.#fail(error));
    if (runner === undefined || versionOf(annotations) === this.#version) return;
    this.#version = versionOf(annotations);
    void retry("failed to update an allocation", this.#agent, async () =>
      runner.updateInPlace(await readAssignment(this.#agent)),
    );
  }

  onRun(run: RunStatus): void {
    for (const task of this.#runner?.runners ?? []) task.onRun(run);
  }

  async terminate(): Promise<void> {
    this.#stopped.abort();
    this.update(this.#agent.pod());
    await this.#finished;
  }

  async shutDown(): Promise<void> {
    this.#isShuttingDown = true;
    this.#agent.report();
    // The daemon may have had no quorum since its start.
    const runner = await this.#open({ consistency: "stale" });
    await runner.shutDown();
  }

  directories(): readonly PodDirectory[] {
    if (this.#runner === undefined) return [];
    const { directory, assignment } = this.#runner.context;
    const { Sticky, Migrate } = assignment.group.EphemeralDisk;
    return [{ path: directory.root, isPersistent: Sticky || Migrate }];
  }

  evict(message: string): void {
    this.#stopped.abort();
    this.#runner?.fail(`Evicted: ${message}`);
  }

  status(derived: PodStatus): PodStatus {
    if (this.#runner === undefined) return this.#agent.pod().status ?? derived;
    const { tasks, checksPass } = this.#runner.report();
    const status = clientStatusOf(tasks);
    const hasEnded = status === "complete" || status === "failed";
    const isReady =
      checksPass &&
      !this.#isShuttingDown &&
      !this.#stopped.signal.aborted &&
      this.#runner.runners.every(({ task, hasProcess }) => hasProcess || task.Lifecycle?.Sidecar === false);
    const ready = { type: "Ready", status: isReady ? "True" : "False" } as const;
    const others = (derived.conditions ?? []).filter(({ type }) => type !== ready.type);
    const before = this.#agent.pod().status?.conditions?.filter(({ type }) => type === ready.type);
    const livePhase = this.#agent.runs().size > 0 ? "Running" : "Pending";
    const notes = new Set([derived.message ?? [], ...this.#runner.runners.map((task) => task.notes)].flat());
    return {
      ...derived,
      ...(notes.size === 0 || derived.reason !== undefined ? {} : { message: [...notes].join("; ") }),
      phase: status === "complete" ? "Succeeded" : status === "failed" ? "Failed" : livePhase,
      ...(hasEnded && {
        containerStatuses: (derived.containerStatuses ?? []).map((one) => asEnded(one, status === "complete")),
      }),
      conditions: [...others, ...withCondition(before, ready, timestamp(this.#agent.clock.wallMs()))],
    };
  }

  annotations(): Readonly<Record<string, string>> {
    return this.#runner === undefined ? {} : { [reportAnnotation]: JSON.stringify(this.#runner.report()) };
  }

  async *call(request: string, signal: AbortSignal): AsyncGenerator<AgentFrame> {
    const call = JSON.parse(request) as WorkerCall;
    try {
      if (this.#runner === undefined) throw new Error("the allocation has not started yet");
      if (call.verb === "read") {
        for await (const bytes of readFile(this.#runner.context.directory, call, { clock: this.#agent.clock, signal }))
          yield { channel: "stdout", bytes };
        return;
      }
      const json = Buffer.from(JSON.stringify((await answer(this.#runner, call)) ?? null));
      for (let offset = 0; offset < json.length; offset += frameBytes)
        yield { channel: "stdout", bytes: json.subarray(offset, offset + frameBytes) };
    } catch (error) {
      const isMissing = (error as NodeJS.ErrnoException).code === "ENOENT" && "path" in call;
      yield {
        channel: "stderr",
        bytes: Buffer.from(isMissing ? `stat ${call.path}: no such file or directory` : messageOf(error)),
      };
    }
  }
}

/** Creates the worker for the pod of one allocation. */
export function podWorker(context: FaceWorkerContext): FaceWorker {
  return new AllocationWorker(context);
}
