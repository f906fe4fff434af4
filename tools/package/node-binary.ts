/** The Node that a package brings, from the npm registry. */
import { hash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { root } from "../workspace.ts";
import { PackagingError, runProgram } from "./programs.ts";

/** The workflows name the same, so that a release carries the Node that has run its checks. */
export const nodeVersion = "26.15.1";

/** From `npm view node-linux-ARCHITECTURE@VERSION dist.integrity`. */
const integrities = {
  x64: "sha512-82fwYN3CqtVzekJVN9X42nvUc15qwR7kfgT0+njmxH/edUbwyqicOE+8pZ0CMxFqb1lZRi6kUjpoN7JQ5fkmLQ==",
  arm64: "sha512-NK7EaNKQmgpHGI3bk48eZsXdgLUlg5Bj3kFw0xZqdDcNnZqlIZzcmUeR9NmMTIanFSIpVzrcTi9zOzfdFoyxFQ==",
};

/** By Node's names. */
export type Architecture = keyof typeof integrities;

export const architectures = Object.keys(integrities) as readonly Architecture[];

/** Resolves with a directory that has `bin/node` and `LICENSE`. Downloads them once for each clone. */
export async function fetchNode(architecture: Architecture): Promise<string> {
  const cache = join(root, "node_modules/.cache/node-binaries");
  const name = `node-linux-${architecture}`;
  const directory = join(cache, `${name}-${nodeVersion}`);
  if (existsSync(directory)) return directory;
  mkdirSync(cache, { recursive: true });
  const cwd = mkdtempSync(join(cache, "download-"));
  try {
    await runProgram("npm", ["pack", "--prefer-offline", "--loglevel=error", `${name}@${nodeVersion}`], { cwd });
    const tarball = join(cwd, `${name}-${nodeVersion}.tgz`);
    const integrity = `sha512-${hash("sha512", readFileSync(tarball), "base64")}`;
    if (integrity !== integrities[architecture])
      throw new PackagingError(`${name}@${nodeVersion} has ${integrity}, expected ${integrities[architecture]}`);
    await runProgram("tar", ["-xzf", tarball, "--no-same-owner", "package/bin/node", "package/LICENSE"], { cwd });
    // Another build may have finished its download meanwhile.
    if (!existsSync(directory)) renameSync(join(cwd, "package"), directory);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
  return directory;
}
