import { describe, expect, test } from "vitest";
import type { CommandContext } from "../src/commands/context.ts";
import { checkRecord } from "../src/commands/rollback-check.ts";
import { decide } from "../src/core/decide.ts";
import type { KeptPoint } from "../src/core/points.ts";
import { isOpen, type VolumeRecord } from "../src/core/record.ts";
import type { Report } from "../src/core/report.ts";
import { defaultTiers, retained } from "../src/core/retention.ts";
import { copyAfterRollback, parentAmong, rolledBack, withoutEndedRollback } from "../src/core/rollback.ts";
import { primary, recordWith, situation, snapshot, standby } from "./situations.ts";

const holders = ["a", "b"];
const target: KeptPoint = { number: 1, atMs: 1_000, reason: "update", snapshot: snapshot(2), holders };
const undo: KeptPoint = { number: 2, atMs: 9_000, reason: "rollback", snapshot: snapshot(5), holders };
const snapshots = [target.snapshot, undo.snapshot];
const pendingRollback = { hold: "hold-1", to: 1 };
const settings = { copies: 1, intervalMs: 10_000, maxLossMs: 60_000, history: defaultTiers };
const stopped = recordWith({ settings, final: undo.snapshot, history: [target, undo], pendingRollback });
const a = primary(5, { snapshots, closed: { term: 1, snapshot: undo.snapshot } });
const b = standby(5, { snapshots });

const commit = (reports: Record<string, Report>, before = stopped) =>
  rolledBack(before, { id: "order", target, undo, atMs: 10_000 }, new Map(Object.entries(reports)));

/** Node a has died, and a pod waits on b. */
const withoutPrimary = (report: Report) => situation({ b: report }, { attachedTo: "b", hasSessionEnded: true });

describe("before its commit, a rollback", () => {
  test("keeps the volume from a pod that waits, until its hold is gone", () => {
    const wanted = situation({ a: { ...a, isWanted: true }, b });
    expect(decide(withoutEndedRollback(stopped, "hold-1"), wanted).record.term).toBe(1);
    expect(isOpen({ ...stopped, final: undefined })).toBe(false);
    for (const hold of [undefined, "hold-2"])
      expect(isOpen(decide(withoutEndedRollback(stopped, hold), wanted).record)).toBe(true);
  });

  test("keeps its point from expiring, as does the last one after it", () => {
    const later = Array.from({ length: 10 }, (_, index) => ({ ...target, number: 3 + index }));
    const points = [target, undo, ...later];
    expect(retained({ ...stopped, pendingRollback: undefined }, points)).not.toContain(target);
    expect(retained(stopped, points)).toContain(target);
    expect(retained(commit({ a, b }), points)).toContain(target);
  });
});

describe("after its commit, a rollback", () => {
  test("holds for a standby that takes over before any node has acted on it", () => {
    const { record, lostMs } = decide(commit({ a, b }), withoutPrimary(b));
    expect([record.primary, record.origin, lostMs]).toEqual(["b", { snapshot: target.snapshot }, undefined]);
  });

  test.each([
    ["answered", { a, b: standby(5) }],
    ["was away", { a }],
  ])("never fails over to a standby that %s and has only the later files, even with consent", (_, reports) => {
    const waiting = decide(commit(reports), withoutPrimary(standby(5))).record;
    const { record, wait } = decide({ ...waiting, isLossAccepted: true }, withoutPrimary(standby(5)));
    expect(record.primary).toBe("a");
    expect(wait).toContain("no copy can be reached");
  });

  test("can fail over to a standby that was away and has the point", () => {
    expect(decide(commit({ a }), withoutPrimary(b)).record.origin).toEqual({ snapshot: target.snapshot });
  });

  test("leaves a standby no copy of before it that a search could find", () => {
    const record = commit({ a, b });
    expect(copyAfterRollback(record, record.standbys[0], b)).toEqual({ since: 2, snapshot: target.snapshot });
    expect(copyAfterRollback(record, record.standbys[0], standby(5))).toBeUndefined();
    const later = { ...b, copy: { since: 2, snapshot: snapshot(3, 2) } };
    expect(copyAfterRollback(record, record.standbys[0], later)).toBe(later.copy);
  });

  test("runs no Job again whose writes it has set aside", () => {
    const jobs = [{ name: "migrate", uid: "1", run: "1", snapshot: undo.snapshot, isReleased: true }];
    const running = { ...commit({ a, b }, { ...stopped, jobs }), origin: undefined, final: undefined };
    const { record, lostJobs } = decide(running, withoutPrimary({ ...b, copy: { since: 2, snapshot: snapshot(2) } }));
    expect([record.primary, lostJobs]).toEqual(["b", []]);
  });

  test("sends changes against its point, and then against the later snapshots", () => {
    const record = commit({ a, b });
    expect(parentAmong(record, [snapshot(1), ...snapshots])).toBe(target.snapshot);
    expect(parentAmong(record, [...snapshots, snapshot(3, 2)])).toBe(snapshot(3, 2));
    expect(parentAmong(record, [undo.snapshot])).toBe(undo.snapshot);
  });

  test("is forgotten as a fork once the primary has the older files", () => {
    const record = commit({ a, b });
    expect(decide(record, situation({ a, b })).record.forks).toEqual([{ node: "a", snapshot: undo.snapshot }]);
    const closed = { term: 2, snapshot: target.snapshot };
    const switched = primary(2, { term: 2, live: 2, snapshots, closed });
    expect(decide(record, situation({ a: switched, b })).record).toMatchObject({ forks: [], origin: undefined });
  });
});

describe("a rollback is refused", () => {
  const history = { kept: snapshots, recorded: 2, unrecorded: [], givenUp: [] };
  const able = { a: { ...a, history }, b: { ...b, history }, c: { ...b, history } };

  /** Node c is the only master, and holds no copy. Nodes without a report are dead. */
  function check(change: Partial<VolumeRecord>, reports: Record<string, Report>, to = 1) {
    const nodes = {
      list: () => ["a", "b", "c"].map((name) => ({ id: name, name, isAlive: name in reports })),
      formation: () => ({ nodes: new Map([["c", { role: "master" }]]) }),
    };
    const peers = {
      reports: async (names: string[]) => new Map(Object.entries(reports).filter(([name]) => names.includes(name))),
    };
    return checkRecord({ nodes, peers } as unknown as CommandContext, { ...stopped, ...change }, to);
  }

  test.each(["a", "b", "c"])("while node %s runs without the service", async (node) => {
    await expect(check({}, { ...able, [node]: a })).rejects.toThrow(`node ${node} runs without standby volumes`);
  });

  test("during a move, an outage or a search, without its primary, and for an unknown point", async () => {
    await expect(check({ move: { to: "b", isReady: false, untilMs: 0 } }, able)).rejects.toThrow("moving to node b");
    await expect(check({ outage: {} }, able)).rejects.toThrow("while it has no primary");
    await expect(check({ isSearching: true }, able)).rejects.toThrow("while it has no primary");
    await expect(check({}, { b: able.b })).rejects.toThrow("node a, which has shop/db, does not answer");
    await expect(check({}, able, 3)).rejects.toThrow("has no point 3");
  });

  test("in each state of a failover with an error that lets a project's rollback try again", async () => {
    await expect(check({}, { b: able.b })).rejects.toMatchObject({ retryable: true });
    await expect(check({ outage: {} }, able)).rejects.toMatchObject({ retryable: true });
  });

  test("but not for a standby that is dead", async () => {
    await expect(check({}, { a: able.a })).resolves.toBeUndefined();
  });
});
