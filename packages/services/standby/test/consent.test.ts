import { describe, expect, test } from "vitest";
import { describeAcceptedLoss } from "../src/commands/failover.ts";
import { decide } from "../src/core/decide.ts";
import { tracksJobs } from "../src/core/jobs.ts";
import type { VolumeRecord } from "../src/core/record.ts";
import type { Situation, StrandedPods } from "../src/core/situation.ts";
import { primary, recordWith, situation, snapshot, standby } from "./situations.ts";

const manual = recordWith({ settings: { ...recordWith().settings, maxLossMs: 0 } });
const paused = { hasSession: false, mayRunOn: false, isEndless: false, asksToStay: false, isPinned: false };
const runsOn = { ...paused, mayRunOn: true, isEndless: true, asksToStay: true };
const accepting = (record: VolumeRecord) => ({ ...record, isLossAccepted: true });

/** The primary is silent, and its pods have the volume. */
function cut(stranded: StrandedPods, ageMs = 15_000, change: Partial<Situation> = {}): Situation {
  return situation({ b: standby(5, { ageMs }) }, { stranded, mayOutlastSession: stranded.mayRunOn, ...change });
}

test.for([
  ["manual", manual, {}],
  ["manual", recordWith(), { needsConsent: "several volumes" }],
  [undefined, recordWith(), {}],
  [undefined, manual, { keepsPods: false }],
] as const)("the rule of a sound volume is %s", ([rule, record, change]) => {
  expect(decide(record, situation({ a: primary(5), b: standby(5) }, change)).failoverRule).toBe(rule);
});

test("a volume is marked as closed only while no pod can have it, and all members would remove the mark", () => {
  const isClosed = (ofPrimary: object, change: Partial<Situation> = {}) =>
    decide(manual, situation({ a: primary(5, ofPrimary), b: standby(5) }, change)).isClosed;
  const closed = { closed: { term: 1, snapshot: snapshot(5) } };
  expect(isClosed(closed)).toBe(true);
  expect(isClosed({ isInUse: true })).toBe(false);
  expect(isClosed({ ...closed, isWanted: true })).toBe(false);
  expect(isClosed(closed, { keepsPods: false })).toBe(false);
});

describe("a silent primary whose pod runs on", () => {
  test("keeps the volume, with the loss and the command from the end of its session on", () => {
    expect(decide(manual, cut({ ...runsOn, hasSession: true })).wait).toBeUndefined();
    const { record, wait, nodes } = decide(manual, cut(runsOn));
    expect(wait).toMatch(/up to 15 s of writes \(more if .* cut off.*no maxLoss.*failover shop\/db --accept-loss$/);
    expect(nodes).toEqual(["a", "b"]);
    expect(tracksJobs(record)).toBe(true);
    expect(decide(record, cut(runsOn, 9e6, { primaryAwayMs: 9e6 })).record).toEqual(record);
  });

  test("loses it by consent, with all that it may have written until then", () => {
    const { record } = decide(manual, cut(runsOn));
    expect(decide(accepting(record), cut(runsOn, 70_000))).toMatchObject({ lostMs: 70_000, nodes: ["b"] });
  });

  test("is reported with the loss that was agreed to, and with what the pod may have added", () => {
    const { record } = decide(manual, cut(runsOn));
    expect(describeAcceptedLoss(record, 70_000)).toMatch(
      /^up to 15 s of writes were lost. If node a still runs the pod, its writes since then are lost too/,
    );
    expect(describeAcceptedLoss(record, 2_000), "a later copy has come").toMatch(/^up to 2 s /);
  });

  test("loses it by consent also if the standby has got a later copy since", () => {
    const { record } = decide(manual, cut(runsOn));
    const later = situation({ b: standby(6, { ageMs: 2_000 }) }, { stranded: runsOn });
    expect(decide(accepting(record), later).lostMs).toBe(2_000);
  });

  test("loses nothing if it returns before a consent is used", () => {
    const { record } = decide(manual, cut(runsOn));
    const back = decide(accepting(record), situation({ a: primary(9, { isInUse: true }), b: standby(5) }));
    expect(back.record).toMatchObject({ primary: "a", outage: undefined, isLossAccepted: false });
  });

  test("is not replaced under a maxLoss of which it has not heard", () => {
    const { record, wait } = decide(recordWith(), cut({ ...runsOn, asksToStay: false }));
    expect(record.primary).toBe("a");
    expect(wait).toMatch(/not known to have stopped.*--accept-loss$/);
  });

  test("has its loss measured anew once it is declared gone", () => {
    const { record } = decide(recordWith(), cut({ ...runsOn, asksToStay: false }));
    const gone = decide(record, cut(paused, 90_000, { attachedTo: undefined, hasSessionEnded: true }));
    expect(gone.record).toMatchObject({ primary: "a", outage: { lossMs: 90_000 } });
  });

  test.for([
    ["its template names the node", cut({ ...runsOn, isPinned: true })],
    ["no copy can be reached", situation({}, { stranded: runsOn })],
  ] as const)("waits for the node's removal if %s", ([, now]) => {
    const { record, wait } = decide(manual, now);
    expect(wait).toMatch(/node remove a --gone$/);
    expect(decide(accepting(record), now).record.primary).toBe("a");
  });
});

describe("a silent primary whose pod is paused", () => {
  test("gives it up for a failover within maxLoss", () => {
    expect(decide(recordWith(), cut(paused))).toMatchObject({ failoverRule: undefined, wait: undefined });
  });

  test("keeps it if the copy is too old, already before the session ends", () => {
    expect(decide(recordWith(), cut({ ...paused, hasSession: true }, 61_000)).failoverRule).toBe("refused");
    const { record, wait } = decide(recordWith(), cut(paused, 70_000));
    expect(wait).toMatch(/up to 70 s of writes, and maxLoss is 60 s/);
    expect(decide(accepting(record), cut(paused, 9e6)).lostMs).toBe(70_000);
    expect(describeAcceptedLoss(record, 70_000)).toBe("up to 70 s of writes were lost");
  });
});
