import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, solo, workspace } from "./daemons.ts";

const plugins = {
  timer: `start: () => void setTimeout(() => { throw new Error("from a timer"); })`,
  // The error is made in the node's code, so only the caller tells whose it is.
  promise: `start: ({ objects }) => void objects.get({ kind: "", name: "" })`,
  // As if the node's own code had thrown.
  foreign: `start() {}, methods: [{ name: "crash", summary: "crash", answer: () => void setTimeout(structuredClone, 100, Symbol()) }]`,
};

test("errors that a plugin does not catch fail health, and any other still ends the daemon", async () => {
  const folder = workspace();
  for (const [name, members] of Object.entries(plugins)) {
    mkdirSync(join(folder, name));
    writeFileSync(join(folder, name, "package.json"), '{ "type": "module", "exports": { "./service": "./s.js" } }');
    const code = `export const nodeService = () => ({ name: "${name}", create: () => ({ ${members} }) });`;
    writeFileSync(join(folder, name, "s.js"), code);
  }
  vi.stubEnv("NODE_PATH", folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  const services = Object.keys(plugins).flatMap((name) => ["--service", name]);
  const daemon = new Daemon(join(folder, "node"), ...solo, "--listen", "127.0.0.1:0", ...services);
  await daemon.until(({ problems = [] }) => problems.length === 2);

  const health = await revoada("health", "--data-dir", daemon.directory);
  expect(health.code).toBe(1);
  expect(health.out).toContain("the service timer did not catch an error: from a timer");
  expect(health.out).toContain("the service promise did not catch an error");

  await revoada("call", "crash", "--data-dir", daemon.directory);
  expect(await daemon.ended()).toMatchObject({ code: 1, err: expect.stringContaining("could not be cloned") });
});
