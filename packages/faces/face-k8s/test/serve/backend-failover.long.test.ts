import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo, Server } from "node:net";
import { text } from "node:stream/consumers";
import type { AgentAccess } from "@revoada/fabric";
import { forwardTo } from "@revoada/utils/runtime";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { at } from "../../src/api/object.ts";
import { adminClient, created, eventually, mergePatch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

type Fault = "refuses" | "is unreachable" | "hangs" | "breaks off" | "fails" | "denies";

const pods = new Map<string, { fault: Fault | undefined; connections: number; server: Server }>();
const agents: AgentAccess = {
  async open(_node, call) {
    const pod = pods.get(String(at(call, "pod", "name")))!;
    pod.connections += 1;
    if (pod.fault === "refuses") throw new Error("connection refused");
    if (pod.fault === "is unreachable") await new Promise(() => {});
    return forwardTo(["127.0.0.1"], (pod.server.address() as AddressInfo).port);
  },
};
const face = await startTestFace({ agents });
const ask = await adminClient(face);
const caBundle = btoa(await face.access.certificateAuthority());
afterAll(() => face[Symbol.asyncDispose]());
const scope = "/api/v1/namespaces/default";

async function startPod(app: string, name: string, fault?: Fault) {
  const { certificate: cert, privateKey: key } = await face.access.serverCertificate([`${app}.default.svc`]);
  const pod = { fault, connections: 0, server: createServer({ cert, key }) };
  pod.server.on("request", (request, response) => {
    void text(request).then((body) => {
      const uid = at(JSON.parse(body || "{}"), "request", "uid");
      if (pod.fault === "breaks off") response.destroy();
      else if (pod.fault === "fails") response.writeHead(500).end();
      else if (pod.fault !== "hangs")
        response.end(JSON.stringify({ response: { uid, allowed: pod.fault !== "denies" } }));
    });
  });
  await once(pod.server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => pod.server.close().closeAllConnections());
  pods.set(name, pod);
  const spec = { nodeName: "node-1", containers: [{ name: "main", image: "hook" }] };
  await created(ask, `${scope}/pods`, { metadata: { name, labels: { app } }, spec });
  await ask(
    `${scope}/pods/${name}/status`,
    mergePatch({ status: { conditions: [{ type: "Ready", status: "True" }] } }),
  );
  return pod;
}

/** A webhook with two ready pods, of which the first has a fault. */
async function twoPods(fault: Fault) {
  const app = `hook${pods.size}`;
  const service = { namespace: "default", name: app };
  await created(ask, `${scope}/services`, { metadata: service, spec: { selector: { app }, ports: [{ port: 443 }] } });
  const webhook = {
    name: "hook.example.com",
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
    timeoutSeconds: fault === "hangs" ? 5 : 30,
    rules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["secrets"] }],
    objectSelector: { matchLabels: { app } },
    clientConfig: { service, caBundle },
  };
  const configurations = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
  await created(ask, configurations, { metadata: { name: app }, webhooks: [webhook] });
  const body = { metadata: { generateName: "a", labels: { app } } };
  const write = async () => (await ask(`${scope}/secrets`, { method: "POST", body })).status;
  await expect.poll(write).toBe(500);
  const first = await startPod(app, `${app}-a`, fault);
  await startPod(app, `${app}-b`);
  return { first, write, service, proxy: `${scope}/services/https:${app}:443/proxy/` };
}

test.each<Fault>(["refuses", "is unreachable", "hangs", "breaks off", "fails"])(
  "a webhook's pod that %s fails no write, and is used again later",
  async (fault) => {
    const { first, write } = await twoPods(fault);
    expect(await write()).toBe(201);
    expect(first.connections).toBe(1);
    first.fault = "denies";
    const now = performance.now.bind(performance);
    using _later = vi.spyOn(performance, "now").mockImplementation(() => now() + 30_000);
    expect([await write(), await write()]).toEqual([201, 400]);
  },
);

test("the proxy repeats a read at the next pod", async () => {
  const { proxy, first } = await twoPods("breaks off");
  expect([(await ask(proxy)).status, first.connections]).toEqual([200, 1]);
});

test.each<[Fault, number]>([
  ["refuses", 200],
  ["breaks off", 503],
])("the proxy answers a POST to a pod that %s with %d, and avoids that pod", async (fault, status) => {
  const { proxy } = await twoPods(fault);
  const post = async () => (await ask(proxy, { method: "POST", body: {} })).status;
  expect([await post(), await post(), await post()]).toEqual([status, 200, 200]);
});

test("an aggregated API is available while one of its pods is", async () => {
  const { service } = await twoPods("refuses");
  const path = "/apis/apiregistration.k8s.io/v1/apiservices";
  const spec = { group: "two.example", version: "v1", service, caBundle, groupPriorityMinimum: 1, versionPriority: 1 };
  await created(ask, path, { metadata: { name: "v1.two.example" }, spec });
  await eventually(ask, `${path}/v1.two.example`).toHaveProperty("status.conditions.0.reason", "Passed");
  const list = async () => (await ask("/apis/two.example/v1/things")).status;
  expect([await list(), await list()]).toEqual([200, 200]);
});
