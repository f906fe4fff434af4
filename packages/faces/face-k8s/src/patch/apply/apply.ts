/** Server-side apply. */
import { readJson } from "@revoada/format";
import { stringifyJson } from "@revoada/utils";
import { isMap, type Json, equal } from "../../api/object.ts";
import { compareStates, fieldsOf } from "./compare.ts";
import { ApplyConflictError, type Conflict } from "./conflicts.ts";
import { FieldSet } from "./field-set.ts";
import { type FieldManager, identityOf, type Owners, ownershipOf, readOwners } from "./managers.ts";
import { type MergeShape, shapeFor } from "./merge-shape.ts";
import { mergeValues, removeFields } from "./merge-values.ts";
import {
  disown,
  entriesOf,
  ignoring,
  ownChanges,
  withoutManagedFields,
  withoutSystemFields,
  withOwners,
} from "./track.ts";

/** A configuration that a manager applies. */
export interface AppliedConfiguration {
  /** The merge schema of the kind. */
  readonly shape: MergeShape;
  /** The current object, if it exists. */
  readonly live: Json | undefined;
  /** The configuration as sent. The manager owns every field in it, including nulls. */
  readonly configuration: Json;
  /** The configuration with normalized values; see `shapeConfiguration`. */
  readonly values: Json;
  readonly manager: FieldManager;
  /** Takes ownership of conflicting fields. */
  readonly force: boolean;
  /** Fields that this request cannot change, such as the status. */
  readonly ignored: FieldSet;
}

/** The manager of fields that existed before the first apply. */
const beforeApply = "before-first-apply";
const kubectl = "kubectl";
/** The annotation in which a client-side apply records its manifest. */
export const lastApplied = "kubectl.kubernetes.io/last-applied-configuration";

/** Adds the parents of a set's fields, if the schema declares them. */
function withNamedParents(fields: FieldSet, shape: MergeShape): FieldSet {
  const parents = new FieldSet();
  addNamedParents(fields, shape, [], parents);
  return fields.union(parents);
}

function addNamedParents(fields: FieldSet, shape: MergeShape, path: readonly string[], result: FieldSet): void {
  const form = shapeFor(shape, {});
  for (const element of fields.parents()) {
    const below = fields.below(element) as FieldSet;
    const field = form.kind === "map" && element.startsWith("f:") ? form.named(element.slice(2)) : undefined;
    if (field !== undefined) result.add([...path, element]);
    const inner = field?.shape ?? (form.kind === "leaf" ? form : form.element);
    addNamedParents(below, inner, [...path, element], result);
  }
}

/** Removes fields that the manager no longer applies, unless another manager owns them. */
function prune(merged: Json, last: FieldSet | undefined, owners: Owners, shape: MergeShape): Json {
  if (last === undefined || last.isEmpty) return merged;
  const owned = new FieldSet();
  for (const { fields } of owners.values()) for (const path of fields.paths()) owned.add(path);
  const removed = withNamedParents(last, shape).difference(withNamedParents(owned, shape));
  return (removeFields(merged, removed, shape) as Json | undefined) ?? {};
}

function conflictsOf(owners: Owners, changed: FieldSet, own: string): readonly Conflict[] {
  return [...owners].flatMap(([identity, owner]) =>
    identity === own ? [] : [...owner.fields.intersection(changed).paths()].map((path) => ({ owner, path })),
  );
}

function annotationsOf(object: Json): Json {
  const annotations = isMap(object["metadata"]) ? object["metadata"]["annotations"] : undefined;
  return isMap(annotations) ? annotations : {};
}

/** Fields unchanged since the last client-side apply, which kubectl may take over without a conflict. */
function takenFromClient({ live, shape, manager }: AppliedConfiguration): FieldSet {
  const text = live === undefined ? undefined : annotationsOf(live)[lastApplied];
  if (live === undefined || manager.name !== kubectl || typeof text !== "string") return new FieldSet();
  let before: unknown;
  try {
    before = readJson(text);
  } catch {
    return new FieldSet();
  }
  if (!isMap(before) || before["apiVersion"] !== manager.apiVersion) return new FieldSet();
  const { added, modified, removed } = compareStates(before, live, shape);
  return fieldsOf(before, shape).difference(added).difference(modified).difference(removed);
}

function checkConflicts(conflicts: readonly Conflict[], applied: AppliedConfiguration): void {
  if (applied.force || conflicts.length === 0) return;
  const taken = takenFromClient(applied);
  const left = conflicts.filter(({ path }) => FieldSet.of(path).intersection(taken).isEmpty);
  if (left.length > 0) throw new ApplyConflictError(left);
}

/** Updates the last-applied annotation, so that client-side apply keeps working. */
function withLastApplied(object: Json, { configuration, manager }: AppliedConfiguration): Json {
  const annotations = annotationsOf(object);
  if (manager.name !== kubectl || typeof annotations[lastApplied] !== "string") return object;
  const { [lastApplied]: _, ...own } = annotationsOf(configuration);
  const meta = configuration["metadata"] as Json;
  const applied = {
    ...configuration,
    metadata: { ...meta, ...(Object.keys(own).length > 0 ? { annotations: own } : {}) },
  };
  return {
    ...object,
    metadata: {
      ...(object["metadata"] as Json),
      annotations: { ...annotations, [lastApplied]: `${stringifyJson(applied)}\n` },
    },
  };
}

function ownersBefore(applied: AppliedConfiguration, before: Json): Owners {
  const owners = readOwners(entriesOf(applied.live)) ?? new Map();
  if (owners.size > 0 || applied.live === undefined) return owners;
  const comparison = ignoring(compareStates({}, before, applied.shape), applied.ignored);
  ownChanges(owners, comparison, { ...applied.manager, name: beforeApply });
  return owners;
}

/**
 * Merges a configuration into a copy of an object and updates `metadata.managedFields`. Throws {@link
 * ApplyConflictError} if it would change other managers' fields without `force`.
 */
export function applyConfiguration(applied: AppliedConfiguration): Json {
  const { shape, live, configuration, values, manager, ignored } = applied;
  const before = live === undefined ? {} : withoutManagedFields(live);
  const owners = ownersBefore(applied, before);
  const merged = mergeValues(before, values, shape) as Json;
  const mentioned = fieldsOf(configuration, shape).differenceBelow(ignored);
  const owner = ownershipOf(manager, "Apply", mentioned);
  const identity = identityOf(owner);
  const last = owners.get(identity);
  owners.set(identity, owner);
  const next = prune(merged, last?.fields, owners, shape);
  const comparison = ignoring(compareStates(before, next, shape), ignored);
  checkConflicts(conflictsOf(owners, comparison.added.union(comparison.modified), identity), applied);
  disown(owners, comparison, identity);
  const fields = withoutSystemFields(mentioned);
  // A no-op keeps the manager's timestamp.
  const time = equal(before, next) ? last?.time : manager.time;
  if (fields.isEmpty) owners.delete(identity);
  else owners.set(identity, { ...owner, fields, time });
  return withOwners(withLastApplied(next, applied), owners);
}
