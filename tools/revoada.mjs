#!/usr/bin/env node
/**
 * The command `revoada` of an installation from a git URL, which npm does not build: the first call does.
 *
 * npm would need the versions in `pnpm-workspace.yaml` for that, which it does not read.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";

const root = join(import.meta.dirname, "..");
// Within the installation, so that the program finds the plugins that npm has put beside it.
const bundle = join(root, "node_modules", ".revoada");

if (Number.parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(`revoada: needs Node 26 or newer, this is ${process.versions.node}\n`);
  process.exit(1);
}

if (!existsSync(bundle)) {
  // A service may lack the right to write here, or a network, and its umask would lock other users out. systemd keeps restarting it.
  if (process.env.SYSTEMD_EXEC_PID === String(process.pid)) {
    process.stderr.write("revoada: it is not built yet. As the user who installed it, run: revoada version\n");
    process.exit(1);
  }
  process.stderr.write("revoada: building it, once\n");
  const { buildInstallation } = await import("./build-installation.mjs");
  try {
    buildInstallation(root, bundle);
  } catch (error) {
    const advice = error.code === "EACCES" ? ". Run it once as the user who installed it" : "";
    process.stderr.write(`revoada: it could not be built in ${root}: ${error.message}${advice}\n`);
    process.exit(1);
  }
}
await import(pathToFileURL(join(bundle, "node_modules/@revoada/node/dist/main.js")).href);
