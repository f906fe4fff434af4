import { describe, expect, test } from "vitest";

import { decodeProtobuf } from "../../src/schema/protobuf-decode.ts";
import { encodeProtobuf } from "../../src/schema/protobuf-encode.ts";

/** A body as client-go writes one: the magic, apiVersion and kind, then the object's own message. */
function body(apiVersion: string, kind: string, object: readonly number[]): Uint8Array {
  const text = (number: number, value: string): readonly number[] => [
    (number << 3) | 2,
    value.length,
    ...Buffer.from(value),
  ];
  const names = [...text(1, apiVersion), ...text(2, kind)];
  return Uint8Array.of(0x6b, 0x38, 0x73, 0, 0x0a, names.length, ...names, 0x12, object.length, ...object);
}

describe("decodeProtobuf", () => {
  test("decodes fields by number and skips unknown ones", () => {
    // metadata {name "a"}, data {"k": "v"}, and field 15 with the number 7.
    const object = [0x0a, 3, 0x0a, 1, 0x61, 0x12, 6, 0x0a, 1, 0x6b, 0x12, 1, 0x76, 0x78, 7];
    expect(decodeProtobuf(body("v1", "ConfigMap", object))).toEqual({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "a" },
      data: { k: "v" },
    });
  });

  test.each([
    ["another format", new TextEncoder().encode("hello"), "does not appear to be a protobuf message"],
    ["a message that is cut off", body("v1", "ConfigMap", [0x0a, 9, 0x0a]), "unexpected EOF"],
    ["a kind that is not known", body("v1", "Chair", []), 'no kind "Chair" is registered for version "v1"'],
    ["a field of another wire type", body("v1", "ConfigMap", [0x08, 1]), "wrong wireType = 0 for field metadata"],
  ])("refuses %s", (_, bytes, message) => {
    expect(() => decodeProtobuf(bytes)).toThrow(message);
  });
});

describe("an object survives protobuf", () => {
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "p", labels: { a: "b", c: "d" }, creationTimestamp: "2026-02-03T04:05:06Z" },
    spec: {
      terminationGracePeriodSeconds: 0,
      priority: -5,
      containers: [
        {
          name: "c",
          resources: { limits: { cpu: "1500m", memory: "1Gi" } },
          livenessProbe: { httpGet: { port: "web" }, periodSeconds: 3 },
          readinessProbe: { httpGet: { port: 8080 } },
        },
      ],
      volumes: [{ name: "v", configMap: { name: "settings", defaultMode: 420 } }],
    },
    status: {},
  };
  const definition = {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "w" },
    spec: {
      names: { plural: "ws", kind: "W" },
      scope: "Cluster",
      group: "example.com",
      versions: [
        {
          name: "v1",
          served: true,
          storage: true,
          schema: {
            openAPIV3Schema: {
              type: "object",
              additionalProperties: { type: "string", default: "x", enum: ["x", "y"] },
              properties: {
                size: { type: "number", minimum: 0.5 },
                list: { type: "array", items: { type: "string" } },
              },
            },
          },
        },
      ],
    },
    status: { conditions: [], acceptedNames: { plural: "ws", kind: "W" }, storedVersions: [] },
  };
  const role = {
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind: "Role",
    metadata: { name: "r" },
    rules: [{ verbs: ["get", "list"], apiGroups: ["", "apps"], resources: ["pods"] }],
  };
  const review = {
    apiVersion: "authorization.k8s.io/v1",
    kind: "SubjectAccessReview",
    metadata: {},
    spec: { user: "ann", extra: { scopes: ["a", "b"] } },
    status: { allowed: false },
  };

  test.each([pod, role, review])("$kind", (object) => {
    expect(decodeProtobuf(encodeProtobuf(object) as Uint8Array)).toEqual(object);
  });

  test("including the schemas of a CustomResourceDefinition", () => {
    const back = decodeProtobuf(encodeProtobuf(definition) as Uint8Array);
    expect(back["spec"]).toEqual(definition.spec);
  });
});

test("a custom resource has no message", () => {
  expect(encodeProtobuf({ apiVersion: "example.com/v1", kind: "Widget" })).toBeUndefined();
});
