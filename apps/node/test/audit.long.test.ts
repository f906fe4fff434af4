import { readdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { until } from "@revoada/harness";
import type { AuditReport } from "@revoada/host/internal/client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { connectNode } from "../src/client.ts";
import type { NodeConfig } from "../src/config/node-config.ts";
import { startNode } from "../src/daemon/daemon.ts";
import { desk, type Desk } from "./desk.ts";

const releases: (() => void | Promise<void>)[] = [];
let master: Desk;

const on = (name: string, line: string) => master.run(`${line} --data-dir ${join(master.folder, name)}`);
const json = async (line: string) => JSON.parse((await master.run(`${line} -o json`)).out);
const shown = async (flags: string) => ((await json(`audit show ${flags}`)) as AuditReport).records;
const logOf = (name: string) => join(master.folder, name, "audit", "0000000000000001.jsonl");

async function start(name: string, more: Partial<NodeConfig>) {
  const config = { dataDir: join(master.folder, name), name, listen: "127.0.0.1:0", adminListen: "127.0.0.1:0" };
  const { signal } = new AbortController();
  const node = await startNode({
    config: { ...config, logLevel: "silent", bootstrap: false, ...more },
    logger: silentLogger,
    signal,
  });
  releases.unshift(() => node.stop());
  return node;
}

beforeAll(async () => {
  const faces = [
    { package: "@example/config-http", listen: "127.0.0.1:0" },
    { package: "@revoada/face-ui", listen: "127.0.0.1:0" },
  ];
  master = await desk({ name: "master", faces, registry: ["127.0.0.1:0"] }, (undo) => releases.unshift(undo));
  writeFileSync(
    join(master.folder, "map.yaml"),
    "{apiVersion: v1, kind: ConfigMap, metadata: {name: app}, data: {a: hidden}}",
  );
  await master.run("apply -f map.yaml");
}, 60_000);

afterAll(async () => {
  for (const release of releases) await release();
});

test("calls of the control socket are recorded once, refused ones too, without their secrets", async () => {
  const token = (await master.run("token create --label hidden")).out.trim();
  await master.run(`token revoke ${token}`);
  await master.run("snapshot save saved");
  await using node = await connectNode(join(master.folder, "data"));
  await expect(node.control.call("face.get", { ref: null })).rejects.toThrow("ref");
  await expect(node.control.call("no\u001B[2J", "hidden")).rejects.toThrow("no");
  const call = {
    verb: "exec",
    pod: { namespace: "a", name: "b" },
    container: "c",
    command: ["hidden"],
    stdin: false,
    tty: false,
  };
  const frames = node.control.stream("pod.open", { node: "master", call }, { signal: new AbortController().signal });
  await expect(frames[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: expect.stringMatching(/^AGENT_/) });
  expect(await shown("--verb apply")).toMatchObject([
    { node: "master", caller: "local", resource: "ConfigMap default/app" },
  ]);
  expect(await shown("--verb snapshot")).toMatchObject([{ bytes: readFileSync(join(master.folder, "saved")).length }]);
  expect(await shown("--outcome failed --limit 3")).toMatchObject([
    { face: "pure-raft", verb: "get", code: "FABRIC_INVALID_VALUE" },
    { face: "control", verb: "no\\u{1b}[2J", code: "CONTROL_UNKNOWN_METHOD" },
    { verb: "pod.exec", resource: "Pod a/b c" },
  ]);
  expect(readFileSync(logOf("data"), "utf8")).not.toMatch(new RegExp(`hidden|${token.slice(0, 20)}`));
});

test("a third party's face is audited without knowing it", { timeout: 60_000 }, async () => {
  const url = await until("the face", async () => (await json("status")).faces[0].endpoints[0] as string | undefined);
  const anna = await json("credential create --user anna --audience config-http");
  const bert = await json("credential create --user bert --audience other");
  for (const token of [anna.token, bert.token, "hidden"])
    await (await fetch(`${url}/default/app/a`, { headers: { authorization: `Bearer ${token}` } })).text();
  await expect
    .poll(() => shown("--face config-http"), { timeout: 15_000 })
    .toMatchObject([
      { caller: "anna", from: "127.0.0.1", verb: "get", resource: "ConfigMap default/app", outcome: "ok" },
      { caller: "bert", outcome: "denied", code: "401" },
      { outcome: "unauthenticated", code: "401" },
    ]);
});

test("a login link is recorded with its user", { timeout: 60_000 }, async () => {
  expect(await master.run("ui --user anna --group developers")).toMatchObject({ code: 0 });
  expect(await shown("--verb ui.link")).toMatchObject([
    { caller: "local", resource: "anna developers", outcome: "ok" },
  ]);
});

test("the registry records the id of a token, and no anonymous pull", { timeout: 60_000 }, async () => {
  const url = await until("the registry", async () => (await json("image registry")).urls[0] as string | undefined);
  const tokens = [(await json("image token")).token, (await json("image token --pull-only")).token, "hidden"];
  await (await fetch(`${url}/v2/app/manifests/1`)).text();
  const resource = "/v2/app/blobs/uploads/";
  for (const token of tokens)
    await (
      await fetch(`${url}${resource}?a=hidden`, { method: "POST", headers: { authorization: `Bearer ${token}` } })
    ).text();
  const caller = expect.toBeOneOf((await json("credential list")).credentials.map(({ id }: { id: string }) => id));
  await expect
    .poll(() => shown("--face registry"))
    .toMatchObject([
      { caller, from: "127.0.0.1", verb: "POST", resource, outcome: "ok" },
      { caller, outcome: "denied" },
      { outcome: "unauthenticated" },
    ]);
});

test(
  "a reload by signal and commands on a stopped node are recorded, and verify checks their copy",
  { timeout: 60_000 },
  async () => {
    const node = await start("stopped", { bootstrap: true, topology: "solo", strategy: "solo" });
    await expect(node.reload()).rejects.toThrow("cannot be read again");
    await node.stop();
    const { to } = JSON.parse((await on("stopped", "key rotate -o json")).out);
    await on("stopped", "reset --yes");
    const kept = join(
      "stopped",
      readdirSync(join(master.folder, "stopped")).find((name) => name.startsWith("audit"))!,
    );
    const copy = join(master.folder, kept, "commands", "0000000000000001.jsonl");
    expect(readFileSync(copy, "utf8").match(/(?<="verb":")[^"]+/g)).toEqual(["reload", "key.rotate", "reset"]);
    const verify = () => json(`audit verify ${kept} --key ${to}`);
    expect(await verify()).toMatchObject({ ok: true, calls: 3, gaps: [] });
    writeFileSync(copy, readFileSync(copy, "utf8").replace("reload", "status"));
    expect(await verify()).toMatchObject({
      ok: false,
      problems: [expect.stringMatching(/^commands: .*record 2 was changed/)],
    });
    rmSync(join(copy, ".."), { recursive: true });
    expect(await verify()).toMatchObject({ ok: false });
  },
);

test("a reset empties a log that has a disk of its own, and leaves the link to it", { timeout: 60_000 }, async () => {
  const node = await start("linked", { bootstrap: true, topology: "solo", strategy: "solo" });
  const { id } = node.status();
  await node.stop();
  const link = join(master.folder, "linked", "audit");
  const disk = join(master.folder, "disk");
  renameSync(link, disk);
  symlinkSync(disk, link);
  writeFileSync(join(disk, "foreign"), "");
  const { kept } = JSON.parse((await on("linked", "reset --yes -o json")).out);
  expect(readdirSync(link)).toEqual(["foreign"]);
  expect(await json(`audit verify linked/${kept.at(-1).path} --key ${id}`)).toMatchObject({ ok: true, calls: 1 });
});

test("show merges the logs, refuses a worker the others', and names missing nodes", { timeout: 60_000 }, async () => {
  const token = (await master.run("token create --role worker")).out.trim();
  const [worker] = await Promise.all([
    start("worker", { join: token }),
    start("quiet", { join: token, audit: "none" }),
  ]);
  await on("worker", "token create");
  await master.run("token create");
  const patiently = { timeout: 20_000 };
  await expect
    .poll(() => master.run("audit show --verb token.create --limit 3"), patiently)
    .toEqual({
      code: 1,
      out: expect.stringMatching(/master.* ok .*worker\n.* worker .*denied CLUSTER_NODE_RESTRICTED.*\n.*master.* ok /),
      err: "warning: no records of node quiet: it keeps no audit log\n",
    });
  await expect
    .poll(() => on("worker", "audit show --node master"), patiently)
    .toEqual({
      code: 1,
      out: "no records\n",
      err: expect.stringContaining("read the audit logs of other nodes"),
    });
  expect(await shown("--caller node:worker")).toMatchObject([{ node: "master", outcome: "denied" }]);
  expect(await on("worker", "audit show --node worker")).toMatchObject({ code: 0, err: "" });
  await worker.stop();
  expect((await master.run("audit show")).err).toContain("no records of node worker");
});

test("verify follows a key rotation and finds a change, and a reset keeps the log", { timeout: 60_000 }, async () => {
  const solo = { bootstrap: true, topology: "solo", strategy: "solo" } as const;
  const first = await start("lone", solo);
  await on("lone", "token list");
  await first.stop();
  expect(await on("lone", "key rotate")).toMatchObject({ code: 0 });
  expect(await on("lone", "audit verify")).toMatchObject({ code: 0 });
  const second = await start("lone", solo);
  const { id } = second.status();
  await second.stop();
  expect(await json(`audit verify lone/audit --key ${id}`)).toMatchObject({ ok: true, calls: 2 });
  expect(await master.run("audit verify lone/audit")).toMatchObject({
    code: 1,
    out: expect.stringContaining("another key"),
  });
  writeFileSync(logOf("lone"), readFileSync(logOf("lone"), "utf8").replace("token.list", "status"));
  expect(await on("lone", "audit verify")).toMatchObject({
    code: 1,
    out: expect.stringContaining("record 2 was changed"),
  });
  expect(await on("lone", "reset --yes")).toMatchObject({ code: 0 });
  expect(readdirSync(join(master.folder, "lone")).filter((name) => name.startsWith("audit"))).toEqual([
    expect.stringContaining("before-reset"),
  ]);
});

test.for([
  "show --since 2027-02-30",
  "show --since 1h --until 2h",
  "show --node nobody",
  "verify --key 12",
  "verify --anchor 12",
])("audit %s is refused", async (line) =>
  expect(await master.run(`audit ${line}`)).toMatchObject({ code: 2, out: "" }),
);
