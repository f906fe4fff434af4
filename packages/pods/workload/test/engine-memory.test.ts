import type { Revision } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { ClusterState } from "../src/core/engine/cluster-state.ts";
import { Engine } from "../src/core/engine/engine.ts";
import { momentOf } from "../src/driver/moment.ts";
import { refOf } from "../src/helpers/objects.ts";

const now = "2026-02-01T00:00:00Z";
const moment = momentOf(Date.parse(now), 0, seededRandom(1));
const budget = { maxWrites: 100, isSpent: () => false };
const revision = 1 as Revision;
const template = { spec: { restartPolicy: "Never", containers: [{ name: "main", command: ["true"] }] } };
const cronJob = {
  apiVersion: "batch/v1",
  kind: "CronJob",
  metadata: { name: "yearly", namespace: "default", uid: "1", creationTimestamp: now },
  spec: { schedule: "@yearly", jobTemplate: { spec: { template } } },
};

function settle(engine: Engine): void {
  while (!engine.isIdle) {
    engine.settle(moment, budget);
    engine.commit(revision);
  }
}

test("the alarm of an object goes with it", () => {
  const engine = new Engine(new ClusterState());
  const ref = refOf(cronJob);
  engine.observe(ref, { ref, revision, object: cronJob });
  settle(engine);
  const dueMs = engine.queueDue(moment.wallMs);
  expect(dueMs).toBeLessThan(Infinity);

  engine.observe(ref, undefined);
  settle(engine);
  expect(engine.queueDue(dueMs)).toBe(Infinity);
  expect(engine.isIdle).toBe(true);
});

test("of the events that wait to be written, only the newest 10,000 are kept", () => {
  const engine = new Engine(new ClusterState());
  for (let serial = 0; serial < 10_005; serial += 1)
    engine.report({ about: cronJob, type: "Normal", reason: "Tested", message: String(serial), component: "test" });

  expect(engine.settle(moment, budget).writes[0]?.object).toMatchObject({ message: "5" });
});
