import { describe, expect, test } from "vitest";

import { strategicMergePatch } from "../../src/patch/strategic-merge.ts";
import type { Json } from "../../src/api/object.ts";

const pod = (spec: object, patch: object): unknown =>
  strategicMergePatch("core.v1.Pod", { spec }, { spec: patch })["spec"];

const names = (list: unknown): unknown[] => (list as { name: string }[]).map(({ name }) => name);

describe("lists with a merge key", () => {
  const spec = {
    containers: [
      { name: "web", image: "web:1", env: [{ name: "A", value: "1" }] },
      { name: "log", image: "log:1" },
    ],
  };

  test("are merged item by item and keep their order", () => {
    expect(pod(spec, { containers: [{ name: "log", image: "log:2" }] })).toEqual({
      containers: [spec.containers[0], { name: "log", image: "log:2" }],
    });
  });

  test("get a new item before those that the patch does not name", () => {
    expect(names((pod(spec, { containers: [{ name: "new" }] }) as Json)["containers"])).toEqual(["new", "web", "log"]);
  });

  test("are ordered by $setElementOrder", () => {
    const patch = { "$setElementOrder/containers": [{ name: "log" }, { name: "web" }] };
    expect(names((pod(spec, patch) as Json)["containers"])).toEqual(["log", "web"]);
  });

  test("lose an item by $patch: delete, also within an item", () => {
    const patch = {
      containers: [
        { name: "log", $patch: "delete" },
        { name: "web", env: [{ name: "A", $patch: "delete" }] },
      ],
    };
    expect(pod(spec, patch)).toEqual({ containers: [{ name: "web", image: "web:1", env: [] }] });
  });

  test("are replaced by $patch: replace", () => {
    expect(pod(spec, { containers: [{ $patch: "replace" }, { name: "only" }] })).toEqual({
      containers: [{ name: "only" }],
    });
  });

  test("refuse an item without its key", () => {
    expect(() => pod(spec, { containers: [{ image: "x" }] })).toThrow(
      'map: {"image":"x"} does not contain declared merge key: name',
    );
  });

  test("refuse an order that contradicts the patch", () => {
    const patch = {
      containers: [{ name: "log" }, { name: "web" }],
      "$setElementOrder/containers": [{ name: "web" }, { name: "log" }],
    };
    expect(() => pod(spec, patch)).toThrow("doesn't match $setElementOrder list");
  });
});

describe("other values", () => {
  test("lists without a merge key are replaced", () => {
    expect(pod({ tolerations: [{ key: "a" }] }, { tolerations: [{ key: "b" }] })).toEqual({
      tolerations: [{ key: "b" }],
    });
  });

  test("null removes a field and is dropped if there is none", () => {
    expect(pod({ nodeName: "n" }, { nodeName: null, hostname: null, securityContext: { runAsUser: null } })).toEqual({
      securityContext: {},
    });
  });

  test("$patch replaces or empties a map", () => {
    const merge = (data: object): unknown => strategicMergePatch("core.v1.ConfigMap", { data: { a: "1" } }, { data });
    expect(merge({ $patch: "replace", b: "2" })).toEqual({ data: { b: "2" } });
    expect(merge({ $patch: "delete" })).toEqual({ data: {} });
    expect(() => merge({ $patch: "mix" })).toThrow("unknown patch type: mix");
  });

  test("$retainKeys drops the fields that it does not name", () => {
    const deployment = { spec: { strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1 } } } };
    const merge = (strategy: object): unknown =>
      strategicMergePatch("apps.v1.Deployment", deployment, { spec: { strategy } });
    expect(merge({ $retainKeys: ["type"], type: "Recreate" })).toEqual({ spec: { strategy: { type: "Recreate" } } });
    expect(() => merge({ $retainKeys: ["type"], rollingUpdate: {} })).toThrow("invalid patch format of retainKeys");
  });

  test("string lists are merged, and shortened by $deleteFromPrimitiveList", () => {
    const merge = (metadata: object): unknown =>
      strategicMergePatch("core.v1.ConfigMap", { metadata: { finalizers: ["x/a", "x/b"] } }, { metadata });
    expect(merge({ finalizers: ["x/c", "x/a"] })).toEqual({ metadata: { finalizers: ["x/c", "x/a", "x/b"] } });
    expect(merge({ "$deleteFromPrimitiveList/finalizers": ["x/a"] })).toEqual({ metadata: { finalizers: ["x/b"] } });
  });

  test("neither the object nor the patch is changed", () => {
    const current = { data: { a: "1" } };
    const patch = { data: { a: null, b: "2" } };
    strategicMergePatch("core.v1.ConfigMap", current, patch);
    expect([current, patch]).toEqual([{ data: { a: "1" } }, { data: { a: null, b: "2" } }]);
  });
});
