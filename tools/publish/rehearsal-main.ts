/** `pnpm release:rehearse`: publishes the working tree to a Verdaccio on loopback, and uses the packages from there. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runProgram } from "../package/programs.ts";
import { publishedPackages, readSource, root } from "../workspace.ts";
import { type Registry, startRegistry } from "./verdaccio.ts";

const work = mkdtempSync(join(tmpdir(), "revoada-rehearsal-"));

function report(text: string): void {
  process.stdout.write(`ok: ${text} (at ${Math.round(process.uptime())} s)\n`);
}

/** Passes the token as the release workflow does. */
async function publish({ url, token }: Registry): Promise<void> {
  const file = join(work, "npmrc");
  writeFileSync(file, `${url.replace("http:", "")}:_authToken=${token}\n`);
  const env = { ...process.env, pnpm_config_npmrc_auth_file: file };
  const words = ["release:publish", "--registry", url, "--unreleased"];
  const child = spawn("pnpm", words, { cwd: root, env, stdio: ["ignore", "inherit", "inherit"] });
  await once(child, "exit");
  assert.equal(child.exitCode, 0, "pnpm release:publish failed");
  for (const { manifest } of publishedPackages()) {
    const { ok } = await fetch(`${url}${manifest.name}/${manifest.version}`, { method: "HEAD" });
    assert.ok(ok, `the registry lacks ${manifest.name}`);
  }
}

/** Resolves with a new project that has the packages. Third-party ones come from the user's usual registry. */
async function install({ url }: Registry, ...names: readonly string[]): Promise<string> {
  const cwd = mkdtempSync(join(work, "project-"));
  const flags = ["--prefix", cwd, `--@revoada:registry=${url}`, "--no-audit", "--no-fund", "--loglevel=error"];
  await runProgram("npm", ["install", ...flags, ...names], { cwd });
  return cwd;
}

async function checkTopology(registry: Registry): Promise<void> {
  const modules = join(await install(registry, "@revoada/topology"), "node_modules");
  assert.deepEqual(readdirSync(modules).toSorted(), [".package-lock.json", "@exodus", "@revoada"]);
  assert.deepEqual(readdirSync(join(modules, "@exodus")), ["bytes"]);
  assert.deepEqual(readdirSync(join(modules, "@revoada")).toSorted(), ["fabric", "topology", "utils"]);
  assert.match(readFileSync(join(modules, "@revoada/topology/README.md"), "utf8"), /^npm install @revoada\/topology/m);
}

async function runExample(registry: Registry): Promise<void> {
  const cwd = await install(registry, "@revoada/cluster", "@revoada/face-k8s");
  const example = /^```ts\n(.*?)^```$/ms.exec(readSource("README.md"))?.[1];
  assert.ok(example, "README.md has no example");
  writeFileSync(join(cwd, "main.mjs"), example);
  assert.match(await runProgram(process.execPath, ["main.mjs"], { cwd }), /https:\/\/127\.0\.0\.1:\d+/);
}

try {
  await using registry = await startRegistry(work);
  await publish(registry);
  report(`${publishedPackages().length} packages are published at ${registry.url}`);
  await checkTopology(registry);
  report("@revoada/topology brings only @revoada/fabric, @revoada/utils and @exodus/bytes");
  await runExample(registry);
  report("the README's example runs on @revoada/cluster and @revoada/face-k8s");
  await publish(registry);
  report("publishing again succeeds");
} finally {
  rmSync(work, { recursive: true, force: true });
}
