/** A project's lease for the operations that a node carries out. They write to the catalog, past the Kubernetes API. */
import type { Clock, ObjectCatalog, Random, ResourceRef, Revision } from "@revoada/fabric";
import { sleepOrThrow } from "@revoada/utils";
import { volumeHoldKind } from "../contract/volume-hold.ts";
import { objectOf, valueOf } from "../helpers/objects.ts";
import { timestamp } from "../helpers/time.ts";
import { uuidOf } from "../helpers/uuid.ts";
import { HeldLease } from "./held-lease.ts";
import { type Operation, type ProjectLease, projectLeaseRef } from "./project-lease.ts";
import { type LeaseStore, takeLease, type Turn } from "./take-lease.ts";

const pollMs = 100;
/** The holds of a displaced operation end as it learns of that, or 10 s after its node has died. */
const holdsEndMs = 15_000;

/** What the lease needs of a node that may write the whole catalog. */
export interface LeaseHost {
  readonly objects: ObjectCatalog;
  readonly clock: Clock;
  readonly random: Random;
}

/** An object and the revision that a commit expects of it. */
export interface RevisionCondition {
  readonly ref: ResourceRef;
  readonly revision: Revision;
}

/** The lease of an operation on a node. The disposal releases it. */
export interface HeldProject extends AsyncDisposable {
  /** Aborts with `COMPOSE_TAKEN_OVER`. */
  readonly signal: AbortSignal;
  /** Returns what a commit must expect. A renewal also fails that commit. Rejects once the operation is displaced or given up. */
  readonly fence: () => Promise<RevisionCondition>;
}

const revisionOf = (lease: ProjectLease | undefined): Revision =>
  Number(lease?.metadata.resourceVersion ?? 0) as Revision;

function withRevision(lease: ProjectLease, revision: Revision): ProjectLease {
  return { ...lease, metadata: { ...lease.metadata, resourceVersion: String(revision) } };
}

/** Opens the lease of a project. A `resourceVersion` of this store is a revision of the catalog. */
export function catalogLeases({ objects, clock, random }: LeaseHost, namespace: string): LeaseStore {
  const ref = projectLeaseRef(namespace);
  return {
    namespace,
    clock,
    nowMs: async () => clock.wallMs(),
    async read(signal) {
      const stored = await objects.get(ref, { signal });
      return stored && withRevision(objectOf<ProjectLease>(stored), stored.revision);
    },
    async write(next, previous, signal) {
      const { uid = uuidOf(random.bytes(16)), creationTimestamp = timestamp(clock.wallMs()) } =
        previous?.metadata ?? {};
      const lease = { ...next, metadata: { ...next.metadata, uid, creationTimestamp } };
      const { succeeded, revision } = await objects.write(
        { expect: [{ ref, revision: revisionOf(previous) }], writes: [{ type: "put", ref, value: valueOf(lease) }] },
        { signal },
      );
      return succeeded ? withRevision(lease, revision) : undefined;
    },
    async remove(previous, signal) {
      const expect = [{ ref, revision: revisionOf(previous) }];
      return (await objects.write({ expect, writes: [{ type: "delete", ref }] }, { signal })).succeeded;
    },
  };
}

/** Returns a catalog whose writes also expect what `fence` returns. They reject as that does. */
export function fencedObjects(objects: ObjectCatalog, fence: () => Promise<RevisionCondition>): ObjectCatalog {
  return {
    revision: () => objects.revision(),
    get: (...call) => objects.get(...call),
    list: (...call) => objects.list(...call),
    watch: (...call) => objects.watch(...call),
    async write(transaction, options) {
      for (let condition = await fence(); ;) {
        const expect = [...(transaction.expect ?? []), condition];
        const result = await objects.write({ ...transaction, expect }, options);
        if (result.succeeded) return result;
        const { revision } = condition;
        condition = await fence();
        if (condition.revision === revision) return result;
      }
    },
  };
}

/** Tells whether a namespace has a Compose project, or a command that is creating one. */
export async function isProject({ objects }: Pick<LeaseHost, "objects">, namespace: string): Promise<boolean> {
  const lease = projectLeaseRef(namespace);
  // The project's record has the same name.
  const refs = [lease, { kind: "ConfigMap", namespace, name: lease.name }];
  return (await Promise.all(refs.map((ref) => objects.get(ref)))).some((stored) => stored !== undefined);
}

async function awaitEndOfHolds({ objects, clock }: LeaseHost, namespace: string, signal: AbortSignal): Promise<void> {
  const deadlineMs = clock.monotonicMs() + holdsEndMs;
  while (clock.monotonicMs() < deadlineMs) {
    const { items } = await objects.list({ ...volumeHoldKind, namespace }, { signal });
    if (items.every(({ lease }) => lease === undefined)) return;
    await sleepOrThrow(pollMs, { clock, signal });
  }
}

/** Takes a project's lease, and keeps it until the disposal. `turn.signal` aborts when the user gives up. Rejects with `COMPOSE_BUSY`. */
export async function holdProject(
  host: LeaseHost,
  namespace: string,
  own: Pick<Operation, "what" | "who">,
  turn: Turn,
): Promise<HeldProject> {
  const store = catalogLeases(host, namespace);
  const { lease, displaced } = await takeLease(store, { ...own, id: uuidOf(host.random.bytes(16)) }, turn);
  const held = new HeldLease(store, lease);
  try {
    if (displaced !== undefined) await awaitEndOfHolds(host, namespace, turn.signal);
  } catch (error) {
    await held.release();
    throw error;
  }
  return {
    signal: held.signal,
    async fence() {
      const present = await held.confirm(turn.signal);
      turn.signal.throwIfAborted();
      return { ref: projectLeaseRef(namespace), revision: revisionOf(present) };
    },
    async [Symbol.asyncDispose]() {
      await held.release();
    },
  };
}
