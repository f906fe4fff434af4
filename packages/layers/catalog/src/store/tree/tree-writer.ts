import {
  decodeDirectory,
  type Directory,
  draftDirectory,
  encodeHeader,
  firstNodeAt,
  type Header,
  readHeader,
} from "./header.ts";
import { journalTree } from "./journal.ts";
import { moveTree } from "./move-tree.ts";
import type { NodeDraft } from "./node-draft.ts";
import { NodeFile, type ReadableFile } from "./node-file.ts";
import { checksumOf, DamagedNodeError, type NodeRef, type TreeNode } from "./node.ts";
import { RetiredNodes } from "./retired-nodes.ts";
import { Space } from "./space.ts";
import { type NodeSpace, releaseTree, type TreeChanges, updateTree } from "./update-tree.ts";
import { verifyTree } from "./verify-tree.ts";

/** Write access to a store's file. */
export interface WritableFile extends ReadableFile {
  write(bytes: Uint8Array, at: number): void;
  /** After a failure it is unknown which writes are durable. */
  sync(): void;
  truncate(length: number): void;
}

/** A new generation, and the size of the existing nodes that it replaced in each tree but the journal. */
export interface Written extends Header {
  readonly rewrittenBytes: ReadonlyMap<string, number>;
}

/** Trees that will replace all others, and their extents. */
interface Replacement {
  readonly directory: Directory;
  /** By offset. */
  readonly pieces: Map<number, NodeRef>;
}

/** Free space at the end of the file above which it is truncated. */
const spareBytes = 1_048_576;
/** Leaves room for the branches that a move rewrites, and for gaps in which nothing fits. */
const packedSlack = 1.02;
/** Adjacent nodes are written together, up to this size. */
const runBytes = 262_144;
/** Leaves up to this size are read into a reused buffer. */
const scratchBytes = 16_384;

/**
 * Writes the generations of a store, copy-on-write.
 *
 * New nodes go to free space and are synced before the header that refers to them. A failure at any point leaves the
 * previous generation intact, and the write can be retried. Obsolete nodes are reused once no reader needs their
 * generation.
 */
export class TreeWriter {
  readonly #file: WritableFile;
  readonly #nodes: NodeFile;
  #header: Header;
  #allowsMasks: boolean;
  #directory: Directory;
  /** Built from the trees before the first write. */
  #space: Space | undefined;
  readonly #retired = new RetiredNodes();
  /** Extents of a generation whose header may or may not be on disk. */
  readonly #doubtful: NodeRef[] = [];
  /** A replacement of all trees that is being filled. */
  #replacement: Replacement | undefined;
  /** How far the file has grown. */
  #length = 0;
  /** Nodes that are written together. */
  readonly #run: Uint8Array = new Uint8Array(runBytes);
  /** The leaf that is being read. */
  readonly #room: Uint8Array = new Uint8Array(scratchBytes);

  constructor(file: WritableFile) {
    this.#file = file;
    this.#nodes = new NodeFile(file, 0);
    this.#header = readHeader(file);
    this.#allowsMasks = this.#header.allowsMasks;
    this.#directory = decodeDirectory(this.#nodes.readUncached(this.#header.directory));
  }

  /** Writes the first state of a new file. */
  static create(file: WritableFile): void {
    const node = draftDirectory(new Map());
    const bytes = Buffer.alloc(node.length);
    node.writeTo(bytes, 0);
    file.write(bytes, firstNodeAt);
    file.sync();
    for (const generation of [0, 1]) {
      const directory = { at: firstNodeAt, length: bytes.length, check: checksumOf(bytes), count: 0, born: 0, mask: 0 };
      const { places, bytes: header } = encodeHeader({ generation, directory, allowsMasks: false });
      for (const at of places) file.write(header, at);
    }
    file.sync();
  }

  get header(): Header {
    return this.#header;
  }

  /** Changes the file to format 3 with the next generation. */
  allowMasks(): void {
    this.#allowsMasks = true;
  }

