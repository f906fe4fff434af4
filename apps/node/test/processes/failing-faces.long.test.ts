import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { program } from "@revoada/harness";
import { Daemon } from "@revoada/harness/daemons";
import { expect, onTestFinished, test } from "vitest";
import { connectNode } from "../../src/client.ts";
import { revoada } from "./cli.ts";
import { solo, workspace } from "./daemons.ts";
import { readLog, watchLogs } from "./logs.ts";

/** Not a daemon of the harness, which fails a test for each defect in the log: here the plugins have some. */
function startDaemon(folder: string, name: string, ...flags: readonly string[]) {
  const directory = join(folder, name);
  const daemon = new Daemon(connectNode, name, directory, {
    program,
    detached: false,
    environment: { NODE_PATH: folder },
  });
  daemon.start(["--name", name, "--listen", "127.0.0.1:0", ...flags]);
  onTestFinished(() => daemon.kill());
  const run = (...words: string[]) => revoada(...words, "--data-dir", directory);
  return {
    directory,
    log: () => readLog(daemon.logFile),
    health: () => run("health"),
    async get(path: string): Promise<Response> {
      const { admin } = JSON.parse((await run("status", "-o", "json")).out) as { admin: string };
      return fetch(`http://${admin}${path}`);
    },
    logged: (message: string): readonly unknown[] =>
      readFileSync(daemon.logFile, "utf8")
        .split("\n")
        .filter((line) => line.includes(`"msg":"${message}"`))
        .map((line): unknown => JSON.parse(line)),
  };
}

function failing(text: RegExp) {
  return { code: 1, out: expect.stringMatching(text) };
}

test("an API whose port is taken fails health on all nodes, but not /healthz, until the port is free", async () => {
  const occupant = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void occupant.close());
  await once(occupant, "listening");
  const { port } = occupant.address() as AddressInfo;
  const folder = workspace();
  const attic = startDaemon(folder, "attic", ...solo);
  await expect.poll(attic.health).toMatchObject({ code: 0 });
  const token = join(attic.directory, "join-token");
  const shed = startDaemon(folder, "shed", "--join", token, "--face", `kubernetes?listen=127.0.0.1:${port}`);
  watchLogs(() => ({ attic: attic.log(), shed: shed.log() }));
  await expect
    .poll(shed.health)
    .toMatchObject(
      failing(new RegExp(`the face kubernetes is not served: .*EADDRINUSE.*:${port}\\. Stop the program`)),
    );
  await expect.poll(attic.health).toMatchObject(failing(/a face fails on shed \(kubernetes\)/));
  expect(await (await shed.get("/metrics")).text()).toContain('revoada_health_problems{subject="face"} 1');
  expect((await shed.get("/healthz")).status).toBe(200);
  occupant.close();
  for (const { health } of [shed, attic]) await expect.poll(health).toMatchObject({ code: 0 });
  expect(await (await shed.get("/metrics")).text()).toContain('revoada_health_problems{subject="face"} 0');
});

/** The body of each face's `start`. */
const starts = {
  buggy: "return context.lamps.length;",
  careless: "return listen();",
  crashing: `setImmediate(function tick() { context.lamps.length; }); return ready;`,
  hiding: `for (let round = 0; round < 100; round++) await (async () => context.lamps.length)().catch(ignore("it is optional"));
    return ready;`,
};

test("the bugs of faces reach the log with their stacks, and health names each face that they stop", async () => {
  const folder = workspace();
  for (const [name, body] of Object.entries(starts)) {
    mkdirSync(join(folder, name));
    writeFileSync(join(folder, name, "package.json"), '{ "type": "module" }');
    writeFileSync(
      join(folder, name, "plugin.js"),
      `import { createServer } from "node:net";
      import { ignore } from "@revoada/utils";
      const listen = () => new Promise((resolve) => createServer().listen(0, "127.0.0.1", function () { resolve(this); }));
      const ready = { endpoints: [], async [Symbol.asyncDispose]() {} };
      async function start(context) { ${body} }
      export const facePlugin = () => ({ name: "${name}", serve: () => ({ manifest: { name: "${name}", api: "1" }, start }) });`,
    );
  }
  const node = startDaemon(folder, "attic", ...solo, ...Object.keys(starts).flatMap((name) => ["--face", name]));
  for (const text of [
    /the face buggy is not served: .*reading 'length'/,
    /the face careless is not served: .*`start`: expected \{ endpoints, \S+ \}, got an instance of Server/,
    /the face crashing (is not served|keeps failing): its thread crashed: .*reading 'length'/,
  ])
    await expect.poll(node.health).toMatchObject(failing(text));
  const defectOf = (name: string) =>
    expect.objectContaining({ level: "error", defect: true, stack: expect.stringContaining(`${name}/plugin.js:`) });
  // The faces share a thread at first, so health may have named another's crash for a face that has yet to start.
  await expect.poll(() => node.logged("failed to start face; retrying")).toContainEqual(defectOf("buggy"));
  await expect
    .poll(() => node.logged("a face or controller failed; restarting it"))
    .toContainEqual(defectOf("crashing"));
  await expect.poll(() => node.logged("ignored a defect")).toEqual([defectOf("hiding")]);
});
