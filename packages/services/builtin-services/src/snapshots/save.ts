import { mkdir, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { type Catalog, FabricError } from "@revoada/fabric";
import { writeDurably } from "@revoada/utils/node";
import { localSnapshots, snapshotFolder, snapshotName } from "./files.ts";

export interface SaveOptions {
  readonly directory: string;
  readonly cluster: string;
  readonly catalog: Pick<Catalog, "revision" | "snapshot">;
  readonly keep: number;
  readonly intervalMs: number;
  readonly nowMs: number;
  /** How much more the disk may take. */
  readonly spareBytes: () => Promise<number>;
  readonly signal: AbortSignal;
}

async function* within(spareBytes: number, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > spareBytes) throw new FabricError("DISK_FULL", "the snapshot would use the disk's reserve");
    yield chunk;
  }
}

/**
 * Saves a snapshot unless the latest is recent or current, and deletes the oldest. Those of other clusters stay: after a reset they are the way
 * back.
 */
export async function saveIfDue(options: SaveOptions): Promise<void> {
  const { directory, cluster, catalog, keep, intervalMs, nowMs, spareBytes, signal } = options;
  const revision = catalog.revision();
  const own = (await localSnapshots(directory)).filter((one) => one.cluster === cluster);
  // The clock may have been set back.
  const earlier = own.toSorted((a, b) => Number(a.savedMs > nowMs) - Number(b.savedMs > nowMs));
  const [latest] = earlier;
  const keepOnly = async (count: number): Promise<void> => {
    for (const { path } of earlier.slice(count)) await rm(path, { force: true });
  };
  if ((await spareBytes()) < 0) await keepOnly(1);
  if (latest !== undefined && (latest.revision === revision || Math.abs(nowMs - latest.savedMs) < intervalMs)) return;

  const folder = snapshotFolder(directory);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  for (const name of await readdir(folder)) if (/\.rvds\.\w+\.tmp$/.test(name)) await rm(join(folder, name));
  if ((await spareBytes()) < 2 * (latest?.bytes ?? 0)) await keepOnly(1);
  const chunks = within(await spareBytes(), catalog.snapshot({ signal }));
  await writeDurably(join(folder, snapshotName(nowMs, cluster, revision)), chunks, { mode: 0o600 });
  await keepOnly(keep - 1);
}
