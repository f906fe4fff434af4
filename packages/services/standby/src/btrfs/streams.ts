/** `btrfs send` and `btrfs receive`. */
import { dirname } from "node:path";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { hasAcls, withoutInheritedAcls } from "./inherited-acls.ts";
import { btrfs, startPiped, streamFailure } from "./tools.ts";
import { isItemTooLarge } from "./tree-nodes.ts";

/** A sync of gigabytes at the end would hold up the syncs of the Raft log on the same disk. */
const syncBytes = 64 * 2 ** 20;

/**
 * With `--chroot` alone, a stream could still name clone sources relative to the mount's root, which is opened before. So the directory becomes a
 * mount of its own. It inherits `nodev`, without which a stream could create a device and write to it.
 */
const confinedReceive = 'mount --bind "$0" "$0" && exec btrfs -q receive -e --chroot -m "$0" "$0"';

export async function* sendStream(
  snapshot: string,
  parent: string | undefined,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  const command = ["btrfs", "-q", "send", ...(parent ? ["-p", parent] : []), snapshot];
  await using sender = await startPiped(command, "stdout", signal);
  yield* sender.stream as AsyncIterable<Buffer>;
  const { status, stderr } = await sender.outcome;
  signal.throwIfAborted();
  if (status !== 0) throw streamFailure(stderr);
}

/** Applies a stream inside a subvolume at the top of a pool, and syncs it. Nothing writes there once this has settled. `check` runs at times, and may reject. */
export async function receiveStream(
  directory: string,
  chunks: AsyncIterable<Uint8Array>,
  { signal, check }: { readonly signal: AbortSignal; readonly check: () => Promise<void> },
): Promise<void> {
  const exact = (await hasAcls(dirname(directory))) ? withoutInheritedAcls(chunks) : chunks;
  await using receiver = await startPiped(
    ["unshare", "--mount", "sh", "-c", confinedReceive, directory],
    "stdin",
    signal,
  );
  const checkOutcome = async (): Promise<void> => {
    const { status, stderr } = await receiver.outcome;
    if (status === 0) return;
    const failure = streamFailure(stderr);
    if (!isItemTooLarge(failure)) throw failure;
    // A full pool gives the same error.
    await check();
    // The stream is sound, so it must not count as one that a full copy would mend.
    const fault = "an extended attribute or link is too large for this node. Remove it, or shorten it to 3,900 bytes";
    throw new VolumeError("VOLUME_REFUSED", `${fault}. ${failure.message}`);
  };
  let unsyncedBytes = 0;
  for await (const chunk of exact) {
    const refusal = await new Promise((resolve) => receiver.stream.write(chunk, resolve));
    if (refusal instanceof Error) {
      await checkOutcome();
      throw refusal;
    }
    unsyncedBytes += chunk.length;
    if (unsyncedBytes < syncBytes) continue;
    unsyncedBytes = 0;
    await btrfs("filesystem", "sync", directory);
    await check();
  }
  receiver.stream.end();
  await checkOutcome();
  await btrfs("filesystem", "sync", directory);
}
