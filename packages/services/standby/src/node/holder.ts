import { dirname } from "node:path";
import { claimText, VolumeError } from "@revoada/pod-host/internal/volumes";
import { messageOf, Mutex, Notifier, retryDelayMs } from "@revoada/utils";
import { awaitsFiles, standbyOn, type VolumeRecord } from "../core/record.ts";
import { noPool, type Report } from "../core/report.ts";
import { volumeIsFull } from "../core/space.ts";
import type { NodeContext } from "./context.ts";
import { historyReportOf } from "./point-keeper.ts";
import { PrimaryRole } from "./primary-role.ts";
import type { Role, RoleContext } from "./role.ts";
import { StandbyRole } from "./standby-role.ts";
import { Store } from "./store.ts";
import { Verifier } from "./verifier.ts";
import { isRemote } from "./verify.ts";

const idleMs = 3_600_000;
const primaryPollMs = 2_000;
/** Nodes learn of a change at different times, so a first failure means little. */
const reportedFailures = 6;
/** Bounds the restarts of the pods of a pool that keeps turning read-only. */
const remountPauseMs = 60_000;

type Part = "primary" | "standby" | "retired" | "none";

function partOf(record: VolumeRecord | undefined, node: string): Part {
  if (record === undefined || record.isSearching) return "none";
  if (record.retired.includes(node)) return "retired";
  if (record.isDeleted) return "none";
  if (record.primary === node) return "primary";
  return standbyOn(record, node) === undefined ? "none" : "standby";
}

/** One volume on one node: opens its pool, and does what the record asks. It deletes nothing without a record that says so. */
export class Holder {
  /** The uids of the pods that have mounted it. */
  readonly users: Set<string> = new Set();
  /** The number of pods that wait to. */
  waiters = 0;
  /** Notified after each step and each new record. */
  readonly progress: Notifier = new Notifier();
  /** Resolves when it has stopped. */
  readonly stopped: Promise<void>;
  readonly verifier: Verifier = new Verifier();
  readonly #steps = new Mutex();
  readonly #context: NodeContext;
  readonly #id: string;
  #looked = Promise.withResolvers<void>();
  #record: VolumeRecord | undefined;
  #revision = -1;
  #store: Store | undefined;
  #role: Role | undefined;
  #roleEnd = new AbortController();
  #woken = Promise.withResolvers<void>();
  #hasPool = false;
  /** The `since` under which the verifier has asked for a new pool. */
  #replacedSince: number | undefined;
  #refusal: string | undefined;
  #failure: string | undefined;
  #failures = 0;
  #hasFailedLocally = false;
  /** The pods that had the pool when it was found read-only. */
  #blockers: ReadonlySet<string> = new Set();
  #remountAfterMs = Number.NEGATIVE_INFINITY;

  /** `onEnd` is called when nothing is left of the volume. */
  constructor(context: NodeContext, id: string, onEnd: () => void) {
    this.#context = context;
    this.#id = id;
    this.stopped = this.#run(onEnd).then(() => this.verifier.stopped);
  }

  get record(): VolumeRecord | undefined {
    return this.#record;
  }

  get store(): Store | undefined {
    return this.#store;
  }

  get primary(): PrimaryRole | undefined {
    return this.#role instanceof PrimaryRole ? this.#role : undefined;
  }

  get standby(): StandbyRole | undefined {
    return this.#role instanceof StandbyRole ? this.#role : undefined;
  }

  /** Resolves once its report tells what is on the disk. */
  get looked(): Promise<void> {
    return this.#looked.promise;
  }

