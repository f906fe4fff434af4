import { expect, test } from "vitest";
import { adminClient, clientOf, clientWith } from "../support/client.ts";
import { testAgent } from "../support/test-agent.ts";
import { startTestFace } from "../support/test-face.ts";

test("/metrics needs its right, and has no label from the text of a request", async () => {
  await using face = await startTestFace();
  const ask = await adminClient(face);
  for (const path of [
    "/invented",
    "/apis/invented/v1/things",
    "/api/v1/nodes/a/invented",
    "/api/v1/namespaces/invented/pods",
  ])
    await ask(path);
  expect((await clientWith(face)("/metrics")).status).toBe(403);
  const monitor = await clientOf(face, { name: "prometheus", groups: ["system:monitoring"] });
  const page = (await monitor("/metrics")).body.toString();
  const labels =
    'component="apiserver",group="",version="v1",resource="pods",subresource="",scope="namespace",verb="LIST"';
  expect(page).toContain(`apiserver_request_total{${labels},code="200"} 1\n`);
  expect(page).toContain(`apiserver_request_duration_seconds_bucket{${labels},le="+Inf"} 1\n`);
  expect(page).not.toContain("invented");
});

test("nodes/proxy needs its right, and leads only to the pages of a node", async () => {
  await using face = await startTestFace({ agents: testAgent });
  const ask = await adminClient(face);
  expect((await ask("/api/v1/nodes/node-1:10250/proxy/metrics/cadvisor")).body.toString()).toBe("/metrics/cadvisor\n");
  const monitor = await clientOf(face, { name: "prometheus", groups: ["system:monitoring"] });
  const answers = await Promise.all([
    monitor("/api/v1/nodes/node-1/proxy/metrics"),
    ask("/api/v1/nodes/other/proxy/metrics"),
    ask("/api/v1/nodes/node-1/proxy/exec"),
    ask("/api/v1/nodes/node-1:9100/proxy/metrics"),
    ask("/api/v1/nodes/node-1/proxy/metrics", { method: "POST" }),
  ]);
  expect(answers.map(({ status }) => status)).toEqual([403, 404, 404, 400, 405]);
});
