import { parseRevisions } from "@revoada/control/internal";
import {
  type AppliedResource,
  type Catalog,
  type CatalogEntry,
  type CatalogOperation,
  type CatalogTransaction,
  type Clock,
  type Compare,
  type Face,
  type Fence,
  InvalidValueError,
  type LeaseId,
  LeasesUnsupportedError,
  parseFence,
  parseLeaseId,
  parseRevision,
  type ProposeOptions,
  type ReadOptions,
  type Revision,
} from "@revoada/fabric";
import { resourceKey } from "@revoada/fabric/objects";
import type { BodyReader } from "./body-reader.ts";
import { FaceConflictError } from "./errors.ts";
import type { EncodedResource } from "./read-body.ts";

/** Attempts of an apply under concurrent changes. */
const maxAttempts = 8;
/**
 * Attempts that require the revision that was read. Only one writer of a resource can pass that condition at a time, so later attempts of an update only
 * require that the resource still exists. They may store a value that a concurrent apply has just stored too.
 */
const exactAttempts = 2;
const readBatch = 256;

type Entries = readonly (CatalogEntry | undefined)[];

/** What an apply does to one resource. */
interface Step {
  readonly resource: EncodedResource;
  /** The revision that was read, or 0 if the resource does not exist. */
  readonly revision: Revision;
  readonly outcome: AppliedResource["outcome"];
}

/** The validated options of an apply. */
interface Conditions {
  readonly ifRevision: Revision | undefined;
  readonly ifRevisions: readonly (Revision | null)[] | undefined;
  readonly lease: LeaseId | undefined;
  readonly fence: Fence | undefined;
}

const noConditions: Conditions = { ifRevision: undefined, ifRevisions: undefined, lease: undefined, fence: undefined };
const noOperations: readonly CatalogOperation[] = [];

export interface ApplyParts {
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly reader: BodyReader;
}

/** Applies all documents of a body in one transaction. Not async, so that the body can be collected while the write waits. */
export function applyBody(
  parts: ApplyParts,
  input: Parameters<Face["apply"]>[0],
  signal: AbortSignal | undefined,
): Promise<readonly AppliedResource[]> {
  try {
    const conditions = conditionsOf(parts.catalog, input);
    const wanted = parts.reader.read(input);
    if (wanted instanceof Promise) return wanted.then((read) => applyResources(parts, read, conditions, signal, 0));
    return wanted.length === 1 && conditions === noConditions
      ? applyOne(parts, wanted[0] as EncodedResource, signal)
      : applyResources(parts, wanted, conditions, signal, 0);
  } catch (error) {
    return Promise.reject(error);
  }
}

/**
 * The first attempt of {@link applyResources} for the most common apply. It is not async and does not keep the key, because each scavenge copies the
 * state of every waiting write.
 */
function applyOne(
  parts: ApplyParts,
  resource: EncodedResource,
  signal: AbortSignal | undefined,
): Promise<readonly AppliedResource[]> {
  const { ref, key, value } = resource;
  signal?.throwIfAborted();
  const read = parts.catalog.revisionIfDifferent?.(key, value);
  if (read === undefined) return applyResources(parts, [resource], noConditions, signal, 0);
  return parts.catalog
    .txn({ compare: [isAt(key, read)], then: [{ type: "put", key, value }], else: noOperations }, writeOptions(signal))
    .then(({ succeeded, revision }) =>
      succeeded
        ? [{ ref, revision, outcome: read === 0 ? "created" : "updated" }]
        : applyResources(parts, [{ ref, key: resourceKey(ref), value }], noConditions, signal, 1),
    );
}

async function applyResources(
  parts: ApplyParts,
  wanted: readonly EncodedResource[],
  conditions: Conditions,
  signal: AbortSignal | undefined,
  firstAttempt: number,
): Promise<readonly AppliedResource[]> {
  const { catalog } = parts;
  const first = wanted[0] as EncodedResource;
  const { ifRevision, ifRevisions } = conditions;
  if (ifRevisions !== undefined && ifRevisions.length !== wanted.length)
    throw new InvalidValueError("ifRevisions", ifRevisions, `one for each of the ${wanted.length} documents`);
  signal?.throwIfAborted();
  for (let attempt = firstAttempt; attempt < maxAttempts; attempt++) {
    // The first read costs no round trip. If this replica is behind, the conditions of the transaction fail and the next read is linearizable.
    const isStale = attempt === 0;
    const consistency = isStale ? "stale" : "linearizable";
    const read: ReadOptions = signal === undefined ? { consistency } : { consistency, signal };
    const current = await readAll(parts, wanted, read);
    const plan = wanted.map((resource, index) => stepOf(resource, current[index], conditions.lease));
    const conflict = findConflict(plan, conditions);
    if (conflict !== undefined && !isStale) throw conflict;
    const hasChanges = plan.some(isChanged);
    // Only a linearizable read proves a conflict or that nothing changes, and only the log that a fence holds.
    if (isStale && (conflict !== undefined || !hasChanges)) continue;
    if (!hasChanges && conditions.fence === undefined) return resultsOf(plan, 0 as Revision);
    const isExact = attempt < exactAttempts || ifRevision !== undefined;
    const { succeeded, revision } = await catalog.txn(transactionOf(plan, conditions, isExact), writeOptions(signal));
    if (succeeded) return resultsOf(plan, revision);
  }
  throw new FaceConflictError(first.ref, `the resource was modified concurrently; ${maxAttempts} attempts failed`, {
    retryable: true,
  });
}

