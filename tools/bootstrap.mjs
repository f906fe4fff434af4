/**
 * What `npm start`, `npm test`, `npm run pack` and `npm run package` run: brings the pinned pnpm, installs the locked dependencies, does the job.
 *
 * Plain JavaScript without dependencies, so that it runs in a fresh clone, and so that an older Node gets as far as the refusal. Everything that is set
 * up is told on standard error: standard output belongs to the job.
 */
import { spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { constants } from "node:os";
import { delimiter, dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const isWindows = process.platform === "win32";

const jobs = {
  start: ["--conditions=@revoada/source", join("apps", "demo", "src", "main.ts")],
  test: [join("node_modules", "vitest", "vitest.mjs"), "run"],
  verify: ["--run", "tasks", "--"],
  checks: ["--run", "checks"],
  torture: ["--conditions=@revoada/source", join("apps", "bench", "src", "torture", "main.ts")],
  add: [join("tools", "add.ts")],
  pack: [join("tools", "pack.ts")],
  package: [join("tools", "package", "main.ts")],
  bundle: [join("tools", "package", "bundle-main.ts")],
};

/** A failure that is the reader's to act on: one line, no stack. */
function fail(message, status = 1) {
  process.stderr.write(`revoada: ${message}\n`);
  process.exit(status);
}

/** A search path that has the pnpm which package.json pins. Fetches it if the present one is another. */
function pathWithPnpm() {
  const { packageManager } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const options = { cwd: root, encoding: "utf8", shell: isWindows };
  const present = spawnSync("pnpm", ["--version"], options);
  if (present.status === 0 && `pnpm@${present.stdout.trim()}` === packageManager) return process.env.PATH;
  // Only the path is taken from npx: between terminal and job, it would repeat signals.
  // pnpm places its binary in an install script, which npm 12 runs only if allowed.
  const flags = ["--yes", "--loglevel=error", "--allow-scripts=pnpm", "--package", packageManager];
  const fetched = spawnSync("npx", [...flags, "--", "node", "--print", "process.env.PATH"], {
    ...options,
    stdio: ["ignore", "pipe", "inherit"],
  });
  if (fetched.error !== undefined) fail(`cannot run npx: ${fetched.error.message}`);
  if (fetched.status !== 0) fail(`npx could not bring ${packageManager} (exit status ${fetched.status})`);
  return fetched.stdout.trim().split("\n").at(-1);
}

function installDependencies(environment) {
  // npm leaves lock files out of what it installs from a git URL, but never the file that `main` names. So package.json names this one.
  const installed = spawnSync("pnpm", ["install", "--frozen-lockfile"], {
    cwd: root,
    env: environment,
    stdio: ["ignore", 2, 2],
    shell: isWindows,
  });
  if (installed.error !== undefined) fail(`cannot run pnpm: ${installed.error.message}`);
  if (installed.signal !== null)
    fail(`the installation was ended by ${installed.signal}`, 128 + constants.signals[installed.signal]);
  if (installed.status !== 0) fail(`pnpm install failed (exit status ${installed.status})`);
}

/** Runs the job in the foreground; signals reach it once, and its exit status becomes ours. */
function runJob(environment, commandLine) {
  const child = spawn(process.execPath, commandLine, { cwd: root, env: environment, stdio: "inherit" });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    let forwardedAtMs = Number.NEGATIVE_INFINITY;
    process.on(signal, () => {
      // A terminal sends Ctrl-C to the whole foreground group, and npm repeats what it receives: the job must not take
      // one request to stop for the second one that means "at once".
      if (signal === "SIGINT" && process.stdin.isTTY) return;
      const nowMs = performance.now();
      if (nowMs - forwardedAtMs < 500) return;
      forwardedAtMs = nowMs;
      child.kill(signal);
    });
  }
  child.on("error", (error) => fail(`cannot run ${process.execPath}: ${error.message}`));
  child.on("exit", (status, signal) => {
    process.exit(signal === null ? (status ?? 1) : 128 + constants.signals[signal]);
  });
}

function main() {
  if (Number.parseInt(process.versions.node, 10) < 26) fail(`needs Node 26 or newer, this is ${process.versions.node}`);
  const [name, ...rest] = process.argv.slice(2);
  const job = Object.hasOwn(jobs, name ?? "") ? jobs[name] : undefined;
  if (job === undefined) fail(`unknown job "${name ?? ""}", expected one of: ${Object.keys(jobs).join(", ")}`, 2);
  const path = [join(root, "node_modules", ".bin"), pathWithPnpm()].join(delimiter);
  const environment = {
    ...process.env,
    PATH: path,
    // Every daemon and every test worker loads the same modules: compile them once.
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? join(root, "node_modules", ".cache", "node-compile"),
  };
  installDependencies(environment);
  runJob(environment, [...job, ...rest]);
}

main();
