/** Checks objects against the `required` lists of a server's own OpenAPI v2 document. */

function missingIn(value: any, given: any, path: string, definitions: any): readonly string[] {
  const schema = given.$ref === undefined ? given : definitions[given.$ref.replace("#/definitions/", "")];
  if (typeof value !== "object" || value === null) return [];
  const below = Object.entries(value).flatMap(([key, item]) => {
    const inner = Array.isArray(value) ? schema.items : (schema.properties?.[key] ?? schema.additionalProperties);
    return typeof inner === "object" ? missingIn(item, inner, `${path}.${key}`, definitions) : [];
  });
  const absent = (schema.required ?? []).filter((name: string) => value[name] === undefined || value[name] === null);
  return [...absent.map((name: string) => `${path}.${name}`), ...below];
}

/** The required fields that the objects lack, and the kinds that the document does not describe. */
export function missingRequiredFields(objects: readonly any[], { definitions }: any): readonly string[] {
  const schemas = new Map<string, unknown>();
  for (const schema of Object.values<any>(definitions))
    for (const { group, version, kind } of schema["x-kubernetes-group-version-kind"] ?? [])
      schemas.set(`${group === "" ? "" : `${group}/`}${version} ${kind}`, schema);
  return objects.flatMap((object) => {
    const type = `${object.apiVersion} ${object.kind}`;
    const schema = schemas.get(type);
    if (schema === undefined) return [`the schema of ${type}`];
    return missingIn(object, schema, `${type} ${object.metadata.name}: `, definitions);
  });
}
