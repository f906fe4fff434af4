import { expect, test } from "vitest";
import { burstsTable, type Row } from "../src/bursts/table.ts";
import { runBurst } from "../src/load.ts";

const operation = { name: "create", callers: 32, aims: { first: 1.5, later: 2 } };
const ours = { rates: [180], cpuSeconds: 0.001 };
const peer = { rates: [100], cpuSeconds: 0.004 };

function cellsOf(phase: Row["phase"], ...results: Row["results"]): Readonly<Record<string, string | undefined>> {
  const lines = burstsTable("peer", [{ operation, phase, results }]).split("\n");
  const [headings = [], , cells = []] = lines.map((line) => line.split("|").map((cell) => cell.trim()));
  return Object.fromEntries(headings.map((heading, at) => [heading, cells[at]]));
}

test("a burst makes exactly its count of calls, as many at a time as it has callers", async () => {
  const calls = { done: 0, open: 0, mostOpen: 0 };
  await runBurst(10, 3, async () => {
    calls.open += 1;
    calls.mostOpen = Math.max(calls.mostOpen, calls.open);
    await Promise.resolve();
    calls.open -= 1;
    calls.done += 1;
  });
  expect(calls).toEqual({ done: 10, open: 0, mostOpen: 3 });
});

test("a burst with a refused call has no rate", async () => {
  await expect(runBurst(10, 3, () => Promise.reject(new Error("refused")))).rejects.toThrow("refused");
});

test("a ratio is bold only if it misses the aim of its phase", () => {
  expect(cellsOf("first burst", ours, peer)).toMatchObject({ ratio: "1.80×", aim: "1.5×", "CPU ratio": "0.25×" });
  expect(cellsOf("later bursts", ours, peer)).toMatchObject({ ratio: "**1.80×**", aim: "2×" });
});

test("an earlier build adds columns, with its own ratios to the peer", () => {
  expect(cellsOf("first burst", ours, peer)).not.toHaveProperty("ratio before");
  expect(cellsOf("first burst", ours, peer, { rates: [50], cpuSeconds: 0.008 })).toMatchObject({
    "ratio before": "0.50×",
    "CPU ratio before": "2.00×",
  });
});
