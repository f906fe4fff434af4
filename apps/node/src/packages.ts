import { createRequire, isBuiltin } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { shellWord } from "@revoada/utils";
import { sharePackages } from "./shared-packages.ts";

const packageName = /^(?:@[a-z0-9~-][a-z0-9._~-]*\/)?[a-z0-9~-][a-z0-9._~-]*$/;

/** Where `npm install --global` puts packages, with Node from its makers and from a distribution. The packaged program is not beside them. */
const globalPrefixes = ["/usr/local/lib", "/usr/lib"];
const loadTimeoutMs = 5000;

/** Whether a string is a valid package name and not a Node builtin. */
export function isPackageName(name: string): boolean {
  return packageName.test(name) && !isBuiltin(name);
}

/** Resolves a package from `directory`, then from the node's installation, then from npm's global folders. */
export function locatePackage(name: string, directory: string = process.cwd()): string | undefined {
  for (const base of [directory, import.meta.dirname, ...globalPrefixes]) {
    try {
      return createRequire(join(base, "noop.js")).resolve(name);
    } catch {
      // Try the next location.
    }
  }
  return undefined;
}

/** Loads the module at a path that {@link locatePackage} gave. Rejects with what loading it throws. */
export async function importPackage(path: string): Promise<Readonly<Record<string, unknown>>> {
  sharePackages();
  try {
    return (await import(pathToFileURL(path).href)) as Readonly<Record<string, unknown>>;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    // Node keeps the place of a syntax error in a module to itself, and prints it only if nothing catches the error.
    throw new SyntaxError(`${error.message} (for the file and line, run: node ${shellWord(path)})`, { cause: error });
  }
}

/** Runs code of a package with a deadline, since a top-level `await` may never finish. */
export async function loadInTime<Result>(
  run: () => Promise<Result>,
  timeoutMs: number = loadTimeoutMs,
): Promise<Result> {
  const { promise, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => reject(new Error(`it has not loaded after ${timeoutMs} ms`)), timeoutMs);
  try {
    return await Promise.race([run(), promise]);
  } finally {
    clearTimeout(timer);
  }
}

/** Says that a module lacks the function `required`, and what it has. */
export function missingExport(required: string, module: object): string {
  const found = Object.keys(module).map((name) => `\`${name}\``);
  return `it exports no function \`${required}\`${found.length === 0 ? "" : `, only ${found.slice(0, 6).join(", ")}`}`;
}
