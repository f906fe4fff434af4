import { mkdir, open, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { makeDirectories, syncDirectory } from "@revoada/fabric/node";
import { ignore, unlessMissing } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { bareLine, chunkBytes, chunksBackwards, fileName, headName, lineFeed, listFiles, readHead } from "./files.ts";
import { type AuditBatch, type AuditSink, type AuditSinkState, checkSize } from "./sink.ts";

const fileCount = 8;
/** Exists from the start of a run to its last seal. It is empty, so that it fits on a full disk. */
const markName = "running";

/** Writes JSON lines to a directory of its own, and deletes the oldest file to stay near `maxBytes`, by default 64 MiB. */
export function fileSink(options: { readonly directory: string; readonly maxBytes?: number | undefined }): AuditSink {
  const { directory, maxBytes = 64 * 2 ** 20 } = options;
  checkSize(maxBytes);
  return new FileSink(directory, maxBytes);
}

class FileSink implements AuditSink {
  readonly #directory: string;
  readonly #maxBytes: number;
  /** The file that takes the next batch; undefined if that begins a new one. */
  #current: string | undefined;
  /** How far the last batch got, in case it comes again. */
  #attempt: { readonly batch: AuditBatch; offset?: number; isWritten?: true } | undefined;

  constructor(directory: string, maxBytes: number) {
    this.#directory = directory;
    this.#maxBytes = maxBytes;
  }

  async open(): Promise<AuditSinkState> {
    await makeDirectories(this.#directory);
    this.#current = (await listFiles(this.#directory)).at(-1);
    if (this.#current !== undefined) await cutTornLine(this.#path(this.#current));
    const head = await readHead(this.#directory);
    const mark = await stat(this.#path(markName)).catch(unlessMissing);
    await writeFile(this.#path(markName), "", { mode: 0o600 });
    return { head, wasInterrupted: mark !== undefined };
  }

  async append(batch: AuditBatch): Promise<void> {
    // The last attempt may have failed because the directory was deleted.
    if (this.#attempt?.batch === batch)
      await mkdir(this.#directory, { mode: 0o700 }).catch(ignore("the write reports the cause"));
    else this.#attempt = { batch };
    if (this.#attempt.isWritten !== true) await this.#write(this.#attempt);
    this.#attempt.isWritten = true;
    if (batch.seal !== undefined || this.#current === undefined) await this.#moveHead(batch);
    if (batch.seal === "stop") await rm(this.#path(markName), { force: true });
    this.#attempt = undefined;
  }

  async *read(): AsyncGenerator<string> {
    for (const name of (await listFiles(this.#directory)).toReversed()) {
      await using file = await open(this.#path(name)).catch(unlessMissing);
      if (file === undefined) continue;
      let rest = Buffer.alloc(0);
      for await (const [chunk, position] of chunksBackwards(file)) {
        const bytes = Buffer.concat([chunk, rest.subarray(0, chunkBytes)]);
        const start = position === 0 ? 0 : bytes.indexOf(lineFeed) + 1 || bytes.length;
        rest = bytes.subarray(0, start);
        for (const line of bytes.toString("utf8", start).split("\n").toReversed())
          if (line !== "") yield bareLine(line);
      }
    }
  }

  /** Opens the file each time, so that records never go to one that was deleted or replaced. */
  async #write(attempt: { readonly batch: AuditBatch; offset?: number }): Promise<void> {
    const { lines, firstSeq, seal } = attempt.batch;
    await using file = await open(this.#path((this.#current ??= fileName(firstSeq))), "a", 0o600);
    const { size } = await file.stat();
    attempt.offset = Math.min(attempt.offset ?? size, size);
    if (size > attempt.offset) await file.truncate(attempt.offset);
    if (attempt.offset === 0) await syncDirectory(this.#directory);
    const bytes = Buffer.from(`${lines.join("\n")}\n`);
    await file.appendFile(bytes);
    const isFull = attempt.offset + bytes.length >= this.#maxBytes / fileCount;
    // The head must never be ahead of the lines on disk.
    if (isFull || seal !== undefined) await file.datasync();
    if (isFull) this.#current = undefined;
  }

  /** The head gives up old files before they are deleted, so a crash in between looks like no removal. */
  async #moveHead(batch: AuditBatch): Promise<void> {
    const names = this.#current === undefined || batch.seal === "start" ? await listFiles(this.#directory) : [];
    let room = this.#maxBytes - (this.#current === undefined ? this.#maxBytes / fileCount : 0);
    let oldestKept: string | undefined;
    for (const name of names.toReversed()) {
      room -= (await stat(this.#path(name))).size;
      if (room < 0 && oldestKept !== undefined) break;
      oldestKept = names.pop();
    }
    const head = batch.head(names.length === 0 ? undefined : Number.parseInt(oldestKept ?? "", 10));
    await writeDurably(this.#path(headName), [Buffer.from(`${head}\n`)], { mode: 0o600 });
    for (const name of names) await rm(this.#path(name), { force: true });
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }
}

async function cutTornLine(path: string): Promise<void> {
  await using file = await open(path, "r+");
  let end = 0;
  for await (const [chunk, position] of chunksBackwards(file)) {
    end = position + chunk.lastIndexOf(lineFeed) + 1;
    if (end > position) break;
  }
  await file.truncate(end);
}
