/** The receiving side of the streams `tree` and `groups`. Wrong data rejects with `CONTENT_CORRUPT` before any of it is stored. */
import type { ContentHash } from "@revoada/fabric";
import { ContentError } from "../errors.ts";
import { groupBytes, hashBytes } from "../hash/blake3.ts";
import { groupCount, HashTree } from "../hash/tree.ts";
import type { MessageStream } from "./wire.ts";

/** Receives the tree of a blob, and the last group, which proves the claimed size. */
export async function receiveTree(
  stream: MessageStream,
  hash: ContentHash,
  size: number,
): Promise<{ readonly tree: HashTree; readonly lastGroup: Uint8Array }> {
  const leaves = Buffer.alloc(groupCount(size) * hashBytes);
  for (let at = 0; at < leaves.length; at += groupBytes) {
    const part = await stream.receive();
    if (part.length !== Math.min(groupBytes, leaves.length - at))
      throw new ContentError("CONTENT_CORRUPT", `the hash tree does not fit a size of ${size} bytes`);
    leaves.set(part, at);
  }
  const tree = await HashTree.from(size, leaves);
  if (tree.hash !== hash) throw new ContentError("CONTENT_CORRUPT", "the hash tree has another root");
  return { tree, lastGroup: await receiveGroup(stream, tree, tree.groups - 1) };
}

export async function receiveGroup(stream: MessageStream, tree: HashTree, group: number): Promise<Uint8Array> {
  const bytes = await stream.receive();
  if (tree.verify(group, bytes)) return bytes;
  throw new ContentError("CONTENT_CORRUPT", `group ${group} does not match its hash`);
}
