/** Where the chunks of a mounted pool are in its file. */
import type { Chunk } from "../core/pool-size.ts";
import { btrfs } from "./tools.ts";

const item = /^\s+length (\d+) .* type (\S+)$[^]*?^\s+stripe 0 devid \d+ offset (\d+)$/gm;

/** As of the last commit, the lowest first. It reads a file system that changes, so it may fail, and nothing is deleted on its word. */
export async function readChunks(file: string): Promise<readonly Chunk[]> {
  const text = await btrfs("inspect-internal", "dump-tree", "--noscan", "--tree", "chunk", file);
  return Array.from(text.matchAll(item), ([, bytes, type = "", start]) => ({
    isData: type.startsWith("DATA"),
    startBytes: Number(start),
    bytes: Number(bytes),
  })).sort((one, other) => one.startBytes - other.startBytes);
}
