/** Installs the checked-out commit by its git URL, and runs it on the oldest Node that it admits. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runProgram } from "./package/programs.ts";
import { runOrThrow } from "./run.ts";
import { readSource, root } from "./workspace.ts";

const hasOldestNode = spawnSync("oldest-node", ["--version"]).status === 0;

function installPlugin(modules: string): void {
  const folder = join(modules, "@example/disk-watch");
  mkdirSync(folder, { recursive: true });
  const manifest = { type: "module", exports: { "./service": "./service.js" } };
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
  writeFileSync(
    join(folder, "service.js"),
    stripTypeScriptTypes(readSource("examples/service-disk-watch/src/service.ts")),
  );
}

/** The file that Node runs in the unit of this installation. */
async function programOfUnit(command: string, image: string): Promise<string> {
  mkdirSync(join(image, "etc"), { recursive: true });
  writeFileSync(join(image, "etc/revoada.yaml"), 'dataDir: /var/lib/revoada\nprocesses: "on"\n');
  await runProgram(process.execPath, [command, "service", "install", "--root", image]);
  const unit = readFileSync(join(image, "etc/systemd/system/revoada.service"), "utf8");
  return /^ExecStart=\S+ (\S+) up /m.exec(unit)?.[1] ?? unit;
}

test.skipIf(!hasOldestNode)(
  "an installation by git URL is small, runs a plugin, and has a unit that says what to do after an upgrade",
  { timeout: 600_000 },
  async () => {
    const cwd = mkdtempSync(join(tmpdir(), "revoada-git-"));
    onTestFinished(() => rmSync(cwd, { recursive: true, force: true, maxRetries: 5 }));
    const url = `git+file://${root}#${runOrThrow("git", ["rev-parse", "HEAD"]).trim()}`;
    await runProgram("npm", ["install", "--global", "--prefix", cwd, "--no-audit", "--loglevel=error", url], { cwd });
    const command = join(cwd, "bin/revoada");
    // The workspace's store saves downloading everything again.
    const store = dirname(runOrThrow("pnpm", ["store", "path"]).trim());
    const env = {
      ...process.env,
      XDG_CACHE_HOME: join(cwd, "cache"),
      pnpm_config_store_dir: store,
    };
    const version = await runProgram(process.execPath, [command, "--version"], { cwd, env });
    expect(readdirSync(env.XDG_CACHE_HOME).filter((name) => name.startsWith("revoada-build-"))).toEqual([]);
    expect(Number.parseInt(runOrThrow("du", ["-sm", cwd]), 10)).toBeLessThan(100);

    const started = await programOfUnit(command, join(cwd, "image"));
    // As npm does at an upgrade.
    rmSync(join(cwd, "lib/node_modules/revoada-monorepo/node_modules/.revoada"), { recursive: true });
    const asService = ["-c", 'SYSTEMD_EXEC_PID=$$ exec "$@"', "sh", process.execPath, started, "--version"];
    await expect(runProgram("sh", asService, { cwd, env })).rejects.toThrow("run: revoada version");
    await runProgram(process.execPath, [command, "version"], { cwd, env });
    expect(await runProgram("sh", asService, { cwd, env })).toBe(version);

    installPlugin(join(cwd, "lib/node_modules"));
    const dataFlag = `--data-dir=${join(cwd, "data")}`;
    const flags = ["--bootstrap", "--topology=solo", "--strategy=solo", "--listen=127.0.0.1:0", dataFlag];
    const words = [command, "up", ...flags, `--service=@example/disk-watch?path=${cwd}`];
    const daemon = spawn("oldest-node", words, { cwd, stdio: ["ignore", "ignore", "inherit"] });
    const exit = once(daemon, "exit");
    onTestFinished(() => void daemon.kill("SIGKILL"));
    const status = (): Promise<string> =>
      runProgram("oldest-node", [command, "status", dataFlag, "--output=json"], { cwd });
    await expect.poll(status, { timeout: 90_000, interval: 1000 }).toContain(`% of ${cwd} is free`);
    daemon.kill();
    expect(await exit).toEqual([0, null]);
  },
);
