import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { judge, type Pair } from "../src/against/judge.ts";
import { orderOf } from "../src/against/order.ts";
import type { Sample } from "../src/against/round.ts";
import { buildsTable } from "../src/against/table.ts";

function pairsOf(...ratios: readonly number[]): readonly Pair[] {
  return ratios.map((ratio) => ({ measured: ratio, other: 1 }));
}

test("a worked example comes out as by hand", () => {
  // The logarithms have the mean 0.2 and the deviation 0.1, and Student's quantile for two degrees of freedom is 4.3027.
  const { ratio, low, high, verdict } = judge(pairsOf(...[0.1, 0.2, 0.3].map(Math.exp)), 1);
  expect(Math.log(ratio)).toBeCloseTo(0.2, 4);
  expect(Math.log(low)).toBeCloseTo(0.2 - 0.2484, 4);
  expect(Math.log(high)).toBeCloseTo(0.2 + 0.2484, 4);
  expect(verdict).toBe("no difference shown");
});

test("a steady difference shows in either direction, however much the machine's speed varies between rounds", () => {
  const rounds = [1.09, 1.1, 1.11, 1.1].map((ratio, at) => ({ measured: ratio * 2 ** at, other: 2 ** at }));
  const swapped = rounds.map(({ measured, other }) => ({ measured: other, other: measured }));
  expect(judge(rounds, 10).verdict).toBe("slower");
  expect(judge(swapped, 10).verdict).toBe("faster");
  expect(judge(rounds, 10).low * judge(swapped, 10).high).toBeCloseTo(1, 10);
});

test("one unlucky process shows no difference", () => {
  expect(judge(pairsOf(1, 1.01, 0.99, 1, 1, 2), 1).verdict).toBe("no difference shown");
});

test("a round without any CPU time shows no difference", () => {
  expect(judge(pairsOf(0, 0.5, 0.5), 1).verdict).toBe("no difference shown");
});

test("of tables with ten rows for equal builds, about one in twenty has a verdict", () => {
  const random = seededRandom(1);
  const noisy = (): number => Math.exp(0.2 * (random.float() + random.float()));
  const row = (): readonly Pair[] => Array.from({ length: 6 }, () => ({ measured: noisy(), other: noisy() }));
  const tables = Array.from({ length: 200 }, () => Array.from({ length: 10 }, row));
  const alarms = tables.filter((rows) => rows.some((each) => judge(each, 10).verdict !== "no difference shown"));
  expect(alarms.length).toBeGreaterThan(2);
  expect(alarms.length).toBeLessThan(20);
});

test("the turns of a round have a balanced order, and each round begins with the next build", () => {
  const turnsOf = (builds: string[], round: number): string =>
    Array.from({ length: 8 }, (_, turn) => orderOf(builds, round, turn).join("")).join(" ");
  expect(turnsOf(["A", "B"], 0)).toBe("AB BA BA AB BA AB AB BA");
  expect(turnsOf(["A", "B"], 1)).toBe("BA AB AB BA AB BA BA AB");
  expect([0, 1, 2, 3].map((round) => orderOf(["A", "B", "C"], round, 0).join(""))).toEqual([
    "ABC",
    "BCA",
    "CAB",
    "ABC",
  ]);
});

test("a table holds the first build against the chosen one, for each operation and for a whole round", () => {
  const operation = { name: "create", verb: "create", callers: 32, count: 1, warmCount: 1, turnMs: 1 } as const;
  const rounds = [0.99, 1, 1.01].map((luck): readonly Sample[] => [
    { operation, phase: "cold", requests: 1_000, cpuSeconds: [2 * luck, 9, 1] },
    { operation, phase: "warm", requests: 10_000, cpuSeconds: [luck, 9, 2] },
  ]);
  expect(buildsTable(["new", "old", "older"], 2, rounds).split("\n")).toEqual([
    "|  |  | callers | new | older | ratio | interval | verdict |",
    "|---|---|---:|---:|---:|---:|---:|---|",
    "| create | cold | 32 | 2,000 µs (1,980–2,020) | 1,000 µs (1,000–1,000) | 2.00× | 1.91–2.09 | **slower** |",
    "| create | warm | 32 | 100 µs (99–101) | 200 µs (200–200) | 0.50× | 0.48–0.52 | faster |",
    "| a whole round |  |  | 3,000 ms (2,970–3,030) | 3,000 ms (3,000–3,000) | 1.00× | 0.96–1.05 | no difference shown |",
  ]);
});
