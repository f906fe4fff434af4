import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { Cluster } from "./support/cluster.ts";
import { job, readyNode, task } from "./support/jobs.ts";

async function bootstrapped(nomad = new Cluster()) {
  await nomad.start({});
  const BootstrapSecret = readFileSync(join(nomad.directory, "bootstrap-token"), "utf8");
  nomad.token = (await nomad.put("acl/bootstrap", { BootstrapSecret })).SecretID;
  return nomad;
}

async function tokenFor(nomad: Cluster, Rules: string, fields = {}): Promise<string> {
  await nomad.put("acl/policy/p", { Name: "p", Rules });
  await nomad.put("acl/role", { Name: "r", Policies: [{ Name: "p" }] });
  return (await nomad.put("acl/token", { Type: "client", Roles: [{ Name: "r" }], ...fields })).SecretID;
}

test("bootstrapping needs the node's secret and works once", async () => {
  await expect(
    (await new Cluster().start({})).put("acl/bootstrap", { BootstrapSecret: crypto.randomUUID() }),
  ).rejects.toThrow("403");
  await expect((await bootstrapped()).put("acl/bootstrap")).rejects.toThrow("already done");
});

test("without a token, nothing can be read or changed", async () => {
  const nomad = await bootstrapped();
  await nomad.store(readyNode("a", "a".repeat(64)));
  await nomad.run(job());
  await nomad.put("var/a", { Items: { a: "b" } });
  const { ID, NodeID, EvalID, DeploymentID } = await nomad.get(`allocation/${(await nomad.get("allocations"))[0].ID}`);
  nomad.token = "";
  const paths = {
    GET: `jobs?namespace=* job/web job/web/scale allocations allocation/${ID} evaluation/${EvalID} deployment/${DeploymentID} nodes node/${NodeID} services var/a event/stream metrics agent/self acl/tokens client/fs/cat/${ID}?path=a`,
    PUT: `jobs job/web/plan job/web/dispatch job/web/scale allocation/${ID}/stop deployment/fail/${DeploymentID} node/${NodeID}/drain client/allocation/${ID}/signal var/a namespace node/pools search system/gc acl/token acl/policy/p operator/scheduler/configuration`,
    DELETE: "job/web var/a namespace/a node/pool/a service/a/b evaluations acl/policy/p",
  };
  for (const [method, all] of Object.entries(paths))
    for (const path of all.split(" "))
      await expect(nomad.call(method, path, method === "PUT" ? { Job: job() } : undefined), path).rejects.toThrow(
        "403: Permission denied",
      );
  expect(await nomad.get("vars")).toEqual([]);
});

test("the most specific namespace rule decides", async () => {
  const nomad = await bootstrapped();
  for (const Name of ["dev-a", "dev-secret", "prod"]) {
    await nomad.put("namespace", { Name });
    await nomad.run(job({ Namespace: Name }));
  }
  nomad.token = await tokenFor(
    nomad,
    'namespace "*" { policy = "read" }\nnamespace "dev-*" { policy = "write" }\nnamespace "dev-secret" { policy = "deny" }',
  );
  expect(await nomad.get("jobs?namespace=*")).toMatchObject([{ Namespace: "dev-a" }, { Namespace: "prod" }]);
  await nomad.run(job({ Namespace: "dev-a" }));
  await expect(nomad.run(job({ Namespace: "prod" }))).rejects.toThrow("403");
});

test("a token that may only write a variable does not see it in a conflict", async () => {
  const nomad = await bootstrapped();
  await nomad.put("var/app/key", { Items: { a: "hidden" } });
  nomad.token = await tokenFor(
    nomad,
    JSON.stringify({ namespace: { default: { variables: { path: { "app/*": { capabilities: ["write"] } } } } } }),
  );
  await expect(nomad.put("var/app/key?cas=0", { Items: { a: "b" } })).rejects.toThrow(/^409(?!.*hidden)/);
  await expect(nomad.put("var/other", { Items: { a: "b" } })).rejects.toThrow("403");
});

test("a token stops working when it expires", async () => {
  const clock = virtualClock();
  const nomad = await bootstrapped(new Cluster(clock));
  nomad.token = await tokenFor(nomad, 'node { policy = "read" }', { ExpirationTTL: "1m" });
  await nomad.get("nodes");
  clock.advance(60_000);
  await expect(nomad.get("nodes")).rejects.toThrow("expired");
});

test("a token's Secret counts only in its own namespace", async () => {
  const nomad = await bootstrapped();
  const [secret] = await nomad.objects("Secret");
  await nomad.remove(secret);
  await nomad.store({ ...secret, metadata: { ...secret.metadata, namespace: "default" } });
  await expect(nomad.get("jobs")).rejects.toThrow("ACL token not found");
});

