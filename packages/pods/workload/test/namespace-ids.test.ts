import { expect, test } from "vitest";
import { candidateIds, lowNamespaceIds, namespaceIds, usableNamespaceIds } from "../src/core/agent/namespace-ids.ts";

test("the id of a namespace is the same in every release", () => {
  // The published FNV-1a hash of "foobar" is 0xbf9cf968.
  expect(candidateIds("foobar", namespaceIds).next().value).toBe(2_020_000_000 + (0xbf_9c_f9_68 % 120_000_000));
});

test("a namespace can get each id of the range, and no other", () => {
  expect([...candidateIds("shop", { from: 5, to: 8 })].toSorted((a, b) => a - b)).toEqual([5, 6, 7, 8]);
});

test("a node in an unprivileged container takes low ids", () => {
  const whole = "         0          0 4294967295\n";
  const part = "0 100000 65536\n";
  expect(usableNamespaceIds([whole, whole])).toBe(namespaceIds);
  expect(usableNamespaceIds([whole, part])).toBe(lowNamespaceIds);
});
