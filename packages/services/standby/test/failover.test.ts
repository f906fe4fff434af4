import { failoversOf, type PersistentVolume, splitRemedy } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import type { ClusterCache } from "../src/controller/cluster-cache.ts";
import { storageChanges, type Subject } from "../src/controller/effects.ts";
import { decide } from "../src/core/decide.ts";
import { isOpen } from "../src/core/record.ts";
import { noPool } from "../src/core/report.ts";
import { primary, recordWith, situation, snapshot, standby } from "./situations.ts";

const fenced = { attachedTo: undefined, hasSessionEnded: true };
const withoutMaxLoss = { settings: { ...recordWith().settings, maxLossMs: 0 } };
const closed = (sequence: number) => primary(sequence, { closed: { term: 1, snapshot: snapshot(sequence) } });

describe("a silent primary", () => {
  test("is replaced by the standby with the newest copy, whose age is the loss", () => {
    const record = recordWith({ standbys: [{ node: "b" }, { node: "c" }] });
    const now = situation({ b: standby(5), c: standby(6, { ageMs: 12_000 }) }, { ...fenced, attachedTo: "b" });
    expect(decide(record, now)).toMatchObject({
      lostMs: 12_000,
      record: { primary: "c", since: 2, origin: { snapshot: snapshot(6) }, forks: [{ node: "a" }] },
    });
  });

  test("leaves its loss on the volume, which has no pod to tell", () => {
    const volume = { object: { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "pvc-1" } } };
    const now = situation({ b: standby(5, { ageMs: 12_000 }) }, fenced);
    const subject = { volume, pods: [] } as unknown as Subject;
    const [change] = storageChanges({} as ClusterCache, subject, "a", decide(recordWith(), now), now);
    expect(failoversOf(change?.next as unknown as PersistentVolume)).toEqual([
      { from: "a", to: "b", atMs: now.wallMs, lostWritesMs: 12_000 },
    ]);
  });

  test.for([
    ["its session lasts", { ...fenced, hasSessionEnded: false }],
    ["a pod that outlasts the session has the volume", { ...fenced, attachedTo: "a" }],
    ["no pod needs the volume", { ...fenced, hasPods: false }],
  ] as const)("stays while %s", ([, change]) => {
    expect(decide(recordWith(), situation({ b: standby(5) }, change)).record.primary).toBe("a");
  });

  test.for([
    ["has no maxLoss", withoutMaxLoss, {}, {}],
    ["lacks up to 61 s of writes", {}, { ageMs: 60_001 }, {}],
    ["age of the newest copy is unknown", {}, { ageMs: undefined }, {}],
    ["age of the newest copy is unknown", { since: 2, term: 2 }, {}, {}],
    ["is expected back", { final: snapshot(6), isStopping: true }, {}, {}],
    ["several volumes", {}, {}, { needsConsent: "several volumes" }],
  ] as const)("is replaced only with consent: %s", ([reason, ofRecord, ofReport, change]) => {
    const now = situation({ b: standby(5, ofReport) }, { ...fenced, ...change });
    const { record, wait = "", nodes } = decide(recordWith(ofRecord), now);
    expect(nodes).toEqual(["a"]);
    expect(splitRemedy(wait)).toEqual({
      cause: expect.stringContaining(reason),
      remedy: expect.stringContaining("revoada volume failover shop/db --accept-loss"),
    });
    expect(decide(record, { ...now, primaryAwayMs: 86_400_000 }).record.primary).toBe("a");
    expect(decide({ ...record, isLossAccepted: true }, now).record.primary).toBe("b");
  });

  test("loses no more while the volume waits, and nothing if it returns", () => {
    const { record } = decide(recordWith(withoutMaxLoss), situation({ b: standby(5) }, fenced));
    const accepted = { ...record, isLossAccepted: true };
    expect(isOpen(record)).toBe(false);
    expect(decide(accepted, situation({ b: standby(5, { ageMs: 9e6 }) }, fenced)).lostMs).toBe(15_000);
    const back = decide(accepted, situation({ a: primary(5), b: standby(5) }, fenced));
    expect(back.record).toMatchObject({ primary: "a", outage: undefined, isLossAccepted: false });
  });

  test("is never replaced by a standby that has lost its pool", () => {
    const { record, wait } = decide(recordWith({ isLossAccepted: true }), situation({ b: noPool }, fenced));
    expect(record.primary).toBe("a");
    expect(wait).toContain("revoada backup restore");
  });
});

test.for([
  ["wiped", noPool],
  ["rolled back", primary(3)],
] as const)("a primary whose disk was %s gives way to its standby, and loses the pod", ([, report]) => {
  expect(decide(recordWith(), situation({ a: report, b: standby(5) }))).toMatchObject({ nodes: ["b"], lostMs: 15_000 });
});

test("a term opens once the standbys know the age of their copies, or have had 3 s for it", () => {
  const termWith = (b: ReturnType<typeof standby>) =>
    decide(recordWith(), situation({ a: { ...closed(5), isWanted: true }, b })).record.term;
  expect(termWith(standby(5, { ageMs: undefined, lagMs: 100 }))).toBe(1);
  expect(termWith(standby(5, { ageMs: undefined, lagMs: 3_000 }))).toBe(2);
  expect(termWith(standby(5, { ageMs: 100, lagMs: 100 }))).toBe(2);
});

test("a loss stays in the record until a pod has got the volume", () => {
  const { record } = decide(recordWith(), situation({ b: standby(5) }, fenced));
  const onB = (change: object) => situation({ b: primary(5, { live: 2, ...change }) }, { attachedTo: "b" });
  const opened = decide(record, onB({ isWanted: true })).record;
  expect(opened).toMatchObject({ term: 3, untoldLossMs: 15_000 });
  expect(decide(opened, onB({ isInUse: true })).record.untoldLossMs).toBeUndefined();
});

describe("a planned move", () => {
  test("waits until the term is closed and the target has its last snapshot", () => {
    const after = (a: ReturnType<typeof primary>, copied: number) =>
      decide(recordWith(withoutMaxLoss), situation({ a, b: standby(copied) }, { attachedTo: "b" }));
    expect(after(primary(6), 6).record.primary).toBe("a");
    expect(after(closed(6), 5).record.primary).toBe("a");
    expect(after(closed(6), 6)).toMatchObject({ record: { primary: "b" }, lostMs: undefined });
  });

  test("sends the pod back if the target cannot get the last change", () => {
    const record = recordWith({ move: { to: "b", isReady: true, untilMs: 9e9 } });
    const now = situation({ a: closed(6), b: standby(5, { failure: "its pool is full" }) }, { attachedTo: "b" });
    expect(decide(record, now)).toMatchObject({ nodes: ["a"], record: { move: undefined } });
  });
});

describe("a record that is older than the disks", () => {
  const reports = { a: standby(5, { term: 4 }), b: primary(9, { live: 3, term: 4 }), c: noPool };
  const searching = decide(recordWith(), situation(reports)).record;

  test("lets no pod start while a member is silent", () => {
    const { record, wait } = decide(searching, situation(reports));
    expect(isOpen(record)).toBe(false);
    expect(wait).toContain("node d does not answer");
  });

  test("follows the newest live files", () => {
    const { record } = decide(searching, situation({ ...reports, d: primary(20) }));
    expect(record).toMatchObject({ primary: "b", since: 3, term: 5, isSearching: false });
  });

  test("does not take a worker's word for them", () => {
    const now = situation({ ...reports, d: primary(1, { live: 99 }) }, {}, { d: { isRestricted: true } });
    expect(decide(searching, now).wait).toContain("worker token");
  });
});
