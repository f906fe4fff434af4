import { existsSync } from "node:fs";
import { join } from "node:path";
import { PodRuntimeError } from "@revoada/fabric";
import { Mutex, onAbort, retry, unlessAborted } from "@revoada/utils";
import type { TaskContext } from "../../helpers/retry.ts";
import type { Pod } from "../../types/pod.ts";
import type { PodWorker } from "./pod-worker.ts";

const load = () => import("./cgroup-freezer.ts");

/** Freezes pods of this node, one selection at a time. */
export class PodFreezer {
  readonly #record: string;
  readonly #workers: () => readonly PodWorker[];
  readonly #context: TaskContext;
  #selects: ((pod: Pod) => boolean) | undefined;
  readonly #thawedMs = new WeakMap<PodWorker, number>();
  readonly #mutex = new Mutex();

  constructor(directory: string, workers: () => readonly PodWorker[], context: TaskContext) {
    this.#record = join(directory, "frozen");
    this.#workers = workers;
    this.#context = context;
    this.#thawLeftovers();
  }

  /** Thaws what a killed daemon or a failed thaw has left frozen. */
  #thawLeftovers(): void {
    if (!existsSync(this.#record)) return;
    const thaw = async (): Promise<void> => (await load()).thawRecorded(this.#record);
    void retry("failed to thaw pods", this.#context, () => this.#mutex.run(thaw));
  }

  /** True if the pod is frozen, or was after `sinceMs` on the monotonic clock. */
  wasFrozen(worker: PodWorker | undefined, sinceMs: number = Infinity): boolean {
    if (worker === undefined) return false;
    return this.#selects?.(worker.pod) === true || (this.#thawedMs.get(worker) ?? -Infinity) >= sinceMs;
  }

  async check(selects: (pod: Pod) => boolean): Promise<void> {
    const workers = this.#workers().filter(({ pod }) => selects(pod));
    await (await load()).freezableGroups(workers.flatMap(({ runs }) => runs.running()));
  }

  whileFrozen(selects: (pod: Pod) => boolean, work: () => Promise<void>, signal: AbortSignal): Promise<void> {
    return this.#mutex.run(() => this.#freeze(selects, work, signal));
  }

  async #freeze(selects: (pod: Pod) => boolean, work: () => Promise<void>, given: AbortSignal): Promise<void> {
    const { clock } = this.#context;
    const workers = this.#workers().filter(({ pod }) => selects(pod));
    const deletion = new AbortController();
    const signal = AbortSignal.any([given, this.#context.signal, deletion.signal]);
    // A frozen program would sleep through its grace period.
    const listeners = workers.map(({ deleted, pod, runs }) =>
      onAbort(deleted, () => {
        if (runs.running().length > 0)
          deletion.abort(new PodRuntimeError("RUNTIME_UNAVAILABLE", `pod ${pod.metadata.name} was deleted meanwhile`));
      }),
    );
    this.#selects = selects;
    try {
      const settled = workers.map(({ deleted, removed, runs }) => (deleted.aborted ? removed : runs.started()));
      await unlessAborted(Promise.all(settled), signal);
      const running = workers.flatMap(({ runs }) => runs.running());
      await (await load()).whileGroupsFrozen(running, { record: this.#record, clock, signal }, work);
    } finally {
      this.#selects = undefined;
      this.#thawLeftovers();
      for (const stopListening of listeners) stopListening();
      for (const worker of workers) this.#thawedMs.set(worker, clock.monotonicMs());
    }
  }
}
