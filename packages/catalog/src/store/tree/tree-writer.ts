import {
  decodeDirectory,
  type Directory,
  draftDirectory,
  encodeHeader,
  firstNodeAt,
  type Header,
  readHeader,
} from "./header.ts";
import type { NodeDraft } from "./node-draft.ts";
import { NodeFile, type ReadableFile } from "./node-file.ts";
import { checkOf, DamagedNodeError, type NodeRef, TreeNode } from "./node.ts";
import type { TreeRoot } from "./read-tree.ts";
import { type Extent, Space } from "./space.ts";
import { type NodeSpace, releaseTree, type TreeChanges, updateTree } from "./update-tree.ts";

/** The file of a store, as its only writer sees it. */
export interface WritableFile extends ReadableFile {
  write(bytes: Uint8Array, at: number): void;
  /** Makes what was written durable. After a failure nobody can say what is. */
  sync(): void;
  truncate(length: number): void;
}

/** Trees that are to take the place of all others, and where their nodes are. */
interface Replacement {
  readonly directory: Directory;
  /** Lengths by place. */
  readonly pieces: Map<number, number>;
}

/** Room at the end of the file from which on it is given back. */
const spareBytes = 1_048_576;
/** Nodes of a transaction that are next to each other are written together, up to so much. */
const runBytes = 262_144;
/** Leaves up to this size are read into the same room, one after the other. */
const roomBytes = 16_384;
const cacheBytes = 2_097_152;

/**
 * Writes the states of a store, one after the other.
 *
 * A state consists of nodes that were written to free places and synced before the header that names them was written. A failure at any moment leaves the
 * state before it in force, and the same changes can be written again. What a state does not need any more is used again once nobody reads it.
 */
export class TreeWriter {
  readonly #file: WritableFile;
  readonly #nodes: NodeFile;
  #header: Header;
  #directory: Directory;
  /** Known once everything was looked through, before the first write. */
  #space: Space | undefined;
  /** What the states up to a generation were the last to use. */
  #retired: { readonly generation: number; readonly pieces: readonly Extent[] }[] = [];
  /** Places of a state whose header may or may not have reached the disk. */
  #doubtful: Extent[] = [];
  /** A replacement of all trees that is being filled. */
  #replacement: Replacement | undefined;
  /** How far the file has grown. */
  #length = 0;
  /** Nodes that are written together. */
  readonly #run: Buffer = Buffer.allocUnsafeSlow(runBytes);
  /** The leaf that is being read. */
  readonly #room: Buffer = Buffer.allocUnsafeSlow(roomBytes);

  constructor(file: WritableFile) {
    this.#file = file;
    this.#nodes = new NodeFile(file, cacheBytes);
    this.#header = readHeader(file);
    this.#directory = decodeDirectory(this.#nodes.read(this.#header.directory));
  }

  /** Writes the first state of a new file. */
  static create(file: WritableFile): void {
    const node = draftDirectory(new Map());
    const bytes = Buffer.alloc(node.length);
    node.writeTo(bytes, 0);
    file.write(bytes, firstNodeAt);
    file.sync();
    for (const generation of [0, 1]) {
      const directory = { at: firstNodeAt, length: bytes.length, check: checkOf(bytes), count: 0, born: 0 };
      const { places, bytes: header } = encodeHeader({ generation, directory });
      for (const at of places) file.write(header, at);
    }
    file.sync();
  }

  get header(): Header {
    return this.#header;
  }