  /** Writes changes as one generation. `readers` are the generations that are still being read. */
  write(changes: Iterable<TreeChanges>, readers: readonly number[]): Written {
    const draft = this.#begin(readers);
    return this.#attempt(draft, () => {
      const rewrittenBytes = new Map<string, number>();
      let directory = this.#directory;
      for (const one of changes) {
        const before = draft.releasedBytes;
        directory = applyChanges(draft, directory, [one]);
        if (one.tree !== journalTree)
          rewrittenBytes.set(one.tree, (rewrittenBytes.get(one.tree) ?? 0) + draft.releasedBytes - before);
      }
      return { ...this.#finish(draft, directory, draft.released), rewrittenBytes };
    });
  }

  /** The bytes of the file that the current generation needs. */
  usedBytes(): number {
    return this.#spaceOf().usedBytes() - this.#retired.bytes();
  }

  /**
   * Writes a generation with the same content, in which about `bytes` of nodes have moved from the end of the file to free space. The file is cut two
   * generations later, when neither header refers to their old place.
   */
  pack(bytes: number, fileBytes: number, readers: readonly number[]): Header {
    // A failed write, or an earlier process, may have left more than this writer knows of.
    this.#length = fileBytes;
    const draft = this.#begin(readers);
    return this.#attempt(draft, () => {
      const directory = new Map(this.#directory);
      if (bytes > 0) {
        const space = this.#spaceOf();
        const end = Math.max(space.startOfLast(bytes), Math.ceil(space.usedBytes() * packedSlack));
        for (const [name, root] of this.#directory) directory.set(name, { ...root, ref: moveTree(draft, root, end) });
      }
      return this.#finish(draft, directory, draft.released);
    });
  }

  /** Adds changes to the pending replacement. */
  fill(changes: Iterable<TreeChanges>, readers: readonly number[]): void {
    const { directory, pieces } = this.#replacement ?? { directory: new Map(), pieces: new Map<number, NodeRef>() };
    const draft = this.#begin(readers);
    this.#attempt(draft, () => {
      const filled = applyChanges(draft, directory, changes);
      draft.flush();
      this.#file.sync();
      for (const ref of draft.taken) pieces.set(ref.at, ref);
      for (const { at } of draft.released) pieces.delete(at);
      this.#spaceOf().release(draft.released);
      this.#replacement = { directory: filled, pieces };
    });
  }

  /** Switches to the replacement. It is discarded on failure. */
  replace(readers: readonly number[]): Header {
    const { directory, pieces } = this.#replacement ?? { directory: new Map(), pieces: new Map<number, NodeRef>() };
    this.#replacement = undefined;
    const draft = this.#begin(readers);
    for (const ref of pieces.values()) draft.taken.push(ref);
    return this.#attempt(draft, () => {
      const released: NodeRef[] = [];
      this.#visitExtents((ref) => released.push(ref), true);
      return this.#finish(draft, directory, released);
    });
  }

  abandon(): void {
    const pieces = [...(this.#replacement?.pieces.values() ?? [])];
    this.#replacement = undefined;
    if (pieces.length > 0) this.#spaceOf().release(pieces);
  }

  /** Verifies the nodes of the current generation, and yields the bytes read in each step. Writes may follow each step. */
  *verify(trees: readonly string[] = [...this.#directory.keys()]): Generator<number, void, undefined> {
    const { generation } = this.#header;
    for (const tree of trees) yield* verifyTree(this.#nodes, () => this.#directory.get(tree), generation);
  }

  verifyJournal(): void {
    Array.from(this.verify([journalTree]));
  }

  #begin(readers: readonly number[]): Draft {
    const space = this.#spaceOf();
    this.#length = Math.max(this.#length, space.end);
    // The other header refers to the previous generation.
    space.release(this.#retired.reclaim([...readers, this.#header.generation - 1]));
    if (this.#length - space.end > spareBytes) {
      this.#file.truncate(space.end);
      this.#length = space.end;
    }
    return new Draft({
      file: this.#file,
      nodes: this.#nodes,
      space,
      generation: this.#header.generation + 1,
      allowsMasks: this.#allowsMasks,
      run: this.#run,
      room: this.#room,
    });
  }

  #attempt<T>(draft: Draft, work: () => T): T {
    try {
      return work();
    } catch (error) {
      if (draft.isDoubtful) for (const ref of draft.taken) this.#doubtful.push(ref);
      else this.#spaceOf().release(draft.taken);
      throw error;
    }
  }

  #finish(draft: Draft, directory: Directory, released: readonly NodeRef[]): Header {
    const before = this.#header;
    const header: Header = {
      generation: draft.generation,
      directory: draft.write(draftDirectory(directory), 0),
      allowsMasks: this.#allowsMasks,
    };
    draft.flush();
    this.#file.sync();
    const { places, bytes } = encodeHeader(header, directory.has(journalTree));
    draft.isDoubtful = true;
    for (const at of places) this.#file.write(bytes, at);
    this.#file.sync();
    const pieces = [...released, before.directory, ...this.#doubtful.splice(0)];
    this.#header = header;
    this.#directory = directory;
    this.#retired.add(before.generation, pieces);
    return header;
  }

  /** Space that no tree refers to is free. */
  #spaceOf(): Space {
    if (this.#space !== undefined) return this.#space;
    const space = new Space(firstNodeAt);
    space.reserve(this.#header.directory);
    this.#visitExtents((extent) => space.reserve(extent));
    return (this.#space = space);
  }

  /** Visits the extents of all trees. With `skipDamage`, corrupt subtrees are skipped; their space is reclaimed at the next open. */
  #visitExtents(visit: (extent: NodeRef) => void, skipDamage = false): void {
    const visitor = { read: (ref: NodeRef) => this.#nodes.readUncached(ref), release: visit };
    for (const root of this.#directory.values()) {
      try {
        releaseTree(visitor, root);
      } catch (error) {
        if (!skipDamage || !(error instanceof DamagedNodeError)) throw error;
      }
    }
  }
}

interface DraftParts {
  readonly file: WritableFile;
  readonly nodes: NodeFile;
  readonly space: Space;
  readonly generation: number;
  readonly allowsMasks: boolean;
  readonly run: Uint8Array;
  readonly room: Uint8Array;
}

/** The extents that one write allocates and releases. */
class Draft implements NodeSpace {
  readonly taken: NodeRef[] = [];
  readonly released: NodeRef[] = [];
  releasedBytes = 0;
  /** True once a header may refer to the allocated extents. */
  isDoubtful = false;
  readonly generation: number;
  readonly allowsMasks: boolean;
  readonly #parts: DraftParts;
  /** File offset of the buffered run of adjacent nodes. */
  #runAt = 0;
  #runLength = 0;
  /** Where the search for room continues, by a node's number of sectors. */
  readonly #moveCursors = new Map<number, number>();

  constructor(parts: DraftParts) {
    this.#parts = parts;
    this.generation = parts.generation;
    this.allowsMasks = parts.allowsMasks;
  }

  read(ref: NodeRef, level: number): TreeNode {
    if (ref.at >= this.#runAt && ref.at < this.#runAt + this.#runLength) this.flush();
    const { nodes, room } = this.#parts;
    return nodes.readUncached(ref, level === 0 ? room : undefined);
  }

  write(node: NodeDraft, level: number): NodeRef {
    const { length, count } = node;
    const at = this.#parts.space.take(length);
    const ref = { at, length, check: 0, count, born: this.generation, mask: 0 };
    // Before any write, so that a failure releases the extent.
    this.taken.push(ref);
    const bytes = this.#place(at, length);
    node.writeTo(bytes, level);
    ref.check = checksumOf(bytes);
    if (bytes.length > this.#parts.run.length) this.#parts.file.write(bytes, at);
    return ref;
  }

  move(ref: NodeRef): NodeRef {
    const { file, space } = this.#parts;
    const sectors = Math.ceil(ref.length / 512);
    const from = this.#moveCursors.get(sectors) ?? 0;
    const at = space.takeWithin(ref.length, from, ref.at);
    this.#moveCursors.set(sectors, at ?? Math.max(from, ref.at));
    if (at === undefined) return ref;
    const moved = { ...ref, at, born: this.generation };
    this.taken.push(moved);
    // Copied as stored: reading it as a node would apply its mask.
    const bytes = this.#place(at, ref.length);
    if (file.read(bytes, ref.at) !== ref.length || checksumOf(bytes) !== ref.check)
      throw new DamagedNodeError(`checksum mismatch in ${ref.length} bytes at offset ${ref.at}`);
    if (bytes.length > this.#parts.run.length) file.write(bytes, at);
    this.release(ref);
    return moved;
  }

  release(ref: NodeRef): void {
    this.released.push(ref);
    this.releasedBytes += ref.length;
  }

  flush(): void {
    if (this.#runLength > 0) this.#parts.file.write(this.#parts.run.subarray(0, this.#runLength), this.#runAt);
    this.#runAt = 0;
    this.#runLength = 0;
  }

  /** The buffer to encode a node into. Extends the current run if the node is adjacent to it. */
  #place(at: number, length: number): Uint8Array {
    const { run } = this.#parts;
    if (length > run.length) return new Uint8Array(length);
    const padded = length + (-length & 511);
    if (at !== this.#runAt + this.#runLength || this.#runLength + padded > run.length) {
      this.flush();
      this.#runAt = at;
    }
    const start = this.#runLength;
    this.#runLength += padded;
    run.fill(0, start + length, start + padded);
    return run.subarray(start, start + length);
  }
}

function applyChanges(draft: Draft, before: Directory, all: Iterable<TreeChanges>): Directory {
  const directory = new Map(before);
  for (const { tree, cleared, changes } of all) {
    const root = directory.get(tree);
    if (cleared && root !== undefined) releaseTree(draft, root);
    const after = updateTree(draft, cleared ? undefined : root, changes);
    if (after === undefined) directory.delete(tree);
    else directory.set(tree, after);
  }
  return new Map([...directory].toSorted(([one], [other]) => (one < other ? -1 : 1)));
}
