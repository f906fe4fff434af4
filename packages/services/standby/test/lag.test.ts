import { expect, test } from "vitest";
import { LagTimer } from "../src/controller/lag.ts";
import { decide } from "../src/core/decide.ts";
import type { VolumeRecord } from "../src/core/record.ts";
import { noPool, type Report } from "../src/core/report.ts";
import type { Member } from "../src/core/situation.ts";
import { describeUnsendable } from "../src/core/unsendable.ts";
import { primary, recordWith, situation, snapshot, standby } from "./situations.ts";

interface World {
  readonly record?: VolumeRecord;
  /** The reports beside that of the idle node c, by the second. */
  readonly reports: (second: number) => Record<string, Report>;
  readonly members?: Record<string, Partial<Member>>;
}

/** The seconds in which a leader that looks each second adds a standby. */
function additions({ record: first = recordWith(), reports, members }: World, seconds = 900): readonly number[] {
  const timer = new LagTimer();
  const added: number[] = [];
  let record = first;
  for (let second = 0; second < seconds; second += 1) {
    const now = situation({ a: primary(5), c: noPool, ...reports(second) }, {}, members);
    const next = decide(record, { ...now, ...timer.update(record, now, 1_000 * second) }).record;
    if (next.standbys.length > record.standbys.length) added.push(second);
    record = next;
  }
  return added;
}

const ageing = (second: number, change: Partial<Report> = {}) =>
  standby(5, { ageMs: 10_000 + 1_000 * second, ...change });
const busy = (second: number, copy = 5) =>
  standby(copy, { ageMs: 10_000 + 1_000 * second, receivedBytes: 9e6 * second });
const withMaxLoss = (maxLossMs: number) => recordWith({ settings: { ...recordWith().settings, maxLossMs } });
const copying = (second: number): Report => ({ ...noPool, hasPool: true, receivedBytes: second });
const unsendable = `node a: ${describeUnsendable(Buffer.from("deep"), "length")}`;

test.for<readonly [string, readonly number[], World]>([
  ["gets nothing", [20], { reports: (at) => ({ b: ageing(at) }) }],
  ["gets a trickle", [20], { reports: (at) => ({ b: ageing(at, { receivedBytes: 1_000 * at }) }) }],
  ["is out of room", [20], { reports: (at) => ({ b: ageing(at, { failure: "its pool is full" }) }) }],
  ["is off", [20], { reports: () => ({}) }],
  ["hangs", [20], { reports: () => ({}), members: { b: { standing: "alive" } } }],
  ["gets nothing, under a short maxLoss", [5], { record: withMaxLoss(30_000), reports: (at) => ({ b: ageing(at) }) }],
  ["gets nothing, without maxLoss", [171], { record: withMaxLoss(0), reports: (at) => ({ b: ageing(at) }) }],
  ["is off, without maxLoss", [120], { record: withMaxLoss(0), reports: () => ({}) }],
  ["is busy with one large change", [], { reports: (at) => ({ b: busy(at) }) }],
  ["is busy with one, without maxLoss", [], { record: withMaxLoss(0), reports: (at) => ({ b: busy(at) }) }],
  ["is busy on a bad path", [161], { reports: (at) => ({ b: busy(at) }), members: { b: { hasBadPath: true } } }],
  [
    "stalls within a large change, without maxLoss",
    [420],
    { record: withMaxLoss(0), reports: (at) => ({ b: ageing(at, { receivedBytes: 9e6 * Math.min(at, 300) }) }) },
  ],
  [
    "is busy, and still behind after three copies",
    [301],
    { reports: (at) => ({ a: primary(20), b: busy(at, 5 + Math.floor(at / 100)) }) },
  ],
  ["reboots on an order", [], { reports: () => ({}), members: { b: { isRebooting: true } } }],
  ["is refused a file", [], { reports: (at) => ({ b: ageing(at, { failure: unsendable }) }) }],
  ["keeps up", [], { reports: (at) => ({ b: standby(5, { ageMs: 1_000 * (at % 14) }) }) }],
  [
    "waits for a primary that was full until just now",
    [320],
    { reports: (at) => ({ a: primary(5, at < 300 ? { failure: "full" } : {}), b: ageing(at) }) },
  ],
  [
    "gets a large first copy",
    [],
    { record: recordWith({ standbys: [{ node: "b" }] }), reports: (at) => ({ b: copying(at) }) },
  ],
  [
    "gets no byte of its first copy",
    [20],
    { record: recordWith({ standbys: [{ node: "b" }] }), reports: () => ({ b: copying(0) }) },
  ],
])("a standby that %s gets a second copy beside it in the seconds %j", ([, seconds, world]) => {
  expect(additions(world)).toEqual(seconds);
});

test("a slow primary gets one more standby, however many nodes there are", () => {
  expect(additions({ reports: (at) => ({ b: ageing(at), d: noPool }) })).toEqual([20]);
});

test("a standby that recovers first ends the second copy, unless it keeps falling behind", () => {
  const reports = (at: number) => ({ b: ageing(at % 30), c: copying(at) });
  expect(additions({ reports })).toEqual([20, 50]);
  const seldom = (at: number) => ({ b: ageing(at % 700 < 30 ? at % 700 : 0), c: copying(at) });
  expect(additions({ reports: seldom }, 1_500)).toEqual([20, 720, 1_420]);
});

test("a candidate that does not answer gives way to the next", () => {
  const change = { lagging: new Set("b"), silent: new Set("c") };
  const now = situation({ a: primary(5), b: ageing(60), d: noPool }, change, { c: { standing: "alive" } });
  expect(decide(recordWith(), now).record.standbys).toMatchObject([
    { node: "b", snapshot: snapshot(5) },
    { node: "d" },
  ]);
});

test("the leader is told when to look again", () => {
  const timer = new LagTimer();
  const leftMs = [0, 13].map((at) => {
    return timer.update(recordWith(), situation({ a: primary(5), b: ageing(at) }), 1_000 * at).overdueInMs;
  });
  expect(leftMs).toEqual([20_000, 7_000]);
});
