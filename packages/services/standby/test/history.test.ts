import { describe, expect, test } from "vitest";
import { decide } from "../src/core/decide.ts";
import { availablePoints, nextLedger } from "../src/core/history.ts";
import type { HistoryReport, KeptPoint } from "../src/core/points.ts";
import type { VolumeRecord } from "../src/core/record.ts";
import { noPool } from "../src/core/report.ts";
import { defaultTiers, lastToGo, retained } from "../src/core/retention.ts";
import { primary, recordWith, situation, snapshot, standby } from "./situations.ts";

const hourMs = 3_600_000;
const settings = { copies: 1, intervalMs: 10_000, maxLossMs: 60_000, history: defaultTiers };
const numbersOf = (points: readonly KeptPoint[] = []) => points.map(({ number }) => number);

type Taken = readonly [hour: number, reason?: KeptPoint["reason"]];

const hourly = (from: number, to: number): Taken[] => Array.from({ length: to - from + 1 }, (_, at) => [from + at]);

/** Applies the retention after each point, as the controller does. */
function historyAfter(taken: readonly Taken[], change: Partial<VolumeRecord> = {}) {
  const record = recordWith({ settings, ...change });
  let points: readonly KeptPoint[] = [];
  for (const [index, [hour, reason = "schedule"]] of taken.entries())
    points = retained(record, [
      ...points,
      { number: index + 1, atMs: hour * hourMs, reason, snapshot: snapshot(index) },
    ]);
  return points;
}

const hoursOf = (points: readonly KeptPoint[], kind: KeptPoint["reason"] = "schedule") =>
  points.filter(({ reason }) => reason === kind).map(({ atMs }) => atMs / hourMs);

describe("retention", () => {
  const month = hourly(0, 30 * 24 + 12);

  test("lets the point of an update give way last, with the newest, and only within the span of the history", () => {
    const lastAt = (hour: number) =>
      lastToGo(recordWith({ settings }), historyAfter([[0, "update"], ...hourly(1, hour)])).map(
        ({ atMs }) => atMs / hourMs,
      );
    expect(lastAt(48)).toEqual([48, 0]);
    expect(lastAt(8 * 24)).toEqual([]);
  });

  test("keeps each hour of a day and the last of each day of a week", () => {
    const days = [22, 23, 24, 25, 26, 27, 28].map((day) => 24 * day + 23);
    expect(hoursOf(historyAfter(month))).toEqual([...days, ...hourly(707, 732).flat()]);
  });

  test("lets thirty updates and their retries displace no other point", () => {
    const updates = Array.from({ length: 60 }, (_, index): Taken => [
      732.1 + index / 100,
      index % 2 ? "interim" : "update",
    ]);
    const points = historyAfter([[0, "manual"], ...month, ...updates, [733]]);
    expect(hoursOf(points)).toEqual(expect.arrayContaining([22 * 24 + 23, ...hourly(709, 733).flat()]));
    expect((["update", "interim", "manual"] as const).map((kind) => hoursOf(points, kind).length)).toEqual([10, 3, 1]);
  });

  test("keeps the newest update and the last undo beyond a week, and no earlier one", () => {
    const lastRollback = { id: "x", atMs: 0, to: 3, undo: 4, since: 2, snapshot: snapshot(2) };
    const old: Taken[] = [
      [0.1, "update"],
      [0.2, "rollback"],
      [0.3, "update"],
      [0.4, "rollback"],
    ];
    expect(numbersOf(historyAfter([...old, ...month.slice(1)], { lastRollback })).slice(0, 3)).toEqual([3, 4, 555]);
  });

  test("keeps the point that shows a quiet time, however old it is and whatever its reason", () => {
    const retries = [1, 2, 3, 4].map((index): Taken => [900 + index / 10, "interim"]);
    expect(numbersOf(historyAfter([[0], [0.5, "interim"], ...retries, [901]]))).toContain(2);
  });

  test("loses no more than the next hour would to a clock that is far ahead or behind for one point", () => {
    for (const hour of [0, 1e6])
      expect(hoursOf(historyAfter([...month, [hour], [733]]))).toEqual(
        expect.arrayContaining([23 * 24 + 23, ...hourly(709, 733).flat()]),
      );
  });

  test("keeps nothing if the class says off, and all while the record does not say", () => {
    expect(historyAfter(month, { settings: { ...settings, history: [] } })).toEqual([]);
    expect(historyAfter(hourly(1, 99), { settings: { ...settings, history: undefined } })).toHaveLength(99);
  });
});

const point = (number: number, ...holders: string[]): KeptPoint => ({
  number,
  atMs: number,
  reason: "manual",
  snapshot: snapshot(number),
  holders,
});

