import type { PodRuntime, RunStatus } from "@revoada/fabric";
import { pauseLimitMs } from "../../contract/pause.ts";
import { retry, sleep, type TaskContext } from "../../helpers/retry.ts";
import type { Pod } from "../../types/pod.ts";
import type { PodDependencies } from "./pod-dependencies.ts";
import type { PodRuns } from "./pod-runs.ts";

const pollMs = 100;

/** What a pause needs of its pod's worker. */
interface PausedPod {
  readonly uid: string;
  readonly pod: Pod;
  readonly runs: PodRuns;
  readonly dependencies: PodDependencies;
  readonly closed: AbortSignal;
  readonly isOrphan: boolean;
  /** That of the claim under which its programs were started. */
  readonly fencingToken: number | undefined;
  event(type: "Normal" | "Warning", reason: string, message: string): void;
  changed(): void;
}

/** Lets the runtimes pause a pod at the end of the session. Resumes it if nothing has taken its place, and kills it otherwise. */
export class PodPause {
  readonly #worker: PausedPod;
  /** By program, the run and the limit that its runtime was told. A new supervisor knows nothing of the pod. */
  readonly #allowed = new Map<string, string>();
  #isSettling = false;
  #endedMs = Number.NEGATIVE_INFINITY;

  constructor(worker: PausedPod) {
    this.#worker = worker;
  }

  get isPaused(): boolean {
    return this.#pausedRuns().length > 0;
  }

  /** True if the pod is paused, or was after `sinceMs` on the monotonic clock. */
  wasPaused(sinceMs: number = Infinity): boolean {
    return this.#isSettling || this.#endedMs >= sinceMs;
  }

  /** Call after a change of the pod or its runs. */
  changed(): void {
    this.#allow();
    if (this.isPaused && !this.#isSettling) void this.#settle();
  }

  /** Kills the programs that are paused. */
  async kill(): Promise<void> {
    const { uid, runs } = this.#worker;
    const stops = this.#pausedRuns().map(async ({ program }) =>
      runs.runtimeOf(program)?.stop(uid, program, { graceMs: 0 }),
    );
    await Promise.all(stops);
  }

  get #context(): TaskContext {
    return { ...this.#worker.dependencies, signal: this.#worker.closed };
  }

  #pausedRuns(): readonly RunStatus[] {
    return this.#worker.runs.running().filter(({ isPaused }) => isPaused === true);
  }

  #allow(): void {
    const { uid, pod, runs } = this.#worker;
    const limitMs = pauseLimitMs(pod);
    // The controllers take back an annotation that a user has written.
    if (limitMs === 0 && this.#allowed.size === 0) return;
    for (const { program, run } of runs.running()) {
      if (this.#allowed.get(program) === `${run} ${limitMs}`) continue;
      this.#allowed.set(program, `${run} ${limitMs}`);
      void retry("failed to let a pod be paused", this.#context, async () =>
        runs.runtimeOf(program)?.allowPause?.(uid, pauseLimitMs(this.#worker.pod)),
      );
    }
  }

  async #settle(): Promise<void> {
    const worker = this.#worker;
    const { clock, logger } = worker.dependencies;
    const { namespace, name } = worker.pod.metadata;
    this.#isSettling = true;
    logger.warn("a pod is paused until the node has a session", { namespace, pod: name });
    worker.event("Warning", "Paused", "Paused the pod because the node could not renew its session");
    while (this.isPaused && !worker.closed.aborted) {
      await retry("failed to resume a paused pod", this.#context, () => this.#decide());
      if (this.isPaused) await sleep(pollMs, this.#context);
    }
    this.#isSettling = false;
    this.#endedMs = clock.monotonicMs();
    if (!worker.closed.aborted) worker.changed();
  }

  /** Does nothing while the outcome is open. */
  async #decide(): Promise<void> {
    const worker = this.#worker;
    const { singletons, isCopied } = worker.dependencies;
    if (worker.isOrphan) return this.#giveUp("the pod was deleted");
    if (!this.isPaused || !singletons.hasSession()) return;
    // Claims and volumes are taken only from a node without a session, so what is read under one holds for as long as it lasts.
    const admission = await singletons.admit(worker.pod);
    if ("obstacle" in admission) return this.#giveUp(admission.obstacle);
    if (admission.fencingToken !== worker.fencingToken) return this.#giveUp("its claim has changed since its start");
    if (!(await worker.dependencies.plugins.uses.areGranted(worker.uid)))
      return this.#giveUp("its volume was taken from this node");
    // A backup that has frozen the pod too must end first.
    if (!singletons.isValid(admission) || !singletons.hasSession() || isCopied(worker.uid)) return;
    await this.#resume();
  }

  async #resume(): Promise<void> {
    const worker = this.#worker;
    const runtimes = new Set<PodRuntime | undefined>(
      this.#pausedRuns().map(({ program }) => worker.runs.runtimeOf(program)),
    );
    if (runtimes.size === 0 || worker.closed.aborted) return;
    await Promise.all([...runtimes].map(async (runtime) => runtime?.resume?.(worker.uid)));
    const { namespace, name } = worker.pod.metadata;
    worker.dependencies.logger.info("resumed a paused pod", { namespace, pod: name });
    worker.event("Normal", "Resumed", "Resumed the pod: nothing has taken its place");
  }

  async #giveUp(cause: string): Promise<void> {
    if (!this.isPaused) return;
    const { namespace, name } = this.#worker.pod.metadata;
    this.#worker.dependencies.logger.warn("killing a paused pod", { namespace, pod: name, cause });
    this.#worker.event("Warning", "NotResumed", `Killed the paused pod: ${cause}`);
    await this.kill();
  }
}
