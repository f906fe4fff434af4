import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { matchesBothDaysAnnotation, skipsOverlapsAnnotation } from "../src/contract/cron-options.ts";
import { resumeAfterAnnotation } from "../src/contract/delayed-job.ts";
import { writesCopiedCondition } from "../src/contract/job-copies.ts";
import { asStandbyVolume } from "../src/contract/standby-volume.ts";
import { nextTime } from "../src/driver/next-time.ts";
import { refOf } from "../src/helpers/objects.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import { timestamp } from "../src/helpers/time.ts";
import type { DaemonSet } from "../src/types/apps.ts";
import type { CronJob, Job, JobSpec } from "../src/types/batch.ts";
import type { Event, Node } from "../src/types/core.ts";
import type { Condition } from "../src/types/meta.ts";
import { TestCluster } from "./support.ts";

const nodes = [{ name: "one", isVoter: true }, { name: "two" }, { name: "three" }];
const jobRef = { group: "batch", kind: "Job", namespace: "default", name: "sum" };

function job(spec: Partial<JobSpec> = {}): Job {
  const template = { spec: { restartPolicy: "Never" as const, containers: [{ name: "main", command: ["sum"] }] } };
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "sum", namespace: "default" },
    spec: { template, ...spec },
  };
}

async function started(): Promise<TestCluster> {
  const cluster = new TestCluster(nodes);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  return cluster;
}

async function active(cluster: TestCluster): Promise<readonly Pod[]> {
  return (await cluster.list<Pod>("Pod")).filter(isPodActive);
}

async function end(cluster: TestCluster, pod: Pod, phase: "Succeeded" | "Failed"): Promise<void> {
  await cluster.change<Pod>(refOf(pod), (now) => ({ ...now, status: { ...now.status, phase } }));
  await cluster.clock.advanceAsync(10);
}

async function conditions(cluster: TestCluster): Promise<readonly string[]> {
  const found = await cluster.get<Job>(jobRef);
  return (found?.status?.conditions ?? []).filter((one: Condition) => one.status === "True").map(({ type }) => type);
}

test("a job runs as many pods at once as it may, until enough have succeeded", async () => {
  await using cluster = await started();
  await cluster.apply(job({ completions: 3, parallelism: 2, ttlSecondsAfterFinished: 60 }));
  await cluster.clock.advanceAsync(10);
  expect((await active(cluster)).length).toBe(2);
  for (let done = 1; done <= 3; done += 1) {
    const [pod] = (await active(cluster)) as readonly [Pod];
    await end(cluster, pod, "Succeeded");
    expect((await cluster.get<Job>(jobRef))?.status?.succeeded).toBe(done);
  }
  expect(await active(cluster)).toEqual([]);
  expect(await conditions(cluster)).toContain("Complete");
  await cluster.clock.advanceAsync(61_000);
  expect(await cluster.get<Job>(jobRef)).toBeUndefined();
  expect(await cluster.list<Pod>("Pod")).toEqual([]);
  expect(cluster.errors).toEqual([]);
});

test("a suspended job with a delay is resumed when that has passed, and only once", async () => {
  await using cluster = await started();
  const delayed = job({ suspend: true });
  await cluster.apply({
    ...delayed,
    metadata: { ...delayed.metadata, annotations: { [resumeAfterAnnotation]: "90" } },
  });
  await cluster.clock.advanceAsync(88_000);
  expect(await active(cluster)).toEqual([]);
  await cluster.clock.advanceAsync(3_000);
  expect((await active(cluster)).length).toBe(1);
  await cluster.change<Job>(jobRef, (now) => ({ ...now, spec: { ...now.spec, suspend: true } }));
  await cluster.clock.advanceAsync(1_000);
  expect(await conditions(cluster)).toEqual(["Suspended"]);
  expect(cluster.errors).toEqual([]);
});