function keeping(numbers: readonly number[], change: Partial<HistoryReport> = {}) {
  return {
    history: { kept: numbers.map((number) => snapshot(number)), recorded: 2, unrecorded: [], givenUp: [], ...change },
  };
}

describe("the controller", () => {
  const record = recordWith({ settings, history: [point(1, "a", "b"), point(2, "a", "b")], lastPoint: 2 });
  const messagesOf = ({ problems }: VolumeRecord) => problems.map(({ message, failsHealth }) => [failsHealth, message]);

  test("records a point of the primary, and none of a standby", () => {
    const a = primary(5, keeping([1, 2, 5], { unrecorded: [{ ...point(5), number: 3 }] }));
    const b = standby(5, keeping([1, 2, 4], { unrecorded: [point(4)] }));
    const next = decide(record, situation({ a, b })).record;
    expect([next.lastPoint, next.history?.map(({ holders }) => holders)]).toEqual([3, [["a", "b"], ["a", "b"], ["a"]]]);
  });

  test("gets back the points that a record has forgotten, once the primary has seen that", () => {
    const forgetful = recordWith({ settings });
    const { points } = nextLedger(forgetful, nextLedger(record, undefined));
    const unaware = primary(5, keeping([1, 2, 3], { unrecorded: [point(3)] }));
    expect(decide(forgetful, situation({ a: unaware })).record.lastPoint).toBeUndefined();
    const aware = primary(5, keeping([1, 2], { recorded: 0, unrecorded: points }));
    expect(numbersOf(decide(forgetful, situation({ a: aware })).record.history)).toEqual([1, 2]);
  });

  test("drops what the primary has given up, says so for a day, and gives its number to no other", () => {
    const a = primary(5, keeping([], { givenUp: [1, 2], whyGivenUp: "lacks room" }));
    const reports = { a, b: standby(5, keeping([1, 2])) };
    const next = decide(record, situation(reports)).record;
    expect([next.history, nextLedger(next, undefined).lastNumber]).toEqual([[], 2]);
    expect(messagesOf(next)).toEqual([[false, "the history of shop/db has lost 2 points early: node a lacks room"]]);
    expect(decide(next, situation(reports, { wallMs: 25 * hourMs })).record.problems).toEqual([]);
  });

  test("keeps what a standby has given up, and warns", () => {
    const b = standby(5, keeping([2], { givenUp: [1], whyGivenUp: "lacks room" }));
    const next = decide(record, situation({ a: primary(5, keeping([1, 2])), b })).record;
    expect(numbersOf(next.history)).toEqual([1, 2]);
    expect(messagesOf(next)).toEqual([
      [false, "a failover of shop/db would lose a part of its history: node b lacks room"],
    ]);
  });

  test("hides a point that only an absent node has, and drops it once that is lost", () => {
    const after = { ...record, history: [point(1, "b"), point(2, "a", "b")] };
    const reports = { a: primary(5, keeping([2])) };
    const waiting = decide(after, situation(reports)).record;
    expect([waiting.history, availablePoints(waiting, (node) => node === "a")].map(numbersOf)).toEqual([[1, 2], [2]]);
    expect(numbersOf(decide(after, situation(reports, {}, { b: { standing: "lost" } })).record.history)).toEqual([2]);
  });

  describe("of a volume without copies", () => {
    const alone = { ...record, settings: { ...settings, copies: 0, maxLossMs: 0 }, standbys: [] };

    test("chooses no standby, reports no fault, and ties the pod to the primary", () => {
      const decision = decide(alone, situation({ a: primary(5, keeping([1, 2])), b: noPool }));
      expect(decision).toMatchObject({ nodes: ["a"], record: { standbys: [], problems: [] } });
    });

    test("keeps the points while the primary does not find its pool", () => {
      const only = { ...alone, history: [point(1, "a")] };
      expect(decide(only, situation({ a: { ...noPool, ...keeping([]) } })).record.history).toEqual(only.history);
    });

    test("makes a copy for a move", () => {
      const moving = { ...alone, move: { to: "c", isReady: false, untilMs: 110_000 } };
      const reports = { a: primary(5, keeping([1, 2])), b: noPool, c: noPool };
      expect(decide(moving, situation(reports)).record.standbys).toMatchObject([{ node: "c" }]);
    });

    test.for([
      ["is fetching", keeping([2]), []],
      ["reports no history", {}, []],
      ["has all", keeping([1, 2]), ["b"]],
    ] as const)(
      "retires the source of a move only for a primary that has the history: it %s",
      ([, history, retired]) => {
        const moved = { ...alone, standbys: record.standbys };
        expect(
          decide(moved, situation({ a: primary(5, history), b: standby(5, keeping([1, 2])) })).record.retired,
        ).toEqual(retired);
      },
    );
  });
});
