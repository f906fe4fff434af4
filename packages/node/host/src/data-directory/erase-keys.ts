import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@revoada/utils";
import type { DataPaths } from "./paths.ts";

const namesIn = async (directory: string): Promise<readonly string[]> =>
  (await readdir(directory).catch(unlessMissing)) ?? [];

/** Deletes the log and the store of a node that has left. Both hold the encryption keys in a form that the node's own key opens. */
export async function eraseSealedKeys({ directory, walName, store, key }: DataPaths): Promise<void> {
  // Either may be a link or a mount point.
  for (const path of [join(directory, walName), store])
    for (const name of await namesIn(path))
      if (name !== "lost+found") await rm(join(path, name), { recursive: true, force: true });
  // Snapshots and logs that were set aside hold them too, but are the operator's. Without any, the key stays to sign the reset into the audit log.
  for (const kept of ["snapshots", "forks"])
    if ((await namesIn(join(directory, kept))).length > 0) await rm(key, { force: true });
}
