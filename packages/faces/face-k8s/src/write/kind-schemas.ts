/** Schema operations for built-in and custom kinds. None mutates its arguments. */
import { isFabricError } from "@revoada/fabric";
import type { FieldError } from "../api/field-error.ts";
import { copy, equal, type Json, type KubeObject } from "../api/object.ts";
import { badRequest, StatusError } from "../api/status.ts";
import { complete } from "../kinds/defaults.ts";
import { apiVersionOf, hasSubresource, type Kind } from "../kinds/kind.ts";
import {
  ApplyConflictError,
  applyConfiguration,
  builtinMergeShape,
  completeCustomValue,
  completeShape,
  customMergeShape,
  customResourceErrors,
  decodeProtobuf,
  type FieldManager,
  ignoredFields,
  type MergeShape,
  PatchInvalidError,
  shapeBody,
  shapeConfiguration,
  shapeCustomConfiguration,
  shapeCustomResource,
  strategicMergePatch,
  trackWrite,
} from "../schema/index.ts";
import { withNormalIntegers } from "../migrations/large-integers.ts";

/** The manager, time and subresource of a write. */
export interface FieldWriter {
  readonly manager: string;
  readonly subresource: string;
  /** RFC 3339. */
  readonly time: string;
}

/** A pruned and normalized object. */
export interface ShapedObject {
  readonly object: KubeObject;
  /** The paths of pruned fields. */
  readonly unknown: readonly string[];
}

function withoutTimes({ metadata, ...rest }: KubeObject): object {
  const managedFields = ((metadata.managedFields ?? []) as Json[]).map((entry) => ({ ...entry, time: undefined }));
  return { ...rest, metadata: { ...metadata, managedFields, resourceVersion: undefined } };
}

/** Converts schema and patch errors to a Status. `about` prefixes the message. */
function orRefuse<Result>(work: () => Result, about = ""): Result {
  try {
    return work();
  } catch (error) {
    if (error instanceof ApplyConflictError)
      throw new StatusError(409, "Conflict", error.message, { causes: error.causes }, { cause: error });
    if (error instanceof PatchInvalidError && error.httpStatus !== 400)
      throw new StatusError(error.httpStatus, "", error.message, undefined, { cause: error });
    if (isFabricError(error, "K8S_BODY_INVALID", "K8S_PATCH_INVALID"))
      throw badRequest(`${about}${error.message}`, error);
    throw error;
  }
}

function withMetadata(object: Json): KubeObject {
  return { ...object, metadata: {}, ...object };
}

export function mergeShapeOf(kind: Kind): MergeShape {
  return kind.custom === undefined ? builtinMergeShape(kind.type) : customMergeShape(kind.custom.schema);
}

function managerOf(kind: Kind, { manager, subresource, time }: FieldWriter): FieldManager {
  return { name: manager, apiVersion: apiVersionOf(kind), subresource, time };
}

/** Prunes and normalizes an object. Throws a 400 on a type mismatch. */
export function shapeObject(kind: Kind, value: unknown): ShapedObject {
  const about = `${kind.kind} in version ${JSON.stringify(kind.version)} cannot be handled as a ${kind.kind}: `;
  const { object, unknownFields } = orRefuse(
    () => (kind.custom === undefined ? shapeBody(kind.type, value) : shapeCustomResource(kind.custom.schema, value)),
    about,
  );
  return { object: withMetadata(object), unknown: unknownFields };
}

export function strategicMerge(kind: Kind, current: KubeObject, patch: unknown): KubeObject {
  return withMetadata(orRefuse(() => strategicMergePatch(kind.type, current, patch)));
}

/** Applies a configuration. Throws a 409 that names each conflict. */
export function serverSideApply(
  kind: Kind,
  current: KubeObject | undefined,
  configuration: KubeObject,
  writer: FieldWriter & { readonly force: boolean },
): KubeObject {
  const applied = orRefuse(() =>
    applyConfiguration({
      shape: mergeShapeOf(kind),
      live: current,
      configuration,
      values:
        kind.custom === undefined
          ? shapeConfiguration(kind.type, configuration)
          : shapeCustomConfiguration(kind.custom.schema, configuration),
      manager: managerOf(kind, writer),
      force: writer.force,
      ignored: ignoredFields(writer.subresource, hasSubresource(kind, "status")),
    }),
  );
  return withMetadata(applied);
}

/** Records the changes since `previous` in `metadata.managedFields`. */
export function track(kind: Kind, previous: KubeObject | undefined, next: KubeObject, writer: FieldWriter): KubeObject {
  const tracked = trackWrite({
    shape: mergeShapeOf(kind),
    previous,
    next,
    manager: managerOf(kind, writer),
    ignored: ignoredFields(writer.subresource, hasSubresource(kind, "status")),
  });
  return withMetadata(tracked);
}

/** True if two states differ in nothing but the times of `metadata.managedFields`. */
export function sameButTimes(one: KubeObject, other: KubeObject): boolean {
  return equal(withoutTimes(one), withoutTimes(other));
}

/** Validates a custom resource against its schema. */
export function schemaErrors(kind: Kind, next: KubeObject, previous: KubeObject | undefined): readonly FieldError[] {
  return kind.custom === undefined ? [] : customResourceErrors(kind.custom.schema, next, previous);
}

/** Returns a copy with the fields that Kubernetes always serializes. */
export function normalized(kind: Kind, object: KubeObject): KubeObject {
  return kind.custom === undefined ? withMetadata(completeShape(kind.type, copy(object))) : copy(object);
}

/** Applies defaults. */
export function completed(kind: Kind, given: KubeObject): KubeObject {
  const object = withNormalIntegers(given, kind.custom?.schema);
  if (kind.custom !== undefined) return withMetadata(completeCustomValue(kind.custom.schema, object) as Json);
  return complete(kind.storageGroup, kind.kind, normalized(kind, object));
}

/** A value that has not passed the API, with its defaults. Throws a 400 if it has the wrong shape. */
export function withDefaults(kind: Kind, value: object): KubeObject {
  return completed(kind, copy(shapeObject(kind, { ...value, apiVersion: apiVersionOf(kind) }).object));
}

export function parseProtobuf(bytes: Uint8Array): KubeObject {
  return withMetadata(orRefuse(() => decodeProtobuf(bytes)));
}
