/** Reduces a source map to what stack traces need. */
import { SourceMap, type SourceMapPayload } from "node:module";
import type { LineTable } from "./runtime/stack-traces.ts";

/** The origin of each line of `code`. `nameOf` turns a source of the map into the name that traces show. */
export function lineTable(code: string, payload: SourceMapPayload, nameOf: (source: string) => string): LineTable {
  const map = new SourceMap(payload);
  const indexes = new Map(payload.sources.map((source, index) => [source, index]));
  const files: number[] = [];
  const lines: number[] = [];
  for (const [number, text] of code.split("\n").entries()) {
    const entry = map.findEntry(number, text.length - text.trimStart().length);
    const isMapped = "originalSource" in entry && entry.generatedLine === number;
    files.push(isMapped ? (indexes.get(entry.originalSource) ?? -1) : -1);
    lines.push(isMapped ? entry.originalLine + 1 : 0);
  }
  return { sources: payload.sources.map((source) => nameOf(source ?? "")), files, lines };
}
