import {
  type AppliedResource,
  type Catalog,
  type Clock,
  type CatalogEntry,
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

/** The lease that the resources are attached to, and the fence that has to hold. */
interface WriteConditions {
  readonly lease?: LeaseId;
  readonly fence?: Fence;
}

/** Applies all documents of a body in one transaction. */
export async function applyBody(
  parts: { readonly catalog: Catalog; readonly clock: Clock; readonly reader: BodyReader },
  input: Parameters<Face["apply"]>[0],
  signal: AbortSignal | undefined,
): Promise<readonly AppliedResource[]> {
  const ifRevision = input.ifRevision === undefined ? undefined : parseRevision(input.ifRevision, "ifRevision");
  const conditions: WriteConditions = {
    ...(input.lease === undefined ? {} : { lease: parseLeaseId(input.lease) }),
    ...(input.fence === undefined ? {} : { fence: parseFence(input.fence) }),
  };
  // The catalog refuses these when it writes. An apply that changes nothing has to be refused too.
  if ((conditions.lease ?? conditions.fence) !== undefined && !parts.catalog.leases.supported)
    throw new LeasesUnsupportedError();
  const wanted = await parts.reader.read(input);
  signal?.throwIfAborted();
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    // The first read costs no round trip. If this replica is behind, the conditions of the transaction fail and the next read is linearizable.
    const fresh = attempt > 0;
    const current = await readCurrent(parts, wanted, fresh, signal);
    const conflict = wanted.find((_, index) => ifRevision !== undefined && revisionOf(current[index]) !== ifRevision);
    if (conflict !== undefined) {
      if (!fresh) continue;
      const found = revisionOf(current[wanted.indexOf(conflict)]);
      throw new FaceConflictError(
        conflict.ref,
        `expected revision ${ifRevision}, it is at ${found === 0 ? "none" : found}`,
      );
    }
    const changed = wanted.filter(({ value }, index) => !isUnchanged(current[index], value, conditions.lease));
    // Only a linearizable read proves that nothing changes, and only the log that a fence holds.
    if (changed.length === 0 && !fresh) continue;
    const revision =
      changed.length === 0 && conditions.fence === undefined
        ? (0 as Revision)
        : await write(parts.catalog, { wanted, current, changed, conditions }, signal);
    if (revision === undefined) continue;
    return wanted.map((one, index) => outcomeOf(one, current[index], changed.includes(one), revision));
  }
  const [first] = wanted as [EncodedResource];
  throw new FaceConflictError(first.ref, `the resource was modified concurrently; ${maxAttempts} attempts failed`, {
    retryable: true,
  });
}

/** Reads the current entries, yielding to the event loop between batches. */
async function readCurrent(
  { catalog, clock }: { readonly catalog: Catalog; readonly clock: Clock },
  wanted: readonly EncodedResource[],
  fresh: boolean,
  signal: AbortSignal | undefined,
): Promise<readonly (CatalogEntry | undefined)[]> {
  const consistency = fresh ? "linearizable" : "stale";
  const options: ReadOptions = signal === undefined ? { consistency } : { consistency, signal };
  if (wanted.length === 1) return [await catalog.get((wanted[0] as EncodedResource).key, options)];
  const found: (CatalogEntry | undefined)[] = [];
  for (let start = 0; start < wanted.length; start += readBatch) {
    if (start > 0) await new Promise<void>((resolve) => clock.nextTurn(resolve));
    const batch = wanted.slice(start, start + readBatch);
    found.push(...(await Promise.all(batch.map(({ key }) => catalog.get(key, options)))));
  }
  return found;
}

/** Writes the changed resources if all still have the revisions that were read; else returns undefined. */
async function write(
  catalog: Catalog,
  work: {
    readonly wanted: readonly EncodedResource[];
    readonly current: readonly (CatalogEntry | undefined)[];
    readonly changed: readonly EncodedResource[];
    readonly conditions: WriteConditions;
  },
  signal: AbortSignal | undefined,
): Promise<Revision | undefined> {
  const { wanted, current, changed, conditions } = work;
  const { lease, fence } = conditions;
  const compare = wanted.map(({ key }, index): Compare => ({
    key,
    target: "modRevision",
    is: "=",
    value: revisionOf(current[index]),
  }));
  const attached = lease === undefined ? {} : { lease };
  const then = changed.map(({ key, value }) => ({ type: "put", key, value, ...attached }) as const);
  // oxlint-disable-next-line unicorn/no-thenable -- the seam's word, as etcd's
  const { succeeded, revision } = await catalog.txn(
    { compare, then, else: [], ...(fence === undefined ? {} : { fence }) },
    signal === undefined ? {} : { signal },
  );
  return succeeded ? revision : undefined;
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
