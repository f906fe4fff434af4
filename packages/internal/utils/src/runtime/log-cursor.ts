import { readdirSync } from "node:fs";
import { type FileHandle, open, stat } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@revoada/fabric/internal/util";

/** `0.log` is written; `0.log.1` is the one before it, and so on. */
const logName = /^(\d+)\.log(?:\.(\d+))?$/;

/** The log files of one run in a directory, the oldest first. */
function logFilesOf(directory: string, run: number): readonly string[] {
  return readdirSync(directory)
    .map((name) => ({ name, match: logName.exec(name) }))
    .filter(({ match }) => Number(match?.[1] ?? -1) === run)
    .toSorted((a, b) => Number(b.match?.[2] ?? 0) - Number(a.match?.[2] ?? 0))
    .map(({ name }) => join(directory, name));
}

interface OpenFile {
  readonly handle: FileHandle;
  readonly inode: number;
}

const readBytes = 64 * 1024;
const newline = 10;
/** A rotation explains a few misses. A link that leads nowhere would be missed for ever. */
const maxOpenAttempts = 100;

/** The offset after the last line that `matches`, which is called from the end backwards. An unterminated line is still being written. */
async function offsetAfterLast(handle: FileHandle, matches: (line: Buffer) => boolean): Promise<number | undefined> {
  const buffer = Buffer.allocUnsafe(readBytes);
  let rest: Buffer = Buffer.alloc(0);
  for (let offset = (await handle.stat()).size; offset > 0;) {
    const length = Math.min(offset, readBytes);
    offset -= length;
    const { bytesRead } = await handle.read(buffer, 0, length, offset);
    const bytes = Buffer.concat([buffer.subarray(0, bytesRead), rest]);
    let end = bytes.lastIndexOf(newline) + 1;
    while (end > 0) {
      const start = bytes.subarray(0, end - 1).lastIndexOf(newline) + 1;
      if (start === 0 && offset > 0) break;
      if (matches(bytes.subarray(start, end - 1))) return offset + end;
      end = start;
    }
    rest = bytes.subarray(0, end);
  }
  return undefined;
}

/** A position in the log of a run, at first its start. It holds its files open, so a rotation does not move it. */
export class LogCursor implements AsyncDisposable {
  readonly #directory: string;
  readonly #run: number;
  readonly #buffer = Buffer.allocUnsafe(readBytes);
  /** The file of the position, and its successors as far as they have been opened. */
  readonly #files: OpenFile[] = [];
  #offset = 0;

  constructor(directory: string, run: number) {
    this.#directory = directory;
    this.#run = run;
  }

  /** Moves a new cursor behind the last line that `matches`, if there is one. Reads backwards, and no further than that. */
  async seekAfterLast(matches: (line: Buffer) => boolean): Promise<void> {
    for (let hasMore = true; hasMore;) hasMore = await this.#openNext();
    for (const file of this.#files.toReversed()) {
      const offset = await offsetAfterLast(file.handle, matches);
      if (offset === undefined) continue;
      await this.#closeOldest(this.#files.indexOf(file));
      this.#offset = offset;
      return;
    }
  }

  /** The next chunk, which overwrites the one before. Undefined if all that was written has been read. */
  async read(): Promise<Buffer | undefined> {
    for (;;) {
      const bytesRead = (await this.#files[0]?.handle.read(this.#buffer, 0, readBytes, this.#offset))?.bytesRead ?? 0;
      this.#offset += bytesRead;
      if (bytesRead > 0) return this.#buffer.subarray(0, bytesRead);
      // A file is complete only once it has a successor, so it is read again after that was opened.
      if (this.#files.length > 1) await this.#closeOldest(1);
      else if (!(await this.#openNext())) return undefined;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#closeOldest(this.#files.length);
  }

  async #closeOldest(count: number): Promise<void> {
    this.#offset = 0;
    await Promise.all(this.#files.splice(0, count).map(({ handle }) => handle.close()));
  }

  /** The successor of the newest open file, or the oldest file if that was deleted. */
  async #findNext(): Promise<{ readonly path: string; readonly inode: number | undefined } | undefined> {
    const paths = logFilesOf(this.#directory, this.#run);
    const found = await Promise.all(
      paths.map(async (path) => ({ path, inode: (await stat(path).catch(unlessMissing))?.ino })),
    );
    const newest = this.#files.at(-1);
    return found[newest === undefined ? 0 : found.findLastIndex(({ inode }) => inode === newest.inode) + 1];
  }

  /** Returns false if there is no further file. */
  async #openNext(): Promise<boolean> {
    for (let attempt = 1; ; attempt += 1) {
      const next = await this.#findNext();
      if (next === undefined) return false;
      const isLastAttempt = attempt === maxOpenAttempts;
      const handle = await (isLastAttempt ? open(next.path, "r") : open(next.path, "r").catch(unlessMissing));
      if (handle === undefined) continue;
      let isKept = false;
      try {
        const inode = (await handle.stat()).ino;
        // A rotation during the search or after it gives the name to a later file.
        isKept = isLastAttempt || (inode === next.inode && inode === (await this.#findNext())?.inode);
        if (isKept) this.#files.push({ handle, inode });
      } finally {
        if (!isKept) await handle.close();
      }
      if (isKept) return true;
    }
  }
}
