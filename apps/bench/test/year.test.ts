import { describe, expect, test } from "vitest";
import type { Verdict } from "../src/home/observer.ts";
import { type AppDiary, type Diary, judgeDiary, type Notice, outagesOf } from "../src/year/claims.ts";
import { eventKinds, movableApps, planYear } from "../src/year/plan.ts";
import { judgeRecords, type Reading, type Stretch } from "../src/year/records.ts";
import { summarize } from "../src/year/summary.ts";

const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, at) => from + at);

describe("the plan of a year", () => {
  const plans = range(1, 200).map((seed) => planYear({ seed, events: 40 }));

  test("depends only on its seed", () => {
    expect(planYear({ seed: 1, events: 40 })).toEqual(plans[0]);
    expect(new Set(plans.map((plan) => JSON.stringify(plan))).size).toBe(plans.length);
  });

  test("has 40 events of all kinds", () => {
    for (const plan of plans) {
      expect(plan).toHaveLength(40);
      expect(new Set(plan.map(({ kind }) => kind))).toEqual(new Set(eventKinds));
    }
  });

  test("upgrades once and early, after a backup, and after nothing that the earlier release lacked", () => {
    for (const plan of plans) {
      const kinds = plan.map(({ kind }) => kind);
      const before = kinds.slice(0, kinds.lastIndexOf("upgrade"));
      expect(before.filter((kind) => !["edit", "update", "plug"].includes(kind))).toEqual(["backup"]);
      expect(plan.some(({ kind, isOldest }) => kind === "restore" && isOldest === true)).toBe(true);
    }
  });

  test("rolls back only an app with a history, and only to a point that no restore has ended", () => {
    for (const plan of plans)
      for (const [place, { kind, app }] of plan.entries()) {
        if (kind !== "rollback") continue;
        const changes = plan.slice(0, place).filter((one) => one.app === app && !/plug|replacement/.test(one.kind));
        expect(movableApps).toContain(app);
        expect(["edit", "update"]).toContain(changes.at(-1)?.kind);
      }
  });

  test("of some kinds has their episodes whole, and no upgrade", () => {
    const kinds = planYear({ seed: 1, events: 40, only: ["undo"] }).map(({ kind }) => kind);
    expect(kinds).toEqual(["backup", "edit", "rollback", "undo"]);
  });
});

describe("the records of an app, written one a second,", () => {
  const writes = range(1, 50).map((record) => ({ record, sentMs: record * 1000, acknowledgedMs: record * 1000 + 50 }));
  const reading = (lastSent: number, ...parts: number[][]): Reading => ({
    version: "1",
    records: new Set(parts.flat()),
    lastSent,
  });
  const judge = (present: Reading, more: Partial<Stretch> = {}) =>
    judgeRecords({ previous: reading(20, range(1, 20)), present, writes, losses: [], ...more });
  const losses = [{ atMs: 35_500, durationMs: 10_000 }];
  // Saved between the records 10 and 12, and restored between 30 and 35.
  const wayBack = { to: { before: reading(10, range(1, 10)), lastSent: 12 }, lastSentBefore: 30, lastSentAfter: 35 };

  test("may lack those of a stated loss", () => {
    const { lost, findings } = judge(reading(50, range(1, 26), range(36, 50)), { losses });
    expect([lost.length, findings]).toEqual([9, []]);
  });

  test.for([
    ["without a stated loss", reading(50, range(1, 26), range(28, 50)), {}],
    ["older than a stated loss", reading(50, range(1, 23), range(36, 50)), { losses }],
    ["newer than a stated loss", reading(50, range(1, 26), range(37, 50)), { losses }],
    ["that a backup had", reading(50, range(1, 9), range(36, 50)), { wayBack }],
    ["from after a restore", reading(50, range(1, 10), range(37, 50)), { wayBack }],
  ] as const)("may not lack one %s", ([, present, more]) => {
    expect(judge(present, more).findings).toEqual([
      expect.stringContaining("has lost more than was stated: 1 records"),
    ]);
  });

  test("may lack the stated time before the last write, also if the failover was long after that", () => {
    const early = writes.filter(({ record }) => record <= 30 || record > 40);
    const stretch = { writes: early, losses: [{ atMs: 40_000, durationMs: 9_000 }] };
    expect(judge(reading(50, range(1, 23), range(41, 50)), stretch).findings).toEqual([]);
    expect(judge(reading(50, range(1, 17), range(41, 50)), stretch).findings).toEqual([
      expect.stringContaining("has lost more than was stated: 3 records"),
    ]);
  });

  test("may not lack more than max-loss, whatever is stated", () => {
    const slow = writes.map((one) => ({ ...one, sentMs: 10 * one.sentMs, acknowledgedMs: 10 * one.acknowledgedMs }));
    const stated = [{ atMs: 355_000, durationMs: 100_000 }];
    const { findings } = judge(reading(50, range(1, 26), range(36, 50)), { writes: slow, losses: stated });
    expect(findings).toEqual([expect.stringContaining("more than its max-loss allows")]);
  });

  test("after a restore may have those that were written during the backup or the restore", () => {
    expect(judge(reading(50, range(1, 11), range(33, 50)), { wayBack }).findings).toEqual([]);
  });

  test("may not have those that a restore should have set aside, nor lost ones again", () => {
    const surplus = [expect.stringContaining("has what should be gone")];
    expect(judge(reading(50, range(1, 50)), { wayBack }).findings).toEqual(surplus);
    expect(judge(reading(50, range(1, 50)), { previous: reading(20, range(1, 15)) }).findings).toEqual(surplus);
  });
});

