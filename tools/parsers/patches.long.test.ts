import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { isFabricError } from "../../packages/fabric/src/errors.ts";
import type { Json } from "../../packages/faces/face-k8s/src/api/object.ts";
import { jsonPatch, mergePatch } from "../../packages/faces/face-k8s/src/api/patch-json.ts";
import { invalidObject, StatusError } from "../../packages/faces/face-k8s/src/api/status.ts";
import {
  applyConfiguration,
  builtinMergeShape,
  ignoredFields,
  shapeConfiguration,
  strategicMergePatch,
} from "../../packages/faces/face-k8s/src/schema/index.ts";
import { Budget } from "../../packages/layers/format/src/budget.ts";
import { withinDeadline } from "./within-deadline.ts";

const type = "core.v1.Pod";
const isTyped = (error: unknown): boolean => error instanceof StatusError || isFabricError(error);
const many = <Item>(make: (index: number) => Item, length = 50_000): Item[] =>
  Array.from({ length }, (_, index) => make(index));
const podWith = (container: object, metadata: object = {}): Json => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "a", finalizers: ["a"], ...metadata },
  spec: { containers: [{ name: "a", ...container }] },
});
const pod = podWith({ env: [{ name: "a" }], args: ["a"] });

function apply(live: Json, configuration: Json): Json {
  return applyConfiguration({
    shape: builtinMergeShape(type),
    live,
    configuration,
    values: shapeConfiguration(type, configuration),
    manager: { name: "test", apiVersion: "v1", subresource: "", time: "2026-01-01T00:00:00Z" },
    force: false,
    ignored: ignoredFields("", true),
  });
}

const names = `spec containers name env args metadata finalizers a toString $patch $retainKeys $setElementOrder/env
  $setElementOrder/containers $deleteFromPrimitiveList/finalizers`.split(/\s+/);
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom<unknown>(null, 0, true, "a", "delete", "replace"),
    fc.array(tie("value"), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom(...names), tie("value"), { maxKeys: 3, noNullPrototype: true }),
  ),
}));
const fields = fc.dictionary(fc.constantFrom(...names), value, { maxKeys: 3, noNullPrototype: true });
const body = fc.oneof(
  fields,
  fc.tuple(fields, fields).map(([container, metadata]) => podWith(container, metadata)),
);
const pointer = fc
  .array(fc.constantFrom("spec", "containers", "0", "-", "-1", "env", "~1", "__proto__"), { maxLength: 4 })
  .map((segments) => segments.map((segment) => `/${segment}`).join(""));
const operation = fc.record({
  op: fc.constantFrom("add", "remove", "replace", "move", "copy", "test", null),
  path: fc.oneof({ arbitrary: pointer, weight: 9 }, value),
  from: pointer,
  value,
});

describe.for<readonly [string, (target: Json, patch: never) => unknown, fc.Arbitrary<unknown>]>([
  ["a JSON patch", jsonPatch, fc.array(operation, { maxLength: 3 })],
  ["a merge patch", mergePatch, body],
  ["a strategic merge patch", (target, patch) => strategicMergePatch(type, target, patch), body],
  ["an applied configuration", apply, body],
])("%s", ([, patched, patches]) => {
  test("gives a result or a typed error, and leaves the object as it is", async () => {
    const check = (patch: unknown): void => {
      const target = structuredClone(pod);
      try {
        patched(target, patch as never);
      } catch (error) {
        if (!isTyped(error)) throw error;
      }
      expect(target).toEqual(pod);
    };
    await fc.assert(fc.property(patches, check), { numRuns: 1_000 });
  });
});

describe("a patch that is too long for quadratic time ends", () => {
  const strategic = (target: Json, patch: Json): Json => strategicMergePatch(type, target, patch);
  const env = many((index) => ({ name: `v${index}` }));
  const texts = env.map(({ name }) => name);
  const nested = many(() => 0, 150).reduce<unknown>((inner) => ({ a: inner }), {});
  const deeper = [
    { op: "add", path: "/b", value: nested },
    { op: "move", from: "/spec", path: `/b${"/a".repeat(150)}` },
    { op: "move", from: "/b", path: "/spec" },
  ];
  const manager = (index: number): object => ({
    manager: index === 0 ? "test" : `m${index}`,
    operation: "Apply",
    apiVersion: "v1",
    fieldsType: "FieldsV1",
    fieldsV1: { "f:metadata": { "f:labels": { [`f:l${index}`]: {} } } },
  });

  test.for(
    Object.entries({
      "new items": () => strategic(pod, podWith({ env })),
      "items in reverse": () => strategic(podWith({ env }), podWith({ env: env.toReversed() })),
      "deleted items": () =>
        strategic(podWith({ env }), podWith({ env: env.map((one) => ({ ...one, $patch: "delete" })) })),
      "one item many times": () =>
        new Budget().run(() => strategic(pod, { spec: { containers: env.map((one) => ({ name: "a", env: [one] })) } })),
      "deleted values": () =>
        strategic(podWith({}, { finalizers: texts }), { metadata: { "$deleteFromPrimitiveList/finalizers": texts } }),
      "merged keys": () =>
        mergePatch(pod, podWith({}, { labels: Object.fromEntries(texts.map((text) => [text, ""])) })),
      "nesting operations": () =>
        jsonPatch(pod, [...many(() => deeper, 300).flat(), { op: "copy", from: "/spec", path: "/c" }]),
      "applied items": () =>
        apply(podWith({ env: env.slice(0, 20_000) }), podWith({ env: env.slice(0, 20_000).toReversed() })),
      "many managers": () => apply(podWith({}, { managedFields: many(manager, 30_000) }), pod),
    }),
  )("%s", ([, run]) => withinDeadline(run, isTyped));
});

test("a refusal lists the first hundred errors", () => {
  const errors = many((index) => ({ path: `a[${index}]`, fault: "required" as const, text: "Required value" }));
  expect(invalidObject("", "Pod", "a", errors).message).toMatch(/a\[99\]: Required value, and 49900 more\]$/);
});
