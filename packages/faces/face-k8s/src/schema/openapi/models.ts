/**
 * The types of the tables as schemas of OpenAPI.
 */
import type { Json } from "../../api/object.ts";
import { apiTypes } from "../api-types.ts";
import type { FieldSchema, ScalarName, StructSchema, TypeReference } from "../type-table.ts";
import { describeField, describeType } from "./descriptions.ts";

/** OpenAPI v2 has no `oneOf`, and allows siblings of `$ref`. */
export type Dialect = "v2" | "v3";

const packages: Readonly<Record<string, string>> = {
  meta: "io.k8s.apimachinery.pkg.apis.meta",
  apiextensions: "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions",
  apiregistration: "io.k8s.kube-aggregator.pkg.apis.apiregistration",
  metrics: "io.k8s.metrics.pkg.apis.metrics",
};

/** The name of a type in OpenAPI: `io.k8s.api.core.v1.Pod` for `core.v1.Pod`. */
function modelName(type: string): string {
  const [owner = "", ...rest] = type.split(".");
  return [packages[owner] ?? `io.k8s.api.${owner}`, ...rest].join(".");
}

const machinery = "io.k8s.apimachinery.pkg";
const definitions = `${packages["apiextensions"]}.v1`;

/** Types with a single value that have a schema of their own. */
const scalarModels: Partial<Record<ScalarName, string>> = {
  Quantity: `${machinery}.api.resource.Quantity`,
  IntOrString: `${machinery}.util.intstr.IntOrString`,
  RawExtension: `${machinery}.runtime.RawExtension`,
  Time: `${machinery}.apis.meta.v1.Time`,
  MicroTime: `${machinery}.apis.meta.v1.MicroTime`,
  Duration: `${machinery}.apis.meta.v1.Duration`,
  FieldsV1: `${machinery}.apis.meta.v1.FieldsV1`,
  JSON: `${definitions}.JSON`,
  JSONSchemaPropsOrArray: `${definitions}.JSONSchemaPropsOrArray`,
  JSONSchemaPropsOrBool: `${definitions}.JSONSchemaPropsOrBool`,
  JSONSchemaPropsOrStringArray: `${definitions}.JSONSchemaPropsOrStringArray`,
};

const oneOf = (dialect: Dialect, ...types: readonly string[]): Json =>
  dialect === "v3" ? { oneOf: types.map((type) => ({ type })) } : { type: "string" };

/** The schemas of {@link scalarModels}. */
function scalarModel(name: ScalarName, dialect: Dialect): Json {
  switch (name) {
    case "Quantity":
      return { description: "An amount, such as 500m, 1.5 or 2Gi.", ...oneOf(dialect, "string", "number") };
    case "IntOrString":
      return { description: "A number or a text.", format: "int-or-string", ...oneOf(dialect, "integer", "string") };
    case "Time":
    case "MicroTime":
      return { description: "A time as in RFC 3339.", type: "string", format: "date-time" };
    case "Duration":
      return { description: "A duration, such as 1h30m.", type: "string" };
    case "FieldsV1":
      return { description: "Fields as a tree of their names.", type: "object" };
    case "RawExtension":
      return { description: "Any object.", type: "object" };
    default:
      return { description: "Any value of JSON." };
  }
}

const plainTypes: Partial<Record<ScalarName, Json>> = {
  string: { type: "string" },
  bool: { type: "boolean" },
  int32: { type: "integer", format: "int32" },
  int64: { type: "integer", format: "int64" },
  float64: { type: "number", format: "double" },
  bytes: { type: "string", format: "byte" },
};

/** Collects the schemas that a document references, transitively. */
export class ModelCollector {
  readonly #dialect: Dialect;
  readonly #models = new Map<string, Json>();
  readonly #kinds = new Map<string, readonly Json[]>();

  /** `kinds` are the group, version and kind of types that clients look up by them. */
  constructor(dialect: Dialect, kinds: ReadonlyMap<string, readonly Json[]>) {
    this.#dialect = dialect;
    this.#kinds = new Map(kinds);
  }

