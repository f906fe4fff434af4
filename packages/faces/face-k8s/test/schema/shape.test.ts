import { describe, expect, test } from "vitest";

import { completeShape } from "../../src/schema/complete-shape.ts";
import { shapeBody } from "../../src/schema/shape.ts";

const deployment = (container: object): object => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "shop" },
  spec: { template: { spec: { containers: [{ name: "web", image: "web:2", ...container }] } } },
});

const inContainer = (container: object): unknown => {
  const { object } = shapeBody("core.v1.Container", container);
  return object;
};

describe("fields that a type does not have", () => {
  test("are pruned and reported by path", () => {
    const { object, unknownFields } = shapeBody("apps.v1.Deployment", deployment({ imag: "x", ports: [{ port: 1 }] }));
    expect(unknownFields).toEqual([
      "spec.template.spec.containers[0].imag",
      "spec.template.spec.containers[0].ports[0].port",
    ]);
    expect(JSON.stringify(object)).not.toContain('imag"');
  });

  test("are kept in untyped values", () => {
    const { unknownFields } = shapeBody("apps.v1.ControllerRevision", { data: { any: [{ thing: 1 }] }, revision: 1 });
    expect(unknownFields).toEqual([]);
  });
});

describe("values of another type than their field has are refused in the words of Go's decoder", () => {
  test.each([
    [
      { spec: { replicas: "two" } },
      "json: cannot unmarshal string into Go struct field DeploymentSpec.spec.replicas of type int32",
    ],
    [
      { spec: { replicas: 1.5 } },
      "json: cannot unmarshal number 1.5 into Go struct field DeploymentSpec.spec.replicas of type int32",
    ],
    [
      { metadata: { labels: { a: 1 } } },
      "json: cannot unmarshal number into Go struct field ObjectMeta.metadata.labels.a of type string",
    ],
    [{ metadata: [] }, "json: cannot unmarshal array into Go struct field Deployment.metadata of type v1.ObjectMeta"],
    [
      { spec: { template: { spec: { containers: {} } } } },
      "json: cannot unmarshal object into Go struct field PodSpec.spec.template.spec.containers of type []v1.Container",
    ],
  ])("%j", (body, message) => {
    expect(() => shapeBody("apps.v1.Deployment", body)).toThrow(message);
  });

  test("a list is refused as an object", () => {
    expect(() => shapeBody("core.v1.Pod", [])).toThrow("json: cannot unmarshal array into Go value of type v1.Pod");
  });

  test("invalid base64 is refused as Secret data", () => {
    expect(() => shapeBody("core.v1.Secret", { data: { a: "a*b=" } })).toThrow("illegal base64 data at input byte 1");
  });

  test("a word is refused as a quantity", () => {
    expect(() => inContainer({ resources: { limits: { cpu: "lots" } } })).toThrow(
      "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'",
    );
  });
});

describe("values get the form in which they are kept", () => {
  test.each([
    ["1000m", "1"],
    ["0.5", "500m"],
    [2, "2"],
    ["1024Mi", "1Gi"],
    ["1.5Gi", "1536Mi"],
    ["100000k", "100M"],
    ["0.1Ki", "102400m"],
    ["1e3", "1e3"],
    ["0", "0"],
    ["-3000", "-3k"],
  ])("the quantity %j is normalized to %j", (given, kept) => {
    expect(inContainer({ name: "c", resources: { limits: { cpu: given } } })).toEqual({
      name: "c",
      resources: { limits: { cpu: kept } },
    });
  });

  test("times are in UTC, with microseconds where the field has them", () => {
    const { object } = shapeBody("core.v1.Event", {
      firstTimestamp: "2026-03-01T02:00:00.25+02:00",
      eventTime: "2026-03-01T00:00:00.5Z",
    });
    expect(object).toMatchObject({ firstTimestamp: "2026-03-01T00:00:00Z", eventTime: "2026-03-01T00:00:00.500000Z" });
  });

  test("nulls and empty optional fields are dropped", () => {
    const { object } = shapeBody("core.v1.Pod", {
      metadata: { name: "p", labels: {}, annotations: null, generation: 0 },
      spec: { containers: [], hostNetwork: false, terminationGracePeriodSeconds: 0, nodeName: "" },
    });
    expect(object).toEqual({ metadata: { name: "p" }, spec: { containers: [], terminationGracePeriodSeconds: 0 } });
  });
});

test("missing always-serialized fields are added", () => {
  const complete = completeShape("apps.v1.Deployment", {
    metadata: { name: "d" },
    spec: { selector: {}, template: { spec: { containers: [{ name: "c" }] } } },
  });
  expect(complete).toEqual({
    metadata: { name: "d" },
    spec: {
      selector: {},
      strategy: {},
      template: { metadata: {}, spec: { containers: [{ name: "c", resources: {} }] } },
    },
    status: {},
  });
});
