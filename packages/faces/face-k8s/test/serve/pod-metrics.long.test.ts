import { expect, test } from "vitest";
import { at, listAt, textAt } from "../../src/api/object.ts";
import { adminClient } from "../support/client.ts";
import { testAgent } from "../support/test-agent.ts";
import { startTestFace } from "../support/test-face.ts";

test("pod and node metrics are computed from two agent samples", async () => {
  await using face = await startTestFace({ agents: testAgent });
  const ask = await adminClient(face);
  const group = "/apis/metrics.k8s.io/v1beta1";
  const pod = await ask(`${group}/namespaces/default/pods/busy`);
  expect(pod.json).toMatchObject({ kind: "PodMetrics", containers: [{ name: "main", usage: { memory: "1024Ki" } }] });
  const cpu = Number(textAt(pod.json, "containers", 0, "usage", "cpu").replace(/n$/, ""));
  const seconds = Number(textAt(pod.json, "window").replace(/s$/, ""));
  expect((cpu * seconds) / 1e9).toBeCloseTo(0.5, 2);
  const nodes = await ask(`${group}/nodes`);
  expect(listAt(nodes.json, "items").map((node) => at(node, "metadata", "name"))).toEqual(["node-1"]);
  expect(at(nodes.json, "items", 0, "usage", "memory")).toBe("1048576Ki");
  expect((await ask(`${group}/namespaces/default/pods/none`)).status).toBe(404);
});
