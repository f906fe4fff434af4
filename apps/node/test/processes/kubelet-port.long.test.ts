import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { until } from "@revoada/harness";
import type { Node } from "@revoada/workload/internal/objects";
import { expect, onTestFinished, test } from "vitest";
import { Daemon, workspace } from "./daemons.ts";

const rbac = "rbac.authorization.k8s.io";
const rolesOfAnna = Buffer.from(`
{apiVersion: ${rbac}/v1, kind: ClusterRole, metadata: {name: anna}, rules: [{verbs: [get], apiGroups: [""], resources: [nodes/metrics]},
  {verbs: [get], apiGroups: [""], resources: [nodes/proxy], resourceNames: [worker]}]}
---
{apiVersion: ${rbac}/v1, kind: ClusterRoleBinding, metadata: {name: anna}, subjects: [{kind: User, name: anna}], roleRef: {apiGroup: ${rbac}, kind: ClusterRole, name: anna}}`);

test("a master and a worker authorize as kubelet does, wait for a taken port, and follow the cluster's keys", async () => {
  const folder = workspace();
  const squatter = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void squatter.close());
  await once(squatter, "listening");
  const taken = (squatter.address() as AddressInfo).port;
  const start = (name: string, ...flags: readonly string[]) =>
    new Daemon(join(folder, name), "--name", name, "--listen", "127.0.0.1:0", "--containers", "off", ...flags);
  const master = start(
    "master",
    ...`--bootstrap --face kubernetes?listen=127.0.0.1:0 --metrics-listen 127.0.0.1:${taken}`.split(" "),
    "--strategy",
    "solo",
  );
  await master.until(
    ({ faces, runtimes }) =>
      faces[0]?.state === "serving" && runtimes.some(({ error }) => error?.includes("EADDRINUSE")),
  );
  squatter.close();
  const run = async (line: string) => (await master.run(line)).out.trim();
  start("worker", "--join", await run("token create --role worker"));
  const portOf = (name: string) =>
    until(`the port of ${name}`, async () => {
      const node: Node = JSON.parse(await run(`get node ${name} -o json`).catch(() => "{}"));
      return node.status?.daemonEndpoints?.kubeletEndpoint?.Port;
    });
  const ports = [await portOf("master"), await portOf("worker")];
  expect(ports[0]).toBe(taken);
  await master.ask((node) => node.face.apply({ format: "yaml", body: rolesOfAnna }));
  const anna = await run("credential create --user anna");
  const bert = await run("credential create --user bert");
  const ask = async (path: string, token?: string) => {
    const options = {
      host: "127.0.0.1",
      path,
      ca: await run("credential authority"),
      agent: false,
      headers: token ? { authorization: `Bearer ${token}` } : {},
    };
    const answers = ports.map(async (port) => {
      const [response] = (await once(get({ ...options, port }), "response")) as [IncomingMessage];
      return { status: response.statusCode, body: await text(response) };
    });
    return Promise.all(answers);
  };
  const statuses = async (path: string, token?: string) => (await ask(path, token)).map(({ status }) => status);

  expect((await ask("/metrics", anna)).map((answer) => answer.body)).toEqual(
    ["master", "worker"].map((name) =>
      expect.stringMatching(`revoada_node_quorum[^]*kubelet_node_name{node="${name}"} 1`),
    ),
  );
  expect(await statuses("/metrics")).toEqual([401, 401]);
  expect(await statuses("/metrics", "nonsense")).toEqual([401, 401]);
  expect(await statuses("/metrics/cadvisor", bert)).toEqual([403, 403]);
  expect(await statuses("/stats/summary", anna)).toEqual([403, 403]);
  expect(await statuses("/healthz", anna)).toEqual([403, 200]);
  expect(await statuses("/pods", anna)).toEqual([404, 404]);
  expect(await run("audit show --face metrics --caller bert")).toContain("nodes/worker/metrics/cadvisor");
  await run("credential rotate authority --now");
  expect(await statuses("/metrics/resource", anna)).toEqual([200, 200]);
  await run("credential revoke --user anna");
  await expect.poll(() => statuses("/metrics", anna)).toEqual([401, 401]);
});
