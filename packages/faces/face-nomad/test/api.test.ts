import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { realTime, servedFaceContract } from "@revoada/fabric/contract/served-face";
import { systemClock } from "@revoada/fabric/node";
import { servedFace } from "@revoada/face-nomad";
import { expect, test } from "vitest";
import { Cluster } from "./support/cluster.ts";
import { job, readyNode, task } from "./support/jobs.ts";

const contract = servedFaceContract(async () => ({
  time: realTime(systemClock()),
  context: new Cluster().context,
  create: (endpoint: any) =>
    servedFace({ listen: endpoint === undefined ? "127.0.0.1:0" : new URL(endpoint.url).host }),
  askAnonymously: ({ url }: any) =>
    fetch(`${url}/v1/jobs`).then(
      ({ status }) => (status === 403 ? "refused" : "answered"),
      () => "silent",
    ),
  async [Symbol.asyncDispose]() {},
}));
for (const { name, run } of contract) test(name, run);

test.each([{ listen: "4646" }, { acl: "maybe" }, { unknown: 1 }])("the setting %j is refused", (settings) => {
  expect(() => servedFace(settings)).toThrow(Object.keys(settings)[0]);
});

test.each([
  ["Consul is not supported", { Services: [{ Name: "web" }] }],
  ["neither host nor csi", { Volumes: { data: { Type: "nfs" } } }],
  ["Vault", { Tasks: [task("", { Vault: {} })] }],
  ['driver "qemu"', { Tasks: [task("", { Driver: "qemu" })] }],
  ['option "privileged"', { Tasks: [task("", { Driver: "docker", Config: { privileged: true } })] }],
  ...["hostname", "dns_servers", "extra_hosts"].map((name): [string, object] => [
    `${name} "a\\nb" must not contain white space`,
    { Tasks: [task("", { Driver: "docker", Config: { [name]: name === "hostname" ? "a\nb" : ["a\nb"] } })] },
  ]),
  ['dns option "a b" must not contain white space', { Networks: [{ DNS: { Options: ["a b"] } }] }],
  [
    'function "key" needs Consul',
    { Tasks: [task("", { Templates: [{ DestPath: "a", EmbeddedTmpl: '{{ key "a" }}' }] })] },
  ],
  [
    "413: processing the request takes more",
    { Tasks: [task("", { Templates: [{ DestPath: "a", EmbeddedTmpl: "{{1}}".repeat(300_000) }] })] },
  ],
  [" more\n", { Tasks: Array.from({ length: 200 }, () => ({})) }],
  ["400: Job.TaskGroups[0].Count: expected an integer", { Count: "2" }],
  ["500: 1 error occurred:\n\t* Task group g validation failed", { Count: -1 }],
])("a job is refused with %j and nothing is stored", async (message, group) => {
  const nomad = await new Cluster().start();
  await expect(nomad.run(job({}, group))).rejects.toThrow(message);
  expect(await nomad.objects("Job")).toEqual([]);
});

test.each(["service", "batch", "system"])(
  "a %s job that is read and submitted again keeps its version",
  async (Type) => {
    const nomad = await new Cluster().start();
    await nomad.run(job({ Type, ID: "Odd_name/é" }, { Services: [{ Name: "web", Provider: "nomad" }] }));
    await nomad.run(await nomad.get("job/Odd_name/é"));
    expect((await nomad.get("job/Odd_name%2Fé/versions")).Versions).toHaveLength(1);
  },
);

test("a plan reports the diff and its consequences without storing anything", async () => {
  const nomad = await new Cluster().start();
  await nomad.store(readyNode("a", "a".repeat(64)));
  await nomad.run(job());
  const revision = nomad.catalog.revision();
  const { Diff } = await nomad.put("job/web/plan", {
    Diff: true,
    Job: job({}, { Tasks: [task(undefined, { Env: { A: "b" } })] }),
  });
  expect(Diff.TaskGroups).toMatchObject([
    { Updates: { "create/destroy update": 1 }, Tasks: [{ Fields: [{ Name: "Env[A]", Type: "Added", New: "b" }] }] },
  ]);
  expect(nomad.catalog.revision()).toBe(revision);
});

