import type { FieldError } from "../api/field-error.ts";
import type { KubeObject } from "../api/object.ts";
import { complete } from "../kinds/defaults.ts";
import type { Kind } from "../kinds/kind.ts";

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

/** Schema operations for built-in and custom kinds. None mutates its arguments. */
export interface KindSchemas {
  /** Prunes and normalizes an object. Throws a 400 on a type mismatch. */
  shape(kind: Kind, value: unknown): ShapedObject;
  strategicMerge(kind: Kind, current: KubeObject, patch: unknown): KubeObject;
  /** Applies a configuration, as server-side apply does. Throws a 409 that names each conflict. */
  apply(
    kind: Kind,
    current: KubeObject | undefined,
    configuration: KubeObject,
    writer: FieldWriter & { readonly force: boolean },
  ): KubeObject;
  /** Records the changes since `previous` in `metadata.managedFields`. */
  track(kind: Kind, previous: KubeObject | undefined, next: KubeObject, writer: FieldWriter): KubeObject;
  /** True if two states differ in nothing but the times of `metadata.managedFields`. */
  sameButTimes(one: KubeObject, other: KubeObject): boolean;
  /** Validates a custom resource against its schema. */
  errors(kind: Kind, next: KubeObject, previous: KubeObject | undefined): readonly FieldError[];
  /** Fills in the defaults of a custom resource's schema. */
  complete(kind: Kind, object: KubeObject): KubeObject;
  /** Returns a copy with the fields that Kubernetes always serializes. */
  normalize(kind: Kind, object: KubeObject): KubeObject;
  decodeProtobuf(bytes: Uint8Array): KubeObject;
  encodeProtobuf(object: Readonly<Record<string, unknown>>): Uint8Array | undefined;
}

/** Applies defaults. */
export function completed(schemas: KindSchemas, kind: Kind, object: KubeObject): KubeObject {
  if (kind.custom !== undefined) return schemas.complete(kind, object);
  return complete(kind.storageGroup, kind.kind, schemas.normalize(kind, object));
}
