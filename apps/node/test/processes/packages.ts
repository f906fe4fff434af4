/** The packages of the working tree, for this machine. */
import { execFile } from "node:child_process";
import { copyFileSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

const builder = join(import.meta.dirname, "../../../../tools/package/main.ts");

/** Copies the `.deb`, the `.tar.gz` and `SHA256SUMS` into a directory. The first test of a run that asks builds them. */
export async function copyPackages(directory: string): Promise<void> {
  const main = process.env["BUNDLED_PROGRAM"];
  if (main === undefined) throw new Error("tools/bundle-for-tests.ts has not run");
  // Within the bundle of this run, which is deleted at its end.
  const output = join(main, "../release");
  mkdirSync(output, { recursive: true });
  const build = '[ -e SHA256SUMS ] || "$0" "$1" --quick --format deb --format tar.gz --output "$PWD"';
  await promisify(execFile)("flock", [".", "sh", "-c", build, process.execPath, builder], { cwd: output });
  for (const name of readdirSync(output)) copyFileSync(join(output, name), join(directory, name));
}
