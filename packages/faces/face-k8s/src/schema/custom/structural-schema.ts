/** Checks that a schema is structural, which pruning, defaulting and merging require. */
import { type FieldError, forbidden, invalid, required, unsupported } from "../../api/field-error.ts";
import type { CustomSchema } from "../../schema/custom/custom-schema.ts";
import { isMap, equal } from "../../api/object.ts";
import { compilePattern } from "../cel/patterns.ts";

type FieldErrors = readonly FieldError[];
type Level = "root" | "item" | "field";
type SchemaKey = keyof CustomSchema;

const types = ["array", "boolean", "integer", "number", "object", "string"];
const listTypes = ["atomic", "set", "map"];
const mapTypes = ["atomic", "granular"];
const intOrString: readonly CustomSchema[] = [{ type: "integer" }, { type: "string" }];

const missingType: Readonly<Record<Level, string>> = {
  root: "must not be empty at the root",
  item: "must not be empty for specified array items",
  field: "must not be empty for specified object fields",
};

/** JSON Schema keywords that definitions may not use. */
const unsupportedKeys = ["id", "additionalItems", "patternProperties", "definitions", "dependencies", "$ref"] as const;

/** Keywords that are forbidden inside `allOf`, `anyOf`, `oneOf` and `not`. */
const structureKeys: readonly (readonly [SchemaKey, string])[] = [
  ["type", "must be empty to be structural"],
  ["additionalProperties", "must be undefined to be structural"],
  ["default", "must be undefined to be structural"],
  ["title", "must be empty to be structural"],
  ["description", "must be empty to be structural"],
  ["nullable", "must be false to be structural"],
  ["x-kubernetes-preserve-unknown-fields", "must be false to be structural"],
  ["x-kubernetes-embedded-resource", "must be false to be structural"],
  ["x-kubernetes-int-or-string", "must be false to be structural"],
  ["x-kubernetes-list-map-keys", "must be empty to be structural"],
  ["x-kubernetes-list-type", "must be undefined to be structural"],
  ["x-kubernetes-map-type", "must be undefined to be structural"],
  ["x-kubernetes-validations", "must be empty to be structural"],
];

function typeErrors(schema: CustomSchema, level: Level, path: string): FieldErrors {
  const { type } = schema;
  const place = `${path}.type`;
  if (schema["x-kubernetes-embedded-resource"] === true && type !== "object") {
    const text = "must be object if x-kubernetes-embedded-resource is true";
    return [type === undefined ? required(place, text) : invalid(place, type, text)];
  }
  const isOpen =
    schema["x-kubernetes-int-or-string"] === true || schema["x-kubernetes-preserve-unknown-fields"] === true;
  if (type === undefined) return isOpen ? [] : [required(place, missingType[level])];
  if (!types.includes(type)) return [unsupported(place, type, types)];
  return level === "root" && type !== "object" ? [invalid(place, type, "must be object at the root")] : [];
}

function patternErrors({ pattern }: CustomSchema, path: string): FieldErrors {
  if (pattern === undefined) return [];
  try {
    compilePattern(pattern);
    return [];
  } catch (error) {
    const text = `must be a valid regular expression, but isn't: ${(error as Error).message}`;
    return [invalid(`${path}.pattern`, pattern, text)];
  }
}

/** Alternatives may only constrain values. */
function alternativeErrors(schema: CustomSchema, path: string): FieldErrors {
  const isIntOrString = schema["x-kubernetes-int-or-string"] === true;
  const nested = (key: "allOf" | "anyOf" | "oneOf"): FieldErrors => {
    const list = schema[key] ?? [];
    if (key === "anyOf" && isIntOrString && equal(list, intOrString)) return [];
    return list.flatMap((one, index) => {
      const isPair = key === "allOf" && index === 0 && isIntOrString && equal(one.anyOf, intOrString);
      return isPair ? [] : valueErrors(one, `${path}.${key}[${index}]`);
    });
  };
  const not = schema.not === undefined ? [] : valueErrors(schema.not, `${path}.not`);
  return [...nested("anyOf"), ...nested("allOf"), ...nested("oneOf"), ...not];
}

function valueErrors(schema: CustomSchema, path: string): FieldErrors {
  const isSet = (key: SchemaKey): boolean => {
    const value = schema[key];
    return value !== undefined && value !== false && value !== "" && !(Array.isArray(value) && value.length === 0);
  };
  const structure = structureKeys.filter(([key]) => isSet(key)).map(([key, text]) => forbidden(`${path}.${key}`, text));
  const below = Object.entries(schema.properties ?? {}).flatMap(([name, field]) => [
    ...(name === "metadata"
      ? [forbidden(`${path}.properties[metadata]`, "must not be specified in a nested context")]
      : []),
    ...valueErrors(field, `${path}.properties[${name}]`),
  ]);
  const items = schema.items === undefined ? [] : valueErrors(schema.items, `${path}.items`);
  return [...structure, ...below, ...items, ...patternErrors(schema, path), ...alternativeErrors(schema, path)];
}

