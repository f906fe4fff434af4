import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { refOf } from "../src/helpers/objects.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import { timestamp } from "../src/helpers/time.ts";
import type { CronJob, Job, JobSpec } from "../src/types/batch.ts";
import { TestCluster } from "./support.ts";

const monthMs = 30 * 86_400_000;
const metadata = { name: "sum", namespace: "default" };
const template = { spec: { restartPolicy: "Never" as const, containers: [{ name: "main", command: ["sum"] }] } };
const cronJob: CronJob = {
  apiVersion: "batch/v1",
  kind: "CronJob",
  metadata,
  spec: { schedule: "* * * * *", jobTemplate: { spec: { template } } },
};

function job(spec: Partial<JobSpec>): Job {
  return { apiVersion: "batch/v1", kind: "Job", metadata, spec: { template, ...spec } };
}

async function started(): Promise<TestCluster> {
  const cluster = new TestCluster([{ name: "one" }]);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  return cluster;
}

async function whileWrong(cluster: TestCluster, errorMs: number, action?: () => Promise<unknown>): Promise<void> {
  cluster.clock.jumpWall(errorMs);
  await action?.();
  await cluster.clock.advanceAsync(15_000);
  cluster.clock.jumpWall(-errorMs);
}

async function endPods(cluster: TestCluster, phase: "Succeeded" | "Failed"): Promise<void> {
  await cluster.clock.advanceAsync(10_000);
  for (const pod of await cluster.list<Pod>("Pod"))
    await cluster.change<Pod>(refOf(pod), (now) => ({ ...now, status: { ...now.status, phase } }));
}

test.each(["ran", "was created"])("a CronJob that %s a month ahead goes on", async (what) => {
  await using cluster = await started();
  if (what === "ran") await cluster.apply(cronJob);
  await cluster.clock.advanceAsync(10);
  await whileWrong(cluster, monthMs, what === "ran" ? undefined : () => cluster.apply(cronJob));
  await cluster.clock.advanceAsync(120_000);
  const minuteMs = Math.floor(cluster.clock.wallMs() / 60_000) * 60_000;
  expect((await cluster.get<CronJob>(refOf(cronJob)))?.status?.lastScheduleTime).toBe(timestamp(minuteMs));
});

test.each(["a month ahead", "in 1970"])("a Job that started %s gets its deadline, no more or less", async (when) => {
  await using cluster = await started();
  const errorMs = when === "in 1970" ? -cluster.clock.wallMs() : monthMs;
  await whileWrong(cluster, errorMs, () => cluster.apply(job({ activeDeadlineSeconds: 100 })));
  await cluster.clock.advanceAsync(80_000);
  expect((await cluster.list<Pod>("Pod")).filter(isPodActive)).toHaveLength(1);
  await cluster.clock.advanceAsync(40_000);
  expect((await cluster.list<Pod>("Pod")).filter(isPodActive)).toHaveLength(0);
});

test("a Job that finished a month ahead is deleted after its TTL, and its events expire", async () => {
  await using cluster = await started();
  await cluster.apply(job({ ttlSecondsAfterFinished: 100 }));
  await whileWrong(cluster, monthMs, () => endPods(cluster, "Succeeded"));
  await cluster.clock.advanceAsync(80_000);
  expect(await cluster.list("Job")).toHaveLength(1);
  await cluster.clock.advanceAsync(40_000);
  expect(await cluster.list("Job")).toEqual([]);
  expect(await cluster.list("Event")).toEqual([]);
});

test("a pod that failed a month ahead is replaced", async () => {
  await using cluster = await started();
  await whileWrong(cluster, monthMs, () => cluster.apply(job({})));
  await endPods(cluster, "Failed");
  await cluster.clock.advanceAsync(20_000);
  expect((await cluster.list<Pod>("Pod")).filter(isPodActive)).toHaveLength(1);
});
