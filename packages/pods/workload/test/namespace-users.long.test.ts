import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AgentFrame, RunMount, RunSpec } from "@revoada/fabric";
import { type ProcessRuntime, processRuntime, type ProcessRuntimeOptions } from "@revoada/workload/agent";
import { beforeEach, describe, expect, test } from "vitest";
import { nobodyId } from "../src/core/agent/namespace-ids.ts";
import { idOfNamespace, isRoot, shell } from "./support/process-fixture.ts";

const idOf = (namespace: string): number => idOfNamespace({ namespace });
const nobody = { uid: nobodyId, gid: nobodyId, groups: [] };
const hasUserDatabase = () => /^passwd:.*\bsystemd\b/m.test(fs.readFileSync("/etc/nsswitch.conf", "utf8"));

let base: string;
let runtime: ProcessRuntime;

function open(options: Partial<ProcessRuntimeOptions> = {}) {
  return processRuntime({ directory: join(base, "node/runtime"), address: "127.0.0.1", ...options });
}

async function restartDaemon(options?: Partial<ProcessRuntimeOptions>) {
  await runtime[Symbol.asyncDispose]();
  runtime = await open(options);
}

/** The pod's namespace is its id without the digits. */
async function start(id: string, spec: Partial<RunSpec> = {}) {
  await runtime.prepare({ id, namespace: id.replace(/\d+$/, ""), name: id, ports: [], hostNetwork: false });
  return runtime.start(id, { ...shell("main", "exec sleep 60"), ...spec });
}

async function textOf(frames: AsyncIterable<AgentFrame>) {
  let text = "";
  for await (const { channel, bytes } of frames) if (channel === "stdout") text += Buffer.from(bytes).toString();
  return text.trim();
}

async function exec(id: string, script: string, program = "main") {
  await using stream = await runtime.exec(id, program, { command: ["sh", "-c", script], stdin: false, tty: false });
  return await textOf(stream.receive());
}

/** A volume with private files of `owner`, and a link that leads out of it. */
function volume(owner: number, more: Partial<RunMount> = { belongsTo: "pod" }): RunMount {
  const source = fs.mkdtempSync(join(base, more.isOfHost === true ? "host-" : "node/volume-"));
  fs.chmodSync(source, 0o777);
  fs.mkdirSync(join(source, "db/a/b/c"), { recursive: true, mode: 0o700 });
  fs.writeFileSync(join(source, "db/a/b/c/rows"), "paid", { mode: 0o600 });
  fs.symlinkSync(join(base, "outside"), join(source, "db/link"));
  for (const path of ["db", "db/a", "db/a/b", "db/a/b/c", "db/a/b/c/rows", "db/link"])
    fs.lchownSync(join(source, path), owner, owner);
  return { source, path: "/mnt", readOnly: false, isOfHost: false, ...more };
}

const readRows = "cat /mnt/db/a/b/c/rows; echo; id -u; id -g";
const ownerOf = ({ source }: RunMount) => fs.statSync(join(source, "db/a/b/c/rows"));
const spy = (pid: number | undefined) =>
  `cat /proc/${pid}/environ >/dev/null && echo variables; ls /proc/${pid}/cwd/mnt >/dev/null && echo volumes; kill -0 ${pid} && echo signals`;

