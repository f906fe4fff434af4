import { setImmediate } from "node:timers/promises";
import type { ByteReader } from "./byte-reader.ts";

/** A file or link of an archive. Paths are untrusted, and may contain `..`. A file's body must be read to its end before the next entry. */
export type TarEntry =
  | { readonly type: "file"; readonly path: string; readonly mode: number; readonly body: AsyncIterable<Uint8Array> }
  | { readonly type: "link" | "symlink"; readonly path: string; readonly target: string };

/** Any entry of an archive. A `special` one is a device or a pipe. */
export type WholeTarEntry = (TarEntry | { readonly type: "directory" } | { readonly type: "special" }) & {
  readonly path: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly modifiedSeconds: number;
  /** Its extended attributes, by names in Latin-1. An ACL that is given as text is `acl.access` or `acl.default`. */
  readonly attributes?: ReadonlyMap<string, Uint8Array>;
};

const blockBytes = 512;
const maxMetadataBytes = 1_048_576;

function textOf(bytes: Buffer, at: number, length: number): string {
  return bytes
    .toString("utf8", at, at + length)
    .split("\0", 1)
    .join("");
}

/** GNU tar writes in base 256 what does not fit in octal. */
function numberOf(block: Buffer, at: number, length: number): number {
  return block[at] === 0x80 ? block.readUIntBE(at + length - 6, 6) : Number.parseInt(textOf(block, at, length), 8);
}

/** The keys and values of a pax header. Each record begins with its length, because a value can have any bytes. */
function* paxRecords(bytes: Buffer): Generator<readonly [string, Buffer]> {
  let at = 0;
  while (at < bytes.length) {
    const record = bytes.subarray(at, at + (Number.parseInt(bytes.toString("latin1", at, at + 12), 10) || 0));
    const equals = record.indexOf("=");
    if (equals < 0) return;
    yield [record.toString("latin1", record.indexOf(" ") + 1, equals), record.subarray(equals + 1, -1)];
    at += record.length;
  }
}

function readPax(bytes: Buffer, fields: Map<string, string>, attributes: Map<string, Uint8Array>): void {
  for (const [key, value] of paxRecords(bytes)) {
    const name = /^SCHILY\.(?:xattr\.|(?=acl\.))(.+)$/s.exec(key)?.[1];
    // GNU tar escapes these two in a name.
    if (name !== undefined) attributes.set(name.replaceAll("%3D", "=").replaceAll("%25", "%"), value);
    else if (/^(path|linkpath|size|uid|gid)$/.test(key)) fields.set(key, value.toString());
  }
}

/** Parses a ustar or GNU header. `extended` holds the fields of a preceding pax or GNU long-name entry. */
function parseHeader(
  block: Buffer,
  extended: ReadonlyMap<string, string>,
  invalid: (reason: string) => Error,
): {
  type: string;
  path: string;
  link: string;
  mode: number;
  size: number;
  uid: number;
  gid: number;
  modifiedSeconds: number;
} {
  const checksum = block.reduce((sum, byte, at) => sum + (at >= 148 && at < 156 ? 0x20 : byte), 0);
  if (checksum !== Number.parseInt(textOf(block, 148, 8), 8)) throw invalid("it is not a tar file, or is damaged");
  const size = Number(extended.get("size") ?? numberOf(block, 124, 12));
  if (!Number.isSafeInteger(size) || size < 0) throw invalid("an entry has no valid size");
  const prefix = textOf(block, 257, 6) === "ustar" ? textOf(block, 345, 155) : "";
  return {
    type: textOf(block, 156, 1) || "0",
    path: extended.get("path") ?? `${prefix}/${textOf(block, 0, 100)}`,
    mode: Number.parseInt(textOf(block, 100, 8), 8),
    link: extended.get("linkpath") ?? textOf(block, 157, 100),
    size,
    uid: Number(extended.get("uid") ?? numberOf(block, 108, 8)) || 0,
    gid: Number(extended.get("gid") ?? numberOf(block, 116, 8)) || 0,
    modifiedSeconds: numberOf(block, 136, 12) || 0,
  };
}

/**
 * Reads the files and links of a tar archive, up to its end marker, which is left unread, or to the end of the input. `invalid` creates the error for a
 * damaged archive.
 */
export async function* readTar(reader: ByteReader, invalid: (reason: string) => Error): AsyncGenerator<TarEntry> {
  for await (const entry of readWholeTar(reader, invalid)) {
    if (entry.type === "file") yield { type: entry.type, path: entry.path, mode: entry.mode, body: entry.body };
    if (entry.type === "link" || entry.type === "symlink")
      yield { type: entry.type, path: entry.path, target: entry.target };
  }
}

/** As {@link readTar}, with directories, owners and times. */
export async function* readWholeTar(
  reader: ByteReader,
  invalid: (reason: string) => Error,
): AsyncGenerator<WholeTarEntry> {
  const extended = new Map<string, string>();
  let attributes = new Map<string, Uint8Array>();
  let headers = 0;
  while ((await reader.peek(blockBytes)).some(Boolean)) {
    const { type, link, size, ...header } = parseHeader(await reader.read(blockBytes), extended, invalid);
    const facts = { ...header, ...(attributes.size > 0 && { attributes }) };
    // Entries in memory are read without any I/O that would let other work run.
    if (++headers % 16 === 0) await setImmediate();
    if (!"xLK".includes(type)) extended.clear();
    if (!"LK".includes(type)) attributes = new Map();
    if (type === "0") yield { type: "file", ...facts, body: reader.stream(size) };
    else if (size > maxMetadataBytes) throw invalid(`${facts.path} has the unsupported type ${type}`);
    else {
      const bytes = await reader.read(size);
      const text = bytes.toString();
      if (type === "x") readPax(bytes, extended, attributes);
      if (type === "L" || type === "K") extended.set(type === "L" ? "path" : "linkpath", text.replace(/\0.*/s, ""));
      if (type === "1" || type === "2") yield { type: type === "1" ? "link" : "symlink", ...facts, target: link };
      if ("3456".includes(type)) yield { type: type === "5" ? "directory" : "special", ...facts };
    }
    const padding = await reader.peek((blockBytes - (size % blockBytes)) % blockBytes);
    await reader.read(padding.length);
  }
}
