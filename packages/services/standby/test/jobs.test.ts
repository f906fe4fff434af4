import { lostJobsAnnotation } from "@revoada/workload/internal/agent";
import type { PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import type { ClusterCache } from "../src/controller/cluster-cache.ts";
import { outlivingJobs, withLostJobs } from "../src/controller/jobs.ts";
import { decide } from "../src/core/decide.ts";
import { awaitedStandbys } from "../src/core/jobs.ts";
import type { JobRun } from "../src/core/record.ts";
import type { Report } from "../src/core/report.ts";
import { primary, recordWith, situation, snapshot, standby } from "./situations.ts";

const migrate = { name: "migrate", uid: "1", run: "first" };
const fenced = { attachedTo: undefined, hasSessionEnded: true };
const jobs = (seenAgoMs: number, ended: readonly JobRun[] = [migrate], exists = true) => ({
  jobs: { ended, seenAgoMs: () => seenAgoMs, exists: () => exists },
});
const uncopied = recordWith({ jobs: [{ ...migrate, isReleased: true }] });

describe("a Job that has ended", () => {
  test("waits for a copy from after its end, and is forgotten once it is complete", () => {
    const before = situation({ a: primary(5), b: standby(5, { ageMs: 900 }) }, jobs(800));
    const waiting = decide(recordWith(), before).record;
    expect(waiting.jobs).toEqual([{ ...migrate, isReleased: false }]);
    expect(awaitedStandbys(waiting, waiting.jobs ?? [], before)).toEqual(["b"]);
    const reports = { a: primary(6), b: standby(6, { ageMs: 100 }) };
    const copied = decide(waiting, situation(reports, jobs(1_000))).record;
    expect(copied.jobs).toEqual([{ ...migrate, snapshot: snapshot(6), isReleased: true }]);
    expect(decide(copied, situation(reports, jobs(1_100, []))).record.jobs).toBeUndefined();
  });

  test.for<[string, Record<string, Report>, number]>([
    ["the standby is away", { a: primary(5) }, 0],
    ["the standby fails", { a: primary(5), b: standby(5, { failure: "no room" }) }, 0],
    ["the volume is full", { a: primary(5, { failure: "full" }), b: standby(5) }, 0],
    ["the standby is slow", { a: primary(5), b: standby(5, { ageMs: 20_000 }) }, 15_000],
    ["the primary is silent", { b: standby(5, { ageMs: 50_000 }) }, 45_000],
  ])("does not wait for long if %s, and stays in the record", ([, reports, waitMs]) => {
    const after = (ms: number) => decide(recordWith(), situation(reports, jobs(ms))).record;
    expect(after(Math.max(0, waitMs - 1)).jobs?.[0]?.isReleased).toBe(waitMs === 0);
    expect(decide(after(waitMs), situation(reports, jobs(waitMs, []))).record.jobs).toEqual(uncopied.jobs);
  });

  test("runs again after a failover that loses its writes, and only then", () => {
    const now = situation({ b: standby(5) }, { ...fenced, ...jobs(12_000, []) });
    expect(decide(uncopied, now)).toMatchObject({ record: { primary: "b", jobs: [] }, lostJobs: [migrate] });
    const later = situation({ b: standby(6, { ageMs: 11_000 }) }, { ...fenced, ...jobs(12_000, []) });
    expect(decide(uncopied, later)).toMatchObject({ record: { primary: "b" }, lostJobs: [] });
  });

  test("runs again if only a standby that was lost too has its writes", () => {
    const standbys = [
      { node: "b", snapshot: snapshot(5) },
      { node: "c", snapshot: snapshot(6) },
    ];
    const record = recordWith({ standbys, jobs: [{ ...migrate, snapshot: snapshot(6), isReleased: true }] });
    const now = situation({ b: standby(5) }, { ...fenced, ...jobs(12_000, []) });
    expect(decide(record, now).lostJobs).toMatchObject([migrate]);
  });

  test("and was deleted makes such a failover wait for consent", () => {
    const now = situation({ b: standby(5) }, { ...fenced, ...jobs(12_000, [], false) });
    const { record, wait } = decide(uncopied, now);
    expect(wait).toMatch(/the work of job migrate, which counts as done .* --accept-loss/);
    expect(decide({ ...record, isLossAccepted: true }, now).record.primary).toBe("b");
  });

  test("and was deleted is still named after later ones, as an import is after the rest of its command", () => {
    const names = Array.from({ length: 30 }, (_, index) => `job-${index}`);
    const record = recordWith({ jobs: names.map((name) => ({ name, uid: name, run: "", isReleased: true })) });
    const { jobs: kept = [] } = decide(record, situation({ a: primary(5) }, jobs(0, [], false))).record;
    expect(kept.map(({ name }) => name)).toEqual([...names.slice(0, 7), "job-29"]);
  });

  test("is not tracked by a volume that has no copies, or had stopped before", () => {
    const now = situation({ b: standby(5) }, { ...fenced, ...jobs(0) });
    const settings = { ...recordWith().settings, maxLossMs: 0 };
    expect(decide(recordWith({ settings, outage: {} }), now).record.jobs).toBeUndefined();
    expect(decide(recordWith({ settings: { ...settings, copies: 0 } }), now).record.jobs).toBeUndefined();
  });
});

describe("a failover that loses writes", () => {
  const decision = { record: recordWith(), nodes: [], wait: undefined, lostMs: 9_000, lostJobs: uncopied.jobs };

  test("notes on the claim the Jobs that cannot run again", () => {
    const claim = { metadata: { name: "db", annotations: { [lostJobsAnnotation]: "seed" } } } as PersistentVolumeClaim;
    const notedWith = (job: object | undefined) =>
      withLostJobs({ get: () => job } as unknown as ClusterCache, claim, decision).metadata.annotations;
    expect(notedWith(undefined)).toEqual({ [lostJobsAnnotation]: "seed,migrate" });
    expect(notedWith({ object: { metadata: migrate } })).toEqual({ [lostJobsAnnotation]: "seed" });
  });

  test("finds the Jobs that have done a part of their work, and will not do it again", () => {
    const pods = {
      [migrate.uid]: ["Succeeded", "b"],
      elsewhere: ["Running", "b"],
      lost: ["Running", "a"],
      halfway: ["Succeeded", "a"],
      waiting: ["Pending", "b"],
    };
    const cache = {
      openJobsIn: () => Object.entries(pods).map(([uid, pod]) => ({ object: { metadata: { uid }, pod } })),
      podsOfJob: ({ pod: [phase, nodeName] }: { pod: string[] }) => [
        { object: { spec: { nodeName }, status: { phase } } },
      ],
    };
    const found = outlivingJobs(cache as unknown as ClusterCache, decision, "a");
    expect(found.map(({ metadata }) => metadata.uid)).toEqual(["elsewhere", "halfway"]);
  });
});
