import { crc32 } from "node:zlib";
import { compareBytes } from "@revoada/utils";
import { NewerFileError } from "../store/tree/header.ts";
import { DamagedNodeError, type NodeRecord } from "../store/tree/node.ts";
import type { ReadableFile } from "../store/tree/node-file.ts";
import type { TreeChange, TreeChanges } from "../store/tree/update-tree.ts";

/**
 * Reads the LMDB files of earlier releases. LMDB itself is not used, because with a memory map an unreadable sector
 * kills the process.
 *
 * LMDB data format 2 (liblmdb/mdb.c: MDB_page, MDB_node, MDB_meta), little endian. A page has a header of 24 bytes:
 * number at 0, flags at 18, end of pointers at 20. Pages 0 and 1 are meta pages; the one with the higher transaction id
 * is current.
 */
const pageHeadBytes = 24;
const flags = { branch: 0x01, leaf: 0x02, meta: 0x08 } as const;
const nodeHeadBytes = 8;
/** The value is on overflow pages. */
const isLarge = 0x01;
const lmdbMagic = 0xbeef_c0de;
const dataVersion = 2;
const metaBytes = 160;
const noPage = 0xffff_ffff_ffff_ffffn;
const deepest = 64;

interface Root {
  readonly pageSize: number;
  readonly entries: number;
  readonly page: bigint;
  readonly transaction: bigint;
}

function readBytes(file: ReadableFile, at: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  let read: number;
  try {
    read = file.read(bytes, at);
  } catch (cause) {
    throw new DamagedNodeError(`${length} bytes at ${at} cannot be read`, { cause });
  }
  if (read !== length) throw new DamagedNodeError(`the file ends within ${length} bytes at ${at}`);
  return bytes;
}

function readRoot(file: ReadableFile, at: number): Root | undefined {
  const bytes = Buffer.alloc(metaBytes);
  try {
    if (file.read(bytes, at) !== metaBytes) return undefined;
  } catch {
    return undefined;
  }
  const isMeta = (bytes.readUInt16LE(18) & flags.meta) !== 0 && bytes.readUInt32LE(24) === lmdbMagic;
  if (!isMeta || (bytes.readUInt32LE(28) & 0xffff) !== dataVersion) return undefined;
  const pageSize = bytes.readUInt32LE(48);
  if (pageSize < 512 || pageSize > 65_536 || (pageSize & (pageSize - 1)) !== 0) return undefined;
  return {
    pageSize,
    entries: Number(bytes.readBigUInt64LE(128)),
    page: bytes.readBigUInt64LE(136),
    transaction: bytes.readBigUInt64LE(152),
  };
}

/** True if a file is a store of an earlier release, or another LMDB database. */
export function isLmdbFile(file: ReadableFile): boolean {
  return rootsOf(file).length > 0;
}

/** The newest first. */
function rootsOf(file: ReadableFile): readonly Root[] {
  const first = readRoot(file, 0);
  const sizes = first === undefined ? [4_096, 16_384, 65_536] : [first.pageSize];
  const second = sizes.map((size) => readRoot(file, size)).find((root) => root !== undefined);
  return [first, second]
    .filter((root) => root !== undefined)
    .toSorted((one, other) => (one.transaction > other.transaction ? -1 : 1));
}

class LmdbReader {
  readonly #file: ReadableFile;
  readonly #root: Root;
  #found = 0;
  #last: Uint8Array = new Uint8Array(0);

  constructor(file: ReadableFile, root: Root) {
    this.#file = file;
    this.#root = root;
  }

