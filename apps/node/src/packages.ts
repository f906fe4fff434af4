import { createRequire, isBuiltin } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

const packageName = /^(?:@[a-z0-9~-][a-z0-9._~-]*\/)?[a-z0-9~-][a-z0-9._~-]*$/;

/** Whether a string is a valid package name and not a Node builtin. */
export function isPackageName(name: string): boolean {
  return packageName.test(name) && !isBuiltin(name);
}

/** Resolves a package from `directory`, then from the node's installation. */
export function locatePackage(name: string, directory: string = process.cwd()): string | undefined {
  for (const base of [join(directory, "noop.js"), import.meta.filename]) {
    try {
      return createRequire(base).resolve(name);
    } catch {
      // Try the next location.
    }
  }
  return undefined;
}

/** Loads the module at a path that {@link locatePackage} gave. Rejects with what loading it throws. */
export async function importPackage(path: string): Promise<Readonly<Record<string, unknown>>> {
  return (await import(pathToFileURL(path).href)) as Readonly<Record<string, unknown>>;
}
