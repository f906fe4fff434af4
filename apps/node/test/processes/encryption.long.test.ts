import { copyFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "@revoada/harness";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, formedCluster, joinAll, soloNode, stableListen, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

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
  expect((await run(target, "snapshot", "restore", "--yes", join(folder, "backup"))).code).toBe(0);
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

test("a worker without a replica has no key until it replaces a killed master", async () => {
  const folder = workspace();
  const nodes = await formedCluster(folder, 4, "--autopilot", "warmStandbys=0");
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

/** A second machine with the first one's log and Secret. The first is dead, and the second stopped. */
async function survivorOfTwo(role?: "observer") {
  const folder = workspace();
  const first = new Daemon(join(folder, "first"), "--bootstrap", "--strategy", "solo", ...(await stableListen()));
  await untilReady(first);
  await writeSecret(first);
  const token = await first.ask((client) => client.createToken(role && { role }));
  const [second] = (await joinAll([join(folder, "second")], token)) as [Daemon];
  await second.until(({ replica }) => replica === "learner");
  if (role === undefined) await until("the learner to receive the keys", async () => holdsKeys(second));
  const { commitIndex } = (await first.status()).consensus;
  await second.until(({ consensus }) => consensus.appliedIndex >= commitIndex);
  first.signal("SIGKILL");
  await first.ended();
  await second.stop();
  return { second, keyFile: join(first.directory, "encryption.key") };
}

async function startedAlone({ directory }: Daemon) {
  const node = new Daemon(directory);
  await node.until(({ mode, role }) => mode === "read-write" && role === "master");
  return node;
}

test("the second of two machines reads the Secrets after a recovery", async () => {
  const { second } = await survivorOfTwo();
  expect(await run(second, "recover", "--lost-majority", "--accept-data-loss")).toMatchObject({ code: 0 });
  expect(await readSecret(await startedAlone(second)), "lost write").toContain(password);
});

test("a survivor that is given a saved key file recovers, and reads the Secrets", async () => {
  const { second, keyFile } = await survivorOfTwo("observer");
  copyFileSync(keyFile, join(second.directory, "encryption.key"));
  expect(await run(second, "recover", "--lost-majority", "--accept-data-loss")).toMatchObject({ code: 0 });
  expect(await readSecret(await startedAlone(second)), "lost write").toContain(password);
});

test("a survivor without the key recovers only when told to, and fails its health until the key is imported", async () => {
  const { second, keyFile } = await survivorOfTwo("observer");
  for (const flag of ["--dry-run", "--accept-data-loss"]) {
    const refused = await run(second, "recover", "--lost-majority", flag);
    expect([refused.code, refused.out]).toEqual([1, expect.stringContaining("this node lacks the encryption key")]);
  }
  const recovered = await run(second, "recover", "--lost-majority", "--accept-data-loss", "--without-key");
  expect(recovered).toMatchObject({ code: 0 });
  const node = await startedAlone(second);
  await until("health to name the key", async () =>
    (await run(node, "health")).out.includes("no member has the encryption key"),
  );
  expect((await run(node, "health")).code).toBe(1);
  expect((await run(node, "encryption", "import", keyFile)).code).toBe(0);
  expect(await readSecret(node), "lost write").toContain(password);
  expect((await run(node, "health")).out).not.toContain("encryption");
});
