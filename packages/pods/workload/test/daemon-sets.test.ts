import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { refOf } from "../src/helpers/objects.ts";
import type { DaemonSet } from "../src/types/apps.ts";
import { deployment, startedCluster, type TestCluster } from "./support.ts";

function daemonSet(command: string, pod = {}): DaemonSet {
  const { metadata, spec } = deployment("logs", 1, { command, pod });
  const updateStrategy = { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata,
    spec: { selector: spec.selector, template: spec.template, updateStrategy },
  };
}

async function commands(cluster: TestCluster) {
  await cluster.clock.advanceAsync(500);
  return (await cluster.list<Pod>("Pod")).flatMap(({ spec }) => spec.containers[0]?.command ?? []).toSorted();
}

test("a template with a node name gets one pod", async () => {
  await using cluster = await startedCluster(daemonSet("v1", { nodeName: "two" }));
  expect(await cluster.list("Pod")).toMatchObject([{ spec: { nodeName: "two" } }]);
});

test("a pod that is adopted again after it was replaced leaves one pod on its node", async () => {
  await using cluster = await startedCluster(daemonSet("v1"));
  const [pod] = (await cluster.list<Pod>("Pod")) as [Pod];
  const label = (labels = {}) =>
    cluster.change(refOf(pod), (now) => ({ ...now, metadata: { ...now.metadata, labels } }));
  await label({});
  expect(await commands(cluster)).toHaveLength(3);
  await label(pod.metadata.labels);
  expect(await commands(cluster)).toHaveLength(2);
});

test("failed updates keep the working pods and stay within maxSurge", async () => {
  await using cluster = await startedCluster(daemonSet("v1"));
  for (const command of ["v2", "v3"]) {
    await cluster.apply(daemonSet(command, { schedulerName: "absent" }));
    expect(await commands(cluster)).toEqual(["v1", "v1", command]);
  }
});

test("a node counts as updated only once its old pod is gone", async () => {
  await using cluster = await startedCluster(daemonSet("v1", { nodeName: "two" }));
  await cluster.apply(daemonSet("v2", { nodeSelector: { "kubernetes.io/hostname": "two" }, schedulerName: "absent" }));
  expect(await commands(cluster)).toEqual(["v1", "v2"]);
  expect(await cluster.list("DaemonSet")).toMatchObject([
    { status: { numberAvailable: 1, updatedNumberScheduled: 0 } },
  ]);
});
