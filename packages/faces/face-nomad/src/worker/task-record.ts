import { join } from "node:path";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";
import { reportOf } from "../scheduler/pods.ts";
import { own } from "../decode.ts";
import { objectName } from "../names.ts";
import { pendingTask, type TaskEvent, type TaskState } from "../state/records.ts";
import { toNs } from "../time.ts";
import type { RestartWindow } from "./restarts.ts";

/** What a task's runner needs to continue after a restart of the daemon. */
interface Progress {
  window: RestartWindow;
  notBeforeMs: number;
  /** The start time of the last run whose exit has been handled. */
  handledRunMs: number;
  hasArtifacts: boolean;
  readonly templateDigests: Record<string, string>;
}

const keptEvents = 10;
const maxMessageLength = 1000;

type Saved = { readonly state?: TaskState; readonly progress?: Progress };

/** The state and events of a task. Every change is saved on the node and reported to the cluster. */
export class TaskRecord {
  readonly progress: Progress;
  readonly #agent: FaceWorkerContext;
  readonly #file: string;
  #state: TaskState;

  constructor(agent: FaceWorkerContext, task: string) {
    this.#agent = agent;
    this.#file = join(agent.directory, `task-${objectName(task)}.json`);
    const { state = own(reportOf(agent.pod())?.tasks ?? {}, task), progress } = readJsonFile<Saved>(this.#file) ?? {};
    this.#state = state ?? pendingTask;
    this.progress = progress ?? {
      window: { startMs: agent.clock.wallMs(), count: 0 },
      notBeforeMs: 0,
      handledRunMs: 0,
      hasArtifacts: false,
      templateDigests: {},
    };
    if (state === undefined) this.event("Received", "Task received by client");
  }

  get state(): TaskState {
    return this.#state;
  }

  update(change: Partial<TaskState> = {}): void {
    if (this.#agent.signal.aborted) return;
    this.#state = { ...this.#state, ...change };
    this.#agent.report();
    try {
      replaceFile(this.#file, JSON.stringify({ state: this.#state, progress: this.progress }));
    } catch (error) {
      this.#agent.logger.warn("failed to save the state of a task", { error });
    }
  }

  event(Type: string, message: string, fields: Partial<TaskEvent> = {}, change: Partial<TaskState> = {}): void {
    // `Details` repeats the fields in snake case.
    const Details = Object.fromEntries(
      Object.entries(fields).map(([name, value]) => [
        name.replaceAll(/\B[A-Z]/g, "_$&").toLowerCase(),
        typeof value === "string" ? value : JSON.stringify(value),
      ]),
    );
    const event = {
      Type,
      Time: toNs(this.#agent.clock.wallMs()),
      DisplayMessage: message.slice(0, maxMessageLength),
      FailsTask: false,
      ExitCode: 0,
      Signal: 0,
      KillTimeout: 0,
      StartDelay: 0,
      DiskLimit: 0,
      ...fields,
      Details: fields.Details ?? Details,
    };
    this.update({
      ...change,
      Failed: this.#state.Failed || event.FailsTask,
      Events: [...this.#state.Events, event].slice(-keptEvents),
    });
  }
}
