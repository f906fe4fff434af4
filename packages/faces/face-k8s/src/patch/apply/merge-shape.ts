/** Merge schemas for server-side apply. */
import { apiTypes } from "../../schema/api-types.ts";
import { isMap, type Json } from "../../api/object.ts";
import type { FieldSchema, TypeReference } from "../../schema/type-table.ts";

/** The merge schema of a value. */
export type MergeShape =
  /** Owned and replaced as a whole. */
  | { readonly kind: "leaf" }
  /** A granular map: each field has its own owners. */
  | {
      readonly kind: "map";
      /** The declared fields; others have the shape of `element`. */
      readonly named: (name: string) => NamedField | undefined;
      readonly element: MergeShape;
    }
  /** An associative list, or a set if there are no keys. */
  | {
      readonly kind: "list";
      readonly keys: readonly string[];
      /** Defaults for omitted keys. */
      readonly keyDefaults: Readonly<Json>;
      readonly element: MergeShape;
    }
  /** Deduced: maps are granular and lists are atomic. */
  | { readonly kind: "free" };

/** A declared field. */
export interface NamedField {
  readonly shape: MergeShape;
  /** True if the field is serialized even when empty; the empty value has no owner. */
  readonly isAlwaysSerialized: boolean;
}

/** A value that is owned as a whole. */
export const leafShape: MergeShape = { kind: "leaf" };
/** A value without a schema. */
export const freeShape: MergeShape = { kind: "free" };

const freeMap: MergeShape = { kind: "map", named: () => undefined, element: freeShape };
const leafField: NamedField = { shape: leafShape, isAlwaysSerialized: false };

/** Deduces the shape of a value that has no schema. */
export function shapeFor(shape: MergeShape, value: unknown): Exclude<MergeShape, { kind: "free" }> {
  if (shape.kind !== "free") return shape;
  return isMap(value) ? (freeMap as Exclude<MergeShape, { kind: "free" }>) : { kind: "leaf" };
}

function listShape(field: Pick<FieldSchema, "listType" | "listMapKeys">, element: TypeReference): MergeShape {
  if (field.listType === "set") return { kind: "list", keys: [], keyDefaults: {}, element: leafShape };
  if (field.listType !== "map" || element.kind !== "struct") return leafShape;
  const { fields } = apiTypes.struct(element.name);
  const defaults = field.listMapKeys.flatMap((key) => {
    const value = fields.get(key)?.defaultValue;
    return value === undefined ? [] : [[key, value] as const];
  });
  return {
    kind: "list",
    keys: field.listMapKeys.toSorted(),
    keyDefaults: Object.fromEntries(defaults),
    element: typeShape(element),
  };
}

function fieldShape(field: FieldSchema): MergeShape {
  if (field.atomic) return leafShape;
  return field.type.kind === "list" ? listShape(field, field.type.element) : typeShape(field.type);
}

const structs = new Map<string, MergeShape>();

function structShape(name: string): MergeShape {
  const known = structs.get(name);
  if (known !== undefined) return known;
  const schema = apiTypes.struct(name);
  const named = new Map<string, NamedField>();
  const shape: MergeShape = schema.atomic
    ? leafShape
    : {
        kind: "map",
        named: (key) => {
          const found = named.get(key);
          if (found !== undefined) return found;
          const field = schema.fields.get(key);
          if (field === undefined)
            return schema.object && (key === "apiVersion" || key === "kind") ? leafField : undefined;
          const made = { shape: fieldShape(field), isAlwaysSerialized: field.always && !field.pointer };
          named.set(key, made);
          return made;
        },
        element: freeShape,
      };
  structs.set(name, shape);
  return shape;
}

function typeShape(type: TypeReference): MergeShape {
  if (type.kind === "struct") return structShape(type.name);
  if (type.kind === "map") return { kind: "map", named: () => undefined, element: typeShape(type.element) };
  return leafShape;
}

/** The shape of a type in the tables, such as `apps.v1.Deployment`. */
export function builtinMergeShape(type: string): MergeShape {
  return structShape(type);
}
