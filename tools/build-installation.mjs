/** Builds an installation from a git URL, and keeps only the bundle. Not TypeScript: below `node_modules`, Node strips no types. */
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join } from "node:path";
import process from "node:process";

const signals = ["SIGINT", "SIGHUP"];

/** A terminal also signals the build, which then fails. This process stays to delete its files. */
function outliveBuild() {}

/** Works on a copy of the sources, because the bundler is TypeScript. */
function writeBundle(root, output) {
  // Not in /tmp, which may be in memory, or forbid running programs.
  const cache = process.env.XDG_CACHE_HOME || join(homedir(), ".cache");
  mkdirSync(cache, { recursive: true });
  const work = mkdtempSync(join(cache, "revoada-build-"));
  try {
    const sources = join(work, "sources");
    const filter = (path) => !["node_modules", "dist", ".git"].includes(basename(path));
    cpSync(root, sources, { recursive: true, filter });
    const env = {
      // Otherwise the downloads would stay in the user's home directory.
      npm_config_cache: join(work, "npm"),
      pnpm_config_cache_dir: join(work, "pnpm"),
      pnpm_config_store_dir: join(work, "store"),
      ...process.env,
    };
    const words = [join(sources, "tools/bootstrap.mjs"), "bundle", output];
    const { status, signal } = spawnSync(process.execPath, words, { env, stdio: ["ignore", "ignore", "inherit"] });
    if (status !== 0) throw new Error(`the build ended with ${signal ?? `exit status ${status}`}`);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Bundles the sources in `root`. The directory `bundle` appears whole or not at all. */
export function buildInstallation(root, bundle) {
  mkdirSync(dirname(bundle), { recursive: true });
  const built = mkdtempSync(`${bundle}-`);
  for (const signal of signals) process.on(signal, outliveBuild);
  try {
    writeBundle(root, built);
    chmodSync(built, 0o755);
    // Another call may have finished first.
    if (!existsSync(bundle)) renameSync(built, bundle);
  } finally {
    rmSync(built, { recursive: true, force: true });
    for (const signal of signals) process.off(signal, outliveBuild);
  }
}
