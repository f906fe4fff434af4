/** Normalizes a body as a round trip through Kubernetes' Go structs would. */
import { apiTypes } from "./api-types.ts";
import { BodyInvalidError } from "./errors.ts";
import { isMap, type Json } from "../api/object.ts";
import { readScalar, wrongType } from "./scalars.ts";
import type { FieldSchema, ScalarName, TypeReference } from "./type-table.ts";

/** A normalized object and its unknown fields. */
export interface ShapedBody {
  /** A copy; untyped values are shared with the body. */
  readonly object: Json;
  /** The paths of fields that its type does not have, such as `spec.template.spec.containers[0].imag`. */
  readonly unknownFields: readonly string[];
}

const schemaType = "apiextensions.v1.JSONSchemaProps";
const schemaReference: TypeReference = { kind: "struct", name: schemaType };
const typeMeta: readonly string[] = ["apiVersion", "kind"];
/** Bounds the depth of recursive types. */
const maxDepth = 250;

/** The type as Go's messages name it. */
function goType(type: TypeReference): string {
  switch (type.kind) {
    case "scalar":
      return type.name === "bytes" ? "[]uint8" : type.name;
    case "list":
      return `[]${goType(type.element)}`;
    case "map":
      return `map[string]${goType(type.element)}`;
    case "struct":
      return type.name.split(".").slice(-2).join(".");
  }
}

/** A place in the body: the path so far and the struct that holds the field, for messages. */
interface Place {
  readonly path: string;
  readonly struct: string;
  readonly depth: number;
}

function child(place: Place, name: string): Place {
  return { ...place, path: place.path === "" ? name : `${place.path}.${name}`, depth: place.depth + 1 };
}

/** True for values that Go's `omitempty` drops. */
function isEmpty(value: unknown): boolean {
  if (value === "" || value === 0 || value === false) return true;
  return Array.isArray(value) && value.length === 0;
}

class Shaper {
  readonly unknownFields: string[] = [];

  struct(name: string, value: unknown, place: Place): Json {
    if (!isMap(value)) throw wrongType(value, goType({ kind: "struct", name }), () => `${place.struct}.${place.path}`);
    if (place.depth > maxDepth) throw new BodyInvalidError(`the body has more than ${maxDepth} levels`);
    const schema = apiTypes.struct(name);
    const struct = name.slice(name.lastIndexOf(".") + 1);
    const result: Json = {};
    for (const [key, given] of Object.entries(value)) {
      const at = { ...child(place, key), struct };
      const field = schema.fields.get(key);
      if (field !== undefined) {
        const shaped = this.#field(field, given, at);
        if (shaped !== undefined) result[key] = shaped;
      } else if (schema.object && typeMeta.includes(key)) {
        if (given !== null) result[key] = readScalar("string", given, () => `${struct}.${at.path}`);
      } else this.unknownFields.push(at.path);
    }
    return result;
  }

  /** A field's normalized value; undefined if it is omitted. */
  #field(field: FieldSchema, given: unknown, place: Place): unknown {
    if (given === null) return undefined;
    const value = this.#value(field.type, given, place);
    const isDropped = !field.pointer && !field.always && (isEmpty(value) || this.#isEmptyMap(field.type, value));
    return isDropped ? undefined : value;
  }

  #isEmptyMap(type: TypeReference, value: unknown): boolean {
    return type.kind === "map" && Object.keys(value as Json).length === 0;
  }

  #value(type: TypeReference, value: unknown, place: Place): unknown {
    switch (type.kind) {
      case "struct":
        return this.struct(type.name, value, place);
      case "list":
        return this.#list(type, value, place);
      case "map":
        return this.#map(type, value, place);
      case "scalar":
        return this.#scalar(type.name, value, place);
    }
  }

  #list(type: TypeReference & { readonly kind: "list" }, value: unknown, place: Place): unknown {
    if (!Array.isArray(value)) throw wrongType(value, goType(type), () => `${place.struct}.${place.path}`);
    return value.map((item: unknown, index) => {
      const at = { ...place, path: `${place.path}[${index}]`, depth: place.depth + 1 };
      // As in Go, null is the zero value.
      if (item === null) return type.element.kind === "scalar" ? emptyScalar(type.element.name) : {};
      return this.#value(type.element, item, at);
    });
  }

  #map(type: TypeReference & { readonly kind: "map" }, value: unknown, place: Place): unknown {
    if (!isMap(value)) throw wrongType(value, goType(type), () => `${place.struct}.${place.path}`);
    const result: Json = {};
    for (const [key, item] of Object.entries(value)) {
      if (key === "__proto__") throw new BodyInvalidError(`${place.path}: the key "__proto__" is refused`);
      const isNull = item === null && type.element.kind === "scalar";
      result[key] = isNull ? emptyScalar(type.element.name) : this.#value(type.element, item, child(place, key));
    }
    return result;
  }

  #scalar(name: ScalarName, value: unknown, place: Place): unknown {
    switch (name) {
      case "JSONSchemaPropsOrBool":
        return typeof value === "boolean" ? value : this.struct(schemaType, value, place);
      case "JSONSchemaPropsOrArray":
        return this.#value(
          Array.isArray(value) ? { kind: "list", element: schemaReference, wrapped: false } : schemaReference,
          value,
          place,
        );
      case "JSONSchemaPropsOrStringArray":
        return Array.isArray(value) ? value : this.struct(schemaType, value, place);
      default:
        return readScalar(name, value, () => `${place.struct}.${place.path}`);
    }
  }
}

/** Go's zero value. */
export function emptyScalar(name: ScalarName): unknown {
  if (name === "string" || name === "bytes") return "";
  if (name === "bool") return false;
  if (name === "Quantity") return "0";
  return name.startsWith("int") || name === "float64" || name === "IntOrString" ? 0 : null;
}

/**
 * Normalizes a body to a table type such as `apps.v1.Deployment`: canonical quantities, times and durations, and no
 * empty optional fields. Throws {@link BodyInvalidError} on a type mismatch.
 */
export function shapeBody(type: string, value: unknown): ShapedBody {
  if (!isMap(value)) {
    const name = goType({ kind: "struct", name: type });
    const found = Array.isArray(value) ? "array" : typeof value;
    throw new BodyInvalidError(`json: cannot unmarshal ${found} into Go value of type ${name}`);
  }
  const shaper = new Shaper();
  const object = shaper.struct(type, value, { path: "", struct: "", depth: 0 });
  return { object, unknownFields: shaper.unknownFields };
}