describe("the claims of a year", () => {
  type States = Readonly<Record<number, Verdict["state"]>>;

  /** A visit every second, which fails in the outage, and the states by the second of their start. */
  function appOf([from, to]: readonly [number, number], states: States, more: Partial<AppDiary> = {}): AppDiary {
    const visits = range(0, 900).map((second) => ({
      atMs: second * 1000,
      endedMs: second * 1000 + 50,
      failure: second >= from && second < to ? "write: 502" : undefined,
    }));
    const changes = Object.entries({ 0: "up", ...states } as States);
    const verdicts = changes.map(([second, state]) => ({ atMs: Number(second) * 1000, state }));
    return { visits, verdicts, stops: [], answeredMs: [], losses: [], ...more };
  }

  const notice = (second: number, line: string, severity = "critical"): Notice => ({
    timeMs: second * 1000,
    arrivedMs: second * 1000,
    event: "app",
    severity,
    lines: [line],
  });
  const judge = (app: AppDiary, notices: readonly Notice[] = [], more: Partial<Diary> = {}) =>
    judgeDiary({
      sinceMs: 0,
      endMs: 900_000,
      apps: new Map([["notes", app]]),
      notices,
      faults: [{ fromMs: 100_000, toMs: 400_000 }],
      ...more,
    });
  const told = appOf([100, 400], { 110: "down", 405: "up" });
  const none = [0, 0] as const;
  const losses = [{ fromMs: 90_000, toMs: 99_000 }];

  test("hold if an outage is listed and told, and so is its end", () => {
    const notices = [notice(170, "notes and photos are down"), notice(460, "notes answers again, after 5 min", "ok")];
    expect(judge(told, notices)).toEqual([]);
    expect(outagesOf(told.visits)).toEqual([{ fromMs: 100_000, toMs: 400_050 }]);
  });

  test("hold in silence through a short outage, and through a stop", () => {
    expect(judge(appOf([100, 130], {}))).toEqual([]);
    expect(judge(appOf([100, 400], { 101: "stopped" }, { stops: [{ fromMs: 99_000, toMs: 400_000 }] }))).toEqual([]);
  });

  test("hold if a message states the lost writes", () => {
    expect(judge(appOf(none, {}, { losses }), [notice(130, "notes lost up to 19 s of writes")])).toEqual([]);
  });

  test.for([
    ["no message came", told, []],
    ["no message came", told, [notice(170, "photos is down"), notice(290, "notes is down")]],
    ["stayed up", appOf([100, 200], {}), []],
    ["without an answer", appOf([100, 200], { 110: "down", 150: "up" }), []],
    ["answered, and was down", appOf(none, { 200: "down", 210: "up" }), []],
    ["stayed down", appOf([100, 130], { 110: "down", 300: "up" }), []],
    ["as an incident says", appOf([100, 160], {}, { answeredMs: [130_000] }), []],
    ["not as the message", appOf([100, 105], {}), [notice(250, "blog, notes and photos are down")]],
    ["without a fault", appOf([450, 460], {}), [notice(470, "notes is down")]],
    ["not as the message", appOf([100, 160], {}), [notice(130, "2 apps recovered: notes and photos")]],
    ["not as the message", appOf([100, 160], {}), [notice(130, "notes answers again, after 9 s", "ok")]],
    ["no message said so", appOf(none, {}, { losses }), [notice(130, "notes lost up to 5 s of writes")]],
    ["without a fault", appOf(none, {}), [notice(50, "a is lost")]],
  ] as const)("fail with the finding %s (%#)", ([finding, app, notices]) => {
    expect(judge(app, notices)).toEqual([expect.stringContaining(finding)]);
  });
});

test("the table of a year has a row for each kind that was played", () => {
  const plug = (outageMs: number, ...actions: string[]) => ({ kind: "plug", outageMs, lostMs: 4000, actions }) as const;
  const table = summarize([plug(30_000, "start the machine"), plug(12_000), plug(14_000)]);
  expect(table.split("\n").slice(2)).toEqual(["| plug | 3 | 14 s | 30 s | 4 s | 1 | start the machine |"]);
});
