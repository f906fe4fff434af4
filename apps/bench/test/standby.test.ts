import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { checkOneWriter, type Commit, lossOf } from "../src/standby/history.ts";
import { plan } from "../src/standby/plan.ts";
import { findingOf, type Round } from "../src/standby/round.ts";

/** Rows 0, 1, 2 and so on, a second apart, on the machines with these numbers. */
function commitsOn(...machines: readonly number[]): readonly Commit[] {
  return machines.map((connection, id) => ({
    id,
    connection,
    node: `n${connection}`,
    sentMs: id * 1000,
    atMs: id * 1000 + 10,
  }));
}

const failover = commitsOn(1, 1, 1, 2, 2);

test("a commit after the successor's first is a second writer", () => {
  expect(() => checkOneWriter(failover)).not.toThrow();
  expect(() => checkOneWriter(commitsOn(1, 2, 1))).toThrow("two writers");
});

test("the lost tail of a server is measured, and counted once", () => {
  const absent = new Set([1, 2]);
  expect(lossOf(failover, absent, new Set())).toEqual({ ids: [1, 2], spanMs: 990 });
  expect(lossOf(failover, absent, absent)).toEqual({ ids: [], spanMs: 0 });
});

test("a gap and a lost row that returns are refused", () => {
  expect(() => lossOf(failover, new Set([1]), new Set())).toThrow("not a prefix");
  expect(() => lossOf(failover, new Set(), new Set([2]))).toThrow("is back");
});

test.each<[Partial<Round>, string | undefined]>([
  [{}, undefined],
  [{ step: { kind: "drain" } }, "this step may lose no row"],
  [{ lostMs: 61_000, reportedMs: 62_000 }, "the loss exceeds maxLoss"],
  [{ reportedMs: undefined }, "no incident tells of the loss"],
  [{ reportedMs: 900 }, "the loss exceeds what the incident says"],
])("a loss with %o has the finding %s", (change, finding) => {
  const step = { kind: "any time", fault: "kill" } as const;
  const round = { step, from: "n1", to: "n2", outageMs: 12_000, lostRows: 5, lostMs: 1000, reportedMs: 2000 };
  expect(findingOf({ ...round, ...change })).toBe(finding);
});

test("a plan has exactly the faults that were asked for, and every kind of step", () => {
  const steps = plan({ kills: 20, cuts: 13, powerCuts: 10, moves: 2 }, seededRandom(1));
  const words = steps.flatMap((step) => Object.values(step));
  const counts = ["kill", "cut", "power cut"].map((fault) => words.filter((word) => word === fault).length);
  expect(counts).toEqual([20, 13, 10]);
  expect(new Set(steps.map(({ kind }) => kind)).size).toBe(7);
});
