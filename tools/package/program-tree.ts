/** The directory that both kinds of package hold. */
import { chmodSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { releaseOfBuild } from "../../packages/internal/utils/src/cluster-version.ts";
import { readSource, root } from "../workspace.ts";
import { bundleProgram } from "./bundle.ts";
import { libraryLicenses } from "./licenses.ts";
import { type Architecture, fetchNode } from "./node-binary.ts";
import { runProgram } from "./programs.ts";

/** The shells that get completion. */
export const shells = ["bash", "zsh", "fish"] as const;

/** The version of the working tree. */
export function programVersion(): string {
  return releaseOfBuild((JSON.parse(readSource("apps/node/package.json")) as { readonly version: string }).version);
}

/** Writes everything but Node, which is all that differs between architectures. */
export async function writeProgram(directory: string): Promise<void> {
  const { main, libraries } = await bundleProgram(directory);
  copyFileSync(join(import.meta.dirname, "revoada.sh"), join(directory, "revoada"));
  chmodSync(join(directory, "revoada"), 0o755);
  mkdirSync(join(directory, "licenses"));
  for (const name of ["LICENSE", "NOTICE"]) writeFileSync(join(directory, "licenses", name), readSource(name));
  const ofPage = join(root, "packages/faces/face-ui/node_modules/preact");
  writeFileSync(join(directory, "licenses/libraries.txt"), libraryLicenses([...libraries, ofPage]));
  mkdirSync(join(directory, "completions"));
  // A daemon on this machine must not add the kinds of its plugins.
  const env = { REVOADA_DATA_DIR: join(directory, "no-daemon"), NODE_DISABLE_COMPILE_CACHE: "1" };
  for (const shell of shells) {
    const script = await runProgram(process.execPath, [main, "completion", shell], { env });
    writeFileSync(join(directory, "completions", `revoada.${shell}`), script);
  }
}

/** Adds Node to a directory of {@link writeProgram}, or replaces it. */
export async function addNode(directory: string, architecture: Architecture): Promise<void> {
  const node = await fetchNode(architecture);
  copyFileSync(join(node, "bin/node"), join(directory, "node"));
  chmodSync(join(directory, "node"), 0o755);
  writeFileSync(join(directory, "licenses/node.txt"), readFileSync(join(node, "LICENSE")));
}
