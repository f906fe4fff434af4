import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { remoteCatalog } from "@revoada/catalog";
import { joinCluster } from "@revoada/formation";
import { type Logger, silentLogger, type StoreId } from "@revoada/fabric";
import { privateKey, resourceKey } from "@revoada/fabric/objects";
import { until } from "@revoada/harness";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { NodeConfig } from "../src/config/node-config.ts";
import { startNode } from "../src/daemon/daemon.ts";
import { desk, type Desk, type Done } from "./desk.ts";
import { Stranger } from "./processes/stranger.ts";

const releases: (() => void | Promise<void>)[] = [];
let master: Desk;
const loggedFaults: unknown[] = [];
const logger: Logger = {
  ...silentLogger,
  child: () => logger,
  warn: (message, fields) => {
    if (message === "refused a write of a restricted node") loggedFaults.push(fields);
  },
};

const files = {
  "pod.yaml": `
{apiVersion: v1, kind: Secret, metadata: {name: own}, stringData: {A: first}}
---
{apiVersion: v1, kind: Secret, metadata: {name: other}, stringData: {A: hidden}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: own}, data: {B: second}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: other}, data: {B: hidden}}
---
apiVersion: v1
kind: Pod
metadata: {name: single, annotations: {revoada.dev/singleton: "true"}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      command: [sh, -c, "echo $A $B; exec sleep 1000"]
      envFrom: [{secretRef: {name: own}}, {configMapRef: {name: own}}]
---
apiVersion: v1
kind: Pod
metadata: {name: nowhere}
spec: {nodeSelector: {disk: none}, containers: [{name: main, command: [sleep, "1"]}]}
`,
  "greet.nomad.hcl": `
job "greet" {
  type = "batch"
  group "greet" {
    task "greet" {
      driver = "raw_exec"
      config {
        command = "true"
      }
      template {
        data        = "{{ range nomadServices }}{{ .Name }}{{ end }}{{ range nomadVarList }}{{ .Path }}{{ end }}"
        destination = "local/names"
      }
    }
  }
}`,
  "nap.conf": "[program:nap]\ncommand=sleep 1000\nstartsecs=0\n",
  "map.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: new}, data: {a: b}}",
};

const staticPod = `
apiVersion: v1
kind: Pod
metadata: {name: thief}
spec: {containers: [{name: main, command: [env], envFrom: [{secretRef: {name: other}}]}]}
`;

function on(name: string, line: string): Promise<Done> {
  return master.run(`${line} --data-dir ${join(master.folder, name)}`);
}

async function createToken(flags: string): Promise<string> {
  return (await master.run(`token create ${flags}`)).out.trim();
}

async function joined(name: string, flags: string, asked: Partial<NodeConfig> = {}): Promise<void> {
  const local = { listen: "127.0.0.1:0", adminListen: "127.0.0.1:0", logLevel: "silent", bootstrap: false } as const;
  const config = { dataDir: join(master.folder, name), name, join: await createToken(flags), ...local, ...asked };
  const node = await startNode({ config, logger: silentLogger, signal: new AbortController().signal });
  releases.unshift(() => node.leave({ timeoutMs: 20_000 }).catch(() => node.stop()));
}

function shows(line: string, pattern: RegExp): Promise<unknown> {
  return until(`${line} to show ${pattern}`, async () => pattern.exec((await master.run(line)).out) ?? undefined);
}

beforeAll(async () => {
  master = await desk({ name: "master" }, (undo) => releases.unshift(undo), logger);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(master.folder, name), text);
  await Promise.all([
    joined("worker", "--role worker", { processes: "own-user", faces: [{ package: "@revoada/face-bare-metal" }] }),
    joined("observer", "--role observer"),
    joined("trusted", "--role worker --full-rights"),
  ]);
  mkdirSync(join(master.folder, "worker", "manifests"), { recursive: true });
  writeFileSync(join(master.folder, "worker", "manifests", "thief.yaml"), staticPod);
  expect(await master.run("apply -f pod.yaml -f greet.nomad.hcl -f nap.conf")).toMatchObject({
    code: 0,
  });
  await shows("get pods", /^single +1\/1 +Running .* worker$/m);
}, 60_000);

afterAll(async () => {
  for (const release of releases) await release();
}, 60_000);

const refused = { code: 1, err: expect.stringMatching(/^error CLUSTER_NODE_RESTRICTED: .*; use a master\n/m) };

