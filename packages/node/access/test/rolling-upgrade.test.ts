import type { ClusterNodes } from "@revoada/fabric";
import { expect, test } from "vitest";
import { memberWithoutEncryption } from "../src/encryption.ts";

test.for([
  ["gossips as the first release does", ["declared"], undefined, "b"],
  ["announces the commands that it knows", ["commands", "declared"], undefined, undefined],
  ["has not been heard in full", ["zone"], undefined, undefined],
  ["is only a worker", ["declared"], "worker", undefined],
] as const)("a member that %s keeps Secrets from being encrypted or not", ([, keys, limitedTo, expected]) => {
  const nodes = {
    list: () => [{ id: "1", name: "b", facts: new Map(keys.map((key) => [key, "1"])) }],
    formation: () => ({ nodes: new Map([["1", { limitedTo }]]) }),
  };
  expect(memberWithoutEncryption(nodes as unknown as ClusterNodes)).toBe(expected);
});
