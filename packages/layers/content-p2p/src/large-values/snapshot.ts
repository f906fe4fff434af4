/**
 * Keeps snapshots self-contained. One with large values is a magic, each value behind its length and SHA-256, a length of 0, the number of values, and
 * then the catalog's own snapshot. Without large values it is the catalog's snapshot unchanged.
 */
import { hash } from "node:crypto";
import { type Catalog, FabricError, type Revision } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { uint32Bytes } from "@revoada/utils";
import { ByteReader } from "@revoada/utils/node";
import { recordOwner, Records } from "../cluster/records.ts";
import { maxLargeValueBytes, parseValueHold, type ValueBlobs } from "./reference.ts";

type Options = Parameters<Catalog["snapshot"]>[0];

const magic = Buffer.from("RVDVALS\u0001");
const chunkBytes = 262_144;

function invalid(reason: string): FabricError {
  return new FabricError("CATALOG_SNAPSHOT_INVALID", `the snapshot is invalid: ${reason}`);
}

export async function* snapshotWithValues(
  catalog: Catalog,
  blobs: () => Promise<ValueBlobs>,
  options: Options,
): AsyncGenerator<Uint8Array> {
  let isFirst = true;
  for await (const chunk of catalog.snapshot(options)) {
    // The first chunk fixes the snapshot's revision. Holds outlive their references, so those read afterwards cover it.
    if (isFirst) yield* writeValues(catalog, blobs, options?.signal);
    isFirst = false;
    yield chunk;
  }
}

async function* writeValues(
  catalog: Catalog,
  blobs: () => Promise<ValueBlobs>,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array> {
  const holds = await new Records(privateCatalog(catalog, recordOwner)).list("hold/");
  const hashes = new Set(holds.flatMap(({ key }) => parseValueHold(key)?.hash ?? []));
  if (hashes.size === 0) return;
  yield magic;
  for (const blob of hashes) {
    const value = await (await blobs()).read(blob, signal);
    yield Buffer.concat([uint32Bytes(value.length), hash("sha256", value, "buffer")]);
    for (let at = 0; at < value.length; at += chunkBytes) yield value.subarray(at, at + chunkBytes);
  }
  yield Buffer.concat([uint32Bytes(0), uint32Bytes(hashes.size)]);
}

export async function restoreWithValues(
  catalog: Catalog,
  blobs: () => Promise<ValueBlobs>,
  chunks: AsyncIterable<Uint8Array>,
  options: Options,
): Promise<Revision> {
  const reader = new ByteReader(chunks, () => invalid("it is truncated"));
  const restore = (): Promise<Revision> => catalog.restore(reader.stream(), options);
  try {
    if (!magic.equals(await reader.peek(magic.length))) return await restore();
    return await (await blobs()).publish(readValues(reader), restore);
  } finally {
    reader.close();
  }
}

async function* readValues(reader: ByteReader): AsyncGenerator<Uint8Array> {
  const readUint32 = async (): Promise<number> => (await reader.read(4)).readUInt32BE();
  await reader.read(magic.length);
  let count = 0;
  for (let length = await readUint32(); length > 0; length = await readUint32(), count++) {
    if (length > maxLargeValueBytes) throw invalid(`it announces a value of ${length} bytes`);
    const checksum = await reader.read(32);
    const value = await reader.read(length);
    if (!checksum.equals(hash("sha256", value, "buffer"))) throw invalid("a large value does not match its checksum");
    yield value;
  }
  if (count !== (await readUint32())) throw invalid("a large value is missing");
}
