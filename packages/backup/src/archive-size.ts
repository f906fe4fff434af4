import { objectOf } from "@revoada/workload/objects";
import { archiveLimitOf } from "@revoada/workload/unstable/volumes";
import type { VolumeEntry } from "./core/manifest.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { isTrusted } from "./nodes.ts";

/** Returns a function that throws for more bytes than a volume's node may send. One worker could otherwise fill the repository of all. */
export async function sizeCheck(host: BackupHost, { volume, node }: VolumeEntry): Promise<(bytes: number) => void> {
  if (host.nodes.list().some(({ id, name }) => name === node && isTrusted(host, id))) return () => undefined;
  const ref = { kind: "PersistentVolume", name: volume };
  const limit = archiveLimitOf(objectOf((await host.objects.get(ref)) ?? { ref, value: {} }));
  return (bytes) => {
    if (bytes > limit.bytes) throw new BackupError("BACKUP_REFUSED", limit.refusal);
  };
}
