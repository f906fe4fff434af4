/** On a node, two revisions of an object share their equal parts. */
import type { Revision } from "@revoada/fabric";
import { expect, test, vi } from "vitest";
import { ClusterState } from "../src/core/engine/cluster-state.ts";
import { Engine } from "../src/core/engine/engine.ts";
import { tasksAfter } from "../src/core/engine/triggers.ts";
import { refOf } from "../src/helpers/objects.ts";

const owner = { apiVersion: "v1", kind: "ConfigMap", name: "gone", uid: "2" };
const pod = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "web", namespace: "default", uid: "1", ownerReferences: [owner] },
  spec: { containers: [{ name: "main", command: ["true"] }] },
  status: { phase: "Pending", conditions: [{ type: "PodScheduled", status: "False", reason: "Unschedulable" }] },
};
const stored = { ref: refOf(pod), revision: 1 as Revision, object: pod };

test("a pending pod is tried again when only its labels change", () => {
  const state = new ClusterState();
  state.index.set(stored);
  const engine = new Engine(state);
  const add = vi.spyOn(engine, "add");
  engine.observe(stored.ref, { ...stored, object: { ...pod, metadata: { ...pod.metadata, labels: { app: "b" } } } });
  expect(add.mock.calls.map(([task]) => task.controller)).toContain("scheduler");
});

test("the owners of an object are checked once it has been repaired", () => {
  const tasks = tasksAfter({ before: { ...stored, ignored: "invalid" }, after: stored }, new ClusterState(), "catalog");
  expect(tasks).toContainEqual({ controller: "garbage", ref: stored.ref });
});