  *records(): Generator<NodeRecord, void, undefined> {
    if (this.#root.page !== noPage) yield* this.#page(this.#root.page, 0);
    if (this.#found !== this.#root.entries)
      throw new DamagedNodeError(`${this.#found} of ${this.#root.entries} records are left`);
  }

  *#page(number: bigint, depth: number): Generator<NodeRecord, void, undefined> {
    const { pageSize } = this.#root;
    const page = readBytes(this.#file, Number(number) * pageSize, pageSize);
    const kind = page.readUInt16LE(18) & 0x0f;
    if (page.readBigUInt64LE(0) !== number || depth > deepest)
      throw new DamagedNodeError(`page ${number} has the wrong page number`);
    const count = page.readUInt16LE(20) >>> 1;
    for (let index = 0; index < count; index++) {
      const at = pageHeadBytes + page.readUInt16LE(pageHeadBytes + 2 * index);
      if (at + nodeHeadBytes > pageSize) throw new DamagedNodeError(`page ${number} has a pointer out of bounds`);
      if (kind === flags.branch) yield* this.#page(BigInt(page.readUIntLE(at, 6)), depth + 1);
      else if (kind === flags.leaf) yield this.#record(page, at);
      else throw new DamagedNodeError(`page ${number} is neither a branch nor a leaf`);
    }
  }

  #record(page: Buffer, at: number): NodeRecord {
    const length = page.readUInt32LE(at);
    const keyAt = at + nodeHeadBytes;
    const valueAt = keyAt + page.readUInt16LE(at + 6);
    const key = page.subarray(keyAt, valueAt);
    if (valueAt > page.length || compareBytes(key, this.#last) <= 0)
      throw new DamagedNodeError("keys are out of order");
    this.#last = key;
    this.#found++;
    if ((page.readUInt16LE(at + 4) & isLarge) === 0) return { key, value: page.subarray(valueAt, valueAt + length) };
    const first = Number(page.readBigUInt64LE(valueAt)) * this.#root.pageSize;
    return { key, value: readBytes(this.#file, first + pageHeadBytes, length) };
  }
}

/** Verifies and strips the CRC-32 of key and value that precedes each value. */
function checkedValue({ key, value }: NodeRecord): Uint8Array {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
  const rest = bytes.subarray(4);
  if (bytes.length < 4 || bytes.readUInt32BE(0) !== crc32(rest, crc32(key)))
    throw new DamagedNodeError(`the record of a key of ${key.length} bytes fails its check`);
  return rest;
}

const storeMagic = Buffer.from("RVDSTORE");
const newestStoreFormat = 2;

/** The prefix of live keys. It is a number if the store was ever replaced. */
function spacePrefix(header: NodeRecord | undefined): Buffer {
  const bytes =
    header === undefined || !Buffer.of(0, 1).equals(header.key) ? undefined : Buffer.from(checkedValue(header));
  if (bytes === undefined || !storeMagic.equals(bytes.subarray(0, storeMagic.length)))
    throw new DamagedNodeError("the file is an LMDB database of another program");
  const format = bytes.readUInt16BE(storeMagic.length);
  if (format > newestStoreFormat) throw new NewerFileError(format);
  return format === 1 ? Buffer.alloc(0) : Buffer.concat([Buffer.of(0, 2), bytes.subarray(storeMagic.length + 2)]);
}

/** The trees of a store that an earlier release has written. Throws a {@link DamagedNodeError} where anything in it is damaged. */
function* treesOf(records: Iterator<NodeRecord>): Generator<TreeChanges, void, undefined> {
  const header = records.next();
  const prefix = spacePrefix(header.done === true ? undefined : header.value);
  let tree: string | undefined;
  let step = records.next();
  /** The tree of a live record, or undefined for other records. */
  const treeOf = (key: Uint8Array): string | undefined => {
    const isInForce = prefix.length === 0 ? key[0] !== 0 : prefix.equals(key.subarray(0, prefix.length));
    const nameAt = prefix.length + 1;
    return isInForce
      ? Buffer.from(key.subarray(nameAt, nameAt + (key[prefix.length] as number))).toString()
      : undefined;
  };
  function* changes(): Generator<TreeChange, void, undefined> {
    for (; step.done !== true && treeOf(step.value.key) === tree; step = records.next()) {
      const keyAt = prefix.length + 1 + Buffer.byteLength(tree as string);
      yield { key: step.value.key.subarray(keyAt), value: checkedValue(step.value) };
    }
  }
  while (step.done !== true) {
    tree = treeOf(step.value.key);
    if (tree === undefined) step = records.next();
    else yield { tree, cleared: false, changes: changes() };
  }
}

/**
 * Yields the trees of an LMDB store, from the newest intact meta page. Iteration throws {@link DamagedNodeError} on
 * corruption.
 */
export function importLmdb(file: ReadableFile): Iterable<TreeChanges> {
  const [root] = rootsOf(file);
  if (root === undefined) throw new DamagedNodeError("the file has no root record");
  return treesOf(new LmdbReader(file, root).records());
}
