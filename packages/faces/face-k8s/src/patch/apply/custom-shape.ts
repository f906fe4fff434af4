import { type CustomSchema, resourceFields, schemaOfField } from "../../schema/custom/custom-schema.ts";
import type { Json } from "../../api/object.ts";
import { builtinMergeShape, freeShape, leafShape, type MergeShape, type NamedField } from "./merge-shape.ts";

const shapes = new WeakMap<CustomSchema, MergeShape>();

function listShape(schema: CustomSchema): MergeShape {
  const { items = {} } = schema;
  const type = schema["x-kubernetes-list-type"];
  if (type === "set") return { kind: "list", keys: [], keyDefaults: {}, element: leafShape };
  if (type !== "map") return leafShape;
  const keys = schema["x-kubernetes-list-map-keys"] ?? [];
  const keyDefaults: Json = {};
  for (const key of keys) {
    const value = items.properties?.[key]?.default;
    if (value !== undefined) keyDefaults[key] = value;
  }
  return { kind: "list", keys: keys.toSorted(), keyDefaults, element: shapeOf(items) };
}

function mapShape(schema: CustomSchema): MergeShape {
  if (schema["x-kubernetes-map-type"] === "atomic") return leafShape;
  const { properties = {}, additionalProperties } = schema;
  const further = additionalProperties === undefined ? undefined : schemaOfField({ additionalProperties }, "");
  return {
    kind: "map",
    named: (name) =>
      Object.hasOwn(properties, name)
        ? { shape: shapeOf(properties[name] as CustomSchema), isAlwaysSerialized: false }
        : undefined,
    element: further === undefined ? freeShape : shapeOf(further),
  };
}

function shapeOf(schema: CustomSchema): MergeShape {
  const known = shapes.get(schema);
  if (known !== undefined) return known;
  const made = makeShape(schema);
  shapes.set(schema, made);
  return made;
}

function makeShape(schema: CustomSchema): MergeShape {
  if (schema["x-kubernetes-int-or-string"] === true) return leafShape;
  if (schema.type === "array") return listShape(schema);
  if (schema.type === "object") return mapShape(schema);
  return schema.type === undefined ? freeShape : leafShape;
}

/** Derives the merge schema of a custom resource. */
export function customMergeShape(schema: CustomSchema): MergeShape {
  const own = mapShape({ ...schema, type: "object" });
  const metadata: NamedField = { shape: builtinMergeShape("meta.v1.ObjectMeta"), isAlwaysSerialized: false };
  const text: NamedField = { shape: leafShape, isAlwaysSerialized: false };
  return {
    kind: "map",
    named: (name) => {
      if (resourceFields.has(name)) return name === "metadata" ? metadata : text;
      return own.kind === "map" ? own.named(name) : undefined;
    },
    element: freeShape,
  };
}
