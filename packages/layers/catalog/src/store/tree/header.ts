import { checksumOf, DamagedNodeError, decodeRef, encodeRef, type NodeRef, refBytes, type TreeNode } from "./node.ts";
import { NodeDraft } from "./node-draft.ts";
import type { ReadableFile } from "./node-file.ts";
import type { TreeRoot } from "./read-tree.ts";

/**
 * A file starts with two headers that are written alternately, so one is always intact. Each has two copies in separate
 * blocks, to survive a bad sector. Layout: magic (8 bytes), format (2), generation (6), directory reference (26),
 * CRC-32 (4).
 */

const magic = Buffer.from("RVDTREE1");
/** The newest format that this release reads. Format 2 adds the journal, and is written only while there is one. Format 3 adds masks. */
export const formatVersion = 3;
const checkAt = 16 + refBytes;
const headerBytes = checkAt + 4;
const blockBytes = 4_096;
/** The two copies of each header. */
const copiesOf = [
  [0, 2 * blockBytes],
  [blockBytes, 3 * blockBytes],
] as const;

/** Offset of the first node. */
export const firstNodeAt: number = 4 * blockBytes;

/** The root of one generation of the file. */
export interface Header {
  /** Increases with each flush. Its parity selects the header. */
  readonly generation: number;
  readonly directory: NodeRef;
  /** True if references may carry deletion masks. It is never reset. */
  readonly allowsMasks: boolean;
}

/** A file that a newer release has written. */
export class NewerFileError extends Error {
  readonly found: number;
  readonly known: number = formatVersion;

  constructor(found: number) {
    super(`format ${found}`);
    this.found = found;
  }
}

/** Returns the bytes of a header and the offsets of its copies. */
export function encodeHeader(
  { generation, directory, allowsMasks }: Header,
  hasJournal = false,
): {
  readonly places: readonly number[];
  readonly bytes: Buffer;
} {
  const bytes = Buffer.alloc(blockBytes);
  bytes.set(magic);
  bytes.writeUInt16BE(allowsMasks ? 3 : hasJournal ? 2 : 1, 8);
  bytes.writeUIntBE(generation, 10, 6);
  bytes.set(encodeRef(directory), 16);
  bytes.writeUInt32BE(checksumOf(bytes.subarray(0, checkAt)), checkAt);
  return { places: copiesOf[generation % 2 === 0 ? 0 : 1], bytes };
}

function decodeHeader(bytes: Buffer): Header | undefined {
  if (!magic.equals(bytes.subarray(0, magic.length))) return undefined;
  if (bytes.readUInt32BE(checkAt) !== checksumOf(bytes.subarray(0, checkAt))) return undefined;
  const format = bytes.readUInt16BE(8);
  if (format > formatVersion) throw new NewerFileError(format);
  return {
    generation: bytes.readUIntBE(10, 6),
    directory: decodeRef(bytes.subarray(16, checkAt)),
    allowsMasks: format >= 3,
  };
}

/** The header of the newest state. Throws a {@link DamagedNodeError} where there is none. */
export function readHeader(file: ReadableFile): Header {
  let newest: Header | undefined;
  let reason = "none of its headers is intact";
  for (const at of copiesOf.flat()) {
    const bytes = Buffer.alloc(headerBytes);
    try {
      file.read(bytes, at);
    } catch (error) {
      reason = error instanceof Error ? error.message : String(error);
      continue;
    }
    const header = decodeHeader(bytes);
    if (header !== undefined && header.generation > (newest?.generation ?? -1)) newest = header;
  }
  if (newest === undefined) throw new DamagedNodeError(reason);
  return newest;
}

/** The roots of all non-empty trees, by name. */
export type Directory = ReadonlyMap<string, TreeRoot>;

/** Makes the node that holds a directory. */
export function draftDirectory(directory: Directory): NodeDraft {
  const node = new NodeDraft();
  for (const [name, { level, ref }] of directory)
    node.add(Buffer.from(name), Buffer.concat([Uint8Array.of(level), encodeRef(ref)]), 1);
  return node;
}

export function decodeDirectory(node: TreeNode): Directory {
  const directory = new Map<string, TreeRoot>();
  for (let index = 0; index < node.count; index++) {
    const value = node.valueAt(index);
    const name = Buffer.from(node.keyAt(index)).toString();
    directory.set(name, { level: value[0] as number, ref: decodeRef(value.subarray(1)) });
  }
  return directory;
}
