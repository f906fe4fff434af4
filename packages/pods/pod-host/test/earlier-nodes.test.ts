import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { earlierNodesCheck } from "../src/pods/earlier-nodes.ts";

function listOf(name: string, handlers: readonly string[]) {
  const value = { metadata: { name }, status: { runtimeHandlers: handlers.map((one) => ({ name: one })) } };
  return Promise.resolve({ items: [{ ref: { kind: "Node", name }, value }] });
}

function checkOver(list: () => Promise<unknown>) {
  const clock = virtualClock();
  const { signal } = new AbortController();
  const check = earlierNodesCheck({ node: { name: "self" }, objects: { list }, clock, signal } as never);
  return () => clock.run(check());
}

test.for([
  ["attic", ["process", "history-point"], true],
  ["attic", ["process", "history-point", "namespace-users"], false],
  ["attic", ["cri", "history-point"], false],
  ["self", ["process", "history-point"], false],
] as const)("the node %s with the handlers %j is an earlier one: %s", async ([name, handlers, expected]) => {
  expect(await checkOver(() => listOf(name, handlers))()).toBe(expected);
});

test("the last result holds while no replica answers", async () => {
  const answers = [
    () => listOf("attic", ["process"]),
    () => new Promise(() => {}),
    () => Promise.reject(new Error("no replica")),
  ];
  const check = checkOver(() => answers.shift()!());
  expect([await check(), await check(), await check()]).toEqual([true, true, true]);
});
