/** Runs before the tests of real daemons, which then start from a bundle: it is what users run, and starts in a fraction of the time. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { bundleProgram } from "./package/bundle.ts";
import { root } from "./workspace.ts";

let directory: string | undefined;

/** Vitest calls this once for each project that has tests to run. They share one bundle. */
export async function setup(): Promise<void> {
  if (process.env["BUNDLED_PROGRAM"] !== undefined) return;
  // Below `apps/node`, where the daemon finds the example plugins.
  const cache = join(root, "apps/node/node_modules/.cache");
  mkdirSync(cache, { recursive: true });
  directory = mkdtempSync(join(cache, "bundle-"));
  // Some tests run programs as other users.
  chmodSync(directory, 0o755);
  process.env["BUNDLED_PROGRAM"] = (await bundleProgram(directory)).main;
}

export function teardown(): void {
  if (directory !== undefined) rmSync(directory, { recursive: true, force: true });
}
