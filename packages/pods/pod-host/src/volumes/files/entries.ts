/** Reads the entries of a volume's archive, and writes them under other names. */
import type { ByteSource } from "@revoada/utils";
import { ByteReader } from "@revoada/utils/node";
import { blockBytes, damaged, padded, readExtents, readHeader } from "../archive-format.ts";
import { repairedArchive } from "../archive-repair.ts";
import { type FileLine, modeText, splitPath, textOf } from "./order.ts";

const zeroBytes = 65_536;
const sparseName = "GNU.sparse.name";
const sparseSize = "GNU.sparse.realsize";
const types: Readonly<Record<string, Entry["type"]>> = { 0: "file", 1: "link", 2: "symlink", 5: "directory" };

export interface Entry {
  readonly names: readonly string[];
  /** A `link` is a further name of an earlier entry. */
  readonly type: FileLine["type"] | "link";
  readonly target: string;
  readonly fields: string;
  readonly records: ReadonlyMap<string, string>;
  /** Of the content in the archive. */
  readonly size: number;
  /** The content, with its padding. It can be read until the next entry is asked for. */
  readonly body: AsyncIterable<Uint8Array>;
}

export const archiveEnd = (): Uint8Array => Buffer.alloc(2 * blockBytes);

const textAt = (fields: string, start: number): string => fields.slice(start, start + 100).replace(/\0.*/s, "");
const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, "0")}\0`;

export async function* entriesOf(archive: ByteSource): AsyncGenerator<Entry, void> {
  const reader = new ByteReader(repairedArchive(archive), damaged);
  try {
    while ((await reader.peek(blockBytes)).some(Boolean)) {
      const { fields, records, size } = await readHeader(reader);
      let unreadBytes = padded(size);
      const body = async function* (): AsyncGenerator<Uint8Array> {
        for await (const chunk of reader.stream(unreadBytes)) {
          unreadBytes -= chunk.length;
          yield chunk;
        }
      };
      const names = splitPath(records.get(sparseName) ?? records.get("path") ?? textAt(fields, 0));
      const target = records.get("linkpath") ?? textAt(fields, 157);
      yield { names, type: types[fields.charAt(156)] ?? "special", target, fields, records, size, body: body() };
      for await (const _ of body());
    }
  } finally {
    reader.close();
  }
}

export function modeOf({ fields }: Entry): number {
  return Number.parseInt(fields.slice(100, 108), 8);
}

export function lineOf(entry: Entry): FileLine {
  const { names, type, target, fields, records, size } = entry;
  const numberOf = (key: string, start: number, end: number): number =>
    Number(records.get(key) ?? Number.parseInt(fields.slice(start, end), 8));
  return {
    path: textOf(names.join("/")),
    type: type === "link" ? "file" : type,
    mode: modeText(modeOf(entry)),
    uid: numberOf("uid", 108, 116),
    gid: numberOf("gid", 116, 124),
    bytes: Number(records.get(sparseSize) ?? size),
    modifiedMs: Math.floor(1000 * numberOf("mtime", 136, 148)),
    target: type === "symlink" ? textOf(target) : undefined,
  };
}

function replaced(fields: string, start: number, text: string): string {
  return fields.slice(0, start) + text + fields.slice(start + text.length);
}

function withChecksum(fields: string): string {
  const blank = replaced(fields, 148, " ".repeat(8));
  const sum = Buffer.from(blank, "latin1").reduce((total, byte) => total + byte, 0);
  return replaced(blank, 148, octal(sum, 6));
}

export function withMode(entry: Entry, mode: number): Entry {
  return { ...entry, fields: withChecksum(replaced(entry.fields, 100, octal(mode, 7))) };
}

/** The length of a record includes its own digits. */
function recordText([key, value]: readonly [string, string]): string {
  const rest = ` ${key}=${value}\n`;
  const length = rest.length + String(rest.length + String(rest.length).length).length;
  return `${length}${rest}`;
}

/** An entry as it is in an archive. Its names go into records, which override the fields. */
export async function* entryBytes(entry: Entry): AsyncGenerator<Uint8Array, void> {
  const { names, type, target, fields, body } = entry;
  const path = [".", ...names].join("/");
  const records = new Map(entry.records).set("path", path);
  if (records.has(sparseSize)) records.set(sparseName, path);
  if (type === "link" || type === "symlink") records.set("linkpath", target);
  const text = [...records].map(recordText).join("");
  const extension = replaced(replaced(fields, 0, "./PaxHeaders".padEnd(100, "\0")), 124, octal(text.length, 11));
  const header = withChecksum(replaced(extension, 156, "x")) + text.padEnd(padded(text.length), "\0") + fields;
  yield Buffer.from(header, "latin1");
  yield* body;
}

function* zeros(length: number): Generator<Uint8Array> {
  for (let left = length; left > 0; left -= zeroBytes) yield Buffer.alloc(Math.min(left, zeroBytes));
}

/** The bytes of a file, with zeros for its holes. */
export async function* contentOf({ records, size, body }: Entry): AsyncGenerator<Uint8Array, void> {
  const reader = new ByteReader(body, damaged);
  const extents = records.has(sparseSize) ? (await readExtents(reader)).extents : [{ start: 0, length: size }];
  let position = 0;
  // The last extent of a repaired archive is empty, and at the end of the file.
  for (const { start, length } of extents) {
    yield* zeros(start - position);
    yield* reader.stream(length);
    await reader.read(padded(length) - length);
    position = start + length;
  }
}
