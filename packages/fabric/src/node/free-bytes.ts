import { execFile } from "node:child_process";
import { statfs } from "node:fs/promises";
import { promisify } from "node:util";

/** The part of `statfs` that is about free space. */
export interface FreeBlocks {
  readonly bavail: number;
  /** The preferred size of a transfer. On virtiofs and other FUSE file systems that is 1 MiB, while a block has 4 KiB. */
  readonly bsize: number;
  /** The unit of `bavail`. Missing in older versions of Node. */
  readonly frsize?: number;
}

/** Up to here both sizes are the same on every file system that we know. */
const usualBlockBytes = 4096;
const statTimeoutMs = 2_000;
/** A mounted file system does not change its block size. */
const asked = new Map<string, Promise<number | undefined>>();

/** Bytes that an ordinary user may still write on the file system of a directory. Rejects as `statfs` does. */
export async function freeBytesAt(directory: string): Promise<number> {
  return (await diskSpaceAt(directory)).freeBytes;
}

/** {@link freeBytesAt}, and the size of the file system. */
export async function diskSpaceAt(
  directory: string,
): Promise<{ readonly freeBytes: number; readonly totalBytes: number }> {
  const stats = await statfs(directory);
  const askBlockBytes = (): Promise<number | undefined> => {
    const answer = asked.get(directory) ?? askStat(directory);
    asked.set(directory, answer);
    return answer;
  };
  return {
    freeBytes: await freeBytesOf(stats, askBlockBytes),
    totalBytes: await freeBytesOf({ ...stats, bavail: stats.blocks }, askBlockBytes),
  };
}

/** `askBlockBytes` is for versions of Node without `frsize`; it resolves with undefined if the block size is unknown. */
export async function freeBytesOf(
  { bavail, bsize, frsize }: FreeBlocks,
  askBlockBytes: () => Promise<number | undefined>,
): Promise<number> {
  if (frsize !== undefined) return bavail * frsize;
  return bavail * (bsize <= usualBlockBytes ? bsize : ((await askBlockBytes()) ?? bsize));
}

async function askStat(directory: string): Promise<number | undefined> {
  // Elsewhere `bsize` is the size of a block.
  if (process.platform !== "linux") return undefined;
  try {
    const { stdout } = await promisify(execFile)("stat", ["-f", "-c", "%S", "--", directory], {
      timeout: statTimeoutMs,
    });
    const blockBytes = Number(stdout);
    return Number.isSafeInteger(blockBytes) && blockBytes > 0 ? blockBytes : undefined;
  } catch {
    return undefined;
  }
}
