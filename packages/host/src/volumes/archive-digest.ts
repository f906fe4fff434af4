/** The format is described under "Sparse Formats" in the manual of GNU tar, and under `pax` in POSIX. */
import { createHash, type Hash } from "node:crypto";
import { ByteReader } from "@revoada/fabric/node";
import type { ByteSource } from "@revoada/fabric/util";
import { VolumeError } from "./errors.ts";

const blockBytes = 512;
const readBytes = 65_536;
const maxRecordBytes = 16 * 2 ** 20;
const maxExtents = 2 ** 23;
const zeros = Buffer.alloc(blockBytes);
/** Records that depend on the machine, or on whether a file is stored as sparse. Headers have the time in whole seconds. */
const incidental = /^(?:path|size|mtime|hdrcharset|SCHILY\.xattr\.security\.selinux|GNU\.sparse\..*)$/;

const damaged = (): Error => new VolumeError("VOLUME_COPY_FAILED", "the archive of the volume is damaged");
const padded = (length: number): number => Math.ceil(length / blockBytes) * blockBytes;

function bounded(value: number, most: number = Number.MAX_SAFE_INTEGER): number {
  if (Number.isInteger(value) && value >= 0 && value <= most) return value;
  throw damaged();
}

/** Each record is `LENGTH KEY=VALUE\n`. */
function parseRecords(text: string): ReadonlyMap<string, string> {
  const records = new Map<string, string>();
  for (let at = 0; at < text.length;) {
    const [space, equals] = [text.indexOf(" ", at), text.indexOf("=", at)];
    const end = at + Number(text.slice(at, space));
    if (!(at < space && space < equals && equals < end)) throw damaged();
    records.set(text.slice(space + 1, equals), text.slice(equals + 1, end - 1));
    at = end;
  }
  return records;
}

/** The offset and length of each extent of a sparse file, in one list. */
async function readExtents(reader: ByteReader): Promise<readonly number[]> {
  const numbers: number[] = [];
  for (let rest = ""; numbers.length <= 2 * bounded(numbers[0] ?? 0, maxExtents);) {
    const lines = (rest + (await reader.read(blockBytes)).toString("latin1")).split("\n");
    rest = lines.pop() ?? "";
    if (lines.length === 0) throw damaged();
    numbers.push(...lines.map((line) => bounded(Number(line))));
  }
  return numbers.slice(1);
}

/** Hashes the blocks that are not zero into `data`, and where each run of them lies into `layout`. */
async function hashContent(reader: ByteReader, extents: readonly number[], layout: Hash, data: Hash): Promise<void> {
  let runEnd = 0;
  for (let index = 0; index < extents.length; index += 2) {
    const [start = 0, length = 0] = extents.slice(index, index + 2);
    for (let done = 0; done < length; done += readBytes) {
      const part = await reader.read(Math.min(readBytes, padded(length - done)));
      for (let from = 0, to = 0; from < part.length; from = to += blockBytes) {
        while (to < part.length && (part[to] !== 0 || zeros.compare(part, to, to + blockBytes) !== 0)) to += blockBytes;
        if (to === from) continue;
        if (start + done + from !== runEnd) layout.update(`${runEnd} ${start + done + from} `);
        data.update(part.subarray(from, to));
        runEnd = start + done + to;
      }
    }
  }
  layout.update(`${runEnd}\n`);
}

/**
 * A SHA-256 of what `pack` streams. Equal directories have equal digests even where their archives differ: file systems place holes and order
 * attributes in their own ways. Holes cost no time.
 */
export async function archiveDigest(chunks: ByteSource): Promise<string> {
  const reader = new ByteReader(chunks, damaged);
  const [layout, data] = [createHash("sha256"), createHash("sha256")];
  let records: ReadonlyMap<string, string> = new Map();
  let hasEnded = false;
  try {
    while ((await reader.peek(1)).length > 0) {
      const block = await reader.read(blockBytes);
      hasEnded = block.equals(zeros);
      if (hasEnded) continue;
      const header = block.toString("latin1");
      const size = bounded(Number(records.get("size") ?? Number.parseInt(header.slice(124, 136), 8)));
      if (header[156] === "x") {
        records = parseRecords((await reader.read(padded(bounded(size, maxRecordBytes)))).toString("latin1", 0, size));
        continue;
      }
      const realSize = records.get("GNU.sparse.realsize");
      const name = records.get("GNU.sparse.name") ?? records.get("path") ?? header.slice(0, 100).split("\0", 1)[0];
      const [modeAndOwner, time, typeAndLink] = [
        header.slice(100, 124),
        header.slice(136, 148),
        header.slice(156, 257),
      ];
      const device = /^[34]/.test(typeAndLink) ? header.slice(329, 345) : "";
      const others = [...records].flatMap(([key, value]) => (incidental.test(key) ? [] : `${key}=${value}`)).toSorted();
      layout.update(JSON.stringify([name, Number(realSize ?? size), modeAndOwner, time, typeAndLink, device, others]));
      await hashContent(reader, realSize === undefined ? [0, size] : await readExtents(reader), layout, data);
      records = new Map();
    }
  } finally {
    reader.close();
  }
  // tar accepts an archive that was cut between two files.
  if (!hasEnded) throw damaged();
  return layout.update(data.digest()).digest("hex");
}
