/** The program as users get it. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

const builder = join(import.meta.dirname, "../../../tools/package/main.ts");
const bundler = join(import.meta.dirname, "../../../tools/package/bundle-main.ts");

/** The paths of a package's command and of its Node. */
export interface Installation {
  readonly command: string;
  readonly node: string;
}

/** Builds the archive of the working tree and unpacks it into `directory`. */
export async function installPackage(directory: string): Promise<Installation> {
  const run = promisify(execFile);
  const { stdout } = await run(process.execPath, [builder, "--quick", "--format", "tar.gz", "--output", directory]);
  await run("tar", ["-xzf", stdout.trim(), "--strip-components", "1", "--no-same-owner", "-C", directory]);
  return { command: join(directory, "revoada"), node: join(directory, "node") };
}

/** Bundles the working tree into `directory`, unless the tests have a bundle already. Resolves with its main file. */
export async function bundle(directory: string): Promise<string> {
  const existing = process.env["BUNDLED_PROGRAM"];
  if (existing !== undefined) return existing;
  const { stdout } = await promisify(execFile)(process.execPath, [bundler, directory]);
  return stdout.trim();
}
