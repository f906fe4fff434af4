import { expect, test } from "vitest";
import { layOut } from "../src/core/controllers/endpoints/slice-layout.ts";
import type { EndpointSlice } from "../src/types/service.ts";

const range = (from: number, length: number): number[] => Array.from({ length }, (_, at) => from + at);

/** Returns a function that lays out the pods with these numbers, and counts the slices that it has to write. */
function publisher(): (pods: readonly number[]) => number {
  let stored = new Map<string, EndpointSlice>();
  return (pods) => {
    const endpoints = pods.map((pod) => ({ addresses: ["10.0.0.1"], targetRef: { kind: "Pod", name: `web-${pod}` } }));
    const layout = layOut("web", { ports: [], endpoints }, stored);
    expect(layout.flatMap((slice) => slice.endpoints)).toHaveLength(pods.length);
    expect(layout.filter((slice) => slice.name === undefined || slice.endpoints.length > 100)).toEqual([]);
    const before = stored;
    stored = new Map();
    for (const { name, ...content } of layout)
      stored.set(name, { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", metadata: { name }, ...content });
    return [...stored].filter(([name, slice]) => JSON.stringify(slice) !== JSON.stringify(before.get(name))).length;
  };
}

test("the replacements of pods that were lost from every slice change at most two slices", () => {
  const publish = publisher();
  let pods = range(0, 1_000);
  publish(pods);
  for (const node of range(0, 20)) {
    pods = pods.filter((pod) => pod >= 1_000 || pod % 100 !== node);
    expect(publish(pods)).toBe(10);
    pods.push(...range(1_000 + 10 * node, 10));
    expect(publish(pods)).toBeLessThanOrEqual(2);
  }
});

test("a new pod takes the place of one that leaves in the same write", () => {
  const publish = publisher();
  publish(range(0, 250));
  expect(publish(range(1, 250))).toBe(1);
});

test("new pods go to a stored slice that has room for them all", () => {
  const publish = publisher();
  publish(range(0, 1_000));
  const half = range(0, 1_000).filter((pod) => pod % 100 < 46);
  expect(publish(half)).toBe(10);
  expect(publish([...half, ...range(1_000, 40)])).toBe(1);
});
