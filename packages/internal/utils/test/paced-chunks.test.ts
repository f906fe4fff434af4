import { expect, test } from "vitest";
import { pacedChunks } from "../src/paced-chunks.ts";

/** The turn of the event loop in which each chunk arrives, if consuming one takes `costMs`. */
async function turnsOf(sizes: number[], costMs: number) {
  let nowMs = 0;
  let turn = 0;
  const nextTurn = (callback: () => void) => {
    turn += 1;
    callback();
  };
  const turns: number[] = [];
  const chunks = sizes.map((size) => new Uint8Array(size));
  for await (const _ of pacedChunks(chunks, { monotonicMs: () => nowMs, nextTurn } as never, 150_000)) {
    turns.push(turn);
    nowMs += costMs;
  }
  return turns;
}

test("a slice ends once the consumer has used its time", async () => {
  expect(await turnsOf([1, 1, 1, 1, 1], 0.3)).toEqual([0, 0, 1, 1, 2]);
});

test("a slice ends by size if the clock stands still", async () => {
  expect(await turnsOf([100_000, 100_000, 200_000, 1, 1], 0)).toEqual([0, 0, 1, 2, 2]);
});
