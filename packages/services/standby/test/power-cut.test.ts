import { expect, test } from "vitest";
import { decide } from "../src/core/decide.ts";
import { parseRecord, type VolumeRecord } from "../src/core/record.ts";
import type { Situation } from "../src/core/situation.ts";
import { primary, recordWith, situation, standby } from "./situations.ts";

const checked = (ageMs: number, record = recordWith()) =>
  decide(record, situation({ a: primary(5), b: standby(5, { ageMs }) })).record;
const bounded = checked(4_000);
const rebooted = standby(5, { ageMs: undefined });
const ended = { attachedTo: undefined, hasSessionEnded: true, primaryAwayMs: 180_000 };
const afterCut = (record: VolumeRecord, change: Partial<Situation> = {}, b = rebooted) =>
  decide(parseRecord(record, "record"), situation({ b }, { ...ended, ...change }));

test("after a power cut, a standby that kept up takes over once the primary has had three minutes", () => {
  const waiting = afterCut(bounded, { primaryAwayMs: 179_000 });
  expect(waiting.wait).toContain("lacks up to 50 s of writes, and a standby takes over by itself");
  expect(afterCut(waiting.record, { primaryAwayMs: 0, hasPods: false }).wait).toBe(waiting.wait);
  expect(afterCut(waiting.record)).toMatchObject({ lostMs: 50_000, record: { primary: "b" } });
  expect(afterCut({ ...waiting.record, isLossAccepted: true }, { primaryAwayMs: 0 }).lostMs).toBe(50_000);
});

test("a copy that arrived just before the cut takes over, and is not dated to the reboot", () => {
  const newer = standby(6, { ageMs: undefined });
  const { record } = afterCut(bounded, { primaryAwayMs: 0, wallMs: 9e9 }, newer);
  expect(record.standbys[0]?.atMs).toBe(bounded.standbys[0]?.atMs);
  expect(afterCut(record, {}, newer)).toMatchObject({ lostMs: 50_000, record: { primary: "b" } });
});

test("an hour without a quorum does not count as lost writes", () => {
  expect(afterCut(bounded, {}, standby(5, { ageMs: 3_600_000 })).lostMs).toBe(50_000);
});

test("the bound rises with the age, ends at maxLoss, and is back when the standby has caught up", () => {
  const losses = [15_000, 15_001, 25_000, 25_001].map((ageMs) => afterCut(checked(ageMs, bounded)).lostMs);
  expect(losses).toEqual([50_000, 60_000, 60_000, undefined]);
  expect(checked(0, checked(99_000, bounded))).toEqual(bounded);
});

test("a silent standby keeps its bound only while the leader knows that its copy is young enough", () => {
  const lossWith = (ages: Record<string, number>) =>
    afterCut(decide(bounded, situation({ a: primary(6) }, { rememberedAgesMs: new Map(Object.entries(ages)) })).record)
      .lostMs;
  expect([lossWith({ b: 9_000 }), lossWith({ b: 26_000 }), lossWith({})]).toEqual([50_000, undefined, undefined]);
});

test.for([
  ["the pod may have outlasted its session", { mayOutlastSession: true }, rebooted],
  ["the silent primary has renewed its session", { renewedAgoMs: 500 }, rebooted],
  ["the catalog was restored", { epoch: 2 }, rebooted],
  ["a recovery has removed the primary", { members: new Map([...situation({}).members].slice(1)) }, rebooted],
  ["no leader had recorded the copies since two checks", {}, standby(7, { ageMs: undefined })],
  ["the standby has lost its recorded copy", {}, standby(4, { ageMs: undefined })],
] as const)("a power cut needs a person if %s", ([, change, b]) => {
  const { record } = afterCut(bounded, { ...change, hasSessionEnded: false }, b);
  expect(afterCut(record, {}, b).wait).toMatch(/age of the newest copy is unknown.*--accept-loss$/);
});

test("a bound holds unless the volume is to grow", () => {
  // Records up to 0.6.0 want their own size while they have a bound.
  expect(checked(0, { ...bounded, wantedBytes: bounded.sizeBytes }).standbys[0]?.lossBound).toBeDefined();
  expect(checked(0, { ...bounded, wantedBytes: 2 * bounded.sizeBytes }).standbys[0]?.lossBound).toBeUndefined();
});
