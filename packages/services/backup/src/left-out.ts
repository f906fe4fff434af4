/** A directory that backups leave out of a volume keeps its present files through a restore. */
import { PassThrough } from "node:stream";
import { unlessAborted } from "@revoada/utils";
import { standbyIdAt } from "@revoada/workload/internal/objects";
import type { VolumeEntry } from "./core/manifest.ts";
import type { Job } from "./job.ts";
import { listVolumes } from "./objects.ts";
import type { LeftOutOrder } from "./volume-left-out.ts";

interface Keeping extends LeftOutOrder {
  readonly node: string;
  readonly method: "archive" | "links";
}

/** Undefined if there is nothing to keep, or no way to. `volume` has the node that gets it. */
async function keepingOf({ host }: Job, volume: VolumeEntry, isPooled: boolean): Promise<Keeping | undefined> {
  const { without = [], name } = volume;
  if (without.length === 0 || volume.copy === undefined) return undefined;
  const { node, path: from, isProvisioned } = (await listVolumes(host)).find((one) => one.name === name) ?? {};
  if (node === undefined || from === undefined) return undefined;
  if (!host.nodes.list().some((one) => one.name === node && one.isAlive)) return undefined;
  if (standbyIdAt(from) !== undefined) return { node, from, without, method: "archive" };
  // Links reach neither another machine nor another file system.
  return node === volume.node && isProvisioned && !isPooled ? { node, from, without, method: "links" } : undefined;
}

/** What a restore does with the paths that the backup leaves out of a volume. */
export async function leftOutNotes(job: Job, volume: VolumeEntry, isPooled: boolean): Promise<readonly string[]> {
  const names = (volume.without ?? []).map((path) => `${volume.name}/${path}`).join(", ");
  if (names === "" || volume.copy === undefined) return [];
  if (await keepingOf(job, volume, isPooled)) return [`the present files of ${names} are kept`];
  return [`warning: the backup lacks ${names}, and present files cannot be taken over. Any stay with the former data`];
}

/** The archive of a volume, followed by what its present pool has at the paths that the archive lacks. */
export async function* withLeftOut(
  job: Job,
  volume: VolumeEntry,
  archive: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  yield* archive;
  const keeping = await keepingOf(job, volume, true);
  if (keeping?.method !== "archive") return;
  const over = new AbortController();
  const signal = AbortSignal.any([job.signal, over.signal]);
  const chunks = new PassThrough();
  const emit = (bytes: object): Promise<void> =>
    unlessAborted(new Promise((resolve) => chunks.write(Buffer.from(bytes as Uint8Array), () => resolve())), signal);
  const work = job.ask(keeping.node, "pack-left-out", keeping, { emit, signal });
  void Promise.allSettled([work]).then(() => chunks.end());
  try {
    yield* chunks as AsyncIterable<Uint8Array>;
    await work;
  } finally {
    over.abort();
  }
}

/** Completes the directory that a volume has just got, if its present data is in a directory beside it. */
export async function keepLeftOut(job: Job, volume: VolumeEntry, to: string): Promise<void> {
  const keeping = await keepingOf(job, volume, false);
  if (keeping?.method === "links") await job.ask(keeping.node, "link-left-out", { ...keeping, to });
}
