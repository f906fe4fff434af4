/** The format is described under "Sparse Formats" in the manual of GNU tar, and under `pax` in POSIX. */
import type { ByteReader } from "@revoada/utils/node";
import { VolumeError } from "./errors.ts";

export const blockBytes = 512;
const maxRecordBytes = 16 * 2 ** 20;
const maxExtents = 2 ** 23;

export const damaged = (): Error => new VolumeError("VOLUME_COPY_FAILED", "the archive of the volume is damaged");
export const padded = (length: number): number => Math.ceil(length / blockBytes) * blockBytes;

export function bounded(value: number, most: number = Number.MAX_SAFE_INTEGER): number {
  if (Number.isInteger(value) && value >= 0 && value <= most) return value;
  throw damaged();
}

/** Each record is `LENGTH KEY=VALUE\n`. */
function parseRecords(text: string): ReadonlyMap<string, string> {
  const records = new Map<string, string>();
  for (let at = 0; at < text.length;) {
    const space = text.indexOf(" ", at);
    const equals = text.indexOf("=", at);
    const end = at + Number(text.slice(at, space));
    if (!(at < space && space < equals && equals < end)) throw damaged();
    records.set(text.slice(space + 1, equals), text.slice(equals + 1, end - 1));
    at = end;
  }
  return records;
}

interface Header {
  /** As they were read. */
  readonly bytes: readonly Buffer[];
  /** The block that follows the records. */
  readonly fields: string;
  readonly records: ReadonlyMap<string, string>;
  /** Of the content in the archive. */
  readonly size: number;
}

/** Reads an entry up to its content. */
export async function readHeader(reader: ByteReader): Promise<Header> {
  const sizeIn = (block: Buffer): number => Number.parseInt(block.toString("latin1", 124, 136), 8);
  const extension: Buffer[] = [];
  let records: Header["records"] = new Map();
  let block = await reader.read(blockBytes);
  if (block.toString("latin1", 156, 157) === "x") {
    const text = await reader.read(padded(bounded(sizeIn(block), maxRecordBytes)));
    records = parseRecords(text.toString("latin1", 0, sizeIn(block)));
    extension.push(block, text);
    block = await reader.read(blockBytes);
  }
  const fields = block.toString("latin1");
  // tar holds entries of the other types in memory, whatever their size.
  if (!/[0-6]/.test(fields.charAt(156))) throw damaged();
  const size = bounded(Number(records.get("size") ?? sizeIn(block)));
  // It would take the content of a link or a directory for further entries.
  if (size > 0 && fields[156] !== "0") throw damaged();
  return { bytes: [...extension, block], fields, records, size };
}

/** A part of a file that is no hole. */
export interface Extent {
  readonly start: number;
  readonly length: number;
}

/** Reads the map with which the content of a sparse file begins. */
export async function readExtents(
  reader: ByteReader,
): Promise<{ readonly extents: readonly Extent[]; readonly mapBytes: number }> {
  const numbers: number[] = [];
  let mapBytes = 0;
  for (let rest = ""; numbers.length <= 2 * bounded(numbers[0] ?? 0, maxExtents); mapBytes += blockBytes) {
    const lines = (rest + (await reader.read(blockBytes)).toString("latin1")).split("\n");
    rest = lines.pop() ?? "";
    if (lines.length === 0) throw damaged();
    numbers.push(...lines.map((line) => bounded(Number(line))));
  }
  const extents = Array.from({ length: numbers[0] ?? 0 }, (_, at) => ({
    start: numbers[2 * at + 1] ?? 0,
    length: numbers[2 * at + 2] ?? 0,
  }));
  return { extents, mapBytes };
}
