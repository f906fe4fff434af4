import { expect, test } from "vitest";

import { parseJsonPath, readJsonPath } from "../../src/print/json-path.ts";

const object = {
  spec: { hosts: ["a", "b", "c"], "dotted.key": 1 },
  status: {
    conditions: [
      { type: "Synced", status: "False", at: 3 },
      { type: "Ready (all)", status: "True", at: 7 },
    ],
  },
};

const cases: readonly (readonly [string, readonly unknown[]])[] = [
  [".spec.hosts[0]", ["a"]],
  [".spec.hosts[-1]", ["c"]],
  [".spec.hosts[1:]", ["b", "c"]],
  [".spec.hosts[*]", ["a", "b", "c"]],
  [".spec.dotted\\.key", [1]],
  [".spec['dotted.key']", [1]],
  [".spec.missing", []],
  [".status.conditions[?(@.type == 'Ready (all)')].status", ["True"]],
  ['.status.conditions[?(@.type!="Synced")].status', ["True"]],
  [".status.conditions[?(@.at>=7)].type", ["Ready (all)"]],
  [".status.conditions[?(@.at<7)].type", ["Synced"]],
  [".status.conditions[?(@.message)].type", []],
  ["{$..at}", [3, 7]],
];

test.each(cases)("%s selects %j", (text, found) => {
  expect(readJsonPath(object, parseJsonPath(text) ?? [])).toEqual(found);
});

test.each([".a[", ".a[?(@.b==1)", ".a[b]", `.${"a".repeat(1000)}`])("%s is invalid", (text) => {
  expect(parseJsonPath(text)).toBeUndefined();
});
