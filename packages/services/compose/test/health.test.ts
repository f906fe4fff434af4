import type { ClusterClient } from "@revoada/compose/deploy";
import { type Deployment, healthTimingsAnnotation, imageTimingsCondition } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { expect, onTestFinished, test, vi } from "vitest";
import { apiOf } from "../src/deploy/api/project-api.ts";
import { unhealthyAfterMs } from "../src/deploy/cluster/health.ts";
import { rollOut, type RolloutOptions } from "../src/deploy/cluster/rollout.ts";
import { planSteps } from "../src/deploy/deployment/plan.ts";
import { callerWith } from "./callers.ts";
import { convert, find } from "./projects.ts";

const defaults = { periodSeconds: 30, timeoutSeconds: 30, failureThreshold: 3 };
const command = ["CMD", "ok"];
const deploymentOf = (healthcheck?: object) =>
  find(convert({ web: { healthcheck } }), "Deployment", "web") as Deployment;

function podWith(ofImage: object | undefined, ready = false): Pod {
  const message = JSON.stringify({ web: { ...defaults, ...ofImage } });
  const conditions = [
    { type: "Ready", status: ready ? "True" : "False" },
    ...(ofImage ? [{ type: imageTimingsCondition, status: "True", message }] : []),
  ];
  const containerStatuses = [{ name: "web", ready, restartCount: 0, state: { running: {} } }];
  const ownerReferences = [{ kind: "ReplicaSet", uid: "set", controller: true }];
  const metadata = { name: "web", ownerReferences };
  return { metadata, spec: { containers: [] }, status: { conditions, containerStatuses } } as unknown as Pod;
}

test.each([
  [undefined, undefined, undefined],
  [{ test: command }, undefined, 120],
  [{ test: command }, { startPeriodSeconds: 300 }, 420],
  [{ start_period: "10s" }, { startPeriodSeconds: 300, periodSeconds: 60 }, 250],
  [{ interval: "10s" }, { periodSeconds: 60, failureThreshold: 20, timeoutSeconds: 5 }, 310],
  [{ interval: "1s", retries: 1 }, {}, 30],
  [undefined, { failureThreshold: 9 }, 300],
])("the health check %j over the image's %j may fail for %s s", (ofFile, ofImage, seconds) => {
  expect(unhealthyAfterMs(deploymentOf(ofFile), podWith(ofImage))).toBe(seconds && seconds * 1000);
});

function apiWith(call: (path: string, options: { readonly body?: object }) => unknown) {
  const client = { call: async (path: string, options: object) => call(path, options), open: async () => "" };
  return apiOf({ client: client as unknown as ClusterClient, name: "shop", caller: callerWith() });
}

/** The code with which the wait ends for a service that is healthy after 15 minutes, and the minute of that. */
async function outcomeOf(ofFile: object | undefined, ofImage: object, patience: RolloutOptions): Promise<string> {
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const wanted = deploymentOf(ofFile);
  const workload = { ...wanted, metadata: { ...wanted.metadata, uid: "web" } };
  const set = { metadata: { uid: "set", ownerReferences: [{ uid: "web", controller: true }] } };
  const api = apiWith((path) => {
    const lists = { deployments: [workload], replicasets: [set], pods: [podWith(ofImage, nowMs >= 900_000)] };
    return { items: Reflect.get(lists, path.split("/").at(-1) ?? "") ?? [] };
  });
  api.clock = {
    ...api.clock,
    schedule(_delayMs, callback) {
      nowMs += 10_000;
      const turn = setImmediate(callback);
      return () => clearImmediate(turn);
    },
  };
  const end = await rollOut(api, [{ workload, live: undefined, isChanged: true }], patience).catch(({ code }) => code);
  return `${end ?? "healthy"} ${Math.floor(nowMs / 60_000)}`;
}

test.each([
  [{ test: command }, { startPeriodSeconds: 1200 }, { failsIfUnhealthy: true }, "healthy 15"],
  [undefined, { startPeriodSeconds: 1200 }, {}, "healthy 15"],
  [{ start_period: "20m" }, {}, {}, "healthy 15"],
  [{ test: command }, { startPeriodSeconds: 180 }, { failsIfUnhealthy: true }, "COMPOSE_SERVICE_FAILED 5"],
  [undefined, {}, { failsIfUnhealthy: true }, "COMPOSE_TIMEOUT 12"],
  [undefined, { startPeriodSeconds: 1200 }, { timeoutMs: 60_000 }, "COMPOSE_TIMEOUT 1"],
])("the wait for the check %j over the image's %j, with %j, ends as %s", async (ofFile, ofImage, patience, outcome) => {
  expect(await outcomeOf(ofFile, ofImage, patience)).toBe(outcome);
});

test("a service of an earlier release gets the file's timings with its next edit, and no restart for them", async () => {
  const healthcheck = { test: command, start_period: "1m" };
  const stepOf = async (web: object, workload: Deployment) => {
    const api = apiWith((_path, { body }) => body ?? { items: [] });
    const objects = [find(convert({ web }), "Deployment", "web")];
    api.get = async () => undefined;
    const [step] = await planSteps(api, { ...convert({ web }), objects }, [{ workload, pods: [], oldPods: [] }], []);
    return step ?? expect.unreachable();
  };
  const earlier: Deployment = JSON.parse(
    JSON.stringify(deploymentOf(healthcheck), (key, value) => (key === healthTimingsAnnotation ? undefined : value)),
  );
  const kept = await stepOf({ healthcheck }, earlier);
  expect([kept.isChanged, kept.workload.spec.template]).toEqual([false, earlier.spec.template]);
  expect(unhealthyAfterMs(kept.workload, undefined)).toBe(180_000);
  expect((await stepOf({ healthcheck }, kept.workload as Deployment)).isChanged).toBe(false);
  for (const web of [{ healthcheck, image: "app:2" }, { healthcheck: { ...healthcheck, start_period: "2m" } }]) {
    const { isChanged, workload } = await stepOf(web, kept.workload as Deployment);
    expect(isChanged).toBe(true);
    expect(workload.spec.template.metadata?.annotations).toHaveProperty([healthTimingsAnnotation]);
  }
});