test.skipIf(process.platform !== "linux")(
  "a template sees the variables of its job and of attached policies only",
  async () => {
    const nomad = await bootstrapped();
    await nomad.addProcessNode();
    for (const path of ["nomad/jobs/web", "nomad/jobs/other", "shared", "private"])
      await nomad.put(`var/${path}`, { Items: { a: "b" } });
    await nomad.put("acl/policy/p", {
      Name: "p",
      JobACL: { Namespace: "default", JobID: "web" },
      Rules: 'namespace "default" {\n variables {\n path "shared" { capabilities = ["read"] }\n }\n}',
    });
    await nomad.run(
      job(
        {},
        {
          Tasks: [
            task(undefined, {
              Templates: [{ DestPath: "seen", EmbeddedTmpl: "{{ range nomadVarList }}{{ .Path }};{{ end }}" }],
            }),
          ],
        },
      ),
    );
    const { ID } = await nomad.until("allocations", ([one]) => one?.ClientStatus === "running" && one);
    expect(await nomad.get(`client/fs/cat/${ID}?path=t/seen`)).toBe("nomad/jobs/web;shared;");
  },
);

test("a job is not decoded for a caller who may not submit it", async () => {
  const nomad = await bootstrapped();
  const reader = await tokenFor(nomad, 'namespace "*" { policy = "read" }');
  const malformed = job({ TaskGroups: 1 });
  await expect(nomad.run(malformed)).rejects.toThrow("400: Job.TaskGroups");
  // Refused before the body has ended.
  for (const token of ["", reader, crypto.randomUUID()]) {
    const unfinished = request(`${nomad.url}/v1/jobs`, { method: "PUT", headers: { "x-nomad-token": token } });
    unfinished.write("{");
    const [response] = await once(unfinished, "response");
    unfinished.destroy();
    expect(response.statusCode).toBe(403);
  }
  await nomad.put("acl/policy/p", { Name: "p", Rules: 'namespace "other" { policy = "write" }' });
  nomad.token = reader;
  await expect(nomad.run(malformed)).rejects.toThrow("403");
});

test("a namespace's token does not read the logs of a Kubernetes pod", async () => {
  const nomad = await bootstrapped();
  const uid = crypto.randomUUID();
  const spec = { containers: [{ name: "c", image: "a" }], nodeName: "a" };
  const metadata = { name: "web", namespace: "default" };
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web-1", uid: "r", controller: true }];
  const labels = { app: "web" };
  const deployed = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } };
  await nomad.store({ apiVersion: "apps/v1", kind: "Deployment", metadata, spec: deployed });
  await nomad.store({ apiVersion: "v1", kind: "Pod", metadata: { ...metadata, uid, ownerReferences }, spec });
  nomad.token = await tokenFor(nomad, 'namespace "default" { policy = "write" }');
  expect(await nomad.get(`allocation/${uid}`)).toMatchObject({ JobID: "web" });
  await expect(nomad.get(`client/fs/logs/${uid}?task=c&type=stdout`)).rejects.toThrow("403");
});

test("each request is audited under its token's accessor id, without secrets", async () => {
  const nomad = await bootstrapped();
  const root = nomad.token;
  const { AccessorID: caller } = await nomad.get("acl/token/self");
  const reader = await tokenFor(nomad, 'namespace "default" { policy = "read" }', { Name: "hidden" });
  const before = nomad.audited.length;
  const { JobModifyIndex } = await nomad.run(job());
  await (await nomad.fetch("event/stream")).body?.cancel();
  await expect(nomad.get(`acl/token/${reader}`)).rejects.toThrow("404");
  await nomad.call("DELETE", `acl/token/${caller}`);
  await expect(nomad.get("jobs?prefix=hidden")).rejects.toThrow("403");
  nomad.token = reader;
  await expect(nomad.put("var/a", { Items: { a: "hidden" } })).rejects.toThrow("403");
  expect(nomad.audited.slice(before)).toMatchObject([
    { caller, verb: "PUT", resource: "/v1/jobs default/web", outcome: "ok", revision: JobModifyIndex },
    { resource: "/v1/event/stream", outcome: "ok" },
    { resource: "/v1/acl/token/*", outcome: "failed", code: "404" },
    { caller, verb: "DELETE", resource: `/v1/acl/token/${caller}` },
    { caller: undefined, outcome: "unauthenticated" },
    { resource: "/v1/var/a", outcome: "denied" },
  ]);
  expect(JSON.stringify(nomad.audited)).not.toMatch(new RegExp(`hidden|${root}|${reader}`));
});

test("an exec that is refused after its upgrade is audited as refused, without its command", async () => {
  const nomad = await bootstrapped();
  const auth_token = await tokenFor(nomad, 'namespace "default" { policy = "read" }');
  const before = nomad.audited.length;
  const socket = new WebSocket(`${nomad.url}/v1/job/web/action?ws_handshake=true&action=hidden`);
  await once(socket, "open");
  socket.send(JSON.stringify({ auth_token }));
  await once(socket, "close");
  expect(nomad.audited.slice(before)).toMatchObject([
    { caller: expect.any(String), resource: "/v1/job/web/action", outcome: "denied" },
  ]);
});
