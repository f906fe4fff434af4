import { expect, test } from "vitest";
import { SendWindow } from "../src/socket/send-window.ts";

function fill(window: SendWindow, bytes: number): number {
  let count = 0;
  for (; !window.isFull; count++) window.sent(bytes);
  return count;
}

test.each([
  [undefined, 16],
  ["many", 16],
  [Number.NaN, 16],
  [-1, 16],
  [100.5, 100],
  [1e9, 2_048],
])("an offer of %s allows %i small items", (offered, expected) => {
  expect(fill(new SendWindow(offered), 100)).toBe(expected);
});

test.each([
  [16_384, 64],
  [1_048_576, 16],
])("items of %i bytes fill a large window after %i, and each acknowledgement frees one", (bytes, expected) => {
  const window = new SendWindow(2_048);
  expect(fill(window, bytes)).toBe(expected);
  window.acknowledge(8);
  expect(fill(window, bytes)).toBe(8);
});

test("acknowledging unsent items does not enlarge the window", () => {
  const window = new SendWindow(undefined);
  window.acknowledge(16);
  expect(fill(window, 1)).toBe(16);
});

test("a sender that waits for room is rejected when the window ends", async () => {
  const window = new SendWindow(undefined);
  window.acknowledge(1);
  fill(window, 1);
  const waiting = window.room();
  window.end(new Error("cancelled"));
  await expect(waiting).rejects.toThrow("cancelled");
});
