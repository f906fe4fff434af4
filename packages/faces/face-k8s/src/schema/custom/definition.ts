/** Validates CustomResourceDefinitions. */
import { type FieldError, forbidden, invalid, required, unsupported } from "../../api/field-error.ts";
import { checkDns1035Name, checkSubdomainName } from "../../api/names.ts";
import { at, equal, isMap, type Json, listAt, mapAt, textAt } from "../../api/object.ts";
import { type CustomSchema, schemaOfField } from "../../schema/custom/custom-schema.ts";
import { ruleSchemaErrors } from "./rule-definitions.ts";
import { schemaErrors } from "./schema-values.ts";
import { structuralErrors } from "./structural-schema.ts";

type FieldErrors = readonly FieldError[];

const scopes = ["Cluster", "Namespaced"];
const columnTypes = ["boolean", "date", "integer", "number", "string"];
const columnFormats = ["byte", "date", "date-time", "double", "float", "int32", "int64", "password"];
const approval = "api-approved.kubernetes.io";

function groupErrors(group: string): FieldErrors {
  if (group === "") return [required("spec.group")];
  const errors = checkSubdomainName(group);
  if (errors.length > 0) return [invalid("spec.group", group, errors.join(","))];
  return group.includes(".") ? [] : [invalid("spec.group", group, "should be a domain with at least one dot")];
}

function scopeErrors(scope: string): FieldErrors {
  if (scope === "") return [required("spec.scope")];
  return scopes.includes(scope) ? [] : [unsupported("spec.scope", scope, scopes)];
}

function nameErrors(names: Json): FieldErrors {
  const path = "spec.names";
  const missing = ["plural", "singular", "kind", "listKind"].filter((key) => textAt(names, key) === "");
  const plain = ["plural", "singular"].map((key) => [key, textAt(names, key), ""] as const);
  const mixed = ["kind", "listKind"].map(
    (key) => [key, textAt(names, key), "may have mixed case, but should otherwise match: "] as const,
  );
  const lists = ["shortNames", "categories"].flatMap((key) =>
    listAt(names, key).map((name, index) => [`${key}[${index}]`, String(name), ""] as const),
  );
  const malformed = [...plain, ...mixed, ...lists].flatMap(([key, name, prefix]) => {
    const errors = name === "" ? [] : checkDns1035Name(prefix === "" ? name : name.toLowerCase());
    return errors.length === 0 ? [] : [invalid(`${path}.${key}`, name, `${prefix}${errors.join(",")}`)];
  });
  const kind = textAt(names, "kind");
  const isSame = kind !== "" && kind === textAt(names, "listKind");
  return [
    ...missing.map((key) => required(`${path}.${key}`)),
    ...malformed,
    ...(isSame ? [invalid(`${path}.listKind`, kind, "kind and listKind may not be the same")] : []),
  ];
}

function replicaPathErrors(scale: unknown, key: string, root: string, path: string): FieldErrors {
  const value = textAt(scale, key);
  const place = `${path}.scale.${key}`;
  if (value === "") return [required(place)];
  if (!value.startsWith(".")) return [invalid(place, value, "must be a simple json path starting with .")];
  return value.startsWith(`.${root}.`) ? [] : [invalid(place, value, `should be a json path under .${root}`)];
}

function subresourceErrors(version: Json, path: string): FieldErrors {
  const scale = at(version, "subresources", "scale");
  if (!isMap(scale)) return [];
  const parts = `${path}.subresources`;
  return [
    ...replicaPathErrors(scale, "specReplicasPath", "spec", parts),
    ...replicaPathErrors(scale, "statusReplicasPath", "status", parts),
  ];
}

function columnErrors(column: unknown, path: string): FieldErrors {
  const [name, type, format, jsonPath] = ["name", "type", "format", "jsonPath"].map((key) => textAt(column, key));
  const known = `must be one of ${columnTypes.join(",")}`;
  const errors: FieldError[] = [];
  if (name === "") errors.push(required(`${path}.name`));
  if (type === "") errors.push(required(`${path}.type`, known));
  else if (!columnTypes.includes(type as string)) errors.push(invalid(`${path}.type`, type, known));
  if (format !== "" && !columnFormats.includes(format as string))
    errors.push(invalid(`${path}.format`, format, `must be one of ${columnFormats.join(",")}`));
  if (jsonPath === "") errors.push(required(`${path}.JSONPath`));
  else if (jsonPath?.startsWith(".") === false)
    errors.push(invalid(`${path}.JSONPath`, jsonPath, "must be a simple json path starting with ."));
  return errors;
}

