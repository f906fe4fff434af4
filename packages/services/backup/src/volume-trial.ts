/** Tries out, on the node of a volume, what a backup or a restore will do there. */
import { access, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { removeTree } from "@revoada/utils/runtime";
import { standbyIdAt } from "@revoada/workload/internal/objects";
import type { Call } from "./calls.ts";
import type { VolumeEntry } from "./core/manifest.ts";
import { mayFreeze, usesAny } from "./core/volumes.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { volumesOf } from "./objects.ts";
import { makeFolder } from "./scratch.ts";
import { shared } from "./shared.ts";
import { explainFreezer } from "./volume-export.ts";
import { roomForVolumes } from "./volume-import.ts";
import { measure } from "./volume-files.ts";

/** Among the volumes, because their file system decides what can be unpacked. */
const trialFolder = ".verification";

/** Unpacks an archive as a restore does, and deletes the result. False if the node has no room for it. */
export async function tryUnpacking(host: BackupHost, bytes: number, { input, signal }: Call): Promise<boolean> {
  if (host.volumes === undefined) return false;
  await removeTrial(host);
  if (bytes > (await roomForVolumes(host))) return false;
  // The archive sets the mode of its own directory, and not that of the parent.
  const directory = join(host.volumes.directory, trialFolder, "volume");
  try {
    await mkdir(directory, { recursive: true, mode: 0o700 });
    await host.volumes.unpack(input ?? [], directory, signal);
    return true;
  } catch (error) {
    // Small files take more room than their archive.
    if (!signal.aborted && (await roomForVolumes(host)) <= 0) return false;
    throw error;
  } finally {
    await removeTrial(host);
  }
}

export async function removeTrial({ volumes }: BackupHost): Promise<void> {
  if (volumes !== undefined) await removeTree(join(volumes.directory, trialFolder));
}

/** Rejects with the reason why this node cannot copy these volumes. Freezes nothing, and runs no hook. */
export async function checkVolumes(host: BackupHost, entries: readonly VolumeEntry[], { signal }: Call): Promise<void> {
  if (entries.length === 0 && host.volumes === undefined) return;
  const volumes = volumesOf(host);
  const directories = entries.filter(({ path }) => standbyIdAt(path) === undefined);
  for (const { name, path = "" } of directories)
    await shared(`access ${path}`, () => access(path)).catch(() => {
      throw new BackupError("BACKUP_FAILED", `the directory of ${name} is missing: ${path}`);
    });
  const empty = await makeFolder(host, "empty");
  await measure(host, { path: empty }, signal);
  for await (const _ of volumes.pack(empty, signal, { mayChange: false, into: undefined }));
  await volumes.checkFreezer?.((pod) => usesAny(pod, directories) && mayFreeze(pod)).catch(explainFreezer);
}
