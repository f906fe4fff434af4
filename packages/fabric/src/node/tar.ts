import { setImmediate } from "node:timers/promises";
import type { ByteReader } from "./byte-reader.ts";

/** A file or link of an archive. Paths are untrusted, and may contain `..`. A file's body must be read to its end before the next entry. */
export type TarEntry =
  | { readonly type: "file"; readonly path: string; readonly mode: number; readonly body: AsyncIterable<Uint8Array> }
  | { readonly type: "link" | "symlink"; readonly path: string; readonly target: string };

const blockBytes = 512;
const maxMetadataBytes = 1_048_576;

function textOf(bytes: Buffer, at: number, length: number): string {
  return bytes
    .toString("utf8", at, at + length)
    .split("\0", 1)
    .join("");
}

/** Parses a ustar or GNU header. `extended` holds the fields of a preceding pax or GNU long-name entry. */
function parseHeader(
  block: Buffer,
  extended: ReadonlyMap<string, string>,
  invalid: (reason: string) => Error,
): { type: string; path: string; link: string; mode: number; size: number } {
  const checksum = block.reduce((sum, byte, at) => sum + (at >= 148 && at < 156 ? 0x20 : byte), 0);
  if (checksum !== Number.parseInt(textOf(block, 148, 8), 8)) throw invalid("it is not a tar file, or is damaged");
  const ownSize = block[124] === 0x80 ? block.readUIntBE(130, 6) : Number.parseInt(textOf(block, 124, 12), 8);
  const size = Number(extended.get("size") ?? ownSize);
  if (!Number.isSafeInteger(size) || size < 0) throw invalid("an entry has no valid size");
  const prefix = textOf(block, 257, 6) === "ustar" ? textOf(block, 345, 155) : "";
  return {
    type: textOf(block, 156, 1) || "0",
    path: extended.get("path") ?? `${prefix}/${textOf(block, 0, 100)}`,
    mode: Number.parseInt(textOf(block, 100, 8), 8),
    link: extended.get("linkpath") ?? textOf(block, 157, 100),
    size,
  };
}

/**
 * Reads the files and links of a tar archive, up to its end marker, which is left unread, or to the end of the input. `invalid` creates the error for a
 * damaged archive.
 */
export async function* readTar(reader: ByteReader, invalid: (reason: string) => Error): AsyncGenerator<TarEntry> {
  const extended = new Map<string, string>();
  let headers = 0;
  while ((await reader.peek(blockBytes)).some(Boolean)) {
    const { type, path, link, mode, size } = parseHeader(await reader.read(blockBytes), extended, invalid);
    // Entries in memory are read without any I/O that would let other work run.
    if (++headers % 16 === 0) await setImmediate();
    if (!"xLK".includes(type)) extended.clear();
    if (type === "0") yield { type: "file", path, mode, body: reader.stream(size) };
    else if (size > maxMetadataBytes) throw invalid(`${path} has the unsupported type ${type}`);
    else {
      const text = (await reader.read(size)).toString();
      if (type === "x")
        for (const [, key = "", value = ""] of text.matchAll(/^\d+ (path|linkpath|size)=(.*)$/gm))
          extended.set(key, value);
      if (type === "L" || type === "K") extended.set(type === "L" ? "path" : "linkpath", text.replace(/\0.*/s, ""));
      if (type === "1" || type === "2") yield { type: type === "1" ? "link" : "symlink", path, target: link };
    }
    const padding = await reader.peek((blockBytes - (size % blockBytes)) % blockBytes);
    await reader.read(padding.length);
  }
}
