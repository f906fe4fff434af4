/** The target's part of a move. */
import { statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { ignore, waitAtMost } from "@revoada/utils";
import { archiveLimitOf, reserveOf } from "@revoada/workload/internal/agent";
import { objectOf } from "@revoada/workload/objects";
import { programsKey } from "../keys.ts";
import { archiveDigest } from "./archive-digest.ts";
import { pack, unpack } from "./archive.ts";
import { callRemote, type HeldClaim } from "./calls.ts";
import { isTrusted, volumeDirectory, type VolumeNode } from "./context.ts";
import { newCopy, requireHold } from "./copies.ts";
import { VolumeError } from "./errors.ts";

const reportMs = 250;
/** Bounds the dirty pages that a sync of the node's log may have to wait for. */
const syncBytes = 64 * 2 ** 20;

/** What the target of a move tells the node that runs it. */
export interface FetchProgress {
  step: "copying" | "verifying";
  bytes: number;
  /** Set once the copy is synced and verified. */
  path?: string;
}

async function diskOf(context: VolumeNode): Promise<{ readonly freeBytes: number; readonly reserveBytes: number }> {
  const { bsize, blocks, bavail } = await statfs(volumeDirectory(context, "claims"))
    .catch(() => statfs(dirname(volumeDirectory(context, "claims"))))
    .catch(() => statfs(context.directory));
  return {
    freeBytes: bavail * bsize,
    reserveBytes: reserveOf(blocks * bsize, context.service(programsKey)?.diskReserveBytes),
  };
}

/** What a volume may take before the node evicts pods. */
export async function spareBytes(context: VolumeNode): Promise<number> {
  const { freeBytes, reserveBytes } = await diskOf(context);
  return freeBytes - reserveBytes;
}

/** Returns a function that throws for more bytes than `source` may send for a volume. */
export async function sizeCheck(context: VolumeNode, volume: string, source: string): Promise<(bytes: number) => void> {
  const isUnlimited = context.nodes.list().some(({ id, name }) => name === source && isTrusted(context, id));
  const stored = isUnlimited ? undefined : await context.objects.get({ kind: "PersistentVolume", name: volume });
  const limit = stored && archiveLimitOf(objectOf(stored));
  return (bytes) => {
    if (limit !== undefined && bytes > limit.bytes) throw new VolumeError("VOLUME_REFUSED", limit.refusal);
  };
}

async function* tapped(
  chunks: AsyncIterable<Uint8Array>,
  onChunk: (chunk: Uint8Array) => unknown,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    await onChunk(chunk);
    yield chunk;
  }
}

/** Unpacks an archive, and resolves with its digest. */
async function unpackWithDigest(
  chunks: AsyncIterable<Uint8Array>,
  path: string,
  signal: AbortSignal,
  reserveBytes: number,
): Promise<string> {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const writer = writable.getWriter();
  const digest = archiveDigest(readable);
  digest.catch(ignore("it is awaited later"));
  try {
    // A write fails only after the digest has, which says why.
    await unpack(
      tapped(chunks, (chunk) => writer.write(chunk).catch(() => digest)),
      path,
      signal,
      reserveBytes,
    );
  } finally {
    writer.close().catch(ignore("the digest reports the cause"));
  }
  return digest;
}

async function copyAndVerify(
  context: VolumeNode,
  { claim, hold }: HeldClaim,
  progress: FetchProgress,
  signal: AbortSignal,
): Promise<string> {
  const { node, metrics } = context;
  const { source, volume } = await requireHold(context, claim, hold);
  const checkSize = await sizeCheck(context, volume, source);
  await using copy = await newCopy(context, claim, hold);
  let syncedBytes = 0;
  const received = tapped(callRemote(context, source, { verb: "send", claim, hold }, signal), async ({ length }) => {
    progress.bytes += length;
    checkSize(progress.bytes);
    metrics.count("revoada_volume_received_bytes_total", length);
    if (progress.bytes - syncedBytes < syncBytes) return;
    syncedBytes = progress.bytes;
    await copy.sync();
  });
  const sent = await unpackWithDigest(received, copy.path, signal, (await diskOf(context)).reserveBytes);
  await copy.sync();
  Object.assign(progress, { step: "verifying", bytes: 0 });
  const stored = await archiveDigest(tapped(pack(copy.path, signal), ({ length }) => (progress.bytes += length)));
  if (stored === sent) return copy.path;
  const advice = "its file system may not keep all owners, times or attributes";
  throw new VolumeError("VOLUME_COPY_FAILED", `the copy on node ${node.name} differs from the source: ${advice}`);
}

/** Copies a held claim's directory to this node, and reports the progress. */
export async function* fetchCopy(
  context: VolumeNode,
  call: HeldClaim,
  signal: AbortSignal,
): AsyncGenerator<FetchProgress, void> {
  const progress: FetchProgress = { step: "copying", bytes: 0 };
  const work = copyAndVerify(context, call, progress, signal);
  for (;;) {
    const path = await waitAtMost(reportMs, work, { clock: context.clock });
    if (path !== undefined) return yield { ...progress, path };
    yield progress;
  }
}
