import { mkdir, stat } from "node:fs/promises";
import { dirname } from "node:path";

const ownersOnly = 0o700;

/**
 * Creates a directory and its missing parents with access for the owner only. Resolves with the topmost one created, or undefined if the directory
 * existed. Rejects with the system's error.
 *
 * Node's recursive `mkdir` never returns where the system reports `ENOENT` although the parent exists, as procfs does.
 */
export async function makeDirectories(path: string): Promise<string | undefined> {
  const refusal = await makeOne(path);
  if (refusal === undefined) return path;
  if (refusal.code === "EEXIST" && (await stat(path)).isDirectory()) return undefined;
  if (refusal.code !== "ENOENT") throw refusal;
  const topmost = await makeDirectories(dirname(path));
  const again = await makeOne(path);
  // Another process may have created it meanwhile.
  if (again !== undefined && !(again.code === "EEXIST" && (await stat(path)).isDirectory())) throw again;
  return topmost ?? path;
}

async function makeOne(path: string): Promise<NodeJS.ErrnoException | undefined> {
  try {
    await mkdir(path, { mode: ownersOnly });
    return undefined;
  } catch (error) {
    return error as NodeJS.ErrnoException;
  }
}
