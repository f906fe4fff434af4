/** A log's directory: files named after their first line's number, and the head. */
import { type FileHandle, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@revoada/utils";

export const headName = "head.json";
/** Far longer than any line, and short enough to parse without holding up the thread. */
export const chunkBytes: number = 64 * 1024;
export const lineFeed = 0x0a;

export function fileName(firstSeq: number): string {
  return `${String(firstSeq).padStart(16, "0")}.jsonl`;
}

/** Oldest first. */
export async function listFiles(directory: string): Promise<string[]> {
  return (await readdir(directory)).filter((name) => /^\d{16}\.jsonl$/.test(name)).sort();
}

/** Empty if there is none. */
export async function readHead(directory: string): Promise<string> {
  return (await readFile(join(directory, headName), "utf8").catch(unlessMissing)) ?? "";
}

/** The chunks of a file from its end, each with its offset. */
export async function* chunksBackwards(file: FileHandle): AsyncGenerator<readonly [Buffer, number]> {
  for (let end = (await file.stat()).size; end > 0; end -= chunkBytes) {
    const position = Math.max(0, end - chunkBytes);
    const { buffer } = await file.read({ buffer: Buffer.alloc(end - position), position });
    yield [buffer, position];
  }
}

/** Drops what an editor may add: a byte order mark and a carriage return. */
export function bareLine(text: string): string {
  return text.slice(text.startsWith("\uFEFF") ? 1 : 0, text.endsWith("\r") ? -1 : undefined);
}
