import { randomBytes } from "node:crypto";
import { digestBytes, encodeChunk, stageIdBytes, type CatalogCommand, type StagedEntry } from "./core/command.ts";
import { catalogLimits } from "./core/limits.ts";
import { nextDigest } from "./core/restoring.ts";

function* chunksOf(entries: readonly StagedEntry[]): Generator<Uint8Array, void, undefined> {
  let pending: StagedEntry[] = [];
  let size = 0;
  for (const entry of entries) {
    const entryBytes = entry.key.length + entry.value.length + 16;
    if (pending.length > 0 && size + entryBytes > catalogLimits.stagedBytes) {
      yield encodeChunk(pending);
      pending = [];
      size = 0;
    }
    pending.push(entry);
    size += entryBytes;
  }
  if (pending.length > 0) yield encodeChunk(pending);
}

/** The digest that precedes the chunks, one step per chunk. Encoding them twice avoids holding them all. */
export function* digestSteps(entries: readonly StagedEntry[]): Generator<void, Uint8Array, undefined> {
  let digest: Uint8Array = new Uint8Array(digestBytes);
  let isFirst = true;
  for (const chunk of chunksOf(entries)) {
    if (!isFirst) yield;
    isFirst = false;
    digest = nextDigest(digest, chunk);
  }
  return digest;
}

/** The commands of a restore: begin, bounded chunks, commit. */
export function* restoreCommands(
  entries: readonly StagedEntry[],
  digest: Uint8Array,
): Generator<CatalogCommand, void, undefined> {
  const id = new Uint8Array(randomBytes(stageIdBytes));
  yield { type: "restore-begin", id, digest, entries: entries.length };
  let sequence = 0;
  for (const chunk of chunksOf(entries)) yield { type: "restore-chunk", id, sequence: sequence++, chunk };
  yield { type: "restore-commit", id };
}
