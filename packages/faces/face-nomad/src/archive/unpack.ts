import { posix } from "node:path";
import { setImmediate } from "node:timers/promises";
import { crc32, createGunzip, createInflateRaw } from "node:zlib";
import { ByteReader, readTar } from "@revoada/utils/node";
import { collect, slices } from "./slices.ts";

/** A regular file of an archive. `path` is relative and stays inside the destination. */
export interface ArchiveFile {
  readonly path: string;
  readonly mode: number;
  readonly bytes: Uint8Array;
}

const maxFiles = 4096;
const tarBlockBytes = 512;
/** How far from the end of a zip file its last record is looked for. */
const zipTailBytes = 1024 * 1024;

/** Extracts the regular files of an archive. Rejects if it is damaged or expands to more than `maxBytes`. */
export async function unpack(format: string, bytes: Uint8Array, maxBytes: number): Promise<ArchiveFile[]> {
  const files: ArchiveFile[] = [];
  const tooLarge = `the archive expands to more than ${maxBytes} bytes or ${maxFiles} files`;
  let totalBytes = 0;
  try {
    for await (const file of entries(format, Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), maxBytes)) {
      totalBytes += file.bytes.length;
      if (totalBytes > maxBytes || files.length === maxFiles) throw new Error(tooLarge);
      if (file.path.split("/").includes("..")) throw new Error(`the archive entry "${file.path}" contains ".."`);
      files.push({ path: posix.join(".", file.path), mode: file.mode & 0o777, bytes: file.bytes });
    }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new Error(code === "ERR_BUFFER_TOO_LARGE" ? tooLarge : `invalid ${format} archive`, { cause: error });
  }
  return files;
}

async function* entries(format: string, archive: Buffer, maxBytes: number): AsyncGenerator<ArchiveFile> {
  if (format === "zip") yield* zipEntries(archive, maxBytes);
  else if (format === "tar") yield* tarEntries(archive);
  else if (format === "tar.gz" || format === "tgz") {
    const headersBytes = 4 * tarBlockBytes * maxFiles;
    yield* tarEntries(await collect(createGunzip().end(archive), maxBytes + headersBytes));
  } else throw new Error(`the archive format "${format}" is not supported: use tar, tar.gz, tgz or zip`);
}

async function* tarEntries(archive: Buffer): AsyncGenerator<ArchiveFile> {
  const invalid = (reason = "it is truncated"): Error => new Error(`invalid tar archive: ${reason}`);
  for await (const entry of readTar(new ByteReader([archive], invalid), invalid)) {
    if (entry.type !== "file") continue;
    // The archive is one chunk, so a body is at most one view of it.
    let bytes: Uint8Array = Buffer.alloc(0);
    for await (const part of entry.body) bytes = part;
    yield { path: entry.path, mode: entry.mode, bytes };
  }
}

/** Reads the central directory (APPNOTE 4.3.12), which has the Unix modes that executables need. */
async function* zipEntries(archive: Buffer, maxBytes: number): AsyncGenerator<ArchiveFile> {
  const tail = archive.subarray(-zipTailBytes);
  const end = tail.lastIndexOf("PK\u0005\u0006");
  if (end < 0) throw new Error("invalid zip archive");
  let offset = tail.readUInt32LE(end + 16);
  for (let left = tail.readUInt16LE(end + 10); left > 0; left--) {
    await setImmediate();
    const entry = archive.subarray(offset);
    const nameEnd = 46 + entry.readUInt16LE(28);
    offset += nameEnd + entry.readUInt16LE(30) + entry.readUInt16LE(32);
    const path = entry.toString("utf8", 46, nameEnd).replaceAll("\\", "/");
    const mode = entry.readUInt16LE(40) || 0o644;
    if (path.endsWith("/") || ![0, 0o100000].includes(mode & 0o170000)) continue;
    const isEncrypted = (entry.readUInt16LE(8) & 1) === 1;
    const method = entry.readUInt16LE(10);
    if (isEncrypted || (method !== 0 && method !== 8))
      throw new Error(`"${path}" is encrypted or not compressed with deflate`);
    const local = archive.subarray(entry.readUInt32LE(42));
    const stored = local
      .subarray(30 + local.readUInt16LE(26) + local.readUInt16LE(28))
      .subarray(0, entry.readUInt32LE(20));
    const bytes = method === 0 ? stored : await collect(createInflateRaw().end(stored), maxBytes);
    let checksum = 0;
    for await (const slice of slices([bytes])) checksum = crc32(slice, checksum);
    if (checksum !== entry.readUInt32LE(16)) throw new Error(`invalid zip archive: wrong checksum of "${path}"`);
    yield { path, mode, bytes };
  }
}
