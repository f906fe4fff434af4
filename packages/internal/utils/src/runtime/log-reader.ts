import { type FSWatcher, watch } from "node:fs";
import type { AgentFrame, RunLogOptions } from "@revoada/fabric";
import { LogCursor } from "./log-cursor.ts";

/** Signals the end of a run to a following reader. */
export interface RunEnd {
  isOver(): boolean;
  /** Calls `listener` when the run ends, until the returned function is called. */
  onOver(listener: () => void): () => void;
}

/** One line of a file in the CRI log format. */
interface LogEntry {
  readonly time: string;
  readonly stream: "stdout" | "stderr";
  /** False for a part that the next entry of the stream continues. */
  readonly isWhole: boolean;
  readonly text: Buffer;
}

const newline = 10;
const space = 32;

/** Parses one line without its line break. Returns undefined if it is malformed. */
function parseEntry(line: Buffer): LogEntry | undefined {
  const first = line.indexOf(space);
  const second = line.indexOf(space, first + 1);
  const third = line.indexOf(space, second + 1);
  if (first < 0 || second < 0 || third < 0) return undefined;
  const stream = line.toString("latin1", first + 1, second);
  if (stream !== "stdout" && stream !== "stderr") return undefined;
  // The tag may have further colon-separated parts.
  const isWhole = line[second + 1] !== 80;
  return { time: line.toString("latin1", 0, first), stream, isWhole, text: line.subarray(third + 1) };
}

/** Waits for changes of a directory, without missing one that happens between two waits. */
class Changes implements Disposable {
  readonly #watcher: FSWatcher;
  readonly #stopListening: () => void;
  readonly #signal: AbortSignal;
  #hasChanged = false;
  #wake: () => void = () => undefined;
  readonly #change = (): void => {
    this.#hasChanged = true;
    this.#wake();
  };

  constructor(directory: string, end: RunEnd, signal: AbortSignal) {
    this.#watcher = watch(directory, { persistent: false }, this.#change);
    this.#watcher.on("error", this.#change);
    this.#stopListening = end.onOver(this.#change);
    this.#signal = signal;
    signal.addEventListener("abort", this.#change);
  }

  async next(): Promise<void> {
    if (!this.#hasChanged) await new Promise<void>((resolve) => (this.#wake = resolve));
    this.#hasChanged = false;
  }

  [Symbol.dispose](): void {
    this.#watcher.close();
    this.#stopListening();
    this.#signal.removeEventListener("abort", this.#change);
  }
}

/** Reads from the cursor on. With `end`, follows new output. Each chunk overwrites the one before. */
async function* readFiles(
  directory: string,
  cursor: LogCursor,
  signal: AbortSignal,
  end?: RunEnd,
): AsyncGenerator<Buffer, void, undefined> {
  using changes = end === undefined ? undefined : new Changes(directory, end, signal);
  while (!signal.aborted) {
    const wasOver = end?.isOver() ?? true;
    const chunk = await cursor.read();
    if (chunk !== undefined) yield chunk;
    else if (wasOver) return;
    else await changes?.next();
  }
}

async function* readEntries(
  ...source: Parameters<typeof readFiles>
): AsyncGenerator<readonly LogEntry[], void, undefined> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of readFiles(...source)) {
    const bytes = Buffer.concat([rest, chunk]);
    const entries: LogEntry[] = [];
    let start = 0;
    for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, start)) {
      const entry = parseEntry(bytes.subarray(start, at));
      if (entry !== undefined) entries.push(entry);
      start = at + 1;
    }
    rest = bytes.subarray(start);
    if (entries.length > 0) yield entries;
  }
}

/** Applies the `stream` and `sinceMs` filters. */
function isWanted(entry: LogEntry, options: RunLogOptions): boolean {
  if (options.stream !== undefined && entry.stream !== options.stream) return false;
  return options.sinceMs === undefined || Date.parse(entry.time) >= options.sinceMs;
}

/** Counts the complete lines of a run that pass the filters. */
export async function countLines(
  directory: string,
  run: number,
  options: RunLogOptions,
  signal: AbortSignal,
): Promise<number> {
  await using cursor = new LogCursor(directory, run);
  let lines = 0;
  for await (const entries of readEntries(directory, cursor, signal)) {
    for (const entry of entries) if (entry.isWhole && isWanted(entry, options)) lines += 1;
  }
  return lines;
}

/** Opens a run's log before the last `tailLines` complete lines that pass the filters, or else at its start. */
export async function openLog(directory: string, run: number, options: RunLogOptions): Promise<LogCursor> {
  const cursor = new LogCursor(directory, run);
  const { tailLines } = options;
  if (tailLines === undefined) return cursor;
  let lines = 0;
  try {
    await cursor.seekAfterLast((line) => {
      const entry = parseEntry(line);
      if (entry?.isWhole === true && isWanted(entry, options)) lines += 1;
      return lines > tailLines;
    });
    return cursor;
  } catch (error) {
    await cursor[Symbol.asyncDispose]();
    throw error;
  }
}

/** Joins partial entries into lines, per stream. */
class LineWriter {
  readonly #timestamps: boolean;
  readonly #isInside = { stdout: false, stderr: false };

  constructor(timestamps: boolean) {
    this.#timestamps = timestamps;
  }

  bytesOf({ time, stream, isWhole, text }: LogEntry): readonly Buffer[] {
    const head = this.#timestamps && !this.#isInside[stream] ? [Buffer.from(`${time} `, "latin1")] : [];
    this.#isInside[stream] = !isWhole;
    return [...head, text, ...(isWhole ? [Buffer.from("\n")] : [])];
  }
}

/**
 * Reads a run's output from CRI log files. With `follow`, continues until the run ends. Otherwise it ends after `tailLines`, even if the log grows.
 *
 * It starts where {@link openLog} does, unless it is given the cursor `from`, which it closes, or a number of `skipLines` from the start.
 */
export async function* readLog(
  directory: string,
  run: number,
  options: RunLogOptions & { readonly from?: LogCursor; readonly skipLines?: number },
  signal: AbortSignal,
  end: RunEnd,
): AsyncGenerator<AgentFrame, void, undefined> {
  const { limitBytes = Number.POSITIVE_INFINITY, follow = false, from, skipLines } = options;
  await using cursor = from ?? (await openLog(directory, run, skipLines === undefined ? options : {}));
  let skip = skipLines ?? 0;
  const writer = new LineWriter(options.timestamps === true);
  let left = limitBytes;
  let linesLeft = (follow ? undefined : options.tailLines) ?? Number.POSITIVE_INFINITY;
  for await (const entries of readEntries(directory, cursor, signal, ...(follow ? [end] : []))) {
    let channel: LogEntry["stream"] = "stdout";
    let parts: Buffer[] = [];
    const frame = (): readonly AgentFrame[] => {
      const bytes = Buffer.concat(parts).subarray(0, left);
      parts = [];
      left -= bytes.length;
      return bytes.length === 0 ? [] : [{ channel, bytes }];
    };
    for (const entry of entries) {
      if (!isWanted(entry, options)) continue;
      if (skip > 0) {
        if (entry.isWhole) skip -= 1;
        continue;
      }
      if (entry.isWhole) linesLeft -= 1;
      if (linesLeft < 0) break;
      if (entry.stream !== channel) {
        yield* frame();
        channel = entry.stream;
      }
      parts.push(...writer.bytesOf(entry));
    }
    yield* frame();
    if (left <= 0 || linesLeft < 0) return;
  }
}
