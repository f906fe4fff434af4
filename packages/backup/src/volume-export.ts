/** Copies volumes on the node that has them. It never sees the repository. */
import { access, type FileHandle } from "node:fs/promises";
import { freeBytesAt } from "@revoada/fabric/node";
import { dayMs, ReleaseStack } from "@revoada/fabric/util";
import type { Pod } from "@revoada/workload/objects";
import type { Call } from "./calls.ts";
import type { VolumeEntry } from "./core/manifest.ts";
import { usesAny } from "./core/volumes.ts";
import { BackupError } from "./errors.ts";
import { hasHook, runHook } from "./hooks.ts";
import type { BackupHost } from "./host.ts";
import { listObjects, volumesOf } from "./objects.ts";
import { run } from "./program.ts";
import { chunksOf, scratchFile } from "./scratch.ts";

/** tar reads paths of any length, but creates none beyond PATH_MAX. */
const maxPathBytes = 4_000;
/** What an entry adds to an archive, also one that takes no disk space. */
const headerBytes = 1_536;

export interface ExportOrder {
  readonly volumes: readonly VolumeEntry[];
  readonly maxFreezeMs: number;
}

/** Precedes the bytes of each volume. */
export interface ArchiveStart {
  readonly totalBytes: number;
}

type Copy = (mayChange: boolean, signal: AbortSignal) => Promise<void>;

/** Runs the hooks of the volumes' pods, then `plan`, then its copy with the other pods frozen. Returns the method. */
async function quiesced(
  host: BackupHost,
  order: ExportOrder,
  given: AbortSignal,
  plan: () => Promise<Copy>,
): Promise<string> {
  const { clock, nodeName } = host;
  const volumes = volumesOf(host);
  const isUser = (pod: Pod): boolean => pod.spec.nodeName === nodeName && usesAny(pod, order.volumes);
  const users = (await listObjects<Pod>(host, "Pod")).filter(isUser);
  const hooked = new Set(users.filter((pod) => hasHook(pod, "before")).map(({ metadata }) => metadata.uid));
  const isFrozen = (pod: Pod): boolean => isUser(pod) && !hooked.has(pod.metadata.uid);
  const hooks = { clock, transport: host.transport, agents: volumes.agents, timeoutMs: order.maxFreezeMs };
  const deadline = new AbortController();
  const signal = AbortSignal.any([given, deadline.signal]);
  const afterwards = new ReleaseStack();
  try {
    for (const pod of users) {
      // Also after a failure: it may release a lock.
      if (hasHook(pod, "after")) afterwards.defer(() => runHook(pod, "after", hooks));
      if (hasHook(pod, "before")) await runHook(pod, "before", { ...hooks, signal });
    }
    const copy = await plan();
    const freezes = users.some(isFrozen);
    const late = freezes
      ? `its pods were thawed after ${order.maxFreezeMs / 1000} s; raise --max-freeze, or give them a hook`
      : "the copy took more than a day";
    afterwards.defer(
      clock.schedule(freezes ? order.maxFreezeMs : dayMs, () => deadline.abort(new BackupError("BACKUP_FAILED", late))),
    );
    const startedMs = clock.monotonicMs();
    await volumes.whileFrozen(isFrozen, () => copy(hooked.size > 0, signal), signal);
    if (hooked.size > 0) return "after a hook";
    return users.length === 0 ? "not in use" : `frozen for ${((clock.monotonicMs() - startedMs) / 1000).toFixed(1)} s`;
  } finally {
    await afterwards.release();
  }
}

/** Estimates the size of a directory's archive. Rejects if that could not be unpacked. */
async function measure({ clock, nodeName }: BackupHost, path: string, signal: AbortSignal): Promise<number> {
  await access(path).catch(() => {
    throw new BackupError("BACKUP_FAILED", `${path} does not exist on ${nodeName}`);
  });
  // Both fail if a file vanishes meanwhile, and still go through the others.
  const options = { clock, signal, failure: () => undefined };
  const usage = await run(["du", "-sk", `${path}/`], options);
  const tooLong = `${"?".repeat(Buffer.byteLength(path) + maxPathBytes)}*`;
  const entries = await run(
    ["find", `${path}/`, "-path", tooLong, "-printf", "!", "-quit", "-o", "-printf", "."],
    options,
  );
  if (entries.endsWith("!"))
    throw new BackupError(
      "BACKUP_FAILED",
      `${path} has a path of ${maxPathBytes} bytes or more, which tar cannot restore`,
    );
  return 1024 * (Number.parseInt(usage, 10) || 0) + headerBytes * entries.length;
}

/** Emits the archives. If the disk has room they are written there first, so that no pod waits for the network or the repository. */
export async function exportVolumes(host: BackupHost, order: ExportOrder, call: Call): Promise<string> {
  const send = async (start: ArchiveStart, chunks: AsyncIterable<Uint8Array>): Promise<void> => {
    await call.emit?.(start);
    for await (const chunk of chunks) await call.emit?.(chunk);
  };
  const files: FileHandle[] = [];
  // A hook may write a dump as large as the volume.
  const plan = async (): Promise<Copy> => {
    const sources: { readonly path: string; readonly totalBytes: number }[] = [];
    for (const { path = "" } of order.volumes)
      sources.push({ path, totalBytes: await measure(host, path, call.signal) });
    const neededBytes = 1.5 * sources.reduce((sum, { totalBytes }) => sum + totalBytes, 0);
    const hasRoom = (await freeBytesAt(host.directory)) - neededBytes > volumesOf(host).reserveBytes;
    return async (mayChange, signal) => {
      for (const { path, totalBytes } of sources) {
        const file = hasRoom ? await scratchFile(host) : undefined;
        if (file !== undefined) files.push(file);
        const chunks = volumesOf(host).pack(path, signal, { mayChange, into: file?.fd });
        if (file === undefined) await send({ totalBytes }, chunks);
        else for await (const _ of chunks);
      }
    };
  };
  try {
    const method = await quiesced(host, order, call.signal, plan);
    for (const file of files) await send({ totalBytes: (await file.stat()).size }, chunksOf(file));
    return method;
  } finally {
    await Promise.all(files.map((file) => file.close()));
  }
}