function selectableErrors(schema: CustomSchema, field: unknown, path: string): FieldErrors {
  const jsonPath = textAt(field, "jsonPath");
  const place = `${path}.jsonPath`;
  if (jsonPath === "") return [required(place)];
  const steps = jsonPath.split(".").slice(1);
  if (steps[0] === "metadata") return [invalid(place, jsonPath, "must not point to fields in metadata")];
  const found = steps.reduce<CustomSchema | undefined>(
    (current, step) => (current === undefined ? undefined : schemaOfField(current, step)),
    schema,
  );
  if (found === undefined) return [invalid(place, jsonPath, "is an invalid path: does not refer to a valid field")];
  if (["string", "boolean", "integer"].includes(found.type ?? "")) return [];
  const text =
    "must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.";
  return [invalid(place, jsonPath, text)];
}

/** A default must be valid under its schema. */
function defaultErrors(schema: CustomSchema, path: string): FieldErrors {
  const { properties = {}, additionalProperties, items, default: value } = schema;
  return [
    ...(value === undefined ? [] : schemaErrors(schema, value, `${path}.default`, undefined)),
    ...Object.entries(properties).flatMap(([name, field]) => defaultErrors(field, `${path}.properties[${name}]`)),
    ...(isMap(additionalProperties) ? defaultErrors(additionalProperties, `${path}.additionalProperties`) : []),
    ...(items === undefined ? [] : defaultErrors(items, `${path}.items`)),
  ];
}

function definedSchemaErrors(schema: CustomSchema, path: string): FieldErrors {
  if (schema.nullable === true) return [forbidden(`${path}.nullable`, "nullable cannot be true at the root")];
  const structure = structuralErrors(schema, path);
  if (structure.length > 0) return structure;
  return [...defaultErrors(schema, path), ...ruleSchemaErrors(schema, path)];
}

/** The error paths of a version. Kubernetes reports fields that all versions share at the top level. */
function placesOf(
  versions: readonly Json[],
  index: number,
): (key: "schema" | "subresources" | "columns" | "selectable") => string {
  const own = `spec.versions[${index}]`;
  const names = {
    schema: ["schema", "spec.validation", `${own}.schema`],
    subresources: ["subresources", "spec", own],
    columns: ["additionalPrinterColumns", "spec", own],
    selectable: ["selectableFields", "spec", own],
  } as const;
  return (key) => {
    const [field, shared, separate] = names[key];
    const [first] = versions;
    return versions.every((version) => equal(version[field], first?.[field])) ? shared : separate;
  };
}

function versionErrors(versions: readonly Json[], index: number): FieldErrors {
  const version = versions[index] as Json;
  const placeOf = placesOf(versions, index);
  const schema = at(version, "schema", "openAPIV3Schema") as CustomSchema | undefined;
  const isFirst = index === 0;
  // Shared fields are reported once.
  const own = (key: Parameters<typeof placeOf>[0], errors: (place: string) => FieldErrors): FieldErrors =>
    isFirst || placeOf(key).includes("versions") ? errors(placeOf(key)) : [];
  const name = textAt(version, "name");
  const named = checkDns1035Name(name);
  return [
    ...(named.length > 0 ? [invalid(`spec.versions[${index}].name`, name, named.join(","))] : []),
    ...(schema === undefined ? [] : own("schema", (place) => definedSchemaErrors(schema, `${place}.openAPIV3Schema`))),
    ...own("subresources", (place) => subresourceErrors(version, place)),
    ...own("columns", (place) =>
      listAt(version, "additionalPrinterColumns").flatMap((column, column_) =>
        columnErrors(column, `${place}.additionalPrinterColumns[${column_}]`),
      ),
    ),
    ...own("selectable", (place) =>
      listAt(version, "selectableFields").flatMap((field, field_) =>
        selectableErrors(schema ?? {}, field, `${place}.selectableFields[${field_}]`),
      ),
    ),
  ];
}