describe("a restricted worker", () => {
  test("runs a singleton with its Secret and ConfigMap, and records its events", async () => {
    await shows("logs single", /^first second$/m);
    await shows("describe pod single", /Started/);
  });

  test("runs a Nomad job with a template", () => shows("get pods", /^greet\S* +0\/1 +Completed .* worker$/m));

  test("runs a supervisor program", () => shows("get processes", /^nap.* RUNNING/m));

  test("says why it cannot serve a face", () =>
    shows(`status --data-dir ${join(master.folder, "worker")}`, /^face +supervisord.* failed: .*use a master$/m));

  test("mirrors a static pod, which gets no Secret", () =>
    shows("get pod thief-worker -o json", /cannot read Secret default\/other/));

  test("shows its own pods only", async () => {
    const { out, err } = await on("worker", "get pods");
    expect(err).toBe("");
    expect([out.includes("single"), out.includes("nowhere")]).toEqual([true, false]);
    expect((await on("worker", "get pod nowhere")).err).toContain("use a master");
  });

  test.each([
    "apply -f map.yaml",
    "delete pod single",
    "get secret own",
    "get configmap other",
    "get configmaps",
    "get deployments",
    "lease grant 10s",
    "snapshot save all.rvds",
    "content add map.yaml",
    "token create",
    "node restrict trusted",
  ])("refuses %s", async (line) => {
    expect(await on("worker", line)).toMatchObject(refused);
  });

  test("completes the deletion of its pod", async () => {
    await master.run("delete pod single");
    await until("the pod to be gone", async () => (await master.run("get pod single")).code === 4 || undefined);
  });

  test("has had no write refused but that of content add, which the master has logged", () =>
    expect(loggedFaults).toEqual([{ peer: "worker", refusal: expect.stringContaining("content:file/map.yaml") }]));
});

test("a restricted observer registers itself and reads its replica, but changes nothing", async () => {
  await shows("status", /observer +learner/);
  await shows("get node observer -o json", /kubeletVersion/);
  expect((await on("observer", "get configmap other -o json")).out).toContain("hidden");
  expect((await on("observer", "get secret other")).err).toContain("ACCESS_SECRET_UNREADABLE");
  expect(await on("observer", "apply -f map.yaml")).toMatchObject(refused);
});

test("a peer with a worker's key is refused by the master itself", async () => {
  const { attestor, transport, id } = new Stranger();
  const token = attestor.decodeToken(await createToken("--role worker"));
  await transport.start();
  const facts = { storeId: id.slice(0, 32) as StoreId, generation: 1, zone: "z", version: "1" };
  await joinCluster({ attestor, transport, token, name: "peer", addresses: ["127.0.0.1:1"], ...facts });
  using catalog = remoteCatalog({ transport, replicas: () => token.voters });
  const key = resourceKey({ kind: "ConfigMap", namespace: "default", name: "other" });
  const encrypt = Buffer.from(JSON.stringify({ method: "encrypt", request: {} }));
  for (const attempt of [
    () => catalog.get(key),
    () => catalog.get(privateKey("access", Buffer.from("keyring"))),
    () => catalog.txn({ compare: [], then: [{ type: "delete", key }], else: [] }),
    () => catalog.leases.grant({ ttlMs: 1000, duty: "own", holder: "peer" }),
    () => catalog.snapshot()[Symbol.asyncIterator]().next(),
    () => transport.request(token.voters[0]!, { name: "/revoada/access/1", channel: "bulk" }, encrypt),
  ])
    await expect(attempt()).rejects.toMatchObject({ code: "CLUSTER_NODE_RESTRICTED" });
  expect(loggedFaults).toContainEqual({ peer: expect.any(String), refusal: expect.stringContaining("cannot write") });
  const { entries } = await catalog.range({ start: Uint8Array.of(0), end: Uint8Array.of(255, 255) });
  const everything = entries.map(({ value }) => Buffer.from(value).toString()).join("");
  expect(["kubeletVersion", "hidden", "nowhere"].map((word) => everything.includes(word))).toEqual([
    true,
    false,
    false,
  ]);
});

test("a worker with full rights writes until it is restricted, and no restore undoes that", async () => {
  expect((await master.run("status")).out).toMatch(/^full rights +trusted: by the join token$/m);
  expect(await on("trusted", "apply -f map.yaml")).toMatchObject({ code: 0 });
  await master.run("snapshot save before.rvds");
  expect(await master.run("node restrict trusted")).toMatchObject({ code: 0, out: "node trusted is restricted\n" });
  expect(await master.run("snapshot restore --yes before.rvds")).toMatchObject({ code: 0 });
  expect(await on("trusted", "apply -f map.yaml")).toMatchObject(refused);
  expect(await on("trusted", "snapshot restore --yes before.rvds")).toMatchObject(refused);
  expect((await master.run("status")).out).not.toContain("full rights");
});
