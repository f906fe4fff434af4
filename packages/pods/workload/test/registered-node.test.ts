import type { NodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { firstIdOf, registeredNode } from "../src/contract/registered-node.ts";
import type { Node } from "../src/types/core.ts";

function register(node: Node | undefined, id: string, ...formerIds: string[]): Node {
  const ids = { id: id as NodeId, formerIds: formerIds as NodeId[] };
  return registeredNode(node, { ...ids, name: "db", capacity: {}, runtimes: [], addresses: [] });
}

test("a node keeps its first id through rotations and restarts, and loses it in a takeover", () => {
  const rotated = register(register(register(undefined, "a"), "b", "a"), "c", "a", "b");
  expect([rotated, register(rotated, "c", "a", "b"), register(rotated, "d")].map(firstIdOf)).toEqual(["a", "a", "d"]);
});