describe("a job in a namespace with a standby volume", () => {
  async function succeeded(): Promise<TestCluster> {
    const cluster = await started();
    await cluster.register(["process"]);
    const spec = { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" } } as const;
    const volume = { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "db" }, spec } as const;
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "db", namespace: "default" },
      spec: { volumeName: "db", accessModes: spec.accessModes, resources: { requests: spec.capacity } },
    };
    for (const object of [asStandbyVolume(volume, { id: "db", primary: "one" }), claim, job()])
      await cluster.apply(object);
    await cluster.clock.advanceAsync(10);
    await end(cluster, (await active(cluster))[0] as Pod, "Succeeded");
    return cluster;
  }

  test("completes only once its writes are seen to, and starts anew if it loses its status", async () => {
    await using cluster = await succeeded();
    expect(await conditions(cluster)).toEqual(["SuccessCriteriaMet"]);
    await cluster.change<Job>(jobRef, (now) => {
      const copied = { type: writesCopiedCondition, status: "True" } as const;
      return { ...now, status: { ...now.status, conditions: [...(now.status?.conditions ?? []), copied] } };
    });
    await cluster.clock.advanceAsync(10);
    expect(await conditions(cluster)).toContain("Complete");
    await cluster.change<Job>(jobRef, (now) => ({ ...now, status: {} }));
    await cluster.clock.advanceAsync(10);
    expect(await active(cluster)).toHaveLength(1);
  });

  test("completes after a minute if the leader does not see to it", async () => {
    await using cluster = await succeeded();
    await cluster.clock.advanceAsync(58_000);
    expect(await conditions(cluster)).not.toContain("Complete");
    await cluster.clock.advanceAsync(3_000);
    expect(await conditions(cluster)).toContain("Complete");
  });
});

test("a job waits longer after each failure, and fails beyond its limit", async () => {
  await using cluster = await started();
  await cluster.apply(job({ backoffLimit: 1 }));
  await cluster.clock.advanceAsync(10);
  const [first] = (await active(cluster)) as readonly [Pod];
  await end(cluster, first, "Failed");
  expect(await active(cluster)).toEqual([]);
  await cluster.clock.advanceAsync(10_000);
  const [second] = (await active(cluster)) as readonly [Pod];
  await end(cluster, second, "Failed");
  expect(await conditions(cluster)).toEqual(["FailureTarget", "Failed"]);
  await cluster.clock.advanceAsync(100_000);
  expect((await cluster.list<Pod>("Pod")).length).toBe(2);
});

test("each successor of a failed pod waits twice as long as the one before", async () => {
  await using cluster = await started();
  await cluster.apply(job({ backoffLimit: 4 }));
  await cluster.clock.advanceAsync(10);
  const waitsMs: number[] = [];
  for (let failures = 1; failures <= 4; failures += 1) {
    const [pod] = (await active(cluster)) as readonly [Pod];
    const finishedAt = timestamp(cluster.clock.wallMs());
    const terminated = { exitCode: 1, finishedAt };
    const statuses = [{ name: "main", ready: false, restartCount: 0, image: "", imageID: "", state: { terminated } }];
    await cluster.change<Pod>(refOf(pod), (now) => ({
      ...now,
      status: { ...now.status, phase: "Failed", containerStatuses: statuses },
    }));
    const hasNext = async (): Promise<boolean> => (await active(cluster)).length === 1;
    waitsMs.push(await cluster.until(hasNext, { withinMs: 100_000, stepMs: 1_000 }));
  }
  expect(waitsMs.map((ms) => Math.round(ms / 1_000))).toEqual([10, 20, 40, 80]);
  expect(cluster.errors).toEqual([]);
});

test("a pod of a dead node is recreated at once and is not counted as a failure", async () => {
  await using cluster = await started();
  await cluster.apply(job());
  await cluster.clock.advanceAsync(10);
  const [first] = (await active(cluster)) as readonly [Pod];
  cluster.nodes.set(first.spec.nodeName ?? "", { isAlive: false });
  await cluster.clock.advanceAsync(10);
  const [second] = (await active(cluster)) as readonly [Pod];
  expect(second.metadata.uid).not.toBe(first.metadata.uid);
  expect((await cluster.get<Job>(jobRef))?.status?.failed).toBeUndefined();
});

