/** How tests start `revoada` as a process. */
import { join, relative } from "node:path";

const repository = join(import.meta.dirname, "../../..");

/** The bundle that `tools/bundle-for-tests.ts` has made, or the sources. */
const mainFile = process.env["BUNDLED_PROGRAM"] ?? join(repository, "apps/node/src/main.ts");

/** What Node needs to be given. The condition is for plugins, which are loaded from their sources. */
export const nodeArguments: readonly string[] = ["--conditions=@revoada/source", mainFile];

/** The words that stand for `revoada`. */
export const program: readonly string[] = [process.execPath, ...nodeArguments];

/** The same for a shell in a `DebianGuest`. */
export const programInGuest = `/opt/node --conditions=@revoada/source /opt/revoada/${relative(repository, mainFile)}`;
