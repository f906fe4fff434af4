/** How `revoada` is started as a process. */
import { execFile } from "node:child_process";
import { join, relative } from "node:path";
import { promisify } from "node:util";

/** The root of the clone. */
export const repository: string = join(import.meta.dirname, "../../../..");

/** The program's main file among the sources. */
export const sourceMain: string = join(repository, "apps/node/src/main.ts");

/** The bundle that `tools/bundle-for-tests.ts` has made, or the sources. */
const testedMain = process.env["BUNDLED_PROGRAM"] ?? sourceMain;

/** The words that stand for `revoada` with this main file. The condition is also for plugins, which are loaded from their sources. */
export function programOf(mainFile: string): readonly string[] {
  return [process.execPath, "--conditions=@revoada/source", mainFile];
}

/** The words that stand for `revoada` in tests. */
export const program: readonly string[] = programOf(testedMain);

/** The same without Node itself. */
export const nodeArguments: readonly string[] = program.slice(1);

/** The same for a shell in a `DebianGuest`. */
export const programInGuest: string = `/opt/node --conditions=@revoada/source /opt/revoada/${relative(repository, testedMain)}`;

/** The script that bundles the program into the directory that follows it. */
export const bundler: string = join(repository, "tools/package/bundle-main.ts");

/** Bundles the program as the packages do, so that no daemon compiles TypeScript. Resolves with the file for Node to run. */
export async function bundleInto(directory: string): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, [bundler, directory]);
  return stdout.trim();
}
