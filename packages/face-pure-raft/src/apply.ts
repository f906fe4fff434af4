import {
  type AppliedResource,
  type Catalog,
  type Clock,
  type CatalogEntry,
  type CatalogOperation,
  type CatalogTransaction,
  type Compare,
  type Face,
  type Fence,
  type LeaseId,
  LeasesUnsupportedError,
  parseFence,
  parseLeaseId,
  parseRevision,
  type ReadOptions,
  type Revision,
} from "@revoada/fabric";
import type { BodyReader } from "./body-reader.ts";
import { FaceConflictError } from "./errors.ts";
import type { EncodedResource } from "./read-body.ts";

/** Attempts of an apply under concurrent changes. */
const maxAttempts = 8;
const readBatch = 256;

type Entries = readonly (CatalogEntry | undefined)[];

/** The validated options of an apply. */
interface Conditions {
  readonly ifRevision: Revision | undefined;
  readonly lease: LeaseId | undefined;
  readonly fence: Fence | undefined;
}

/** Applies all documents of a body in one transaction. */
export async function applyBody(
  parts: { readonly catalog: Catalog; readonly clock: Clock; readonly reader: BodyReader },
  input: Parameters<Face["apply"]>[0],
  signal: AbortSignal | undefined,
): Promise<readonly AppliedResource[]> {
  const { catalog } = parts;
  const conditions = conditionsOf(catalog, input);
  const reading = parts.reader.read(input);
  const wanted = reading instanceof Promise ? await reading : reading;
  const first = wanted[0] as EncodedResource;
  const options = signal === undefined ? { brief: true } : { brief: true, signal };
  signal?.throwIfAborted();
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    // The first read costs no round trip. If this replica is behind, the conditions of the transaction fail and the next read is linearizable.
    const isStale = attempt === 0;
    const consistency = isStale ? "stale" : "linearizable";
    const read: ReadOptions = signal === undefined ? { consistency } : { consistency, signal };
    const current = wanted.length === 1 ? [await catalog.get(first.key, read)] : await readAll(parts, wanted, read);
    const conflict = findConflict(wanted, current, conditions.ifRevision);
    if (conflict !== undefined && !isStale) throw conflict;
    const changed = wanted.map(({ value }, index) => !isUnchanged(current[index], value, conditions.lease));
    const hasChanges = changed.includes(true);
    // Only a linearizable read proves a conflict or that nothing changes, and only the log that a fence holds.
    if (isStale && (conflict !== undefined || !hasChanges)) continue;
    const { succeeded, revision } =
      hasChanges || conditions.fence !== undefined
        ? await catalog.txn(transactionOf(wanted, current, changed, conditions), options)
        : { succeeded: true, revision: 0 as Revision };
    if (succeeded) return wanted.map((one, index) => outcomeOf(one, current[index], changed[index] === true, revision));
  }
  throw new FaceConflictError(first.ref, `the resource was modified concurrently; ${maxAttempts} attempts failed`, {
    retryable: true,
  });
}

function conditionsOf(catalog: Catalog, input: Parameters<Face["apply"]>[0]): Conditions {
  const ifRevision = input.ifRevision === undefined ? undefined : parseRevision(input.ifRevision, "ifRevision");
  const lease = input.lease === undefined ? undefined : parseLeaseId(input.lease);
  const fence = input.fence === undefined ? undefined : parseFence(input.fence);
  // The catalog refuses these when it writes. An apply that changes nothing has to be refused too.
  if ((lease ?? fence) !== undefined && !catalog.leases.supported) throw new LeasesUnsupportedError();
  return { ifRevision, lease, fence };
}

/** Reads the current entries, yielding to the event loop between batches. */
async function readAll(
  { catalog, clock }: { readonly catalog: Catalog; readonly clock: Clock },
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

function findConflict(
  wanted: readonly EncodedResource[],
  current: Entries,
  ifRevision: Revision | undefined,
): FaceConflictError | undefined {
  const index = ifRevision === undefined ? -1 : current.findIndex((entry) => revisionOf(entry) !== ifRevision);
  if (index < 0) return undefined;
  const found = current[index]?.modRevision ?? "none";
  return new FaceConflictError(
    (wanted[index] as EncodedResource).ref,
    `expected revision ${ifRevision}, it is at ${found}`,
  );
}

/** Puts the changed resources if all still have the revisions that were read. */
function transactionOf(
  wanted: readonly EncodedResource[],
  current: Entries,
  changed: readonly boolean[],
  { lease, fence }: Conditions,
): CatalogTransaction {
  const compare = wanted.map(({ key }, index): Compare => ({
    key,
    target: "modRevision",
    is: "=",
    value: revisionOf(current[index]),
  }));
  const then = wanted
    .filter((_, index) => changed[index])
    .map(({ key, value }): CatalogOperation =>
      lease === undefined ? { type: "put", key, value } : { type: "put", key, value, lease },
    );
  // oxlint-disable-next-line unicorn/no-thenable -- etcd's name for the success branch
  const transaction = { compare, then, else: [] };
  return fence === undefined ? transaction : { ...transaction, fence };
}

function outcomeOf(
  one: EncodedResource,
  before: CatalogEntry | undefined,
  changed: boolean,
  revision: Revision,
): AppliedResource {
  if (before === undefined) return { ref: one.ref, revision, outcome: "created" };
  if (changed) return { ref: one.ref, revision, outcome: "updated" };
  return { ref: one.ref, revision: before.modRevision, outcome: "unchanged" };
}

function revisionOf(entry: CatalogEntry | undefined): number {
  return entry?.modRevision ?? 0;
}

function isUnchanged(entry: CatalogEntry | undefined, value: Uint8Array, lease: LeaseId | undefined): boolean {
  return entry !== undefined && entry.lease === lease && Buffer.compare(entry.value, value) === 0;
}