function writeOptions(signal: AbortSignal | undefined): ProposeOptions {
  return signal === undefined ? { brief: true } : { brief: true, signal };
}

function conditionsOf(catalog: Catalog, input: Parameters<Face["apply"]>[0]): Conditions {
  const ifRevision = input.ifRevision === undefined ? undefined : parseRevision(input.ifRevision, "ifRevision");
  const ifRevisions = input.ifRevisions === undefined ? undefined : parseRevisions(input.ifRevisions, "ifRevisions");
  const lease = input.lease === undefined ? undefined : parseLeaseId(input.lease);
  const fence = input.fence === undefined ? undefined : parseFence(input.fence);
  // The catalog refuses these when it writes. An apply that changes nothing has to be refused too.
  if ((lease ?? fence) !== undefined && !catalog.leases.supported) throw new LeasesUnsupportedError();
  return (ifRevision ?? ifRevisions ?? lease ?? fence) === undefined
    ? noConditions
    : { ifRevision, ifRevisions, lease, fence };
}

/** Reads the current entries, yielding to the event loop between batches. */
async function readAll(
  { catalog, clock }: ApplyParts,
  wanted: readonly EncodedResource[],
  options: ReadOptions,
): Promise<Entries> {
  const found: (CatalogEntry | undefined)[] = [];
  for (let start = 0; start < wanted.length; start += readBatch) {
    if (start > 0) await new Promise<void>((resolve) => clock.nextTurn(resolve));
    const batch = wanted.slice(start, start + readBatch);
    found.push(...(await Promise.all(batch.map(({ key }) => catalog.get(key, options)))));
  }
  return found;
}

function stepOf(resource: EncodedResource, entry: CatalogEntry | undefined, lease: LeaseId | undefined): Step {
  if (entry === undefined) return { resource, revision: 0 as Revision, outcome: "created" };
  const isSame = entry.lease === lease && Buffer.compare(entry.value, resource.value) === 0;
  return { resource, revision: entry.modRevision, outcome: isSame ? "unchanged" : "updated" };
}

function isAt(key: Uint8Array, revision: Revision): Compare {
  return { key, target: "modRevision", is: "=", value: revision };
}

function exists(key: Uint8Array): Compare {
  return { key, target: "modRevision", is: ">", value: 0 };
}

function isChanged(step: Step): boolean {
  return step.outcome !== "unchanged";
}

function findConflict(plan: readonly Step[], { ifRevision, ifRevisions }: Conditions): FaceConflictError | undefined {
  for (const [index, { resource, revision, outcome }] of plan.entries()) {
    const expected = ifRevision ?? ifRevisions?.[index] ?? revision;
    const found = outcome === "created" ? "none" : revision;
    if (revision !== expected)
      return new FaceConflictError(resource.ref, `expected revision ${expected}, it is at ${found}`);
  }
  return undefined;
}

/** Puts the changed resources if all still have the revisions that were read. Without `isExact`, updated ones for which the caller names no revision only have to exist. */
function transactionOf(plan: readonly Step[], conditions: Conditions, isExact: boolean): CatalogTransaction {
  const { ifRevisions, lease, fence } = conditions;
  const compare = plan.map(({ resource: { key }, revision, outcome }, index) => {
    const isNamed = (ifRevisions?.[index] ?? null) !== null;
    return isExact || isNamed || outcome !== "updated" ? isAt(key, revision) : exists(key);
  });
  const then = plan
    .filter(isChanged)
    .map(({ resource: { key, value } }): CatalogOperation =>
      lease === undefined ? { type: "put", key, value } : { type: "put", key, value, lease },
    );
  const transaction = { compare, then, else: [] };
  return fence === undefined ? transaction : { ...transaction, fence };
}

function resultsOf(plan: readonly Step[], written: Revision): readonly AppliedResource[] {
  return plan.map((step) => ({
    ref: step.resource.ref,
    revision: isChanged(step) ? written : step.revision,
    outcome: step.outcome,
  }));
}
