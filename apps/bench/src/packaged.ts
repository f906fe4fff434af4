/** The program as users get it. */
import { execFileSync } from "node:child_process";
import { chmodSync, cpSync, existsSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { bundleInto, bundler, repository } from "@revoada/harness";
import { TemporaryDirectory } from "./leftovers.ts";

const launcher = join(repository, "tools/package/revoada.sh");

/** The main file, within a bundle. */
export const bundleMain = "node_modules/@revoada/node/dist/main.js";

/** The paths of a package's command and of its Node. */
export interface Installation {
  readonly command: string;
  readonly node: string;
}

let chosenBundle: string | undefined;
const commands = new Map<string | undefined, string>();

/** Makes this run measure a bundle instead of the working tree. */
export function chooseBundle(directory: string): void {
  chosenBundle = resolve(directory);
}

/** An unpacked archive keeps its own command and Node. Every installation begins with an empty code cache. */
function install(directory: string, source: string | undefined): Installation {
  if (source === undefined) execFileSync(process.execPath, [bundler, directory]);
  else cpSync(source, directory, { recursive: true, filter: (path) => path !== join(source, "cache") });
  const command = join(directory, "revoada");
  const node = join(directory, "node");
  cpSync(launcher, command, { force: false });
  chmodSync(command, 0o755);
  if (!existsSync(node)) symlinkSync(process.execPath, node);
  return { command, node };
}

/** Installs the measured build into `directory`. */
export async function installPackage(directory: string): Promise<Installation> {
  return install(directory, chosenBundle);
}

/** The command of a new installation of a bundle, or else of the working tree. It is removed at the end of the run. */
export function installCommand(source: string | undefined): string {
  return install(new TemporaryDirectory("package").path, source).command;
}

/** The command of a bundle, by default of the measured build. It is installed at first use, and removed at the end of the run. */
export function packagedCommand(source: string | undefined = chosenBundle): string {
  const command = commands.get(source) ?? installCommand(source);
  commands.set(source, command);
  return command;
}

/** Bundles the working tree into `directory`, unless the run or the tests have a bundle already. Resolves with its main file. */
export async function bundle(directory: string): Promise<string> {
  const existing = chosenBundle === undefined ? process.env["BUNDLED_PROGRAM"] : join(chosenBundle, bundleMain);
  return existing ?? (await bundleInto(directory));
}
