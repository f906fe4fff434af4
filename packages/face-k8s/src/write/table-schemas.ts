import { isFabricError } from "@revoada/fabric";
import { copy, equal, type Json, type KubeObject } from "../api/object.ts";
import { badRequest, StatusError } from "../api/status.ts";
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
  encodeProtobuf,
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
import type { FieldWriter, KindSchemas } from "./kind-schemas.ts";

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

function mergeShapeOf(kind: Kind): MergeShape {
  return kind.custom === undefined ? builtinMergeShape(kind.type) : customMergeShape(kind.custom.schema);
}

function managerOf(kind: Kind, { manager, subresource, time }: FieldWriter): FieldManager {
  return { name: manager, apiVersion: apiVersionOf(kind), subresource, time };
}

/** Schema operations backed by the type tables and by CustomResourceDefinitions. */
export const tableSchemas: KindSchemas = {
  shape(kind, value) {
    const about = `${kind.kind} in version ${JSON.stringify(kind.version)} cannot be handled as a ${kind.kind}: `;
    const { object, unknownFields } = orRefuse(
      () => (kind.custom === undefined ? shapeBody(kind.type, value) : shapeCustomResource(kind.custom.schema, value)),
      about,
    );
    return { object: withMetadata(object), unknown: unknownFields };
  },
  strategicMerge: (kind, current, patch) =>
    withMetadata(orRefuse(() => strategicMergePatch(kind.type, current, patch))),
  apply(kind, current, configuration, writer) {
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
  },
  track(kind, previous, next, writer) {
    const tracked = trackWrite({
      shape: mergeShapeOf(kind),
      previous,
      next,
      manager: managerOf(kind, writer),
      ignored: ignoredFields(writer.subresource, hasSubresource(kind, "status")),
    });
    return withMetadata(tracked);
  },
  sameButTimes: (one, other) => equal(withoutTimes(one), withoutTimes(other)),
  errors: (kind, next, previous) =>
    kind.custom === undefined ? [] : customResourceErrors(kind.custom.schema, next, previous),
  complete: (kind, object) =>
    kind.custom === undefined ? object : withMetadata(completeCustomValue(kind.custom.schema, object) as Json),
  normalize: (kind, object) =>
    kind.custom === undefined ? withMetadata(completeShape(kind.type, copy(object))) : copy(object),
  decodeProtobuf: (bytes) => withMetadata(orRefuse(() => decodeProtobuf(bytes))),
  encodeProtobuf,
};