  /** A reference to a type, whose schema is collected. */
  reference(type: string): Json {
    const name = modelName(type);
    if (!this.#models.has(name)) {
      // Registered first, because types may be recursive.
      this.#models.set(name, {});
      this.#models.set(name, this.#struct(type, apiTypes.struct(type)));
    }
    return this.#refer(name);
  }

  /** Adds a schema that is not in the tables. */
  add(name: string, schema: Json): Json {
    this.#models.set(name, schema);
    return this.#refer(name);
  }

  /** All schemas so far, by name. */
  models(): Json {
    return Object.fromEntries([...this.#models].toSorted(([one], [other]) => (one < other ? -1 : 1)));
  }

  #refer(name: string): Json {
    return { $ref: `#/${this.#dialect === "v3" ? "components/schemas" : "definitions"}/${name}` };
  }

  #struct(type: string, schema: StructSchema): Json {
    const properties: Json = {};
    if (schema.object) {
      properties["apiVersion"] = { description: describeField(type, "apiVersion"), type: "string" };
      properties["kind"] = { description: describeField(type, "kind"), type: "string" };
    }
    const fields = [...schema.fields.values()];
    for (const field of fields) properties[field.name] = this.#field(type, field);
    const required = fields.filter((field) => field.required).map(({ name }) => name);
    const kinds = this.#kinds.get(type);
    return {
      ...described(describeType(type)),
      type: "object",
      ...(required.length === 0 ? {} : { required }),
      properties,
      ...(schema.atomic ? { "x-kubernetes-map-type": "atomic" } : {}),
      ...(kinds === undefined ? {} : { "x-kubernetes-group-version-kind": kinds }),
    };
  }

  #field(type: string, field: FieldSchema): Json {
    const value = this.#value(field.type);
    const description = described(describeField(type, field.name));
    const extensions = extensionsOf(field);
    if (value["$ref"] === undefined) return { ...description, ...value, ...extensions };
    // OpenAPI v3 ignores siblings of `$ref`.
    return this.#dialect === "v3"
      ? { ...description, allOf: [value], ...extensions }
      : { ...description, ...value, ...extensions };
  }

  #value(type: TypeReference): Json {
    switch (type.kind) {
      case "struct":
        return this.reference(type.name);
      case "list":
        return { type: "array", items: this.#value(type.element) };
      case "map":
        return { type: "object", additionalProperties: this.#value(type.element) };
      case "scalar": {
        const plain = plainTypes[type.name];
        if (plain !== undefined) return type.values === undefined ? { ...plain } : { ...plain, enum: type.values };
        const name = scalarModels[type.name] ?? "";
        return this.#models.has(name) ? this.#refer(name) : this.add(name, scalarModel(type.name, this.#dialect));
      }
    }
  }
}

function described(description: string | undefined): Json {
  return description === undefined ? {} : { description };
}

/** How patches and applies merge a field. */
function extensionsOf(field: FieldSchema): Json {
  const { listType, listMapKeys, mergeKey, retainKeys, atomic, defaultValue } = field;
  const strategies = [...(mergeKey === undefined ? [] : ["merge"]), ...(retainKeys ? ["retainKeys"] : [])];
  return {
    ...(defaultValue === undefined ? {} : { default: defaultValue }),
    ...(listMapKeys.length === 0 ? {} : { "x-kubernetes-list-map-keys": listMapKeys }),
    ...(listType === undefined ? {} : { "x-kubernetes-list-type": listType }),
    ...(atomic ? { "x-kubernetes-map-type": "atomic" } : {}),
    ...(mergeKey === undefined || mergeKey === "" ? {} : { "x-kubernetes-patch-merge-key": mergeKey }),
    ...(strategies.length === 0 ? {} : { "x-kubernetes-patch-strategy": strategies.join(",") }),
  };
}