describe.skipIf(!isRoot)("[needs root]", () => {
  beforeEach(async () => {
    base = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "revoada-users-")));
    fs.chmodSync(base, 0o755);
    fs.mkdirSync(join(base, "node"), 0o700);
    fs.writeFileSync(join(base, "outside"), "");
    fs.chownSync(join(base, "outside"), nobodyId, nobodyId);
    runtime = await open();
    return async () => {
      await runtime.shutdown({ graceMs: 0 });
      fs.rmSync(base, { recursive: true });
    };
  });

  test("only its own namespace reaches the variables and volumes of a process, or signals it", async () => {
    const { pid } = await start("shop1", { mounts: [volume(idOf("shop"))] });
    await Promise.all([start("shop2"), start("blog1"), start("blog2", { user: nobody })]);
    const seen = await Promise.all(["shop2", "blog1", "blog2"].map((id) => exec(id, spy(pid))));
    expect(seen).toEqual(["variables\nvolumes\nsignals", "", ""]);
    if (hasUserDatabase()) expect(await exec("shop2", "id -un; id -gn")).toBe("revoada-shop\nrevoada-shop");
  });

  test("a pod cannot ask for the id of another namespace", async () => {
    const id = idOf("shop");
    for (const spec of [{ user: { uid: id } }, { user: { groups: [id] } }, { process: { group: String(id) } }])
      await expect(start("blog1", spec)).rejects.toThrow(`the id ${id} is reserved for other namespaces`);
    await start("shop1", { user: { uid: id, gid: id } });
  });

  test("namespaces that choose one user cannot read each other, and cannot choose one group too", async () => {
    const { pid } = await start("shop1", { user: { uid: 2000 } });
    await start("blog1", { user: { uid: 2000 } });
    expect(await exec("blog1", spy(pid))).toBe("signals");
    const user = { uid: 2000, gid: 2000 };
    await start("shop2", { user });
    await restartDaemon();
    await expect(start("blog2", { user })).rejects.toThrow("a pod of another namespace runs as user 2000");
    await runtime.remove("shop2");
    await start("blog2", { user });
  });

  test("of two namespaces whose names give one id, the later gets the next, and keeps it", async () => {
    // These words have the same FNV-1a hash.
    await start("costarring1");
    await start("liquid1");
    await runtime.remove("costarring1");
    await restartDaemon();
    await start("liquid2");
    expect(await exec("liquid2", "id -u")).toBe(String(idOf("costarring") + 1));
  });

  test.for([nobodyId, idOf("blog")])("a pod's own volume with files of user %d becomes its user's", async (owner) => {
    const mount = volume(owner);
    await start("shop1", { mounts: [mount] });
    const id = idOf("shop");
    expect(await exec("shop1", readRows)).toBe(`paid\n${id}\n${id}`);
    expect(ownerOf(mount)).toMatchObject({ uid: id, gid: id, mode: 0o100_600 });
    expect(fs.statSync(join(base, "outside"))).toMatchObject({ uid: nobodyId, gid: nobodyId });
  });

  test("files of nobody that others may need stay so, and their program is nobody in its namespace's group", async () => {
    const mounts = [volume(nobodyId, { belongsTo: "namespace" }), volume(nobodyId, { isOfHost: true })];
    for (const [index, mount] of mounts.entries()) {
      await start(`shop${index}`, { mounts: [mount] });
      expect(await exec(`shop${index}`, readRows)).toBe(`paid\n${nobodyId}\n${idOf("shop")}`);
      expect(ownerOf(mount).uid).toBe(nobodyId);
    }
    await start("shop2", { process: { formerDirectories: [join(mounts[1]!.source, "db")] } });
    expect(await exec("shop2", "id -u")).toBe(String(nobodyId));
  });

  test("a volume that can fail over stays with nobody until the last node is upgraded", async () => {
    let isUpgrading = true;
    await restartDaemon({ hasEarlierNodes: async () => isUpgrading });
    const standby = volume(nobodyId, { belongsTo: "pod", isExternal: true });
    const empty = { ...standby, source: fs.mkdtempSync(join(base, "node/empty-")) };
    const share = volume(idOf("shop"), { isExternal: true });
    const uids = [];
    for (const [index, mount] of [standby, empty, share, volume(nobodyId)].entries()) {
      await start(`shop${index}`, { mounts: [mount] });
      uids.push(Number(await exec(`shop${index}`, "id -u")));
    }
    expect(uids).toEqual([nobodyId, nobodyId, idOf("shop"), idOf("shop")]);
    expect(ownerOf(standby).uid).toBe(nobodyId);
    isUpgrading = false;
    await runtime.stop("shop0", "main", { graceMs: 0 });
    await start("shop0", { mounts: [standby], run: 1 });
    expect(ownerOf(standby).uid).toBe(idOf("shop"));
  });

  test("a program of an earlier release runs on, keeps its files, and gets its own user when it restarts", async () => {
    await restartDaemon({ users: { defaultUser: nobody } });
    const mounts = [volume(nobodyId)];
    const { pid } = await start("shop1", { mounts });
    await restartDaemon();
    expect(await start("shop1", { mounts })).toMatchObject({ pid, state: "running" });
    await start("shop1", { name: "second", mounts });
    await start("blog1", { user: nobody });
    expect(await exec("shop1", readRows)).toBe(`paid\n${nobodyId}\n${nobodyId}`);
    expect(await exec("shop1", readRows, "second")).toBe(`paid\n${nobodyId}\n${idOf("shop")}`);
    for (const program of ["main", "second"]) await runtime.stop("shop1", program, { graceMs: 0 });
    await start("shop1", { mounts, run: 1 });
    expect(await exec("shop1", readRows)).toBe(`paid\n${idOf("shop")}\n${idOf("shop")}`);
  });
});