test("a blocking query ignores other jobs, and answers 404 when its job is purged", async () => {
  const nomad = await new Cluster().start();
  await nomad.run(job());
  const waiting = nomad.fetch(`job/web?index=${(await nomad.get("job/web")).ModifyIndex}`);
  await nomad.run(job({ ID: "other" }));
  await nomad.call("DELETE", "job/web?purge=true");
  expect((await waiting).status).toBe(404);
});

test("of concurrent writes with the same cas on two nodes, one wins", async () => {
  const nomad = await new Cluster().start();
  const first = nomad.url;
  await nomad.serve();
  const responses = await Promise.all(
    [first, nomad.url, first, nomad.url].map((url) =>
      fetch(`${url}/v1/var/a?cas=0`, { method: "PUT", body: '{"Items":{"a":"b"}}' }),
    ),
  );
  expect(responses.map(({ status }) => status).sort((a, b) => a - b)).toEqual([200, 409, 409, 409]);
});

test("pages continue at the next item that passes the filter", async () => {
  const nomad = await new Cluster().start();
  for (const ID of "dcba") await nomad.run(job({ ID }));
  const path = 'jobs?per_page=2&filter=ID != "c"';
  const token = (await nomad.fetch(path)).headers.get("x-nomad-nexttoken");
  expect(token).toBe("default.d");
  expect(await nomad.get(`${path}&next_token=${token}`)).toMatchObject([{ ID: "d" }]);
});

test("a dispatch with a used idempotency token returns the first child", async () => {
  const nomad = await new Cluster().start();
  await nomad.run(job({ Type: "batch", ParameterizedJob: {} }));
  const children = await Promise.all(
    ["a", "a", "b"].map((token) => nomad.put(`job/web/dispatch?idempotency_token=${token}`, {})),
  );
  expect(new Set(children.map(({ DispatchedJobID }) => DispatchedJobID)).size).toBe(2);
});

test.each([
  [false, [0, 1, 2]],
  [true, [1, 2]],
])("a face that starts later replays the events from an index (compacted: %s)", async (isCompacted, expected) => {
  const nomad = await new Cluster().start();
  const { Index } = await nomad.run(job());
  await nomad.run(job({ ID: "other" }));
  if (isCompacted) nomad.catalog.compact(nomad.catalog.revision());
  for (const Priority of [60, 70]) await nomad.run(job({ Priority }));
  await nomad.serve();
  const versions = [];
  const input = Readable.from((await nomad.fetch(`event/stream?topic=Job:web&index=${Index}`)).body!);
  for await (const line of createInterface({ input })) {
    versions.push(...(JSON.parse(line).Events ?? []).map(({ Payload }: any) => Payload.Job.Version));
    if (versions.includes(2)) break;
  }
  input.on("error", () => undefined).destroy();
  expect(versions).toEqual(expected);
});

test("a Kubernetes Deployment is a job with allocations that cannot be changed", async () => {
  const nomad = await new Cluster().start();
  const spec = { nodeName: "a", containers: [{ name: "c", image: "shop" }] };
  const uid = crypto.randomUUID();
  const deployment = (name: string) => ({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace: "default" },
  });
  await nomad.store(deployment("malformed"));
  const labels = { app: "web" };
  const deployed = { replicas: 2, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } };
  await nomad.store({ ...deployment("web"), spec: deployed });
  await nomad.store({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: "web-1-a",
      namespace: "default",
      uid,
      ownerReferences: [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web-1", uid: "r", controller: true }],
    },
    spec,
    status: { phase: "Running" },
  });
  expect(await nomad.get("jobs")).toMatchObject([
    { ID: "web", JobSummary: { Summary: { web: { Running: 1, Queued: 1 } } } },
  ]);
  expect(await nomad.get(`allocation/${uid}`)).toMatchObject({ Job: { ID: "web" } });
  await expect(nomad.call("DELETE", "job/web")).rejects.toThrow("read-only");
  await expect(nomad.run(job())).rejects.toThrow("read-only");
  await expect(nomad.put(`allocation/${uid}/stop`)).rejects.toThrow("read-only");
});

test("without access control, a write from another origin is refused", async () => {
  const nomad = await new Cluster().start();
  expect(
    (
      await nomad.fetch("jobs", {
        method: "POST",
        headers: { origin: "http://page.example" },
        body: JSON.stringify({ Job: job() }),
      })
    ).status,
  ).toBe(403);
});
