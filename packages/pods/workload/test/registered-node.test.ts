import type { NodeId } from "@revoada/fabric";
import { firstIdOf, registeredNode } from "@revoada/workload/conventions";
import type { Node } from "@revoada/workload/objects";
import { expect, test } from "vitest";

function register(node: Node | undefined, id: string, ...formerIds: string[]): Node {
  const ids = { id: id as NodeId, formerIds: formerIds as NodeId[] };
  return registeredNode(node, { ...ids, name: "db", capacity: {}, runtimes: [], addresses: [] });
}

test("a node keeps its first id through rotations and restarts, and loses it in a takeover", () => {
  const rotated = register(register(register(undefined, "a"), "b", "a"), "c", "a", "b");
  expect([rotated, register(rotated, "c", "a", "b"), register(rotated, "d")].map(firstIdOf)).toEqual(["a", "a", "d"]);
});
