import { expect, test } from "vitest";
import { HeapPolicy } from "../src/daemon/heap-tuning.ts";

const flags = (policy: HeapPolicy, utilization: number, youngMiB = 8) =>
  policy.flagsFor({ utilization, youngBytes: youngMiB * 2 ** 20 }).split(" ");

test("the heap shrinks after a quiet period and may grow at the first busy sample", () => {
  const policy = new HeapPolicy();
  for (let sample = 1; sample < 40; sample++) expect(flags(policy, 0.01)).toContain("--no-optimize-for-size");
  expect(flags(policy, 0.01)).toContain("--optimize-for-size");
  expect(flags(policy, 0.9)).toEqual(
    expect.arrayContaining(["--no-optimize-for-size", "--semi-space-growth-factor=2"]),
  );
});

test("a large young generation stops growing under load", () => {
  expect(flags(new HeapPolicy(), 1, 32)).toContain("--semi-space-growth-factor=1");
});
