import type { Revision } from "@revoada/fabric";
import { resourceRange } from "@revoada/fabric/internal";
import { resourceKey } from "@revoada/fabric/objects";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { spanOf } from "../src/key-span.ts";
import { LastChanges } from "../src/last-changes.ts";

/** One revision for each key, from `firstRevision` on. */
const deletions = (keys: readonly Uint8Array[], firstRevision = 1) =>
  keys.map((key, index) => {
    const revision = (firstRevision + index) as Revision;
    return { revision, events: [{ type: "delete", key, modRevision: revision }] } as const;
  });

test("a span has the lowest and the highest key", async () => {
  const key = fc.uint8Array({ max: 1, minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(fc.array(key, { minLength: 1 }), (keys) => {
      const sorted = keys.toSorted((one, other) => Buffer.compare(one, other));
      expect(spanOf(deletions(keys))).toEqual({ first: sorted[0], last: sorted.at(-1) });
    }),
    { seed: 1, numRuns: 500 },
  );
});

test("batches within one namespace and across several record the last change of each", () => {
  const changes = new LastChanges(0);
  let next = 1;
  for (const namespaces of ["a", "aa", "ab", "bb"]) {
    const keys = [...namespaces].map((namespace) => resourceKey({ kind: "Pod", namespace, name: "web" }));
    const batch = deletions(keys, next);
    changes.addAll(batch, spanOf(batch)!);
    next += keys.length;
  }
  const ranges = [..."abc"].map((namespace) => resourceRange({ group: "", kind: "Pod", namespace }));
  expect(ranges.map(({ start, end }) => changes.within(start, end))).toEqual([4, 7, 0]);
});

test("with more namespaces than are tracked, no last change is too early, and recent ones are exact", () => {
  const changes = new LastChanges(0, 20);
  for (let revision = 1; revision <= 100; revision++)
    changes.add(resourceKey({ kind: "Pod", namespace: `n${revision}`, name: "web" }), revision);
  const errors = Array.from({ length: 100 }, (_, index) => {
    const { start, end } = resourceRange({ group: "", kind: "Pod", namespace: `n${index + 1}` });
    return changes.within(start, end) - (index + 1);
  });
  expect(Math.min(...errors)).toBe(0);
  expect(errors[0]).toBeGreaterThan(75);
  expect(new Set(errors.slice(90))).toEqual(new Set([0]));
});