function listErrors(schema: CustomSchema, path: string): FieldErrors {
  const { type, items } = schema;
  const listType = schema["x-kubernetes-list-type"];
  const keys = schema["x-kubernetes-list-map-keys"] ?? [];
  const errors: FieldError[] = [];
  if (type === "array" && items === undefined) errors.push(required(`${path}.items`, "must be specified"));
  if (listType !== undefined && type !== "array")
    errors.push(invalid(`${path}.type`, type ?? "", "must be array if x-kubernetes-list-type is specified"));
  if (listType !== undefined && !listTypes.includes(listType))
    errors.push(unsupported(`${path}.x-kubernetes-list-type`, listType, listTypes));
  if (listType !== "map") {
    if (keys.length === 0) return errors;
    const text = "must be map if x-kubernetes-list-map-keys is non-empty";
    const place = `${path}.x-kubernetes-list-type`;
    return [...errors, listType === undefined ? required(place, text) : invalid(place, listType, text)];
  }
  const keysPath = `${path}.x-kubernetes-list-map-keys`;
  if (keys.length === 0) errors.push(required(keysPath, "must not be empty if x-kubernetes-list-type is map"));
  if (items !== undefined && items.type !== "object")
    errors.push(
      invalid(`${path}.items.type`, items.type ?? "", "must be object if parent array's x-kubernetes-list-type is map"),
    );
  if (new Set(keys).size < keys.length) errors.push(invalid(keysPath, keys, "must not contain duplicate entries"));
  return [...errors, ...keys.flatMap((key) => mapKeyErrors(schema, key, path))];
}

function mapKeyErrors(schema: CustomSchema, key: string, path: string): FieldErrors {
  const { properties = {}, required: wanted = [] } = schema.items ?? {};
  const field = properties[key];
  if (field === undefined) {
    const keys = schema["x-kubernetes-list-map-keys"];
    return [invalid(`${path}.x-kubernetes-list-map-keys`, keys, "entries must all be names of item properties")];
  }
  const place = `${path}.items.properties[${key}]`;
  if (field.type === "array" || field.type === "object")
    return [
      invalid(`${place}.type`, field.type, "must be a scalar type if parent array's x-kubernetes-list-type is map"),
    ];
  if (field.default !== undefined || wanted.includes(key)) return [];
  const text = "this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property";
  return [required(`${place}.default`, text)];
}

function metadataErrors(metadata: CustomSchema, path: string): FieldErrors {
  if (metadata.type !== "object") return [invalid(`${path}.type`, metadata.type ?? "", "must be object")];
  const { type: _, description: __, properties = {}, ...rest } = metadata;
  const isOnlyName = Object.keys(properties).every((name) => name === "name" || name === "generateName");
  if (isOnlyName && Object.keys(rest).length === 0) return [];
  const text = "must not specify anything other than name and generateName, but metadata is implicitly specified";
  return [forbidden(path, text)];
}

function mapErrors(schema: CustomSchema, level: Level, path: string): FieldErrors {
  const { properties = {}, additionalProperties, type } = schema;
  const mapType = schema["x-kubernetes-map-type"];
  const place = `${path}.additionalProperties`;
  const errors: FieldError[] = [];
  if (additionalProperties !== undefined && level === "root")
    errors.push(forbidden(place, "must not be used at the root"));
  if (additionalProperties !== undefined && additionalProperties !== true && Object.keys(properties).length > 0)
    errors.push(forbidden(place, "additionalProperties and properties are mutual exclusive"));
  if (mapType !== undefined && !mapTypes.includes(mapType))
    errors.push(unsupported(`${path}.x-kubernetes-map-type`, mapType, mapTypes));
  if (mapType !== undefined && type !== "object")
    errors.push(invalid(`${path}.type`, type ?? "", "must be object if x-kubernetes-map-type is specified"));
  const below = Object.entries(properties).flatMap(([name, field]) => {
    const fieldPath = `${path}.properties[${name}]`;
    if (level === "root" && name === "metadata") return metadataErrors(field, fieldPath);
    return structuralErrors(field, fieldPath, "field");
  });
  const further = isMap(additionalProperties) ? structuralErrors(additionalProperties, place, "field") : [];
  return [...errors, ...below, ...further];
}

function otherErrors(schema: CustomSchema, path: string): FieldErrors {
  const keys = schema as Readonly<Record<string, unknown>>;
  const errors: FieldError[] = unsupportedKeys
    .filter((key) => keys[key] !== undefined)
    .map((key) => forbidden(`${path}.${key}`, `${key} is not supported`));
  if (schema.uniqueItems === true)
    errors.push(
      forbidden(
        `${path}.uniqueItems`,
        "uniqueItems cannot be set to true since the runtime complexity becomes quadratic",
      ),
    );
  if (schema["x-kubernetes-preserve-unknown-fields"] === false)
    errors.push(invalid(`${path}.x-kubernetes-preserve-unknown-fields`, false, "must be true or undefined"));
  if (schema["x-kubernetes-int-or-string"] === true && schema["x-kubernetes-preserve-unknown-fields"] === true)
    errors.push(
      invalid(
        `${path}.x-kubernetes-preserve-unknown-fields`,
        true,
        "must be false if x-kubernetes-int-or-string is true",
      ),
    );
  return errors;
}

/** Validates the schema at `path` in a definition. */
export function structuralErrors(schema: CustomSchema, path: string, level: Level = "root"): FieldErrors {
  return [
    ...typeErrors(schema, level, path),
    ...otherErrors(schema, path),
    ...listErrors(schema, path),
    ...mapErrors(schema, level, path),
    ...(schema.items === undefined ? [] : structuralErrors(schema.items, `${path}.items`, "item")),
    ...patternErrors(schema, path),
    ...alternativeErrors(schema, path),
  ];
}
