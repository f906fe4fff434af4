import type { ApiCall, ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import { restoredImagesAnnotation } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { apiOf } from "../src/deploy/api/project-api.ts";
import { readPullRecord, recordPulled } from "../src/deploy/cluster/pull-record.ts";
import { restartStep } from "../src/deploy/cluster/restart.ts";
import { stopServices } from "../src/deploy/cluster/stop.ts";
import { pinned } from "../src/deploy/cluster/template-additions.ts";
import { containersIn, readLiveWorkloads, type Workload } from "../src/deploy/cluster/workloads.ts";
import { pullImages } from "../src/deploy/deployment/pull.ts";
import { withRecordedImages } from "../src/deploy/deployment/recorded-images.ts";
import { callerWith } from "./callers.ts";

const tag = "registry.test/shop:stable";
const digest = (version: number): string => `@sha256:${String(version).repeat(64)}`;
const imageOf = (workload: Workload) => containersIn(workload)[0]?.image;

/** A project that a restore has taken back to version 1, after a pull of version 2. */
async function restoredProject(kind: "Deployment" | "Job", imagePullPolicy = "IfNotPresent") {
  const objects = new Map<string, KubernetesObject>();
  const call = async (path: string, { method, body }: ApiCall): Promise<unknown> => {
    const given = body as KubernetesObject;
    if (method === "DELETE") return objects.delete(path);
    if (method === "PATCH") return objects.set(path, { ...objects.get(path), ...given }).get(path);
    if (path.split("/").at(-2) === "shop")
      return {
        items: [...objects].flatMap(([key, one]) =>
          key.startsWith(`${path}/`) ? { ...one, apiVersion: undefined } : [],
        ),
      };
    return objects.get(path) ?? Promise.reject(new FabricError("FACE_RESOURCE_NOT_FOUND", path));
  };
  const api = apiOf({ client: { call } as ClusterClient, name: "shop", caller: callerWith() });
  const container = { name: "app", image: tag, imagePullPolicy };
  const spec = { template: { spec: { containers: [container] } } };
  const wanted = {
    apiVersion: kind === "Job" ? "batch/v1" : "apps/v1",
    kind,
    metadata: { name: "app" },
    spec,
  } as Workload;
  const pull = async (version: number) =>
    recordPulled(api, [pinned(wanted, containersIn(wanted)[0]!, tag + digest(version))], await readLiveWorkloads(api));
  await pull(2);
  const annotations = {
    [restoredImagesAnnotation]: JSON.stringify([{ container: "app", image: tag, digest: digest(1) }]),
  };
  await api.apply({ ...wanted, metadata: { name: "app", annotations } });
  const plan = async (isChanged = false) => {
    const running = await readLiveWorkloads(api);
    return withRecordedImages(await readPullRecord(api, running), [
      { workload: wanted, live: running[0], isChanged },
    ])[0]!;
  };
  return { api, pull, plan };
}

test.for(["IfNotPresent", "Always"])(
  "a plain up after a restore changes nothing under the policy %s",
  async (policy) => {
    const { api, plan } = await restoredProject("Deployment", policy);
    const step = await plan();
    expect(step.isChanged).toBe(false);
    expect(await pullImages(api, [step], [], false)).toEqual([step]);
  },
);

test("a restored service keeps its image through an edit, and through down and up", async () => {
  const { api, plan } = await restoredProject("Deployment");
  expect(imageOf((await plan(true)).workload)).toBe(tag + digest(1));
  await stopServices(api, await readLiveWorkloads(api));
  expect(imageOf((await plan(true)).workload)).toBe(tag + digest(1));
});

test("a restored Job runs its image again, at a restart and at the next up", async () => {
  const { api, plan } = await restoredProject("Job");
  await restartStep((await readLiveWorkloads(api))[0]!, undefined).start?.(api);
  expect(imageOf((await readLiveWorkloads(api))[0]!.workload)).toBe(tag + digest(1));
  expect(imageOf((await plan(true)).workload)).toBe(tag + digest(1));
});

test("a pull ends the pin, also for a command that has read the workload before", async () => {
  const { api, pull, plan } = await restoredProject("Job");
  const before = await readLiveWorkloads(api);
  await pull(3);
  expect(await plan()).toMatchObject({ isChanged: true });
  await stopServices(api, before);
  expect(imageOf((await plan(true)).workload)).toBe(tag + digest(3));
});
