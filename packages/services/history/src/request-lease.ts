/** Ties a request to the lease of its project, so that one that was displaced or given up can no longer commit. */
import { FabricError, type Revision } from "@revoada/fabric";
import { ignore, sleep, sleepOrThrow, unlessCode } from "@revoada/utils";
import {
  catalogLeases,
  type RevisionCondition,
  describeOperation,
  HeldLease,
  type HistoryRequest,
  type LeaseStore,
  leaseTimings,
  operationAnnotation,
  operationOf,
  type ProjectLease,
  projectLeaseRef,
  refOf,
  runningOperation,
  takeLease,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { Job } from "./project.ts";

const pollMs = 250;
/** A command that has been silent for longer may have been killed, so nothing is written for it until it renews its lease. */
const freshMs = 2 * leaseTimings.renewMs;

const commandOf = ({ metadata }: HistoryRequest): string | undefined => metadata.annotations?.[operationAnnotation];

/** True for a rollback that was asked for without a lease, as with kubectl. The leader then holds one for it. */
function isUnattended(request: HistoryRequest): boolean {
  return commandOf(request) === undefined && request.spec?.action === "rollback" && request.spec.dryRun !== true;
}

/** The id of the operation that a request belongs to, if it needs one. */
export function operationIdOf(request: HistoryRequest): string | undefined {
  return isUnattended(request) ? request.metadata.uid : commandOf(request);
}

/**
 * Takes the lease for an unattended rollback. Resolves with the reason if another operation has it: nobody was asked about ending that.
 * It is called only before the rollback begins, so a displaced one does not return.
 */
export async function takeLeaseFor(
  { host, namespace }: Job,
  request: HistoryRequest,
): Promise<FabricError | undefined> {
  if (!isUnattended(request)) return undefined;
  const { name, uid = "" } = request.metadata;
  const own = { id: uid, what: `the HistoryRequest ${name}`, who: request.spec.user?.name ?? "an operator" };
  const { signal } = host;
  const leases = catalogLeases(host, namespace);
  if ((await takeLease(leases, own, { signal }).catch(unlessCode("COMPOSE_BUSY"))) !== undefined) return undefined;
  const running = await runningOperation(leases, signal);
  const other = running === undefined ? "another command" : describeOperation(running);
  return new FabricError(
    "COMPOSE_BUSY",
    `${other} is working on the project. To end it, run: revoada compose rollback`,
  );
}

/** Watches the lease under which one request runs. The disposal releases one that the leader holds, unless the next leader needs it. */
export class RequestLease implements AsyncDisposable {
  /** Aborts with `HISTORY_EXPIRED`, or as the leader's does. */
  readonly signal: AbortSignal;
  readonly #job: Job;
  readonly #request: HistoryRequest;
  readonly #store: LeaseStore;
  readonly #ended = new AbortController();
  #held: HeldLease | undefined;
  #version = 0;
  /** When this leader has first seen that version. */
  #seenMs: number;
  #isRenewalSeen = false;

  constructor(job: Job, request: HistoryRequest) {
    this.signal = AbortSignal.any([job.host.signal, this.#ended.signal]);
    this.#job = job;
    this.#request = request;
    this.#store = catalogLeases(job.host, job.namespace);
    this.#seenMs = job.host.clock.monotonicMs();
    if (operationIdOf(request) !== undefined) void this.#watch();
  }

  /** Returns what a commit must expect. A renewal also fails that commit. Rejects with `HISTORY_EXPIRED`. */
  readonly fence = async (): Promise<RevisionCondition> => {
    const { host, namespace } = this.#job;
    const { clock } = host;
    for (; ; await sleepOrThrow(pollMs, { clock, signal: this.signal })) {
      const lease = await this.#read();
      const isFresh =
        Math.abs(clock.wallMs() - operationOf(lease).renewedMs) <= freshMs ||
        (this.#isRenewalSeen && clock.monotonicMs() - this.#seenMs <= freshMs);
      if (isFresh)
        return { ref: projectLeaseRef(namespace), revision: Number(lease.metadata.resourceVersion) as Revision };
    }
  };

  /** Rejects with `HISTORY_EXPIRED` if the request has an operation, and that has ended. */
  async confirm(): Promise<void> {
    if (operationIdOf(this.#request) !== undefined) await this.#read();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    if (this.#job.host.signal.aborted) this.#held?.stop();
    else await this.#held?.release();
  }

  async #watch(): Promise<void> {
    const { signal } = this;
    for (; !signal.aborted; await sleep(pollMs, { clock: this.#job.host.clock, signal }))
      await this.#read().catch(ignore("an end aborts the signal, and no commit goes without the lease"));
    if (this.#job.host.signal.aborted) this.#held?.stop();
  }

  async #read(): Promise<ProjectLease> {
    const { clock, objects } = this.#job.host;
    const { signal } = this;
    const request = this.#request;
    signal.throwIfAborted();
    const lease = (await this.#store.read(signal)) ?? this.#end("its command has given it up");
    const holder = operationOf(lease);
    if (holder.id !== operationIdOf(request)) this.#end(`${describeOperation(holder)} has taken over`);
    const stored = await objects.get(refOf(request), { signal });
    signal.throwIfAborted();
    if (isUnattended(request)) this.#held ??= new HeldLease(this.#store, lease);
    if (stored === undefined || objectOf(stored).metadata.uid !== request.metadata.uid) this.#end("it was deleted");
    const version = Number(lease.metadata.resourceVersion);
    // Reads can overtake each other.
    if (version > this.#version) {
      this.#isRenewalSeen = this.#version > 0;
      this.#version = version;
      this.#seenMs = clock.monotonicMs();
    }
    if (clock.monotonicMs() - this.#seenMs > leaseTimings.ttlMs) this.#end("its command no longer answers");
    return lease;
  }

  #end(cause: string): never {
    this.#ended.abort(new FabricError("HISTORY_EXPIRED", `${cause}, so nothing was changed`));
    throw this.signal.reason;
  }
}
