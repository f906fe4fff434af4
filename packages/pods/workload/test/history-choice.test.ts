import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { choosePoint, chooseRollback } from "../src/contract/history-choice.ts";
import { describeSetAside, pointTable, undoFlags } from "../src/contract/history-text.ts";
import type { History, HistoryPoint } from "../src/contract/history.ts";

const at = (time: string): number => Date.parse(`2027-01-04T${time}Z`);
const nowMs = at("15:00:00");
const update: HistoryPoint = { number: 5, atMs: at("12:30:03.700"), reason: "update", note: "web" };
const points: readonly HistoryPoint[] = [
  { number: 2, atMs: at("09:00:00"), reason: "manual" },
  { number: 4, atMs: at("12:00:00"), reason: "schedule" },
  update,
  { number: 6, atMs: at("13:00:00"), reason: "schedule" },
];
const undo: HistoryPoint = { number: 7, atMs: at("14:50:00"), reason: "rollback" };
const lastRollback = { atMs: at("14:50:02"), to: 5, undo: 7 };
const rolledBack: History = { points: [...points, undo], lastRollback };

beforeEach(() => void vi.stubEnv("TZ", "Europe/Berlin"));
afterEach(() => void vi.unstubAllEnvs());

describe("choosePoint", () => {
  test.each([
    ["4", 4],
    ["2h", 6],
    ["2h1m", 5],
    ["3h ago", 4],
    ["2027-01-04T12:59:59Z", 5],
    ["2027-01-04 12:30:03 UTC", 5],
    ["2027-01-04T12:30:03.5Z", 4],
    ["2027-01-04 07:00 -0500", 4],
    ["2027-01-04 13:00", 4],
    ["13:45", 5],
  ])("%s in Berlin is point %i", (when, number) => {
    expect(choosePoint({ points }, when, nowMs).number).toBe(number);
  });

  test("each time in the table leads to its row", () => {
    const { rows } = pointTable({ points }, nowMs);
    expect(rows[2]).toEqual(["5", "2027-01-04 13:30:03 +01:00", "2h29m", "before an update", "web"]);
    expect(rows.map(([, time = ""]) => choosePoint({ points }, time, nowMs))).toEqual(points);
  });

  test.each([
    ["3", "there is no point 3; the history has the points 2, 4, 5, 6"],
    ["2027-01-04", "no point at or before 2027-01-04 00:00:00 +01:00; the oldest is point 2 (2027-01-04 10:00:00"],
    ["999999w", "no point at or before 1970"],
    ["16:01", "is in the future: it is now 2027-01-04 16:00:00 +01:00"],
    ["2026-02-30", "expected the number of a point"],
    ["25:00", "expected the number of a point"],
    ["yesterday", "expected the number of a point"],
    ["", "expected the number of a point"],
  ])("%j is refused", (when, message) => {
    expect(() => choosePoint({ points }, when, nowMs)).toThrow(message);
  });

  test("a time after a rollback does not lead to the files that it has set aside", () => {
    expect(choosePoint(rolledBack, "5m", nowMs).number).toBe(5);
    expect(choosePoint(rolledBack, "15:50:00", nowMs).number).toBe(7);
  });
});

describe("chooseRollback", () => {
  test("without flags it takes the newest point of an update or a request", () => {
    expect(chooseRollback({ points }, {}, nowMs)).toEqual({ point: update });
    const scheduled = points.filter(({ reason }) => reason === "schedule");
    expect(() => chooseRollback({ points: scheduled }, {}, nowMs)).toThrow(
      "with --to; the history has the points 4, 6",
    );
  });

  test.each([{}, { to: "5" }, { to: "13:45" }, { to: "2h" }])("%j after its commit does nothing more", (wish) => {
    expect(chooseRollback(rolledBack, wish, nowMs)).toEqual({ done: lastRollback });
  });

  test("a repeated command does not go further back once its point has given way", () => {
    const history = { lastRollback, points: rolledBack.points.filter((point) => point !== update) };
    expect(chooseRollback(history, {}, nowMs)).toEqual({ done: lastRollback });
  });

  test("the same point is taken again with --again, or after another update", () => {
    expect(chooseRollback(rolledBack, { again: true }, nowMs)).toEqual({ point: update });
    const later = { lastRollback, points: [...rolledBack.points, { ...update, number: 8, atMs: at("14:55:00") }] };
    expect(chooseRollback(later, { to: "5" }, nowMs)).toEqual({ point: update });
    expect(chooseRollback(later, {}, nowMs).point?.number).toBe(8);
  });

  test.each(["schedule", "interim", "update", "manual"] as const)(
    "after a later %s point, only that of the schedule leaves it done",
    (reason) => {
      const later = { lastRollback, points: [...rolledBack.points, { number: 8, atMs: nowMs, reason }] };
      const expected = reason === "schedule" ? { done: lastRollback } : { point: update };
      expect(chooseRollback(later, { to: "5" }, nowMs)).toEqual(expected);
    },
  );

  test("--undo after an undo is refused if that was of the files alone, or something has changed since", () => {
    const last = { atMs: nowMs, to: 7, undo: 8 };
    const undone = { points: [...rolledBack.points, { ...undo, number: 8 }], lastRollback: last };
    expect(() => chooseRollback(undone, { undo: true, hasChanged: true }, nowMs)).toThrow(
      /changes since.*--to 7.*--to 8/,
    );
    const ofFiles = { ...undone, lastRollback: { ...last, isFilesOnly: true } };
    expect(() => chooseRollback(ofFiles, { undo: true }, nowMs)).toThrow("only for the files");
    expect(chooseRollback(ofFiles, { to: "7" }, nowMs)).toEqual({ point: undo });
  });

  test("a history with one point or none says so, and why it is empty", () => {
    expect(() => chooseRollback({ points: [update] }, { to: "99" }, nowMs)).toThrow("has only point 5");
    expect(() => chooseRollback({ points: [] }, {}, nowMs)).toThrow(/next update takes one.*backup list/);
    const shortened = { points: [], warnings: ["it has lost 1 point early"] };
    expect(() => chooseRollback(shortened, {}, nowMs)).toThrow(/given way.*backup list/);
  });

  test("a repeated --undo does not flip back, and a bare rollback after it goes back again", () => {
    expect(undoFlags(rolledBack, lastRollback)).toBe("--undo");
    expect(chooseRollback(rolledBack, { undo: true }, nowMs)).toEqual({ point: undo });
    const last = { atMs: nowMs, to: 7, undo: 8 };
    const undone = { points: [...rolledBack.points, { ...undo, number: 8, atMs: nowMs }], lastRollback: last };
    expect(chooseRollback(undone, { undo: true }, nowMs)).toEqual({ done: last });
    expect(undoFlags(undone, last)).toBe("--to 8");
    expect(chooseRollback(undone, {}, nowMs)).toEqual({ point: update });
  });

  test("--undo is refused without a rollback, without its point, and beside --to", () => {
    expect(() => chooseRollback({ points }, { undo: true }, nowMs)).toThrow("no rollback to undo");
    expect(() => chooseRollback({ points, lastRollback }, { undo: true }, nowMs)).toThrow("no longer kept");
    expect(() => chooseRollback(rolledBack, { undo: true, to: "5" }, nowMs)).toThrow("cannot be combined");
  });
});

test("an undo sets aside the writes since the rollback, and a rollback those since its point", () => {
  expect(describeSetAside({ points }, update, nowMs)).toContain("since 2027-01-04 13:30:03 +01:00 (2h29m ago)");
  expect(describeSetAside(rolledBack, undo, nowMs)).toContain("last rollback, that is since 2027-01-04 15:50:02");
});