  report(): Report {
    const { state, live, setAside = [] } = this.#store?.contents ?? {};
    const blockers = this.#blockers.intersection(this.users);
    return {
      ...noPool,
      ...state,
      ledger: undefined,
      history: historyReportOf(this.#record, state),
      ...this.#role?.report(),
      verification: this.#context.inspect && this.verifier.report(),
      live,
      setAside,
      directory: this.#store && dirname(this.#store.pool.pathOf(0)),
      hasPool: this.#hasPool,
      refusal: this.#refusal,
      failure: this.#failure,
      blockingPods: blockers.size > 0 ? [...blockers] : undefined,
      isInUse: this.users.size > 0,
      isWanted: this.waiters > 0,
    };
  }

  /** Takes the record as of a revision, unless it knows a later one. */
  follow(record: VolumeRecord | undefined, revision: number): void {
    if (revision <= this.#revision) return;
    const { name } = this.#context.node;
    if (partOf(record, name) !== partOf(this.#record, name) || record?.since !== this.#record?.since) this.endRole();
    this.#record = record;
    this.#revision = revision;
    this.wake();
    this.progress.notify();
  }

  wake(): void {
    this.#woken.resolve();
  }

  endRole(): void {
    this.#roleEnd.abort(new VolumeError("VOLUME_INTERRUPTED", "the volume has moved, or its node stops"));
    this.#roleEnd = new AbortController();
    this.#role = undefined;
    this.#failure = undefined;
    this.#failures = 0;
    this.wake();
  }

  async removePool(): Promise<void> {
    if (this.users.size > 0) throw new VolumeError("VOLUME_BUSY", `a pod on node ${this.#context.node.name} uses it`);
    this.#store = undefined;
    await this.#context.pools.remove(this.#id);
    this.#hasPool = false;
    this.#refusal = undefined;
    this.#looked.resolve();
    this.#context.tellController(this.#id);
  }

  async #run(onEnd: () => void): Promise<void> {
    const { clock, signal } = this.#context;
    while (!signal.aborted) {
      const woken = Promise.withResolvers<void>();
      this.#woken = woken;
      const delayMs = await this.#attempt(this.#roleEnd.signal);
      this.progress.notify();
      if (this.#record === undefined && !this.#hasPool && this.users.size + this.waiters === 0) return onEnd();
      const cancel = clock.schedule(delayMs, woken.resolve);
      await woken.promise;
      cancel();
    }
  }

  async #attempt(signal: AbortSignal): Promise<number> {
    const { logger, tellController } = this.#context;
    try {
      const delayMs = await this.#step(signal);
      if (this.#failure !== undefined) tellController(this.#id);
      this.#failure = undefined;
      this.#failures = 0;
      return delayMs;
    } catch (error) {
      if (signal.aborted) return 0;
      // The controller reports a primary that is away or full. Once it is back, it gets all attempts anew.
      if (isRemote(error) && (this.#isPrimaryAway() || messageOf(error).includes(volumeIsFull))) {
        this.#failure = undefined;
        this.#failures = 0;
        return primaryPollMs;
      }
      this.#failures += 1;
      this.#hasFailedLocally = !isRemote(error);
      if (this.#failures >= reportedFailures) this.#failure = messageOf(error);
      if (this.#failures === reportedFailures) {
        logger.warn("work on a standby volume keeps failing", { volume: this.#id, error });
        tellController(this.#id);
      }
      await this.#closeIfUnsound(error).catch((cause: unknown) =>
        logger.warn("cannot close a failed pool", { volume: this.#id, error: cause }),
      );
      return retryDelayMs(this.#failures - 1);
    }
  }

  #isPrimaryAway(): boolean {
    const primary = this.#context.nodes.list().find(({ name }) => name === this.#record?.primary);
    return this.#role instanceof StandbyRole && primary?.isAlive !== true;
  }

  /** Btrfs stops writing after an error of its disk, until it is mounted again. */
  async #closeIfUnsound(cause: unknown): Promise<void> {
    const { pools } = this.#context;
    if (this.#store === undefined || (await pools.isSound(this.#id))) return;
    if (this.users.size > 0) return this.#askForRemount(cause);
    this.#blockers = new Set();
    this.#roleEnd.abort();
    this.#roleEnd = new AbortController();
    this.#role = undefined;
    // Without a report it counts as silent, which causes no failover while its session lasts.
    this.#looked = Promise.withResolvers();
    this.#store = undefined;
    await pools.close(this.#id);
  }

  /** A disk that fills at once can fail a write to a pool's file. Its pods are replaced once there is room again. Damage is left to the verifier. */
  async #askForRemount(cause: unknown): Promise<void> {
    const { pools, clock, logger, tellController } = this.#context;
    if (!/read-only file system/i.test(messageOf(cause)) || this.#store?.state.damage !== undefined) return;
    if (clock.monotonicMs() < this.#remountAfterMs) return;
    const { sharesDisk = false, spareBytes = 0 } = (await pools.room?.()) ?? {};
    if (!sharesDisk || spareBytes <= 0) return;
    this.#blockers = new Set(this.users);
    this.#remountAfterMs = clock.monotonicMs() + remountPauseMs;
    logger.warn("a pool is read-only, so its pods restart", { volume: this.#id });
    tellController(this.#id);
  }

  async #step(signal: AbortSignal): Promise<number> {
    const record = this.#record;
    const part = partOf(record, this.#context.node.name);
    if (record !== undefined && this.#store !== undefined) await this.#releaseSeed(this.#store, record);
    if (part === "retired" && record?.isDeleted === true) {
      await this.removePool();
      return idleMs;
    }
    if (record !== undefined && awaitsFiles(record)) {
      // Otherwise a deletion would count as done while the restore makes the pool.
      this.#hasPool = true;
      this.#looked.resolve();
      return idleMs;
    }
    if (part === "standby" && this.#replacedSince === record?.since) await this.removePool();
    this.#replacedSince = undefined;
    const needsPool = part === "standby" || (part === "primary" && record?.origin !== undefined);
    const store = this.#store ?? (await this.#open(part, needsPool));
    if (record === undefined || store === undefined || part === "none" || record.term < store.state.term) return idleMs;
    if (record.term > store.state.term) await store.exclusively(() => this.#noteTerm(store, record));
    const { live } = store.contents;
    if (live !== undefined && (part !== "primary" || live !== record.since)) {
      if (this.users.size > 0) return idleMs;
      await store.exclusively(() => this.#endLive(store, record));
    }
    signal.throwIfAborted();
    if (part === "retired") return this.#retire(store);
    this.#role ??= this.#newRole(part, store, record, signal);
    const role = this.#role;
    if (part === "standby" && this.#failure !== undefined && this.#hasFailedLocally) await this.verifier.examine();
    const delayMs = await this.#steps.run(async () => (signal.aborted ? 0 : role.step()));
    this.verifier.afterStep();
    return delayMs;
  }

  async #open(part: Part, needsPool: boolean): Promise<Store | undefined> {
    const { pools } = this.#context;
    try {
      this.#hasPool = (await pools.ids()).includes(this.#id);
      if (!this.#hasPool && needsPool) {
        // Otherwise a deletion meanwhile would count as done, and leave the pool behind.
        this.#hasPool = true;
        await pools.create(this.#id);
      }
      const pool = await pools.open(this.#id);
      // Its disk may be mounted later.
      if (pool === undefined && part === "primary")
        throw new VolumeError("VOLUME_NOT_FOUND", (await pools.refusal(0)) ?? "its pool is gone");
      this.#store = pool && new Store(pool, await pool.read());
      this.#refusal = undefined;
      return this.#store;
    } catch (error) {
      this.#refusal = messageOf(error);
      throw error;
    } finally {
      this.#looked.resolve();
    }
  }

  /** Until a standby has the files, the directory that they came from is their only other copy. */
  async #releaseSeed(store: Store, { origin, standbys, isSearching }: VolumeRecord): Promise<void> {
    const { seed } = store.state;
    const awaitsCopy = standbys.length > 0 && standbys.every(({ snapshot }) => snapshot === undefined);
    if (seed === undefined || origin?.directory !== undefined || isSearching || awaitsCopy) return;
    await this.#context.seeds.release(seed);
    await store.exclusively(() => store.update({ seed: undefined }));
  }

  async #noteTerm(store: Store, { term }: VolumeRecord): Promise<void> {
    if (term > store.state.term) await store.update({ term });
  }

  async #endLive(store: Store, record: VolumeRecord): Promise<void> {
    const { node, logger, tellController } = this.#context;
    if (await store.endLive(record, node.name)) {
      const path = store.contents.setAside.at(-1);
      logger.warn("set aside writes that only this node has", { claim: claimText(record.claim), path });
    }
    tellController(this.#id);
  }

  async #retire(store: Store): Promise<number> {
    if (store.contents.setAside.length === 0) await this.removePool();
    else if (store.state.snapshots.length > 0)
      await store.exclusively(async () => {
        await store.update({ copy: undefined });
        await store.keepOnly([]);
      });
    return idleMs;
  }

  #newRole(part: Part, store: Store, first: VolumeRecord, signal: AbortSignal): Role {
    let latest = first;
    const record = (): VolumeRecord => {
      if (!signal.aborted) latest = this.#record ?? latest;
      return latest;
    };
    // A pod that waits must not keep the term open for which a rollback waits.
    const isBusy = (): boolean => this.users.size > 0 || (this.waiters > 0 && record().pendingRollback === undefined);
    const context = { node: this.#context, store, record, isBusy, wake: () => this.wake(), signal };
    this.#startVerifier(context, part === "primary");
    return part === "primary" ? new PrimaryRole(context) : new StandbyRole(context);
  }

  #startVerifier(context: RoleContext, isPrimary: boolean): void {
    const inspector = this.#context.inspect?.(context.store.pool);
    if (inspector === undefined) return;
    const replacePool = (): void => {
      context.signal.throwIfAborted();
      this.endRole();
      this.#replacedSince = context.record().since;
    };
    this.verifier.start({
      ...context,
      inspector,
      isPrimary,
      replacePool,
      betweenSteps: (work) => this.#steps.run(work),
    });
  }
}
