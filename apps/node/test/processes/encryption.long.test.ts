import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, formedCluster, soloNode, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";
import { until } from "./waiting.ts";

const password = "correct-horse-battery";
const ref = { kind: "Secret", namespace: "default", name: "db" };

function writeSecret(node: Daemon) {
  const body = Buffer.from(
    `apiVersion: v1\nkind: Secret\nmetadata: {name: db, namespace: default}\nstringData: {password: ${password}}\n`,
  );
  return node.ask((client) => client.face.apply({ format: "yaml", body }));
}

async function readSecret(node: Daemon) {
  const { body } = await node.ask((client) => client.face.get(ref, { format: "json" }));
  return Buffer.from(body).toString();
}

function filesWithPassword(folder: string) {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => readFileSync(path).includes(password));
}

const run = (node: Daemon, ...words: string[]) => revoada(...words, "--data-dir", node.directory);
const holdsKeys = (node: Daemon) => existsSync(join(node.directory, "encryption.key"));

test("a snapshot holds no plaintext, and another cluster reads its Secrets once the key file is imported", async () => {
  const folder = workspace();
  const source = await soloNode(join(folder, "source"));
  const target = await soloNode(join(folder, "target"));
  await writeSecret(source);
  expect((await run(source, "encryption", "rotate")).out).toMatch(/encrypted +1/);
  await run(source, "snapshot", "save", join(folder, "backup"));
  expect((await run(target, "snapshot", "restore", join(folder, "backup"))).code).toBe(0);
  await expect(readSecret(target)).rejects.toMatchObject({ code: "ACCESS_SECRET_UNREADABLE" });
  writeFileSync(join(folder, "other.json"), "{}");
  expect((await run(target, "encryption", "import", join(folder, "other.json"))).err).toContain("not a key file");
  expect((await run(target, "encryption", "import", join(source.directory, "encryption.key"))).out).toMatch(
    /unreadable +0/,
  );
  expect(await readSecret(target), "lost write").toContain(password);
  await Promise.all([source.stop(), target.stop()]);
  expect(filesWithPassword(folder)).toEqual([]);
});

test("the only master reads its Secrets after its node key was rotated", async () => {
  const node = await soloNode(join(workspace(), "data"));
  await writeSecret(node);
  await node.stop();
  expect(await run(node, "key", "rotate")).toMatchObject({ code: 0 });
  const restarted = new Daemon(node.directory);
  await untilReady(restarted);
  expect(await readSecret(restarted), "lost write").toContain(password);
});

test("a worker has no key until it replaces a killed master", async () => {
  const folder = workspace();
  const nodes = await formedCluster(folder, 4);
  for (const node of nodes) await writeSecret(node);
  await until("three key holders", async () => nodes.filter(holdsKeys).length === 3);
  const worker = nodes.find((node) => !holdsKeys(node))!;
  expect(await readSecret(worker), "lost write").toContain(password);
  const master = nodes.find(holdsKeys)!;
  master.signal("SIGKILL");
  await until("the worker to receive the keys", async () => holdsKeys(worker));
  expect(await readSecret(worker), "lost write").toContain(password);
  await Promise.all(nodes.map((node) => node.stop()));
  expect(filesWithPassword(folder)).toEqual([]);
});
