import { type ClusterNode, type Formation, type NodeId, parseNodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { encodePaths, pathsKey, type ProbeOutcome } from "../src/paths/path-facts.ts";
import { cutPairs, voterPaths } from "../src/paths/voter-paths.ts";

const idOf = (name: string): NodeId => parseNodeId(name.repeat(64));

/** A node of an earlier release has no `results`. */
function node(name: string, results?: Record<string, ProbeOutcome>, isAlive = true): ClusterNode {
  const outcomes = new Map(Object.entries(results ?? {}).map(([to, outcome]) => [idOf(to), outcome]));
  const facts = new Map(results === undefined ? [] : [[pathsKey, encodePaths(outcomes)]]);
  return { id: idOf(name), name, addresses: [], isAlive, facts };
}

function voters(...list: ClusterNode[]) {
  const nodes = new Map(list.map(({ id }) => [id, { replica: "voter" }]));
  return { list: () => list, formation: () => ({ nodes }) as unknown as Formation };
}

test.each([
  ["that was probed", node("a", { b: "works" }), node("b", {}), "works", undefined],
  ["without a result", node("a", {}), node("b", { a: "works" }), "unknown", "probes have no result yet"],
  ["from a dead voter", node("a", { b: "works" }, false), node("b", {}), "unknown", "a is down or cut off"],
  ["to a voter that just died", node("a", { b: "works" }), node("b", {}, false), "unknown", "b is down or cut off"],
  ["to a dead voter", node("a", { b: "down" }), node("b", {}, false), "fails", "b is down or cut off"],
  ["to a voter that just returned", node("a", { b: "down" }), node("b", {}), "unknown", "probes have no result yet"],
])("a path %s has the result that its facts support", (_, from, to, result, cause) => {
  expect(voterPaths(voters(from, to))[0]).toEqual({ from: from.id, to: to.id, result, cause });
});

test("facts of a later format are not known", () => {
  const later = { ...node("a"), facts: new Map([[pathsKey, "2 bbbbbbbbbbbb=works"]]) };
  expect(voterPaths(voters(later, node("b", {})))[0]?.result).toBe("unknown");
});

test("a pair is cut once if either direction fails, and not for a dead voter", () => {
  const nodes = [node("c", { a: "small-only", d: "down" }), node("a", { c: "works" }), node("d", {}, false)];
  expect(cutPairs(voters(...nodes))).toEqual([{ nodes: [nodes[1], nodes[0]], cause: expect.stringContaining("MTU") }]);
});