function versionsErrors(versions: readonly Json[]): FieldErrors {
  const names = versions.map((version) => textAt(version, "name"));
  const stored = versions.filter((version) => version["storage"] === true).length;
  const missing = versions.flatMap((version, index) =>
    at(version, "schema", "openAPIV3Schema") === undefined
      ? [required(`spec.versions[${index}].schema.openAPIV3Schema`)]
      : [],
  );
  return [
    ...missing,
    ...versions.flatMap((_, index) => versionErrors(versions, index)),
    ...(new Set(names).size < names.length
      ? [invalid("spec.versions", versions, "must contain unique version names")]
      : []),
    ...(stored === 1
      ? []
      : [invalid("spec.versions", versions, "must have exactly one version marked as storage version")]),
  ];
}

function conversionErrors(conversion: Json): FieldErrors {
  const strategy = textAt(conversion, "strategy");
  const path = "spec.conversion";
  if (strategy === "" || strategy === "None") return [];
  if (strategy !== "Webhook") return [unsupported(`${path}.strategy`, strategy, ["None", "Webhook"])];
  const config = at(conversion, "webhook", "clientConfig");
  if (config === undefined)
    return [required(`${path}.webhookClientConfig`, "required when strategy is set to Webhook")];
  return listAt(conversion, "webhook", "conversionReviewVersions").length === 0
    ? [required(`${path}.conversionReviewVersions`)]
    : [];
}

/** Kubernetes' own groups require the `api-approved` annotation. */
function approvalErrors(definition: Json, group: string): FieldErrors {
  if (!/(?:^|\.)(?:k8s|kubernetes)\.io$/.test(group)) return [];
  const path = `metadata.annotations[${approval}]`;
  const value = textAt(definition, "metadata", "annotations", approval);
  if (value === "") {
    const text = `protected groups must have approval annotation "${approval}", see https://github.com/kubernetes/enhancements/pull/1111`;
    return [required(path, text)];
  }
  if (value.startsWith("unapproved") || URL.canParse(value)) return [];
  const text = `protected groups must have approval annotation "${approval}" with either a URL or a reason starting with "unapproved", see https://github.com/kubernetes/enhancements/pull/1111`;
  return [invalid(path, value, text)];
}

/** Validates a defaulted definition. */
export function definitionErrors(definition: Json): FieldErrors {
  const spec = mapAt(definition, "spec");
  const group = textAt(spec, "group");
  const name = textAt(definition, "metadata", "name");
  const isNamed = name === `${textAt(spec, "names", "plural")}.${group}`;
  return [
    ...(isNamed ? [] : [invalid("metadata.name", name, 'must be spec.names.plural+"."+spec.group')]),
    ...groupErrors(group),
    ...scopeErrors(textAt(spec, "scope")),
    ...versionsErrors(listAt(spec, "versions").filter(isMap)),
    ...nameErrors(mapAt(spec, "names")),
    ...conversionErrors(mapAt(spec, "conversion")),
    ...approvalErrors(definition, group),
  ];
}

/** Refuses changes of the fields that determine storage. */
export function definitionUpdateErrors(next: Json, previous: Json): FieldErrors {
  const isEstablished = listAt(previous, "status", "conditions").some(
    (condition) => textAt(condition, "type") === "Established" && textAt(condition, "status") === "True",
  );
  const fixed: readonly (readonly string[])[] = [
    ...(isEstablished ? [["scope"], ["names", "kind"]] : []),
    ["group"],
    ["names", "plural"],
  ];
  const changed = fixed.flatMap((path) => {
    const value = at(next, "spec", ...path);
    if (equal(value, at(previous, "spec", ...path))) return [];
    return [invalid(`spec.${path.join(".")}`, value, "field is immutable")];
  });
  const hasVersion = (definition: Json, name: unknown): boolean =>
    listAt(definition, "spec", "versions").some((version) => at(version, "name") === name);
  const removed = listAt(next, "status", "storedVersions").flatMap((name, index) =>
    hasVersion(previous, name) && !hasVersion(next, name)
      ? invalid(
          `status.storedVersions[${index}]`,
          name,
          "missing from spec.versions; migrate its objects and remove it from status.storedVersions first",
        )
      : [],
  );
  return [...changed, ...removed];
}
