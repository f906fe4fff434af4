import { memoryFaceContext, seededRandom, virtualClock } from "@revoada/fabric/memory";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { expect, onTestFinished, test } from "vitest";
import { start } from "../src/controller.ts";
import { shimConfigMap } from "../src/controller/pods.ts";
import { apiVersion, fileObject } from "../src/names.ts";
import { podWorker } from "../src/worker.ts";

/** Stores the objects, and asks a manager without a scheduler to start the units. */
async function starting(units: readonly string[], ...existing: readonly object[]) {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const context = memoryFaceContext({
    directory: "",
    formats: undefined as never,
    clock: virtualClock(),
    random: seededRandom(1),
    signal: stop.signal,
  });
  const requested = units.flatMap((unit) => [
    fileObject(`lib/${unit}.service`, { text: "[Service]\nExecStart=/bin/true" }),
    {
      apiVersion,
      kind: "UnitRequest",
      metadata: { name: unit },
      spec: { op: "job", unit: `${unit}.service`, type: "start", mode: "replace" },
    },
  ]);
  for (const object of [...existing, ...requested] as any[])
    await context.objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
  await start(context);
  const list = async (kind: string): Promise<any[]> =>
    (await context.objects.list({ kind })).items.map((one) => objectOf(one));
  const failed = async () =>
    (await list("Unit"))
      .filter(({ status }) => status.active === "failed")
      .map(({ status }) => status.record.state.statusText);
  return { list, failed };
}

test("a unit fails with the reason if the Pod Security level of its namespace forbids processes", async () => {
  const labels = { "pod-security.kubernetes.io/enforce": "baseline" };
  const { failed } = await starting(["a"], {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: "default", labels },
  });
  await expect.poll(failed).toEqual([expect.stringContaining("forbidden in namespace default: violates PodSecurity")]);
});

test("units that start together cannot exceed a quota", async () => {
  const metadata = { name: "q", namespace: "default" };
  const { list, failed } = await starting(["a", "b"], {
    apiVersion: "v1",
    kind: "ResourceQuota",
    metadata,
    spec: { hard: { pods: "1" } },
  });
  await expect.poll(failed).toEqual([expect.stringContaining("exceeded quota: q")]);
  expect((await list("ResourceQuota"))[0].status.used).toEqual({ pods: "1" });
});

test("a changed ConfigMap of the shim is restored together with the next pod", async () => {
  const genuine = shimConfigMap();
  const { list } = await starting(["a"], { ...genuine, data: { ...genuine.data, PERL5OPT: "-d" } });
  await expect.poll(() => list("Pod")).toHaveLength(1);
  expect(await list("ConfigMap")).toEqual([genuine]);
});

test("the worker refuses a pod that is not static", () => {
  expect(() => podWorker({ uid: "from-the-api" } as FaceWorkerContext)).toThrow("only a static pod");
});
