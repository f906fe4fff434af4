/** The commands of `btrfs send`, as "Send stream format" in the documentation of Btrfs describes them. */
import type { ByteSource } from "@revoada/utils";

export const commandTypes = {
  mkfile: 3,
  mkdir: 4,
  mknod: 5,
  mkfifo: 6,
  mksock: 7,
  symlink: 8,
  rename: 9,
  link: 10,
  unlink: 11,
  rmdir: 12,
  setXattr: 13,
  removeXattr: 14,
  clone: 16,
  truncate: 17,
  chmod: 18,
  chown: 19,
  utimes: 20,
} as const;

export const fieldTypes = { xattrName: 13, xattrData: 14, path: 15, pathTo: 16, pathLink: 17, clonePath: 22 } as const;

/** The magic and the version. */
const preambleBytes = 17;
/** The length of the fields, the type and the checksum. */
const headerBytes = 10;
/** Version 1 has no longer command. */
const maxCommandBytes = 65_536;

export interface Command {
  readonly type: number;
  /** By type, with one character for each byte. */
  readonly fields: ReadonlyMap<number, string>;
}

/** Bytes of a stream, and the command with which they end if it is a wanted one. */
interface Part {
  readonly bytes: Uint8Array;
  readonly command?: Command;
}

const crcTable = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  return crc;
});

/** Btrfs inverts it neither before nor after. */
function crc32c(bytes: Uint8Array): number {
  let crc = 0;
  for (const byte of bytes) crc = (crc >>> 8) ^ (crcTable[(crc ^ byte) & 0xff] ?? 0);
  return crc >>> 0;
}

export function encodeCommand({ type, fields }: Command): Buffer {
  const length = fields.values().reduce((sum, value) => sum + 4 + value.length, 0);
  const bytes = Buffer.alloc(headerBytes + length);
  bytes.writeUInt32LE(length);
  bytes.writeUInt16LE(type, 4);
  let at = headerBytes;
  for (const [field, value] of fields) {
    bytes.writeUInt16LE(field, at);
    bytes.writeUInt16LE(value.length, at + 2);
    at += 4 + bytes.write(value, at + 4, "latin1");
  }
  bytes.writeUInt32LE(crc32c(bytes), 6);
  return bytes;
}

function decodeCommand(bytes: Buffer): Command {
  const fields = new Map<number, string>();
  for (let at = headerBytes; at + 4 <= bytes.length; at += 4 + bytes.readUInt16LE(at + 2))
    fields.set(bytes.readUInt16LE(at), bytes.toString("latin1", at + 4, at + 4 + bytes.readUInt16LE(at + 2)));
  return { type: bytes.readUInt16LE(4), fields };
}

/** Yields all bytes of a stream, and decodes the commands of some types that have at least `minBytes`. It leaves a malformed stream for `btrfs receive` to refuse. */
export async function* splitStream(
  chunks: ByteSource,
  wanted: readonly number[],
  minBytes = 0,
): AsyncGenerator<Part, void> {
  let rest: Buffer = Buffer.alloc(0);
  /** Where the next command begins. File contents pass without being buffered. */
  let at = preambleBytes;
  for await (const chunk of chunks) {
    rest = rest.length === 0 ? Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length) : Buffer.concat([rest, chunk]);
    while (at + headerBytes <= rest.length) {
      const end = at + headerBytes + rest.readUInt32LE(at);
      if (end - at < minBytes || end - at > maxCommandBytes || !wanted.includes(rest.readUInt16LE(at + 4))) {
        at = end;
        continue;
      }
      if (end > rest.length) break;
      yield { bytes: rest.subarray(0, end), command: decodeCommand(rest.subarray(at, end)) };
      rest = rest.subarray(end);
      at = 0;
    }
    const passedBytes = Math.min(at, rest.length);
    if (passedBytes > 0) yield { bytes: rest.subarray(0, passedBytes) };
    rest = rest.subarray(passedBytes);
    at -= passedBytes;
  }
  if (rest.length > 0) yield { bytes: rest };
}
