import { type FieldError, required } from "../../api/field-error.ts";
import { checkPathSegment } from "../../api/names.ts";
import { isMap, type Json, mapAt, textAt } from "../../api/object.ts";
import { metadataErrors } from "../../validate/metadata.ts";
import { type CustomSchema, schemaOfField } from "./custom-schema.ts";

function resourceErrors(resource: Json, path: string): readonly FieldError[] {
  // An embedded resource need not have a name.
  const metadata = { ...mapAt(resource, "metadata"), name: textAt(resource, "metadata", "name") || "unnamed" };
  return [
    ...["apiVersion", "kind"].flatMap((name) => (textAt(resource, name) === "" ? [required(name)] : [])),
    ...metadataErrors(metadata, { checkName: checkPathSegment, isCustom: true }),
  ].map((error) => ({ ...error, path: `${path}.${error.path}` }));
}

/** Validates the type and metadata of the resources that a schema marks as embedded. */
export function embeddedErrors(schema: CustomSchema, value: unknown, path = ""): readonly FieldError[] {
  const { items } = schema;
  if (Array.isArray(value))
    return items === undefined ? [] : value.flatMap((item, index) => embeddedErrors(items, item, `${path}[${index}]`));
  if (!isMap(value)) return [];
  const inner = Object.entries(value).flatMap(([name, item]) => {
    const field = typeof item === "object" ? schemaOfField(schema, name) : undefined;
    return field === undefined ? [] : embeddedErrors(field, item, path === "" ? name : `${path}.${name}`);
  });
  return path !== "" && schema["x-kubernetes-embedded-resource"] === true
    ? [...resourceErrors(value, path), ...inner]
    : inner;
}
