/** Pruning and defaulting of custom resources. */
import { Budget, spend } from "@revoada/format";
import { stringifyJson } from "@revoada/utils";
import { BodyInvalidError } from "../errors.ts";
import { isMap, type Json } from "../../api/object.ts";
import { type ShapedBody, shapeBody } from "../shape.ts";
import { type CustomSchema, resourceFields, schemaOfField } from "./custom-schema.ts";

class Pruner {
  readonly unknownFields: string[] = [];

  /** A copy of the value without fields that the schema does not name. */
  prune(value: unknown, schema: CustomSchema, path: string, isResource: boolean): unknown {
    if (Array.isArray(value)) {
      const isOpen = schema["x-kubernetes-preserve-unknown-fields"] === true;
      const inner = isOpen ? { ...schema.items, "x-kubernetes-preserve-unknown-fields": true } : (schema.items ?? {});
      return value.map((item: unknown, index) => this.prune(item, inner, `${path}[${index}]`, isEmbedded(inner)));
    }
    if (!isMap(value)) return value;
    const result: Json = {};
    for (const [key, item] of Object.entries(value)) {
      const place = path === "" ? key : `${path}.${key}`;
      if (key === "__proto__") throw new BodyInvalidError(`${place}: this key is refused`);
      if (isResource && resourceFields.has(key)) {
        result[key] = key === "metadata" && path !== "" && item !== null ? this.#metadata(item, place) : item;
        continue;
      }
      const field = schemaOfField(schema, key);
      // A null in a non-nullable field is dropped.
      if (item === null && field?.nullable !== true && field?.default === undefined && field !== undefined) continue;
      if (field !== undefined) result[key] = this.prune(item, field, place, isEmbedded(field));
      else if (schema["x-kubernetes-preserve-unknown-fields"] === true) result[key] = item;
      else this.unknownFields.push(place);
    }
    return result;
  }

  /** Normalizes the metadata of an embedded resource. */
  #metadata(value: unknown, path: string): Json {
    const { object, unknownFields } = shapeBody("meta.v1.ObjectMeta", value);
    for (const field of unknownFields) this.unknownFields.push(`${path}.${field}`);
    return object;
  }
}

function isEmbedded(schema: CustomSchema): boolean {
  return schema["x-kubernetes-embedded-resource"] === true;
}

/** Prunes a custom resource and normalizes its metadata. */
export function shapeCustomResource(schema: CustomSchema, value: unknown): ShapedBody {
  if (!isMap(value)) throw new BodyInvalidError("the body is no object");
  const pruner = new Pruner();
  const object = pruner.prune(value, schema, "", true) as Json;
  const unknownFields = pruner.unknownFields.toSorted();
  if (value["metadata"] === undefined || value["metadata"] === null) return { object, unknownFields };
  const metadata = shapeBody("meta.v1.ObjectMeta", value["metadata"]);
  const unknownMetadata = metadata.unknownFields.map((path) => `metadata.${path}`);
  return { object: { ...object, metadata: metadata.object }, unknownFields: [...unknownFields, ...unknownMetadata] };
}

/** Prunes a stored custom resource. One that a client could not have written is left as it is, so that it can be read and deleted. */
export function pruneStored(schema: CustomSchema, object: Json): Json {
  // A definition from another face may lack a schema.
  if (schema.type === undefined) return object;
  try {
    return new Pruner().prune(object, schema, "", true) as Json;
  } catch (error) {
    if (error instanceof BodyInvalidError) return object;
    throw error;
  }
}

const withDefaults = new WeakMap<CustomSchema, boolean>();

/** Whether anything below a schema has a default. */
function hasDefaults(schema: CustomSchema): boolean {
  let found = withDefaults.get(schema);
  if (found === undefined) {
    const { properties = {}, items, additionalProperties } = schema;
    const inner = [...Object.values(properties), items, additionalProperties].filter((one) => typeof one === "object");
    found = inner.some((one) => one.default !== undefined || hasDefaults(one));
    withDefaults.set(schema, found);
  }
  return found;
}

function copyOf(value: unknown): unknown {
  // A default is repeated for every item of a list.
  Budget.running?.spend(stringifyJson(value).length);
  return typeof value === "object" && value !== null ? structuredClone(value) : value;
}

/** Applies the schema's defaults recursively. The value is not changed, and may share parts with the result. */
export function completeCustomValue(schema: CustomSchema, value: unknown): unknown {
  if (!hasDefaults(schema)) return value;
  if (Array.isArray(value)) {
    const { items } = schema;
    return items === undefined ? value : value.map((item: unknown) => completeField(items, item));
  }
  if (!isMap(value)) return value;
  const result: Json = { ...value };
  for (const [name, field] of Object.entries(schema.properties ?? {})) {
    spend(2);
    if (value[name] === undefined && field.default !== undefined) result[name] = copyOf(field.default);
  }
  for (const [name, item] of Object.entries(result)) {
    const field = schemaOfField(schema, name);
    if (field !== undefined) result[name] = completeField(field, item);
  }
  return result;
}

function completeField(schema: CustomSchema, value: unknown): unknown {
  const isMissing = value === null && schema.nullable !== true && schema.default !== undefined;
  return completeCustomValue(schema, isMissing ? copyOf(schema.default) : value);
}