test("an indexed job runs each index once and retries a failed one", async () => {
  await using cluster = await started();
  await cluster.apply(job({ completions: 3, parallelism: 3, completionMode: "Indexed" }));
  await cluster.clock.advanceAsync(10);
  const indexOf = (pod: Pod): string | undefined =>
    pod.metadata.annotations?.["batch.kubernetes.io/job-completion-index"];
  const pods = (await active(cluster)).toSorted((one, other) =>
    (indexOf(one) ?? "").localeCompare(indexOf(other) ?? ""),
  );
  expect(pods.map(indexOf)).toEqual(["0", "1", "2"]);
  const [zero, one, two] = pods as unknown as readonly [Pod, Pod, Pod];
  await end(cluster, zero, "Succeeded");
  await end(cluster, one, "Failed");
  await end(cluster, two, "Succeeded");
  expect((await cluster.get<Job>(jobRef))?.status).toMatchObject({ completedIndexes: "0,2", succeeded: 2, failed: 1 });
  await cluster.clock.advanceAsync(10_000);
  const [again] = (await active(cluster)) as readonly [Pod];
  expect(indexOf(again)).toBe("1");
  await end(cluster, again, "Succeeded");
  expect(await conditions(cluster)).toContain("Complete");
});

test("a job stops while it is suspended, and fails once its deadline has passed", async () => {
  await using cluster = await started();
  await cluster.apply(job({ activeDeadlineSeconds: 30 }));
  await cluster.clock.advanceAsync(10);
  expect((await active(cluster)).length).toBe(1);
  await cluster.change<Job>(jobRef, (now) => ({ ...now, spec: { ...now.spec, suspend: true } }));
  await cluster.clock.advanceAsync(60_000);
  expect(await active(cluster)).toEqual([]);
  expect(await conditions(cluster)).toEqual(["Suspended"]);
  await cluster.change<Job>(jobRef, (now) => ({ ...now, spec: { ...now.spec, suspend: false } }));
  await cluster.clock.advanceAsync(10);
  expect((await active(cluster)).length).toBe(1);
  await cluster.clock.advanceAsync(31_000);
  expect(await active(cluster)).toEqual([]);
  expect(await conditions(cluster)).toContain("FailureTarget");
});

function cronJob(spec: Partial<CronJob["spec"]> = {}): CronJob {
  const jobTemplate = { spec: job().spec };
  return {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata: { name: "nightly", namespace: "default" },
    spec: { schedule: "*/5 * * * *", jobTemplate, ...spec },
  };
}

test.each([
  ["Allow", 3, 3],
  ["Forbid", 1, 1],
  ["Replace", 1, 1],
] as const)(
  "a schedule with the policy %s has %i jobs running after three times",
  async (concurrencyPolicy, jobs, pods) => {
    await using cluster = await started();
    await cluster.apply(cronJob({ concurrencyPolicy }));
    await cluster.clock.advanceAsync(15 * 60_000 + 1_000);
    const made = (await cluster.list<Job>("Job")).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    expect(made.length).toBe(jobs);
    expect((await active(cluster)).length).toBe(pods);
    expect(cluster.errors).toEqual([]);
  },
);

test.each([
  ["false", {}, 1],
  ["true", {}, 0],
  ["false", { startingDeadlineSeconds: 10 }, 1],
  ["", { startingDeadlineSeconds: 10 }, 0],
])("with skip-overlaps %j and %j, a time that fell into a run starts %i jobs after it", async (value, spec, count) => {
  await using cluster = await started();
  const forbidding = cronJob({ concurrencyPolicy: "Forbid", ...spec });
  await cluster.apply({
    ...forbidding,
    metadata: { ...forbidding.metadata, annotations: { [skipsOverlapsAnnotation]: value } },
  });
  await cluster.clock.advanceAsync(11 * 60_000);
  for (const pod of await active(cluster)) await end(cluster, pod, "Succeeded");
  await cluster.clock.advanceAsync(1_000);
  expect((await active(cluster)).length).toBe(count);
});

test.each([
  ["true", 0],
  ["false", 1],
])("with match-both-days %s, a day on which only the weekday fits starts %i jobs", async (value, count) => {
  await using cluster = await started();
  const otherDay = new Date(cluster.clock.wallMs()).getUTCDate() === 15 ? 20 : 15;
  const wanted = cronJob({ schedule: `*/5 * ${otherDay} * 0-6` });
  await cluster.apply({
    ...wanted,
    metadata: { ...wanted.metadata, annotations: { [matchesBothDaysAnnotation]: value } },
  });
  await cluster.clock.advanceAsync(6 * 60_000);
  expect((await active(cluster)).length).toBe(count);
});

