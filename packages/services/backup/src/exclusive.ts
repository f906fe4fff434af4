/** Work under the cluster's lock, and how any node ends it. */
import { isFabricError, type LeaseId } from "@revoada/fabric";
import { disposeAll, ignore, sleepOrThrow, waitAtMost, whenAborted } from "@revoada/utils";
import type { Call, Request } from "./calls.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { type Lock, type LockOwner, type Purpose, readHolder, takeLock } from "./lock.ts";
import type { TakeLock } from "./project-leases.ts";
import { updateState } from "./store.ts";

const stopMs = 20_000;
/** A lock lasts 15 s, and a new leader restarts it. */
const expiryMs = 45_000;
const pollMs = 500;
/** The schedule may take the lock again first. */
const maxPreemptions = 5;
/** Work that is safe to end at any point. */
const yielding: ReadonlySet<Purpose> = new Set(["backup", "verification", "deletion"]);

export interface StopOrder {
  readonly lease: LeaseId;
  readonly reason: string;
}

type Ask = (node: string, request: Request, call: Call) => Promise<unknown>;

export class ExclusiveWork {
  readonly #host: BackupHost;
  readonly #ask: Ask;
  readonly #running = new Map<LeaseId, { readonly end: AbortController; readonly ended: Promise<void> }>();

  constructor(host: BackupHost, ask: Ask) {
    this.#host = host;
    this.#ask = ask;
  }

  /**
   * `work` takes the lock when it needs it. The signal of its call also aborts if that is lost, or the work is cancelled. Work that `isUrgent` ends a
   * backup that has the lock.
   */
  async run<T>(
    purpose: Purpose,
    call: Call,
    work: (call: Call, take: TakeLock) => Promise<T>,
    isUrgent = false,
  ): Promise<T> {
    const end = new AbortController();
    const ended = Promise.withResolvers<void>();
    const taken = new AsyncDisposableStack();
    taken.defer(ended.resolve);
    const take: TakeLock = async (cancel) => {
      if (cancel !== undefined) whenAborted(cancel, () => end.abort(cancel.reason));
      const lock = taken.use(await (isUrgent ? this.#preempt(call) : takeLock(this.#host, purpose)));
      whenAborted(lock.signal, () => end.abort(lock.signal.reason));
      this.#running.set(lock.id, { end, ended: ended.promise });
      taken.defer(() => void this.#running.delete(lock.id));
      return lock;
    };
    try {
      return await work({ ...call, signal: AbortSignal.any([call.signal, end.signal]) }, take);
    } finally {
      await disposeAll(taken);
    }
  }

  /** Ends work on this node. False if it has none under that lease. */
  async stop({ lease, reason }: StopOrder): Promise<boolean> {
    const running = this.#running.get(lease);
    running?.end.abort(new BackupError("BACKUP_CANCELLED", reason));
    await running?.ended;
    return running !== undefined;
  }

  /** Ends the work on whichever node has the lock, and returns what that was. */
  async cancel(signal: AbortSignal): Promise<string | undefined> {
    const { catalog, clock } = this.#host;
    const holder = await readHolder(this.#host);
    if (holder === undefined) return undefined;
    const { purpose, node } = holder;
    // First, or the schedule would start it again.
    if (purpose === "backup" || purpose === "verification")
      await updateState(catalog, (state) => ({
        ...state,
        cancelledMs: { ...state.cancelledMs, [purpose]: clock.wallMs() },
      }));
    await this.#end(holder, `the ${purpose} was cancelled`, signal);
    return `${purpose} on ${node}`;
  }

  async #preempt(call: Call): Promise<Lock> {
    const { signal, emit } = call;
    for (let count = 0; ; count += 1) {
      try {
        return await takeLock(this.#host, "restore");
      } catch (error) {
        if (!isFabricError(error, "BACKUP_BUSY") || count === maxPreemptions) throw error;
        const holder = await readHolder(this.#host);
        if (holder === undefined) continue;
        if (!yielding.has(holder.purpose)) {
          if (await this.#outlast(holder, call)) continue;
          throw error;
        }
        await emit?.({ step: `cancelling the ${holder.purpose} on ${holder.node}`, bytes: 0, totalBytes: 0 });
        await this.#end(holder, `the ${holder.purpose} was cancelled for a restore`, signal);
      }
    }
  }

  /** Waits for the lock of a lost node to expire, since a restore is repeated right after its master has died. False if it is still held. */
  async #outlast({ lease, node, purpose }: LockOwner, { signal, emit }: Call): Promise<boolean> {
    const { clock, nodes } = this.#host;
    const isLost = (): boolean => !nodes.list().some(({ name, isAlive }) => name === node && isAlive);
    if (!isLost()) return false;
    await emit?.({ step: `waiting for the lock of the ${purpose} on ${node}, which is lost`, bytes: 0, totalBytes: 0 });
    const deadlineMs = clock.monotonicMs() + expiryMs;
    while ((await readHolder(this.#host))?.lease === lease) {
      if (!isLost() || clock.monotonicMs() > deadlineMs) return false;
      await sleepOrThrow(pollMs, { clock, signal });
    }
    return true;
  }

  async #end({ lease, node, purpose }: LockOwner, reason: string, signal: AbortSignal): Promise<void> {
    const { catalog, clock } = this.#host;
    const stopped = this.#ask(node, { verb: "stop", order: { lease, reason } }, { signal }).catch(
      ignore("the holder counts as still running", false),
    );
    if ((await waitAtMost(stopMs, stopped, { clock })) === true) return;
    signal.throwIfAborted();
    if (!yielding.has(purpose))
      throw new BackupError("BACKUP_BUSY", `the ${purpose} on ${node} has not stopped; see revoada backup status`);
    // The node is down, or hangs. It stops when it next renews the lease, and its writes are fenced.
    await catalog.leases.revoke(lease).catch((error: unknown) => {
      if (!isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) throw error;
    });
  }
}
