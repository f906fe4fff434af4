/** Where the code cache is kept. Whoever can write a cache can run code as its reader, so no two users share one. */
import { mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join } from "node:path";

/** Whether a directory belongs to this user, and no other may write to it. */
function isPrivate(directory: string): boolean {
  const found = statSync(directory, { throwIfNoEntry: false });
  return found !== undefined && found.uid === process.geteuid?.() && (found.mode & 0o022) === 0;
}

/** Makes a private directory within a private one. Undefined if either is not private, or the disk is full or read-only. */
function privateChild(parent: string | undefined, name: string): string | undefined {
  try {
    if (parent === undefined || !isAbsolute(parent) || !isPrivate(parent)) return undefined;
    const path = join(parent, name);
    mkdirSync(path, { recursive: true, mode: 0o700 });
    return isPrivate(path) ? path : undefined;
  } catch {
    return undefined;
  }
}

/** The user's cache of one installation. Those of earlier installations are deleted. */
function userCache(installation: string, environment: NodeJS.ProcessEnv): string | undefined {
  const base = environment["CACHE_DIRECTORY"] ?? environment["XDG_CACHE_HOME"];
  const all = privateChild(base ?? privateChild(environment["HOME"], ".cache"), "revoada-code");
  const own = privateChild(all, basename(installation));
  if (own === undefined) return undefined;
  try {
    const others = readdirSync(dirname(own)).filter((name) => name !== basename(own));
    for (const name of others) rmSync(join(dirname(own), name), { recursive: true, force: true });
  } catch {
    // A process of the other installation is writing there. The next start tries again.
  }
  return own;
}

/** The owner of an installation has the cache within it, so that both are deleted together. Undefined if there is no safe place. */
export function codeCacheDirectory(installation: string, environment: NodeJS.ProcessEnv): string | undefined {
  return privateChild(installation, "cache") ?? userCache(installation, environment);
}