test("a schedule that matches both days finds the first Sunday of a month", () => {
  const nextMs = nextTime("0 0 1-7 * */7", undefined, Date.parse("2027-01-08"), { matchesBothDays: true });
  expect(nextMs).toBe(Date.parse("2027-02-07"));
});

test("a schedule keeps as many finished jobs as it says", async () => {
  await using cluster = await started();
  await cluster.apply(cronJob({ successfulJobsHistoryLimit: 1 }));
  for (let turn = 0; turn < 3; turn += 1) {
    await cluster.clock.advanceAsync(5 * 60_000);
    for (const pod of await active(cluster)) await end(cluster, pod, "Succeeded");
  }
  expect((await cluster.list<Job>("Job")).length).toBe(1);
});

/** Names and scheduled times of all jobs. */
async function servedTimes(cluster: TestCluster): Promise<readonly string[]> {
  const mark = "batch.kubernetes.io/cronjob-scheduled-timestamp";
  return (await cluster.list<Job>("Job")).map(({ metadata }) => metadata.annotations?.[mark] ?? "").toSorted();
}

test("only the latest missed schedule time starts a job", async () => {
  await using cluster = new TestCluster(nodes);
  const duty = await cluster.takeDuty();
  await cluster.apply(cronJob());
  await cluster.clock.advanceAsync(1_000);
  await duty[Symbol.asyncDispose]();
  await cluster.clock.advanceAsync(17 * 60_000);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(1_000);
  expect(await servedTimes(cluster)).toEqual(["2026-01-01T00:15:00Z"]);
  await cluster.clock.advanceAsync(3 * 60_000);
  expect(await servedTimes(cluster)).toEqual(["2026-01-01T00:15:00Z", "2026-01-01T00:20:00Z"]);
});

test("a schedule that missed thousands of times starts one job", async () => {
  await using cluster = await started();
  const resumed: CronJob = {
    ...cronJob({ schedule: "17 * * * *" }),
    status: { lastScheduleTime: "2025-06-01T00:17:00Z" },
  };
  await cluster.apply(resumed);
  await cluster.clock.advanceAsync(1_000);
  expect(await servedTimes(cluster)).toEqual(["2025-12-31T23:17:00Z"]);
});

test("a time beyond the starting deadline starts no job", async () => {
  await using cluster = new TestCluster(nodes);
  const duty = await cluster.takeDuty();
  await cluster.apply(cronJob({ startingDeadlineSeconds: 60 }));
  await cluster.clock.advanceAsync(1_000);
  await duty[Symbol.asyncDispose]();
  await cluster.clock.advanceAsync(17 * 60_000);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(1_000);
  expect(await servedTimes(cluster)).toEqual([]);
  await cluster.clock.advanceAsync(3 * 60_000);
  expect(await servedTimes(cluster)).toEqual(["2026-01-01T00:20:00Z"]);
});

test("an invalid schedule gets an event and starts nothing", async () => {
  await using cluster = await started();
  await cluster.apply(cronJob({ timeZone: "Europe/Nowhere" }));
  await cluster.clock.advanceAsync(10 * 60_000);
  expect(await cluster.list<Job>("Job")).toEqual([]);
  const events = (await cluster.list<Event>("Event")).map(({ reason }) => reason);
  expect(events).toContain("UnparseableSchedule");
});

