/**
 * Makes stack traces name source files and lines.
 *
 * `--enable-source-maps` would parse every map at the start and keep it in memory. Here the table of a chunk is read when a trace first needs it.
 */
import { readFileSync } from "node:fs";

/** The content of `CHUNK.lines`. For each line of the chunk: an index into `sources` or -1, and the line there. */
export interface LineTable {
  readonly sources: readonly string[];
  readonly files: readonly number[];
  readonly lines: readonly number[];
}

const tables = new Map<string, LineTable | undefined>();

function tableOf(chunk: string): LineTable | undefined {
  try {
    if (!tables.has(chunk)) tables.set(chunk, JSON.parse(readFileSync(`${chunk}.lines`, "utf8")) as LineTable);
  } catch {
    // Out of descriptors, for example. The trace names the chunk instead.
  }
  return tables.get(chunk);
}

function describeFrame(frame: NodeJS.CallSite, chunks: string): string {
  const text = (frame as { toString(): string }).toString();
  const path = frame.getFileName();
  const line = frame.getLineNumber() ?? 0;
  const table = path?.startsWith(chunks) === true ? tableOf(path) : undefined;
  const source = table?.sources[table.files[line - 1] ?? -1];
  if (source === undefined) return text;
  return text.replace(`${path}:${line}:${frame.getColumnNumber()}`, () => `${source}:${table?.lines[line - 1]}`);
}

/** Applies to this thread. `chunks` is the folder of the chunks. */
export function nameSourcesInTraces(chunks: string): void {
  // oxlint-disable-next-line typescript/unbound-method -- Node's own function, which has no use for `this`
  const format = Error.prepareStackTrace;
  Error.prepareStackTrace = (error, frames): unknown =>
    // Node adds the code of its own errors to the first line.
    [format(error, []), ...frames.map((frame) => describeFrame(frame, chunks))].join("\n    at ");
}
