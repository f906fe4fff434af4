import { expect, test } from "vitest";

import { apiResources } from "../../src/schema/api-resources.ts";
import { apiTypes } from "../../src/schema/api-types.ts";
import { shapeBody } from "../../src/schema/shape.ts";
import type { TypeReference } from "../../src/schema/type-table.ts";

function structOf(type: TypeReference): string | undefined {
  if (type.kind === "scalar") return undefined;
  return type.kind === "struct" ? type.name : structOf(type.element);
}

test("every type that a field names is in the tables", () => {
  const missing: string[] = [];
  for (const name of apiTypes.names()) {
    for (const field of apiTypes.struct(name).fields.values()) {
      const inner = structOf(field.type);
      if (inner !== undefined && !apiTypes.has(inner)) missing.push(`${name}.${field.name}: ${inner}`);
    }
  }
  expect(missing).toEqual([]);
});

test("every resource and subresource has a type", () => {
  const types = apiResources.flatMap((entry) => [entry.type, ...entry.subresources.map(({ type }) => type)]);
  expect(types.filter((type) => !apiTypes.has(type))).toEqual([]);
});

test("a subresource of another group keeps that group", () => {
  const scale = apiResources
    .find(({ type }) => type === "apps.v1.Deployment")
    ?.subresources.find(({ name }) => name === "scale");
  expect(scale).toMatchObject({
    group: "autoscaling",
    version: "v1",
    kind: "Scale",
    verbs: ["get", "patch", "update"],
  });
});

test("the fields of an inlined struct appear in place in JSON and as one message in protobuf", () => {
  const volume = apiTypes.struct("core.v1.Volume");
  expect(volume.fields.get("emptyDir")?.number).toBe(2);
  expect(volume.numbered.get(2)?.name).toBe("~");
});

test("a list keeps its keys for apply and for strategic merge", () => {
  const ports = apiTypes.struct("core.v1.ServiceSpec").fields.get("ports");
  expect(ports).toMatchObject({ listType: "map", listMapKeys: ["port", "protocol"], mergeKey: "port" });
});

test.each([
  [
    "core.v1.PodStatus",
    { nodeAllocatableResourceClaimStatuses: [{ resourceClaimName: "a", containers: ["b"], resources: { cpu: "1" } }] },
  ],
  [
    "resource.v1.Device",
    { name: "a", nodeAllocatableResourceMappings: { cpu: { capacityKey: "b", allocationMultiplier: "2" } } },
  ],
])("a stored %s keeps the field that Kubernetes has removed", (type, object) => {
  expect(shapeBody(type, object)).toEqual({ object, unknownFields: [] });
});
