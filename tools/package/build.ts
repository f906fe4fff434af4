/** Builds the packages of a release. */
import { hash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildDeb } from "./deb.ts";
import type { Architecture } from "./node-binary.ts";
import { addNode, programVersion, writeProgram } from "./program-tree.ts";
import { runProgram } from "./programs.ts";

export const formats = ["deb", "tar.gz"] as const;

/** Which packages to build. */
export interface BuildOptions {
  /** An absolute path. The packages that it holds are replaced. */
  readonly output: string;
  readonly architectures: readonly Architecture[];
  readonly formats: readonly (typeof formats)[number][];
  /** Compresses less. */
  readonly isQuick: boolean;
}

/** The names of what a build writes. */
const ownFile = /^(revoada_.*\.deb|revoada-.*-linux-\w+\.tar\.gz|SHA256SUMS)$/;

/** Resolves with the paths of the packages. A build that fails leaves the earlier ones. Sets the umask of the process. */
export async function buildPackages(options: BuildOptions): Promise<readonly string[]> {
  const { output } = options;
  // Every user of a machine runs the files, whatever the builder's umask is.
  process.umask(0o022);
  if (options.formats.includes("deb")) await runProgram("dpkg-deb", ["--version"]);
  mkdirSync(output, { recursive: true });
  const work = mkdtempSync(join(tmpdir(), "revoada-package-"));
  // On the same file system as the output, so that its files can be renamed.
  const built = mkdtempSync(join(output, ".building-"));
  try {
    await writeProgram(join(work, "program"));
    for (const architecture of options.architectures) await buildFor(architecture, work, { ...options, output: built });
    const names = readdirSync(built).toSorted();
    const sums = names.map((name) => `${hash("sha256", readFileSync(join(built, name)))}  ${name}\n`);
    for (const name of readdirSync(output)) if (ownFile.test(name)) rmSync(join(output, name));
    for (const name of names) renameSync(join(built, name), join(output, name));
    writeFileSync(join(output, "SHA256SUMS"), sums.join(""));
    return names.map((name) => join(output, name));
  } finally {
    rmSync(work, { recursive: true, force: true });
    rmSync(built, { recursive: true, force: true });
  }
}

async function buildFor(architecture: Architecture, work: string, options: BuildOptions): Promise<void> {
  const { output, isQuick } = options;
  const version = programVersion();
  const program = join(work, "program");
  await addNode(program, architecture);
  if (options.formats.includes("deb"))
    await buildDeb({ program, version, architecture, staging: join(work, architecture), output, isQuick });
  if (!options.formats.includes("tar.gz")) return;
  const name = `revoada-${version}-linux-${architecture}`;
  const flags = ["--owner=0", "--group=0", "--numeric-owner", `--use-compress-program=gzip -n -${isQuick ? 1 : 6}`];
  // Not every tar can rename what it stores.
  renameSync(program, join(work, name));
  await runProgram("tar", ["-cf", join(output, `${name}.tar.gz`), ...flags, "-C", work, name]);
  renameSync(join(work, name), program);
}
