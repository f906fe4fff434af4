import { posix } from "node:path";
import { pipeline, Readable } from "node:stream";
import { createGunzip, createZstdDecompress } from "node:zlib";
import type { ByteSource } from "../async.ts";
import { ByteReader } from "../byte-reader.ts";
import { ContentError } from "../errors.ts";

/** A file or link of an archive. A file's body must be read to its end before the next entry. */
export type TarEntry =
  | { readonly path: string; readonly body: AsyncIterable<Uint8Array> }
  | { readonly path: string; readonly target: string };

const blockBytes = 512;
const maxMetadataBytes = 1_048_576;

function invalid(reason: string): ContentError {
  return new ContentError("CONTENT_INVALID_IMAGE", `cannot read the archive: ${reason}`);
}

const truncated = (): ContentError => invalid("it is truncated");

/** The compression of a stream, by its first four bytes. */
export function compressionOf(start: Buffer): "gzip" | "zstd" | undefined {
  const magic = start.toString("hex");
  if (magic.startsWith("1f8b")) return "gzip";
  return magic.startsWith("28b52ffd") ? "zstd" : undefined;
}

async function* decompress(source: ByteSource): AsyncGenerator<Uint8Array> {
  const reader = new ByteReader(source, truncated);
  try {
    const compression = compressionOf(await reader.peek(4));
    if (compression === undefined) return yield* reader.stream();
    const decoder = (compression === "gzip" ? createGunzip : createZstdDecompress)({ chunkSize: 262_144 });
    // A failure of the pipeline destroys the decoder, and so reaches its reader.
    yield* pipeline(Readable.from(reader.stream()), decoder, () => {});
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw /^Z(?:STD)?_/.test(String(code)) ? invalid(message) : error;
  } finally {
    reader.close();
  }
}

function textOf(bytes: Buffer, at = 0, length = bytes.length): string {
  return bytes
    .toString("utf8", at, at + length)
    .split("\0", 1)
    .join("");
}

/** A path inside the archive. It is only ever a key, never a path on disk. */
export function normalizePath(path: string): string {
  return posix.join("/", path).slice(1);
}

/** Parses a ustar or GNU header. `extended` holds the fields of a preceding pax or GNU long-name entry. */
function parseHeader(
  block: Buffer,
  extended: ReadonlyMap<string, string>,
): { type: string; path: string; link: string; size: number } {
  const checksum = block.reduce((sum, byte, at) => sum + (at >= 148 && at < 156 ? 0x20 : byte), 0);
  if (checksum !== Number.parseInt(textOf(block, 148, 8), 8)) throw invalid("it is not a tar file, or is damaged");
  const ownSize = block[124] === 0x80 ? block.readUIntBE(130, 6) : Number.parseInt(textOf(block, 124, 12), 8);
  const size = Number(extended.get("size") ?? ownSize);
  if (!Number.isSafeInteger(size) || size < 0) throw invalid("an entry has no valid size");
  const prefix = textOf(block, 257, 6) === "ustar" ? textOf(block, 345, 155) : "";
  return {
    type: textOf(block, 156, 1) || "0",
    path: normalizePath(extended.get("path") ?? `${prefix}/${textOf(block, 0, 100)}`),
    link: extended.get("linkpath") ?? textOf(block, 157, 100),
    size,
  };
}

/** Reads the files and links of a tar archive, which may be compressed with gzip or zstd. */
export async function* readTar(source: ByteSource): AsyncGenerator<TarEntry> {
  const reader = new ByteReader(decompress(source), truncated);
  const extended = new Map<string, string>();
  try {
    if ((await reader.peek(blockBytes)).length < blockBytes) throw invalid("it is not a tar file");
    for (let block = await reader.read(blockBytes); block.some(Boolean); block = await reader.read(blockBytes)) {
      const { type, path, link, size } = parseHeader(block, extended);
      if (!"xLK".includes(type)) extended.clear();
      if (type === "0") yield { path, body: reader.stream(size) };
      else if (size > maxMetadataBytes) throw invalid(`${path} has the unsupported type ${type}`);
      else {
        const text = textOf(await reader.read(size));
        if (type === "x")
          for (const [, key = "", value = ""] of text.matchAll(/^\d+ (path|linkpath|size)=(.*)$/gm))
            extended.set(key, value);
        if (type === "L" || type === "K") extended.set(type === "L" ? "path" : "linkpath", text);
        if (type === "1") yield { path, target: normalizePath(link) };
        if (type === "2") yield { path, target: normalizePath(`${posix.dirname(path)}/${link}`) };
      }
      await reader.read((blockBytes - (size % blockBytes)) % blockBytes);
    }
    // The checksum of a compressed archive comes after the padding.
    await reader.peek(maxMetadataBytes);
  } finally {
    reader.close();
  }
}
