import { existsSync, renameSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { isFabricError, type Logger } from "@revoada/fabric";
import { isLmdbFile } from "../migrations/lmdb-import.ts";
import { createStoreFile, SystemFile } from "./tree/system-file.ts";
import { WriterThread } from "./tree/thread-client.ts";
import { TreeWriter } from "./tree/tree-writer.ts";

export const fileName = "data.mdb";
/** Files up to this size are verified before use, larger ones in the background. */
export const checkedAtOnceBytes = 16_777_216;
/** Bytes verified per request to the writer thread, which bounds how long a flush waits. */
export const checkedBytes = 4_194_304;

/** Creates, migrates or verifies the file. Returns the writer thread if one was started. */
export async function openFile(
  path: string,
  options: { readonly damaged?: "reject" | "replace"; readonly logger?: Logger },
): Promise<WriterThread | undefined> {
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  if (size === 0) {
    createStoreFile(path);
    return undefined;
  }
  const isSuspect = existsSync(damageMarkerOf(path));
  // Starting the thread takes longer than this check.
  if (!isSuspect && isIntact(path)) return undefined;
  const thread = new WriterThread(path);
  let isOurs = false;
  try {
    await thread.ask({ type: "open" });
    isOurs = true;
    if (isSuspect || size <= checkedAtOnceBytes) while (await thread.ask({ type: "verify", bytes: checkedBytes }));
    // The earlier read error was transient.
    if (isSuspect) rmSync(damageMarkerOf(path));
    return thread;
  } catch (error) {
    await thread.close();
    const isReplaced = options.damaged === "replace" && (isOurs || !isLmdbStore(path));
    if (!isReplaced || !isFabricError(error, "CATALOG_STORE_CORRUPT")) throw error;
    options.logger?.error("the store is damaged; moved it aside and starting empty", {
      error,
      kept: `${path}.damaged`,
    });
    discardFileStore(dirname(path));
    return undefined;
  }
}

/** Checks the header, the journal, and all nodes of a small file. If it returns false, the writer thread migrates the file or reports the cause. */
function isIntact(path: string): boolean {
  let file: SystemFile | undefined;
  try {
    file = new SystemFile(path, "r+");
    const writer = new TreeWriter(file);
    if (file.length <= checkedAtOnceBytes) Array.from(writer.verify());
    else writer.verifyJournal();
    return true;
  } catch {
    return false;
  } finally {
    file?.close();
  }
}

/** Replaces a closed store with an empty one, and keeps its file as `data.mdb.damaged`. */
export function discardFileStore(directory: string): void {
  const path = join(directory, fileName);
  renameSync(path, `${path}.damaged`);
  createStoreFile(path);
  rmSync(damageMarkerOf(path), { force: true });
}

/** True for an LMDB file that has not been migrated. */
function isLmdbStore(path: string): boolean {
  const file = new SystemFile(path, "r");
  try {
    return isLmdbFile(file);
  } finally {
    file.close();
  }
}

/** The marker file that forces a full verification at the next open. */
export function damageMarkerOf(path: string): string {
  return `${path}.is-damaged`;
}
