import { describe, expect, test } from "vitest";

import { at, type Json } from "../../src/api/object.ts";
import { builtinKinds } from "../../src/kinds/builtin.ts";
import type { Kind } from "../../src/kinds/kind.ts";
import { apiTypes } from "../../src/schema/api-types.ts";
import { openApiV2, openApiV3 } from "../../src/schema/openapi/document.ts";
import { descriptionTable } from "../../src/schema/tables/descriptions.ts";

const kindsOf = (group: string): readonly Kind[] => builtinKinds.filter((kind) => kind.group === group);
const names = (parameters: unknown): unknown[] => (parameters as Json[]).map((parameter) => parameter["name"]);

function references(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(references);
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) =>
    key === "$ref" && typeof item === "string" ? [item] : references(item),
  );
}

describe("the document of a group version", () => {
  const document = openApiV3(kindsOf("apps"), "1.36");
  const item = "/apis/apps/v1/namespaces/{namespace}/deployments/{name}";
  const model = (name: string, ...path: string[]): unknown =>
    at(document, "components", "schemas", `io.k8s.api.${name}`, ...path);

  test("has the operations and parameters that kubectl needs", () => {
    const patch = at(document, "paths", item, "patch");
    expect(names(at(patch, "parameters"))).toEqual(["dryRun", "fieldManager", "fieldValidation", "force"]);
    expect(Object.keys(at(patch, "requestBody", "content") as object)).toContain(
      "application/strategic-merge-patch+json",
    );
    expect(at(patch, "x-kubernetes-group-version-kind")).toEqual({ group: "apps", kind: "Deployment", version: "v1" });
    expect(at(document, "paths", `${item}/scale`, "get", "x-kubernetes-group-version-kind", "kind")).toBe("Scale");
  });

  test("says how lists are merged and which fields are required", () => {
    expect(model("apps.v1.DeploymentSpec", "required")).toEqual(["selector", "template"]);
    expect(model("core.v1.PodSpec", "properties", "volumes")).toMatchObject({
      "x-kubernetes-list-type": "map",
      "x-kubernetes-list-map-keys": ["name"],
      "x-kubernetes-patch-merge-key": "name",
      "x-kubernetes-patch-strategy": "merge,retainKeys",
    });
  });

  test("has every schema that it refers to", () => {
    const schemas = at(document, "components", "schemas") as Json;
    const missing = references(document).filter(
      (name) => schemas[name.slice("#/components/schemas/".length)] === undefined,
    );
    expect(missing).toEqual([]);
  });
});

test("one document of version 2 has all kinds and what they refer to", () => {
  const document = openApiV2(builtinKinds, "1.36");
  const definitions = document["definitions"] as Json;
  expect(references(document).filter((name) => definitions[name.slice("#/definitions/".length)] === undefined)).toEqual(
    [],
  );
  expect(at(definitions, "io.k8s.api.core.v1.Pod", "x-kubernetes-group-version-kind")).toEqual([
    { group: "", kind: "Pod", version: "v1" },
  ]);
});

test("a custom kind is described by its own schema", () => {
  const schema = {
    type: "object",
    properties: { spec: { type: "object", properties: { size: { type: "integer", nullable: true } } } },
  };
  const kind = {
    ...(kindsOf("apps")[0] as Kind),
    ...{
      group: "example.com",
      version: "v1",
      kind: "Boat",
      listKind: "BoatList",
      plural: "boats",
      type: "",
      subresources: [],
    },
    custom: { schema },
  } as unknown as Kind;
  const v3 = openApiV3([kind], "1.36");
  const own = at(v3, "components", "schemas", "com.example.v1.Boat");
  expect(at(own, "properties", "spec")).toEqual(schema.properties.spec);
  expect(at(own, "x-kubernetes-group-version-kind")).toEqual([{ group: "example.com", kind: "Boat", version: "v1" }]);
  const patch = at(
    v3,
    "paths",
    "/apis/example.com/v1/namespaces/{namespace}/boats/{name}",
    "patch",
    "requestBody",
    "content",
  );
  expect(Object.keys(patch as object)).not.toContain("application/strategic-merge-patch+json");
  const v2 = openApiV2([kind], "1.36");
  expect(JSON.stringify(at(v2, "definitions", "com.example.v1.Boat"))).not.toContain("nullable");
});

test("every description names an existing type or field", () => {
  const unknown = descriptionTable
    .trim()
    .split("\n")
    .map((line) => line.split(" ")[0] as string)
    .filter((name) => !name.startsWith("*") && !apiTypes.has(name))
    .filter(
      (name) =>
        !apiTypes.struct(name.slice(0, name.lastIndexOf("."))).fields.has(name.slice(name.lastIndexOf(".") + 1)),
    );
  expect(unknown).toEqual([]);
});
