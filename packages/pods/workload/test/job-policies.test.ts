import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { indexOf } from "../src/core/controllers/job/indexes.ts";
import { refOf } from "../src/helpers/objects.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import type { Job, JobSpec } from "../src/types/batch.ts";
import { TestCluster } from "./support.ts";

async function runJob(spec: Partial<JobSpec>) {
  const cluster = new TestCluster([{ name: "one" }]);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  const template = { spec: { restartPolicy: "Never" as const, containers: [{ name: "main", command: ["sum"] }] } };
  const job: Job = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "sum", namespace: "default" },
    spec: { template, ...spec },
  };
  await cluster.apply(job);
  await cluster.clock.advanceAsync(10);
  const active = async () => (await cluster.list<Pod>("Pod")).filter(isPodActive);
  /** Ends a pod, waits out the back-off, and returns the Job's status. */
  async function exit(exitCode: number, index?: number) {
    const pod = (await active()).find((candidate) => indexOf(candidate) === index)!;
    const containerStatuses = [
      { name: "main", ready: false, restartCount: 0, image: "", imageID: "", state: { terminated: { exitCode } } },
    ];
    await cluster.change<Pod>(refOf(pod), (now) => ({
      ...now,
      status: { phase: exitCode === 0 ? "Succeeded" : "Failed", containerStatuses },
    }));
    await cluster.clock.advanceAsync(11_000);
    return (await cluster.get<Job>(refOf(job)))?.status;
  }
  async function resize(completions: number) {
    await cluster.change<Job>(refOf(job), (now) => ({
      ...now,
      spec: { ...now.spec, completions, parallelism: completions },
    }));
    await cluster.clock.advanceAsync(1_000);
  }
  return { cluster, active, exit, resize, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() };
}

const indexed = { completionMode: "Indexed", completions: 2, parallelism: 2 } as const;

test("a pod failure policy ignores one exit code and fails the Job on another", async () => {
  const rules = [
    { action: "Ignore", onExitCodes: { operator: "In", values: [1] } },
    { action: "FailJob", onExitCodes: { operator: "In", values: [42] } },
  ] as const;
  await using job = await runJob({ podFailurePolicy: { rules } });
  expect(await job.exit(1)).not.toHaveProperty("failed");
  expect((await job.exit(42))?.conditions?.at(-1)).toMatchObject({ type: "Failed", reason: "PodFailurePolicy" });
});

test("an index that exceeds its back-off limit fails while the others finish", async () => {
  await using job = await runJob({ ...indexed, backoffLimitPerIndex: 1 });
  expect(await job.exit(1, 0)).not.toHaveProperty("failedIndexes");
  expect(await job.exit(1, 0)).toMatchObject({ failedIndexes: "0", active: 1 });
  expect((await job.exit(0, 1))?.conditions?.at(-1)).toMatchObject({ type: "Failed", reason: "FailedIndexes" });
});

test("a met success policy stops the remaining pods", async () => {
  await using job = await runJob({ ...indexed, successPolicy: { rules: [{ succeededIndexes: "0" }] } });
  expect((await job.exit(0, 0))?.conditions?.[0]).toMatchObject({
    type: "SuccessCriteriaMet",
    reason: "SuccessPolicy",
  });
  expect(await job.active()).toEqual([]);
});

test("an Indexed Job that shrinks stops the removed indexes and no longer counts their successes", async () => {
  await using job = await runJob({ ...indexed, completions: 3, parallelism: 3 });
  await job.exit(0, 2);
  await job.resize(1);
  expect((await job.active()).map(indexOf)).toEqual([0]);
  expect(await job.exit(0, 0)).toMatchObject({ succeeded: 1, completedIndexes: "0" });
});

test("restarts of an init container count towards the back-off limit", async () => {
  const containers = [{ name: "main", command: ["sum"] }];
  await using job = await runJob({ backoffLimit: 2, template: { spec: { restartPolicy: "OnFailure", containers } } });
  const initContainerStatuses = [{ name: "init", ready: false, restartCount: 2, image: "", imageID: "" }];
  await job.cluster.change<Pod>(refOf((await job.active())[0]!), (pod) => ({
    ...pod,
    status: { ...pod.status, initContainerStatuses },
  }));
  await job.cluster.clock.advanceAsync(1_000);
  expect(await job.cluster.list("Job")).toMatchObject([
    { status: { conditions: [{ reason: "BackoffLimitExceeded" }] } },
  ]);
});

test("a Job that another controller manages gets no pods", async () => {
  await using job = await runJob({ managedBy: "example.com/queue" });
  expect(await job.active()).toEqual([]);
});
