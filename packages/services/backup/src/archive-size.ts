import { archiveLimitOf } from "@revoada/workload/internal/agent";
import { objectOf } from "@revoada/workload/objects";
import { quoted } from "./core/data-names.ts";
import { isPathEntry, type VolumeEntry } from "./core/manifest.ts";
import { maxUnchosenBytes } from "./core/paths/entries.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { isTrustedName } from "./nodes.ts";

async function limitOf(host: BackupHost, entry: VolumeEntry): Promise<ReturnType<typeof archiveLimitOf>> {
  if (isPathEntry(entry)) {
    const refusal = `a worker may send at most 20 GB for a path; run: revoada backup configure --include ${quoted(entry.name)}`;
    // An archive has headers too.
    return { bytes: entry.includedBy === "cluster" ? Infinity : 2 * maxUnchosenBytes, refusal };
  }
  const ref = { kind: "PersistentVolume", name: entry.volume };
  return archiveLimitOf(objectOf((await host.objects.get(ref)) ?? { ref, value: {} }));
}

/** Returns a function that throws for more bytes than a volume's node may send. One worker could otherwise fill the repository of all. */
export async function sizeCheck(host: BackupHost, entry: VolumeEntry): Promise<(bytes: number) => void> {
  if (isTrustedName(host, entry.node)) return () => undefined;
  const limit = await limitOf(host, entry);
  return (bytes) => {
    if (bytes > limit.bytes) throw new BackupError("BACKUP_REFUSED", limit.refusal);
  };
}
