import { expect, test } from "vitest";
import { judgeHistory, type EtcdOperation, type SeenPut } from "../../src/chaos/etcd/verdict.ts";

const first: SeenPut = { key: "k", value: "a", revision: 2, version: 1 };
const second: SeenPut = { key: "k", value: "b", revision: 5, version: 2 };
const events = [first, second];
const puts = events.map(({ key, value, revision }, id): EtcdOperation => {
  return {
    id,
    key,
    call: { kind: "put", value },
    invokedAt: 2 * id,
    respondedAt: 2 * id + 1,
    answer: "true",
    revision,
  };
});

function get(key: string, answer: string, revision: number, invokedAt = 8): EtcdOperation {
  return { id: 9, key, call: { kind: "get" }, invokedAt, respondedAt: 9, answer, revision };
}

test("a get may miss a concurrent put", () => {
  expect(judgeHistory([...puts, get("k", "a", 2, 2.5)], [events, events])).toEqual([]);
});

test.for([
  ["the history of k is not-linearizable", get("k", "a", 5)],
  ["a call got revision 2 after a later one was acknowledged", get("other", "", 2)],
] as const)("a stale get is reported: %s", ([finding, stale]) => {
  expect(judgeHistory([...puts, stale], [events])).toEqual([finding]);
});

test.for([
  ["the watches saw different events", [events, [first]]],
  ["b was answered with true at 5, and seen at no revision", [[first]]],
  ["k jumps to version 2", [[second]]],
  ["the event of revision 2 is out of order", [[second, first]]],
  ["a was written twice", [[...events, { ...first, revision: 6, version: 3 }]]],
] as const)("a wrong watch is reported: %s", ([finding, watches]) => {
  expect(judgeHistory(puts, watches)).toContain(finding);
});
