/** How an operation gets the lease of its project: at once if it is free, after the silence of a killed holder, or by taking over. */
import { type Clock, FabricError } from "@revoada/fabric";
import { sleepOrThrow } from "@revoada/utils";
import {
  describeOperation,
  leaseOf,
  leaseTimings,
  type Operation,
  operationOf,
  type ProjectLease,
} from "./project-lease.ts";

const pollMs = 200;
const maxQueueMs = 600_000;
const { renewMs, ttlMs } = leaseTimings;

/** The lease of one project, in the catalog or behind the Kubernetes API. */
export interface LeaseStore {
  readonly namespace: string;
  readonly clock: Clock;
  /** Reads the newest state. Its `resourceVersion` changes with each write. */
  read(signal: AbortSignal): Promise<ProjectLease | undefined>;
  /** Writes `next` in place of `previous`, or of no lease. Resolves with undefined if something else is stored. */
  write(next: ProjectLease, previous: ProjectLease | undefined, signal: AbortSignal): Promise<ProjectLease | undefined>;
  /** Deletes `previous`. Resolves with false if something else is stored, or nothing. */
  remove(previous: ProjectLease, signal: AbortSignal): Promise<boolean>;
  /** Reads the cluster's time, which need not be that of `clock`. */
  nowMs(signal: AbortSignal): Promise<number>;
}

/** What an operation does about an earlier one. By default it is refused. */
export interface Turn {
  readonly takesOver?: boolean | undefined;
  /** Chooses the operations whose end it awaits. */
  readonly waitsFor?: ((earlier: Operation) => boolean) | undefined;
  /** Gets a line for people. */
  readonly onNote?: ((text: string) => void) | undefined;
  readonly signal: AbortSignal;
}

/** A lease that has just been written. */
export interface TakenLease {
  readonly lease: ProjectLease;
  /** The earlier operation, if it had not ended by itself. It may have left something behind. */
  readonly displaced: Operation | undefined;
}

function busy({ namespace }: LeaseStore, earlier: Operation): FabricError {
  const remedy = "Wait for its end, or end it by adding --take-over";
  const message = `${describeOperation(earlier)} is working on the project ${namespace}. ${remedy}`;
  return new FabricError("COMPOSE_BUSY", message, { retryable: true });
}

async function remainingMs(store: LeaseStore, { renewedMs }: Operation, signal: AbortSignal): Promise<number> {
  return Math.min(ttlMs, renewedMs + ttlMs - (await store.nowMs(signal)));
}

/** Returns the operation that has the lease, unless that has expired. It does not wait, so one that was just killed still counts. */
export async function runningOperation(store: LeaseStore, signal: AbortSignal): Promise<Operation | undefined> {
  const lease = await store.read(signal);
  const operation = lease && operationOf(lease);
  return operation && (await remainingMs(store, operation, signal)) > 0 ? operation : undefined;
}

/**
 * Resolves with the lease that may be replaced, if there is one. Rejects with `COMPOSE_BUSY`.
 *
 * Only a renewal proves that the holder lives. So a command that follows a killed one waits for the expiry, and is not refused.
 */
export async function awaitTurn(store: LeaseStore, turn: Turn, ownId?: string): Promise<ProjectLease | undefined> {
  const { clock } = store;
  const { signal, takesOver = false, waitsFor, onNote } = turn;
  const deadlineMs = clock.monotonicMs() + maxQueueMs;
  let seen: { readonly id: string; version: string | undefined; expiryMs: number; isTold: boolean } | undefined;
  for (; ; await sleepOrThrow(pollMs, { clock, signal })) {
    const lease = await store.read(signal);
    if (lease === undefined) return undefined;
    const earlier = operationOf(lease);
    if (takesOver || earlier.id === ownId) return lease;
    const version = lease.metadata.resourceVersion;
    if (seen?.id !== earlier.id) {
      const leftMs = await remainingMs(store, earlier, signal);
      seen = { id: earlier.id, version, expiryMs: clock.monotonicMs() + leftMs, isTold: false };
    }
    const isRenewed = version !== seen.version;
    if (isRenewed && (waitsFor?.(earlier) !== true || clock.monotonicMs() > deadlineMs)) throw busy(store, earlier);
    if (isRenewed) Object.assign(seen, { version, expiryMs: clock.monotonicMs() + ttlMs });
    const leftMs = seen.expiryMs - clock.monotonicMs();
    if (leftMs <= 0) return lease;
    if (seen.isTold || !(isRenewed || leftMs < ttlMs - 2 * renewMs)) continue;
    onNote?.(`waiting for ${describeOperation(earlier)}${isRenewed ? "" : ", which does not answer"}`);
    seen.isTold = true;
  }
}

/** Takes the lease, with one write if it is free. Rejects with `COMPOSE_BUSY`. */
export async function takeLease(
  store: LeaseStore,
  own: Pick<Operation, "id" | "what" | "who">,
  turn: Turn,
): Promise<TakenLease> {
  let previous: ProjectLease | undefined;
  let displaced: Operation | undefined;
  for (;;) {
    const nowMs = store.clock.wallMs();
    const next = leaseOf(store.namespace, { ...own, sinceMs: nowMs, renewedMs: nowMs });
    const lease = await store.write(next, previous, turn.signal);
    if (lease !== undefined) {
      if (displaced !== undefined) turn.onNote?.(`took over from ${describeOperation(displaced)}`);
      return { lease, displaced };
    }
    previous = await awaitTurn(store, turn, own.id);
    const holder = previous && operationOf(previous);
    // Its own id is there if the answer to a write was lost.
    if (holder?.id !== own.id) displaced = holder;
  }
}
