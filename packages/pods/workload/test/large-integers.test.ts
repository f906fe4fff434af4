import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { refOf } from "../src/helpers/objects.ts";
import type { Job } from "../src/types/batch.ts";
import type { Event, Node } from "../src/types/core.ts";
import { deployment, refOfDeployment, startedCluster } from "./support.ts";
import { VirtualMachines } from "./support/virtual-machines.ts";

/** The types of objects say `number`. */
const max = (2n ** 63n - 1n) as unknown as number;
const min = -(2n ** 63n) as unknown as number;

const tolerating = (tolerationSeconds: number) => ({
  tolerations: [{ operator: "Exists", effect: "NoExecute", tolerationSeconds }] as const,
});

test("workloads with the limits of int64 run, keep their digits, and are evicted and replaced", async () => {
  await using cluster = new VirtualMachines([{ name: "one" }]);
  await cluster.takeDuty();
  await cluster.apply(deployment("patient", 1, { pod: { ...tolerating(max), terminationGracePeriodSeconds: max } }));
  await cluster.apply(deployment("hasty", 1, { pod: { ...tolerating(min), terminationGracePeriodSeconds: min } }));
  const containers = [{ name: "main", command: ["serve"] }];
  const template = { spec: { containers, restartPolicy: "Never", ...tolerating(max) } };
  const spec = { activeDeadlineSeconds: max, template };
  const job = { apiVersion: "batch/v1", kind: "Job", metadata: { name: "long", namespace: "default" }, spec };
  await cluster.apply(job);
  const schedule = { schedule: "* * * * *", startingDeadlineSeconds: max, jobTemplate: { spec } };
  const cronJob = { ...job, kind: "CronJob", metadata: { name: "tick", namespace: "default" }, spec: schedule };
  await cluster.apply(cronJob);
  const running = async (prefix: string): Promise<Pod | undefined> =>
    (await cluster.list<Pod>("Pod")).find(
      ({ metadata, status }) => metadata.name.startsWith(prefix) && status?.phase === "Running",
    );
  for (const name of ["patient", "hasty", "long", "tick"])
    await cluster.until(async () => (await running(name)) !== undefined, { withinMs: 120_000, stepMs: 2_000 });
  const patient = await running("patient");
  expect(patient?.spec).toMatchObject({ ...tolerating(max), terminationGracePeriodSeconds: max });

  const taints = [{ key: "broken", effect: "NoExecute" }] as const;
  await cluster.change<Node>({ kind: "Node", name: "one" }, (node) => ({ ...node, spec: { ...node.spec, taints } }));
  const hasty = await running("hasty");
  await cluster.until(async () => (await running("hasty"))?.metadata.uid !== hasty?.metadata.uid, { stepMs: 500 });
  expect((await running("patient"))?.metadata).toEqual(patient?.metadata);
  expect((await cluster.get<Job>(refOf(job)))?.status?.active).toBe(1);

  await cluster.change(refOfDeployment("patient"), () => undefined);
  await cluster.until(async () => (await cluster.get(refOf(patient as Pod))) === undefined, { stepMs: 500 });
  expect(cluster.errors).toEqual([]);
  expect((await cluster.list<Event>("Event")).filter(({ reason }) => reason === "InvalidObject")).toEqual([]);
});

test("a template that was stored rounded keeps its revision when it is written exactly", async () => {
  const withSeconds = (seconds: number) => deployment("web", 1, { pod: tolerating(seconds) });
  await using cluster = await startedCluster(withSeconds(-(2 ** 63)));
  const { spec } = withSeconds(min);
  await cluster.change(refOfDeployment("web"), (old) => ({ ...old, spec }));
  await cluster.clock.advanceAsync(1_000);
  expect(await cluster.list("ReplicaSet")).toHaveLength(1);
});
