import { createHash, type Hash } from "node:crypto";
import type { ByteSource } from "@revoada/utils";
import { ByteReader } from "@revoada/utils/node";
import { blockBytes, damaged, type Extent, padded, readExtents, readHeader } from "./archive-format.ts";

const readBytes = 65_536;
const zeros = Buffer.alloc(blockBytes);
/** Records that depend on the machine, or on whether a file is stored as sparse. Headers have the time in whole seconds. */
const incidental = /^(?:path|size|mtime|hdrcharset|SCHILY\.xattr\.security\.selinux|GNU\.sparse\..*)$/;

/** Hashes the blocks that are not zero into `data`, and where each run of them lies into `layout`. */
async function hashContent(reader: ByteReader, extents: readonly Extent[], layout: Hash, data: Hash): Promise<void> {
  let runEnd = 0;
  for (const { start, length } of extents) {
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
  const layout = createHash("sha256");
  const data = createHash("sha256");
  let hasEnded = false;
  try {
    while ((await reader.peek(1)).length > 0) {
      hasEnded = zeros.equals(await reader.peek(blockBytes));
      if (hasEnded) {
        await reader.read(blockBytes);
        continue;
      }
      const { fields: header, records, size } = await readHeader(reader);
      const realSize = records.get("GNU.sparse.realsize");
      const name = records.get("GNU.sparse.name") ?? records.get("path") ?? header.slice(0, 100).split("\0", 1)[0];
      const modeAndOwner = header.slice(100, 124);
      const time = header.slice(136, 148);
      const typeAndLink = header.slice(156, 257);
      const device = /^[34]/.test(typeAndLink) ? header.slice(329, 345) : "";
      const others = [...records].flatMap(([key, value]) => (incidental.test(key) ? [] : `${key}=${value}`)).toSorted();
      layout.update(JSON.stringify([name, Number(realSize ?? size), modeAndOwner, time, typeAndLink, device, others]));
      const extents = realSize === undefined ? [{ start: 0, length: size }] : (await readExtents(reader)).extents;
      await hashContent(reader, extents, layout, data);
    }
  } finally {
    reader.close();
  }
  // tar accepts an archive that was cut between two files.
  if (!hasEnded) throw damaged();
  return layout.update(data.digest()).digest("hex");
}
