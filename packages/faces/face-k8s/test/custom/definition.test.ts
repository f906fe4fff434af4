import { describe, expect, test } from "vitest";

import { definitionErrors, definitionUpdateErrors } from "../../src/schema/custom/definition.ts";

const schema = (spec: object): object => ({ openAPIV3Schema: { type: "object", properties: { spec } } });

function definition(changes: object = {}, version: object = {}): Record<string, unknown> {
  return {
    metadata: { name: "boats.example.com" },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "boats", singular: "boat", kind: "Boat", listKind: "BoatList" },
      versions: [{ name: "v1", served: true, storage: true, schema: schema({ type: "object" }), ...version }],
      ...changes,
    },
  };
}

const texts = (value: Record<string, unknown>): string[] =>
  definitionErrors(value).map(({ path, text }) => `${path}: ${text}`);

test("a definition with a structural schema is accepted", () => {
  expect(texts(definition())).toEqual([]);
});

describe("a definition is refused", () => {
  test.each([
    [
      "for another name",
      { ...definition(), metadata: { name: "b.example.com" } },
      'metadata.name: Invalid value: "b.example.com": must be spec.names.plural+"."+spec.group',
    ],
    [
      "for an unknown scope",
      definition({ scope: "Wide" }),
      'spec.scope: Unsupported value: "Wide": supported values: "Cluster", "Namespaced"',
    ],
    [
      "without a schema",
      definition({}, { schema: undefined }),
      "spec.versions[0].schema.openAPIV3Schema: Required value",
    ],
    [
      "without a stored version",
      definition({}, { storage: false }),
      "must have exactly one version marked as storage version",
    ],
    [
      "for a path of replicas outside of the spec",
      definition({}, { subresources: { scale: { specReplicasPath: ".size", statusReplicasPath: ".status.size" } } }),
      'spec.subresources.scale.specReplicasPath: Invalid value: ".size": should be a json path under .spec',
    ],
    [
      "for a column of an unknown type",
      definition({}, { additionalPrinterColumns: [{ name: "A", type: "text", jsonPath: ".a" }] }),
      'spec.additionalPrinterColumns[0].type: Invalid value: "text": must be one of boolean,date,integer,number,string',
    ],
  ])("%s", (_, value, message) => {
    expect(texts(value).join("\n")).toContain(message);
  });

  const root = "spec.validation.openAPIV3Schema.properties[spec]";
  test.each([
    [
      { properties: { a: { type: "integer" } } },
      `${root}.type: Required value: must not be empty for specified object fields`,
    ],
    [{ type: "array" }, `${root}.items: Required value: must be specified`],
    [
      { type: "object", properties: { a: { type: "string" } }, additionalProperties: { type: "string" } },
      `${root}.additionalProperties: Forbidden: additionalProperties and properties are mutual exclusive`,
    ],
    [
      { type: "string", anyOf: [{ type: "string" }] },
      `${root}.anyOf[0].type: Forbidden: must be empty to be structural`,
    ],
    [{ type: "string", pattern: "(" }, `${root}.pattern: Invalid value: "(": must be a valid regular expression`],
    [
      { type: "array", "x-kubernetes-list-type": "map", items: { type: "object" } },
      `${root}.x-kubernetes-list-map-keys: Required value`,
    ],
    [{ type: "integer", default: "x" }, `${root}.default: Invalid value: "string"`],
    [
      { type: "object", properties: { a: { type: "integer" } }, "x-kubernetes-validations": [{ rule: "self.b > 1" }] },
      `${root}.x-kubernetes-validations[0].rule: Invalid value: "self.b > 1": compilation failed: undefined field 'b'`,
    ],
    [{ type: "object", "x-kubernetes-validations": [{ rule: "self.a >" }] }, "compilation failed"],
  ])("for the schema %j", (spec, message) => {
    expect(texts(definition({}, { schema: schema(spec) })).join("\n")).toContain(message);
  });

  test("in a Kubernetes group without the approval annotation", () => {
    const value = { ...definition({ group: "x.k8s.io" }), metadata: { name: "boats.x.k8s.io" } };
    expect(texts(value)[0]).toContain("metadata.annotations[api-approved.kubernetes.io]: Required value");
  });
});

test("names and scope are fixed once objects are served", () => {
  const status = { conditions: [{ type: "Established", status: "True" }] };
  const errors = definitionUpdateErrors(definition({ scope: "Cluster" }), { ...definition(), status });
  expect(errors).toEqual([
    { path: "spec.scope", fault: "invalid", text: 'Invalid value: "Cluster": field is immutable' },
  ]);
});
