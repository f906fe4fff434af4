/** Tracks field ownership in `metadata.managedFields`. */
import { isMap, type Json } from "../../api/object.ts";
import { PatchInvalidError } from "../errors.ts";
import { type Comparison, compareStates } from "./compare.ts";
import { FieldSet } from "./field-set.ts";
import {
  type FieldManager,
  identityOf,
  limitUpdaters,
  type Owners,
  ownershipOf,
  readOwners,
  writeOwners,
} from "./managers.ts";
import type { MergeShape } from "./merge-shape.ts";

const metadata = "f:metadata";

/** Server-set fields, which have no owner. */
const systemFields = FieldSet.of(
  ["f:apiVersion"],
  ["f:kind"],
  [metadata],
  ...[
    "name",
    "namespace",
    "creationTimestamp",
    "selfLink",
    "uid",
    "clusterName",
    "generation",
    "managedFields",
    "resourceVersion",
  ].map((name) => [metadata, `f:${name}`]),
);

export function withoutSystemFields(fields: FieldSet): FieldSet {
  return fields.difference(systemFields);
}

/** The object without its `metadata.managedFields`. */
export function withoutManagedFields(object: Json): Json {
  const { metadata: meta } = object;
  if (!isMap(meta) || !("managedFields" in meta)) return object;
  const { managedFields: _, ...rest } = meta;
  return { ...object, metadata: rest };
}

/** The object with these owners in its metadata. */
export function withOwners(object: Json, owners: Owners): Json {
  const bare = withoutManagedFields(object);
  if (owners.size === 0) return bare;
  return { ...bare, metadata: { ...(bare["metadata"] as Json | undefined), managedFields: writeOwners(owners) } };
}

/** `metadata.managedFields` of an object. */
export function entriesOf(object: Json | undefined): unknown {
  return isMap(object?.["metadata"]) ? object["metadata"]["managedFields"] : undefined;
}

/** A comparison without the fields that a request cannot change. */
export function ignoring(comparison: Comparison, ignored: FieldSet): Comparison {
  return {
    added: comparison.added.differenceBelow(ignored),
    modified: comparison.modified.differenceBelow(ignored),
    removed: comparison.removed.differenceBelow(ignored),
  };
}

/** Removes the changed fields from all other managers. */
export function disown(owners: Owners, { added, modified, removed }: Comparison, except?: string): void {
  const changed = added.union(modified).union(removed);
  for (const [identity, owner] of [...owners]) {
    if (identity === except) continue;
    const fields = owner.fields.difference(changed);
    if (fields.isEmpty) owners.delete(identity);
    else owners.set(identity, { ...owner, fields });
  }
}

/** Assigns the changed fields to the manager of a create, update or patch. */
export function ownChanges(owners: Owners, comparison: Comparison, manager: FieldManager): void {
  disown(owners, comparison);
  const fields = withoutSystemFields(comparison.added.union(comparison.modified));
  if (fields.isEmpty) return;
  const owner = ownershipOf(manager, "Update", fields);
  const identity = identityOf(owner);
  const previous = owners.get(identity)?.fields;
  owners.set(identity, previous === undefined ? owner : { ...owner, fields: previous.union(fields) });
  limitUpdaters(owners);
}

/** An empty list or a single empty entry resets `managedFields`. */
function isReset(entries: unknown): boolean {
  if (!Array.isArray(entries)) return false;
  const [first] = entries as unknown[];
  return entries.length === 0 || (entries.length === 1 && isMap(first) && Object.keys(first).length === 0);
}

function ownersBefore(previous: Json | undefined, next: Json, subresource: string): Owners {
  const given = entriesOf(next);
  if (subresource === "" && isReset(given)) return new Map();
  const own = subresource === "" ? readOwners(given) : undefined;
  return own === undefined || own.size === 0 ? (readOwners(entriesOf(previous)) ?? new Map()) : own;
}

/** A write by create, update or patch. */
export interface TrackedWrite {
  readonly shape: MergeShape;
  /** The object before; undefined for a new one. */
  readonly previous: Json | undefined;
  /** The object to be stored, with the `managedFields` that the client sent. */
  readonly next: Json;
  readonly manager: FieldManager;
  /** Fields that this request cannot change, such as the status. */
  readonly ignored: FieldSet;
}

/** Returns a copy of the next object with updated `metadata.managedFields`. */
export function trackWrite({ shape, previous, next, manager, ignored }: TrackedWrite): Json {
  const owners = ownersBefore(previous, next, manager.subresource);
  // After a reset, tracking resumes with the next apply.
  if (owners.size === 0 && previous !== undefined) return withoutManagedFields(next);
  const before = previous === undefined ? {} : withoutManagedFields(previous);
  try {
    ownChanges(owners, ignoring(compareStates(before, withoutManagedFields(next), shape), ignored), manager);
  } catch (error) {
    // A list item without its keys cannot be tracked. Validation decides whether the object is stored.
    if (!(error instanceof PatchInvalidError)) throw error;
  }
  return withOwners(next, owners);
}
