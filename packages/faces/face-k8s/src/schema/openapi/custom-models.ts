import type { Json } from "../../api/object.ts";
import type { Kind } from "../../kinds/kind.ts";
import type { CustomSchema } from "../custom/custom-schema.ts";
import type { Dialect, ModelCollector } from "./models.ts";

/** The name of a custom kind in OpenAPI: `com.example.v1.Widget` for `Widget` of `example.com`. */
function customModelName({ group, version, kind }: Pick<Kind, "group" | "version" | "kind">): string {
  return [...group.split(".").toReversed(), version, kind].join(".");
}

/** Keywords that OpenAPI v2 lacks. */
const onlyInVersion3: ReadonlySet<string> = new Set(["anyOf", "oneOf", "allOf", "not", "nullable", "default"]);

/** kubectl validates by this document, and would refuse a null or an unknown field wherever it finds a type or properties. */
function versionTwo(schema: CustomSchema): Json {
  const result: Json = {};
  for (const [key, value] of Object.entries(schema)) if (!onlyInVersion3.has(key)) result[key] = value;
  const { properties, items, additionalProperties, required } = schema;
  if (typeof additionalProperties === "object") result["additionalProperties"] = versionTwo(additionalProperties);
  if (required !== undefined) result["required"] = required.filter((name) => properties?.[name]?.nullable !== true);
  if (schema.nullable === true || schema["x-kubernetes-preserve-unknown-fields"] === true) {
    const { type: _, items: __, properties: ___, ...untyped } = result;
    return untyped;
  }
  if (properties !== undefined)
    result["properties"] = Object.fromEntries(
      Object.entries(properties).map(([name, field]) => [name, versionTwo(field)]),
    );
  if (items !== undefined) result["items"] = versionTwo(items);
  return result;
}

/** Adds the fields of every resource to the root and to embedded resources. */
function withResourceFields(schema: CustomSchema, collector: ModelCollector, isRoot = false): CustomSchema {
  const inner = (field: CustomSchema): CustomSchema => withResourceFields(field, collector);
  const { properties, items, additionalProperties } = schema;
  const fields = properties && Object.fromEntries(Object.entries(properties).map(([name, one]) => [name, inner(one)]));
  const own = {
    apiVersion: { type: "string", description: "APIVersion defines the group and version of the object's schema." },
    kind: { type: "string", description: "Kind is the type of the object, in CamelCase." },
    metadata: { ...collector.reference("meta.v1.ObjectMeta"), description: "Standard object's metadata." },
  };
  return {
    ...schema,
    ...(fields && { properties: fields }),
    ...((isRoot || schema["x-kubernetes-embedded-resource"] === true) && { properties: { ...fields, ...own } }),
    ...(items && { items: inner(items) }),
    ...(typeof additionalProperties === "object" && { additionalProperties: inner(additionalProperties) }),
  };
}

/** Adds the schema of a custom kind and refers to it. */
export function customReference(collector: ModelCollector, kind: Kind, dialect: Dialect): Json {
  const given = withResourceFields(kind.custom?.schema ?? {}, collector, true);
  const isOpen = given["x-kubernetes-preserve-unknown-fields"] === true;
  const { group, version, kind: name } = kind;
  return collector.add(customModelName(kind), {
    ...(dialect === "v3" ? given : isOpen ? {} : versionTwo(given)),
    type: "object",
    "x-kubernetes-group-version-kind": [{ group, kind: name, version }],
  });
}

/** Adds the schema of a list of a custom kind and refers to it. */
export function customListReference(collector: ModelCollector, kind: Kind, item: Json): Json {
  const { group, version, listKind } = kind;
  return collector.add(customModelName({ group, version, kind: listKind }), {
    type: "object",
    required: ["items"],
    properties: {
      apiVersion: { type: "string" },
      kind: { type: "string" },
      metadata: collector.reference("meta.v1.ListMeta"),
      items: { type: "array", items: item },
    },
    "x-kubernetes-group-version-kind": [{ group, kind: listKind, version }],
  });
}