  /** Writes changes as one state. `oldest` is the first generation that somebody still reads. */
  write(changes: Iterable<TreeChanges>, oldest: number): Header {
    const draft = this.#begin(oldest);
    return this.#attempt(draft, () => {
      const directory = applyChanges(draft, this.#directory, changes);
      return this.#commit(draft, directory, draft.released);
    });
  }

  /** Adds changes to a replacement of everything, which nobody sees yet. */
  fill(changes: Iterable<TreeChanges>, oldest: number): void {
    const { directory, pieces } = this.#replacement ?? { directory: new Map(), pieces: new Map<number, number>() };
    const draft = this.#begin(oldest);
    this.#attempt(draft, () => {
      const filled = applyChanges(draft, directory, changes);
      draft.flush();
      this.#file.sync();
      for (const { at, length } of draft.taken) pieces.set(at, length);
      for (const { at } of draft.released) pieces.delete(at);
      this.#spaceOf().release(draft.released);
      this.#replacement = { directory: filled, pieces };
    });
  }

  /** Puts the replacement in force. Whether it succeeds or not, the replacement is over. */
  replace(oldest: number): Header {
    const { directory, pieces } = this.#replacement ?? { directory: new Map(), pieces: new Map<number, number>() };
    this.#replacement = undefined;
    const draft = this.#begin(oldest);
    for (const [at, length] of pieces) draft.taken.push({ at, length });
    return this.#attempt(draft, () => this.#commit(draft, directory, this.#usedBy(this.#directory, true)));
  }

  abandon(): void {
    const pieces = [...(this.#replacement?.pieces ?? [])];
    this.#replacement = undefined;
    if (pieces.length > 0) this.#spaceOf().release(pieces.map(([at, length]) => ({ at, length })));
  }

  /** Reads every node of the state in force from the file. Yields how many bytes it has read; throws where one is damaged. */
  *verify(): Generator<number, void, undefined> {
    for (const root of this.#directory.values()) yield* verifyTree(this.#nodes, root, this.#room);
  }

  #begin(oldest: number): Draft {
    const space = this.#spaceOf();
    // The state before the one in force stays whole as well, until there is a newer one.
    const usable = Math.min(oldest, this.#header.generation - 1);
    this.#length = Math.max(this.#length, space.end);
    const [free, held] = [
      this.#retired.filter((one) => one.generation < usable),
      this.#retired.filter((one) => one.generation >= usable),
    ];
    space.release(free.flatMap(({ pieces }) => pieces));
    this.#retired = held;
    if (this.#length - space.end > spareBytes) {
      this.#file.truncate(space.end);
      this.#length = space.end;
    }
    return new Draft({
      file: this.#file,
      nodes: this.#nodes,
      space,
      generation: this.#header.generation + 1,
      run: this.#run,
      room: this.#room,
    });
  }

  #attempt<T>(draft: Draft, work: () => T): T {
    try {
      return work();
    } catch (error) {
      if (draft.isDoubtful) this.#doubtful.push(...draft.taken);
      else this.#spaceOf().release(draft.taken);
      throw error;
    }
  }

  #commit(draft: Draft, directory: Directory, released: readonly Extent[]): Header {
    const before = this.#header;
    const header: Header = { generation: before.generation + 1, directory: draft.write(draftDirectory(directory), 0) };
    draft.flush();
    this.#file.sync();
    const { places, bytes } = encodeHeader(header);
    draft.isDoubtful = true;
    for (const at of places) this.#file.write(bytes, at);
    this.#file.sync();
    this.#header = header;
    this.#directory = directory;
    const pieces = [...released, before.directory, ...this.#doubtful];
    this.#doubtful = [];
    this.#retired.push({ generation: before.generation, pieces });
    return header;
  }

  /** Looks through the branches of every tree: what they do not lead to is free. */
  #spaceOf(): Space {
    this.#space ??= Space.around([...this.#usedBy(this.#directory), this.#header.directory], firstNodeAt);
    return this.#space;
  }

  /** What trees consist of. Where damage is of no interest, what lies below it is left out, and free again once the file is opened anew. */
  #usedBy(directory: Directory, passDamage = false): Extent[] {
    const used: Extent[] = [];
    const collect = {
      read: (ref: NodeRef) => this.#nodes.readUncached(ref),
      release: ({ at, length }: NodeRef) => void used.push({ at, length }),
    };
    for (const root of directory.values()) {
      try {
        releaseTree(collect, root);
      } catch (error) {
        if (!passDamage || !(error instanceof DamagedNodeError)) throw error;
      }
    }
    return used;
  }
}

function* verifyTree(nodes: NodeFile, { level, ref }: TreeRoot, room: Buffer): Generator<number, void, undefined> {
  const node = nodes.readUncached(ref, level === 0 ? room : undefined);
  yield ref.length;
  if (level === 0) return;
  for (let index = 0; index < node.count; index++)
    yield* verifyTree(nodes, { level: level - 1, ref: node.refAt(index) }, room);
}

interface DraftParts {
  readonly file: WritableFile;
  readonly nodes: NodeFile;
  readonly space: Space;
  readonly generation: number;
  readonly run: Buffer;
  readonly room: Buffer;
}

/** What one transaction takes and gives back. */
class Draft implements NodeSpace {
  readonly taken: Extent[] = [];
  readonly released: Extent[] = [];
  /** True once a header was written that names what was taken. */
  isDoubtful = false;
  readonly #parts: DraftParts;
  /** Where the nodes belong that lie one behind the other and are not written yet. */
  #runAt = 0;
  #runLength = 0;

  constructor(parts: DraftParts) {
    this.#parts = parts;
  }

  read(ref: NodeRef, level: number): TreeNode {
    if (ref.at >= this.#runAt && ref.at < this.#runAt + this.#runLength) this.flush();
    const { nodes, room } = this.#parts;
    return level === 0 ? nodes.readUncached(ref, room) : nodes.read(ref);
  }

  write(node: NodeDraft, level: number): NodeRef {
    const { space, nodes, generation: born } = this.#parts;
    const { length, count } = node;
    const at = space.take(length);
    this.taken.push({ at, length });
    const bytes = this.#place(at, length);
    node.writeTo(bytes, level);
    const check = checkOf(bytes);
    if (bytes.length > this.#parts.run.length) this.#parts.file.write(bytes, at);
    // Branches are on the way of the next changes too.
    if (level === 0) nodes.forget(at);
    else nodes.keep({ at, born }, new TreeNode(Buffer.from(bytes)));
    return { at, length, check, count, born };
  }

  release({ at, length }: NodeRef): void {
    this.released.push({ at, length });
  }

  flush(): void {
    if (this.#runLength > 0) this.#parts.file.write(this.#parts.run.subarray(0, this.#runLength), this.#runAt);
    this.#runAt = 0;
    this.#runLength = 0;
  }

  /** Where a node is to be put together: behind the last one, if it comes behind it in the file as well. */
  #place(at: number, length: number): Buffer {
    const { run } = this.#parts;
    if (length > run.length) return Buffer.allocUnsafeSlow(length);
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
