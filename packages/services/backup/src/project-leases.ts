/** A restore is one of the operations of each Compose project that it writes to, and holds their leases from its consent to its end. */
import type { ObjectCatalog } from "@revoada/fabric";
import { whenAborted } from "@revoada/utils";
import {
  awaitTurn,
  catalogLeases,
  type RevisionCondition,
  describeOperation,
  fencedObjects,
  type HeldProject,
  holdProject,
  isProject,
  runningOperation,
} from "@revoada/workload/internal/objects";
import type { RestoreOrder } from "./core/types.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { listObjects } from "./objects.ts";

/** Takes the lock of backups. The job ends if `cancel` aborts. */
export type TakeLock = (cancel?: AbortSignal) => Promise<Lock>;

/** The leases of one restore. The disposal releases them. */
export class ProjectLeases implements AsyncDisposable {
  /** Name the operations that the restore would end. */
  readonly warnings: readonly string[];
  readonly #job: Job;
  readonly #namespaces: readonly string[];
  readonly #takesOver: boolean;
  readonly #held = new Map<string, HeldProject>();
  readonly #givenUp = new AbortController();
  #isFinishing = false;

  private constructor(job: Job, namespaces: readonly string[], takesOver: boolean, warnings: readonly string[]) {
    this.warnings = warnings;
    this.#job = job;
    this.#namespaces = namespaces;
    this.#takesOver = takesOver;
    whenAborted(job.signal, () => this.#isFinishing || this.#givenUp.abort(job.signal.reason));
  }

  /** True once {@link finishRegardless} was called. */
  get isFinishing(): boolean {
    return this.#isFinishing;
  }

  /** Call it before a change that only the commit makes whole. An interrupt then no longer ends the restore, though a takeover does. */
  finishRegardless(): void {
    this.#isFinishing = true;
  }

  /**
   * Finds the projects of an order, or those `among` some namespaces, and takes nothing. Rejects with `COMPOSE_BUSY`.
   *
   * The restore of a claim brings back no services, so it would leave an update half done. For the others, consent to replace is consent to take over.
   */
  static async open(
    job: Job,
    order: RestoreOrder,
    isSavedProject = false,
    among?: readonly string[],
  ): Promise<ProjectLeases> {
    const { host, signal } = job;
    const only = among ?? order.namespace ?? order.claim?.split("/")[0];
    const { claim, replace, dryRun, takeOver } = order;
    const takesOver = takeOver === true || (claim === undefined && (replace === true || dryRun === true));
    const candidates = only ?? (await listObjects(host, "Namespace")).map(({ metadata }) => metadata.name);
    const namespaces: string[] = [];
    const warnings: string[] = [];
    for (const namespace of [candidates].flat()) {
      if (!isSavedProject && !(await isProject(host, namespace))) continue;
      namespaces.push(namespace);
      const leases = catalogLeases(host, namespace);
      await awaitTurn(leases, { takesOver, signal, onNote: (text) => void job.begin(text) });
      const running = await runningOperation(leases, signal);
      if (running !== undefined) warnings.push(`warning: this ends ${describeOperation(running)} of ${namespace}`);
    }
    // Also a restore that is refused for another reason names them. A dry run has them in its notes.
    if (dryRun !== true) for (const warning of warnings) job.warn(warning);
    return new ProjectLeases(job, namespaces, takesOver, warnings);
  }

  /** Takes the lock first, so that a restore which another one keeps from running displaces nobody. */
  async take(takeLock: TakeLock): Promise<Lock> {
    const job = this.#job;
    const displaced = new AbortController();
    const lock = await takeLock(displaced.signal);
    const own = { what: "backup restore", who: `an operator on node ${job.host.nodeName}` };
    const { signal } = this.#givenUp;
    const turn = { takesOver: this.#takesOver, signal, onNote: (text: string) => job.warn(text) };
    for (const namespace of this.#namespaces) {
      const held = await holdProject(job.host, namespace, own, turn);
      this.#held.set(namespace, held);
      held.signal.addEventListener("abort", () => displaced.abort(held.signal.reason));
    }
    return lock;
  }

  /** Returns what a commit must expect. Rejects once the restore is displaced or given up. */
  async conditions(): Promise<readonly RevisionCondition[]> {
    const conditions = await Promise.all(Array.from(this.#held.values(), ({ fence }) => fence()));
    this.#givenUp.signal.throwIfAborted();
    return conditions;
  }

  /** Returns the catalog for writes into a namespace. They expect its lease, if it has a project. */
  objectsOf(namespace: string): ObjectCatalog {
    const { objects } = this.#job.host;
    const held = this.#held.get(namespace);
    return held === undefined ? objects : fencedObjects(objects, held.fence);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(Array.from(this.#held.values(), async (held) => held[Symbol.asyncDispose]()));
  }
}
