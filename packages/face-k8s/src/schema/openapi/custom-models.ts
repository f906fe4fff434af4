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

function versionTwo(schema: CustomSchema): Json {
  if (schema["x-kubernetes-preserve-unknown-fields"] === true || schema["x-kubernetes-int-or-string"] === true) {
    const { description } = schema;
    return { ...(description === undefined ? {} : { description }), "x-kubernetes-preserve-unknown-fields": true };
  }
  const result: Json = {};
  for (const [key, value] of Object.entries(schema)) if (!onlyInVersion3.has(key)) result[key] = value;
  const { properties, items, additionalProperties } = schema;
  if (properties !== undefined)
    result["properties"] = Object.fromEntries(
      Object.entries(properties).map(([name, field]) => [name, versionTwo(field)]),
    );
  if (items !== undefined) result["items"] = versionTwo(items);
  if (typeof additionalProperties === "object") result["additionalProperties"] = versionTwo(additionalProperties);
  return result;
}

/** Adds the schema of a custom kind and refers to it. */
export function customReference(collector: ModelCollector, kind: Kind, dialect: Dialect): Json {
  const given = (kind.custom?.schema ?? {}) as CustomSchema;
  const schema = dialect === "v3" ? { ...given } : versionTwo(given);
  const { group, version, kind: name } = kind;
  return collector.add(customModelName(kind), {
    ...schema,
    type: "object",
    properties: {
      apiVersion: { type: "string" },
      kind: { type: "string" },
      ...(schema["properties"] as Json | undefined),
      metadata: collector.reference("meta.v1.ObjectMeta"),
    },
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
