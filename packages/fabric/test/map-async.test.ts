import { expect, test } from "vitest";
import { mapAsync } from "../src/util/map-async.ts";

async function* numbers(log: unknown[]) {
  try {
    yield* [1, 2, 3];
  } finally {
    log.push("closed");
  }
}

const fail = () => {
  throw new Error("failed");
};

test("items are mapped in order, and leaving the loop closes the source", async () => {
  const log: unknown[] = [];
  for await (const item of mapAsync(numbers(log), (one) => (one === 1 ? Promise.resolve(10) : 20)))
    if (log.push(item) === 2) break;
  expect(log).toEqual([10, 20, "closed"]);
});

test.each([
  ["throws", fail],
  ["rejects", async () => fail()],
])("a map that %s closes the source, and fails the iteration unless it was aborted", async (_, map) => {
  const log: unknown[] = [];
  const first = (signal?: AbortSignal) => mapAsync(numbers(log), map, signal)[Symbol.asyncIterator]().next();
  await expect(first()).rejects.toThrow("failed");
  expect(await first(AbortSignal.abort())).toEqual({ done: true });
  expect(log).toEqual(["closed", "closed"]);
});
