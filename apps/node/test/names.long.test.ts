import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { until } from "@revoada/harness";
import { describe, expect, onTestFinished, test } from "vitest";
import { connectNode } from "../src/client.ts";
import type { NodeConfig } from "../src/config/node-config.ts";
import { startNode, type RunningNode } from "../src/daemon/daemon.ts";
import { temporaryDirectory } from "./helpers.ts";
import { revoada } from "./processes/cli.ts";

const founding = { bootstrap: true, topology: "solo", strategy: "solo" } as const;

async function start(dataDir: string, asked: Partial<NodeConfig> = {}): Promise<RunningNode> {
  const local = { listen: "127.0.0.1:0", adminListen: "127.0.0.1:0", logLevel: "silent" } as const;
  const config: NodeConfig = { dataDir, bootstrap: false, ...local, ...asked };
  const node = await startNode({ config, logger: silentLogger, signal: new AbortController().signal });
  onTestFinished(() => node.stop());
  return node;
}

/** The name of the Node object that a node has registered. */
async function registeredName(node: RunningNode): Promise<string> {
  const { dataDir, id } = node.status();
  await using client = await connectNode(dataDir);
  return await until("the node to register", async () => {
    const { items } = await client.face.list({ kind: "Node" }, { format: "json" });
    return items.find(({ body }) => Buffer.from(body).includes(id))?.ref.name;
  });
}

async function founded(asked: Partial<NodeConfig> = {}) {
  const directory = join(temporaryDirectory(), "data");
  const node = await start(directory, { ...founding, ...asked });
  return { directory, node, name: await registeredName(node), token: join(directory, "join-token") };
}

describe("the name of a node", () => {
  test.each([
    ["this release", false],
    ["a release that did not store it", true],
  ])("survives an offline key rotation in a directory of %s", async (_, isOld) => {
    const { directory, node, name } = await founded();
    await node.stop();
    if (isOld) rmSync(join(directory, "name"));
    expect((await revoada("key", "rotate", "--data-dir", directory)).code).toBe(0);
    expect(await registeredName(await start(directory))).toBe(name);
  });

  test("need not be given again, and cannot be changed", async () => {
    const { directory, node } = await founded({ name: "db" });
    await node.stop();
    await expect(start(directory, { name: "other" })).rejects.toMatchObject({ code: "NODE_NAME_CHANGED" });
    expect(await registeredName(await start(directory))).toBe("db");
  });

  test("is restored from the cluster if its file is lost", async () => {
    const { directory, node } = await founded({ name: "db" });
    await node.stop();
    rmSync(join(directory, "name"));
    expect(await (await start(directory)).ended).toMatchObject({ error: { code: "NODE_NAME_CHANGED" } });
    expect(await registeredName(await start(directory))).toBe("db");
  });

  test("is refused to a second node, which can then join under another", async () => {
    const { token } = await founded({ name: "db" });
    const second = join(temporaryDirectory(), "data");
    await expect(start(second, { join: token, name: "db" })).rejects.toMatchObject({ code: "CLUSTER_NAME_TAKEN" });
    expect(await registeredName(await start(second, { join: token, name: "web" }))).toBe("web");
  });
});

describe("revoada reset", () => {
  const volume = "pods/volumes/claims/default_db_1";

  async function withVolume() {
    const made = await founded();
    mkdirSync(join(made.directory, volume), { recursive: true });
    writeFileSync(join(made.directory, volume, "rows"), "rows");
    const reset = (...words: string[]) => revoada("reset", "--yes", "--data-dir", made.directory, ...words);
    return { ...made, reset };
  }

  test("is refused while the daemon runs, and changes nothing in a dry run", async () => {
    const { directory, node, reset } = await withVolume();
    expect(await reset()).toMatchObject({ code: 1, err: expect.stringContaining("its daemon runs") });
    await node.stop();
    const before = readdirSync(directory, { recursive: true });
    const { code, out } = await reset("--dry-run");
    expect([code, readdirSync(directory, { recursive: true })]).toEqual([0, before]);
    expect(out).toMatch(/would remove:\n {2}wal .*would keep:\n.*the volume of claim default\/db/s);
  });

  test("keeps volumes, name, unknown files and on request the encryption keys, and the node joins another cluster", async () => {
    const { directory, node, name, reset } = await withVolume();
    const { id } = node.status();
    await node.stop();
    writeFileSync(join(directory, "encryption.key"), "keys");
    writeFileSync(join(directory, "notes"), "");
    expect([(await reset("--keep-content")).code, (await reset("--keep-content")).code]).toEqual([0, 0]);
    const again = await start(directory, { join: (await founded()).token });
    expect([await registeredName(again), again.status().id === id]).toEqual([name, false]);
    const keys = readdirSync(directory).find((one) => one.startsWith("encryption.key.before-reset")) ?? "";
    const kept = [`${volume}/rows`, keys, "notes"].map((path) => readFileSync(join(directory, path), "utf8"));
    expect(kept).toEqual(["rows", "keys", ""]);
  });

  test("removes each copy of the encryption keys, and says what needs them", async () => {
    const { directory, node, reset } = await withVolume();
    await node.stop();
    for (const suffix of ["", ".before-reset-1", ".0a.tmp", ".gpg"])
      writeFileSync(join(directory, `encryption.key${suffix}`), "keys");
    expect((await reset("--dry-run")).out).toMatch(/encryption.key .*lost unless .*--keep-content.*would keep/s);
    await reset();
    expect(readdirSync(directory).filter((name) => name.startsWith("encryption"))).toEqual(["encryption.key.gpg"]);
  });

  test("deletes volumes and name only with --delete-volumes", async () => {
    const { directory, node, reset } = await withVolume();
    await node.stop();
    expect((await reset("--delete-volumes")).code).toBe(0);
    expect([volume, "name"].filter((path) => existsSync(join(directory, path)))).toEqual([]);
  });

  test("deletes nothing if containers cannot be stopped, unless it is forced", async () => {
    const { directory, node, reset } = await withVolume();
    await node.stop();
    mkdirSync(join(directory, "pods/containers"));
    writeFileSync(join(directory, "pods/containers/socket-path"), join(directory, "no.sock"));
    expect([(await reset()).code, existsSync(join(directory, "wal"))]).toEqual([1, true]);
    expect(await reset("--force")).toMatchObject({ code: 0, out: expect.stringContaining("programs may still run") });
  });

  test("leaves a directory alone that never was a node's", async () => {
    const directory = temporaryDirectory();
    mkdirSync(join(directory, "content"));
    expect([(await revoada("reset", "--data-dir", directory)).code, readdirSync(directory)]).toEqual([1, ["content"]]);
  });
});