describe("the time after", () => {
  test.each([
    ["every hour", "0 * * * *", undefined, "2026-01-01T00:30:00Z", "2026-01-01T01:00:00.000Z"],
    ["a night in Berlin", "30 3 * * *", "Europe/Berlin", "2026-07-01T12:00:00Z", "2026-07-02T01:30:00.000Z"],
    [
      "a time that daylight saving skips",
      "30 2 * * *",
      "Europe/Berlin",
      "2026-03-28T12:00:00Z",
      "2026-03-29T01:00:00.000Z",
    ],
    ["a time that it repeats", "30 2 * * *", "Europe/Berlin", "2026-10-25T00:30:00Z", "2026-10-26T01:30:00.000Z"],
    ["a step from a value", "5/10 * * * *", undefined, "2026-01-01T00:30:00Z", "2026-01-01T00:35:00.000Z"],
    ["a step from a name", "0 0 1 FEB/3 *", undefined, "2026-03-01T00:00:00Z", "2026-05-01T00:00:00.000Z"],
    ["a step beyond its field", "*/90 * * * *", undefined, "2026-01-01T00:30:00Z", "2026-01-01T01:00:00.000Z"],
    ["a weekday and a step of one", "0 0 */1 * 1", undefined, "2026-01-01T00:30:00Z", "2026-01-05T00:00:00.000Z"],
    ["a question mark", "0 0 ? * MON", undefined, "2026-01-01T00:30:00Z", "2026-01-05T00:00:00.000Z"],
    [
      "a signed number and a list with a star",
      "+5 0 1,* * 1",
      undefined,
      "2026-01-01T00:30:00Z",
      "2026-01-05T00:05:00.000Z",
    ],
    ["a day or a weekday", "0 0 2 * 1", undefined, "2026-01-01T00:30:00Z", "2026-01-02T00:00:00.000Z"],
    [
      "Sunday as 7, which was stored unchecked",
      "0 0 * * 7",
      undefined,
      "2026-01-01T00:30:00Z",
      "2026-01-04T00:00:00.000Z",
    ],
    ["midnight", "@midnight", undefined, "2026-01-01T00:30:00Z", "2026-01-02T00:00:00.000Z"],
    ["an interval below a second", "@every 500ms", undefined, "2026-01-01T00:30:00Z", "2026-01-01T00:30:01.000Z"],
    ["a macro", "@daily", undefined, "2026-01-01T00:30:00Z", "2026-01-02T00:00:00.000Z"],
    ["a fraction of a second", "@every 1500ms", undefined, "2026-01-01T00:30:00Z", "2026-01-01T00:30:01.000Z"],
    ["an interval", "@every 1h30m", undefined, "2026-01-01T00:30:00Z", "2026-01-01T02:00:00.000Z"],
  ])("%s", (_title, schedule, zone, after, expected) => {
    expect(new Date(nextTime(schedule, zone, Date.parse(after)) ?? 0).toISOString()).toBe(expected);
  });

  test.each(["never", "* * * *", "@every soon", "@every 5min", "@every -5m", "0 0 * * * *"])(
    "the schedule %j is refused",
    (schedule) => {
      expect(() => nextTime(schedule, undefined, 0)).toThrow();
    },
  );
});

test("a daemon set has one pod on each node that it selects, and follows new labels", async () => {
  await using cluster = await started();
  cluster.runAgents();
  const labels = { app: "logs" };
  const set = (command: string): DaemonSet => ({
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: "logs", namespace: "default" },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { nodeSelector: { logs: "yes" }, containers: [{ name: "main", command: [command] }] },
      },
    },
  });
  await cluster.apply(set("collect"));
  const label = async (name: string): Promise<void> => {
    await cluster.change<Node>({ kind: "Node", name }, (node) => ({
      ...node,
      metadata: { ...node.metadata, labels: { ...node.metadata.labels, logs: "yes" } },
    }));
    await cluster.clock.advanceAsync(200);
  };
  const places = async (): Promise<readonly string[]> =>
    (await active(cluster)).map(({ spec }) => spec.nodeName ?? "").toSorted();
  expect(await places()).toEqual([]);
  await label("one");
  await label("two");
  expect(await places()).toEqual(["one", "two"]);
  cluster.nodes.set("two", { isAlive: false });
  await cluster.clock.advanceAsync(100);
  expect(await places()).toEqual(["one", "two"]);
  cluster.nodes.set("two", { isAlive: true });
  await cluster.apply(set("collect --all"));
  await cluster.until(async () => {
    const pods = await active(cluster);
    return pods.length === 2 && pods.every(({ spec }) => spec.containers[0]?.command?.[0] === "collect --all");
  });
  expect(cluster.errors).toEqual([]);
});
