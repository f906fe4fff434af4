import { posix } from "node:path";
import { pipeline, Readable } from "node:stream";
import { createGunzip, createZstdDecompress } from "node:zlib";
import type { ByteSource } from "@revoada/utils";
import { ByteReader, readTar } from "@revoada/utils/node";
import { ContentError } from "../errors.ts";

/** A file or link of an archive. A file's body must be read to its end before the next entry. */
export type ArchiveEntry =
  | { readonly path: string; readonly body: AsyncIterable<Uint8Array> }
  | { readonly path: string; readonly target: string };

const blockBytes = 512;
const maxPaddingBytes = 1_048_576;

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

/** A path inside the archive. It is only ever a key, never a path on disk. */
export function normalizePath(path: string): string {
  return posix.join("/", path).slice(1);
}

/** Reads the files and links of a tar archive, which may be compressed with gzip or zstd. */
export async function* readArchive(source: ByteSource): AsyncGenerator<ArchiveEntry> {
  const reader = new ByteReader(decompress(source), truncated);
  try {
    if ((await reader.peek(blockBytes)).length < blockBytes) throw invalid("it is not a tar file");
    for await (const entry of readTar(reader, invalid)) {
      const path = normalizePath(entry.path);
      if (entry.type === "file") yield { path, body: entry.body };
      else
        yield {
          path,
          target: normalizePath(entry.type === "link" ? entry.target : `${posix.dirname(path)}/${entry.target}`),
        };
    }
    // The end marker must be there.
    await reader.read(blockBytes);
    // The checksum of a compressed archive comes after the padding.
    await reader.peek(maxPaddingBytes);
  } finally {
    reader.close();
  }
}
