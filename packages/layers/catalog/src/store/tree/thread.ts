/** The writer thread. Merging thousands of changes into a tree on the main thread would delay heartbeats. */
import { rmSync } from "node:fs";
import { parentPort, workerData } from "node:worker_threads";
import { isDiskFull } from "@revoada/utils";
import { Memtable, type MemtableImage } from "../memtable.ts";
import { type Header, NewerFileError } from "./header.ts";
import { journalRecords, journalTree } from "./journal.ts";
import { importLmdb, isLmdbFile } from "../../migrations/lmdb-import.ts";
import { DamagedNodeError } from "./node.ts";
import { createStoreFile, SystemFile } from "./system-file.ts";
import { TreeWriter, type Written } from "./tree-writer.ts";

/** What one flush writes. */
export interface FlushOrder {
  readonly image: MemtableImage;
  /** The tree that receives the most bytes of values. It is never journaled. */
  readonly largest: string | undefined;
  /** The trees of `image` whose changes go to the journal. */
  readonly journaled: readonly string[];
  /** The journal's content, if it is to be merged into its trees first. */
  readonly journal: MemtableImage | undefined;
}

/** A request to the writer thread. `readers` are the generations that are still being read. */
export type WriterRequest =
  /** Opens the file, migrating it from LMDB if necessary. */
  | { readonly type: "open" }
  | (FlushOrder & { readonly type: "flush"; readonly mayUpgrade: boolean; readonly readers: readonly number[] })
  | { readonly type: "fill"; readonly image: MemtableImage; readonly readers: readonly number[] }
  | { readonly type: "replace"; readonly readers: readonly number[] }
  | { readonly type: "abandon" }
  /** True if enough of the file is unused to be worth packing. */
  | { readonly type: "is-sparse"; readonly fileBytes: number }
  | { readonly type: "pack"; readonly bytes: number; readonly fileBytes: number; readonly readers: readonly number[] }
  /** Verifies the next `bytes` of the file. Returns false when done. */
  | { readonly type: "verify"; readonly bytes: number }
  | { readonly type: "close" };

/** The result of a flush. It returns the buffer of the image, for reuse. */
export interface Flushed extends Written {
  readonly buffer: ArrayBuffer;
}

export type WriterResponse =
  | { readonly ok: true; readonly result: Header | boolean | undefined }
  | {
      readonly ok: false;
      readonly reason: string;
      readonly isDamaged: boolean;
      readonly isDiskFull: boolean;
      readonly newerFormat?: number;
    };

// V8 discards optimized code that uses typed arrays when a thread first detaches a buffer. Otherwise that happens after the first flush.
new ArrayBuffer(1).transfer();

const minUnusedBytes = 2 * 1_048_576;
const minUnusedShare = 0.02;

const { path } = workerData as { readonly path: string };
let opened: { readonly file: SystemFile; readonly writer: TreeWriter } | undefined;
let verifying: Generator<number, void, undefined> | undefined;

function store(): TreeWriter {
  if (opened === undefined) {
    const file = new SystemFile(path, "r+");
    opened = { file, writer: new TreeWriter(file) };
  }
  return opened.writer;
}

function migrateLmdb(): void {
  const old = new SystemFile(path, "r");
  try {
    if (!isLmdbFile(old)) return;
    createStoreFile(path, (writer) => void writer.write(importLmdb(old), []));
    rmSync(`${path}-lock`, { force: true });
  } finally {
    old.close();
  }
}

function verify(bytes: number): boolean {
  verifying ??= store().verify();
  for (let checked = 0; checked < bytes;) {
    const step = verifying.next();
    if (step.done === true) {
      verifying = undefined;
      return false;
    }
    checked += step.value;
  }
  return true;
}

function flush({ image, journaled, journal }: FlushOrder, readers: readonly number[]): Flushed {
  const writer = store();
  const changes = [...Memtable.changesOf(image)];
  const merged = changes.filter(({ tree }) => !journaled.includes(tree));
  const deferred = changes.filter(({ tree }) => journaled.includes(tree));
  const records = journalRecords(writer.header.generation, deferred);
  const written = writer.write(
    [
      { tree: journalTree, cleared: journal !== undefined, changes: records },
      ...(journal === undefined ? [] : Memtable.changesOf(journal)),
      ...merged,
    ],
    readers,
  );
  // Overwrites the other header too, so that releases without a journal can open the file again.
  const header =
    journal !== undefined && deferred.length === 0 && !written.allowsMasks ? writer.write([], readers) : written;
  return { ...header, rewrittenBytes: written.rewrittenBytes, buffer: image.buffer };
}

function handle(order: WriterRequest): Flushed | Header | boolean | undefined {
  switch (order.type) {
    case "open":
      migrateLmdb();
      store().verifyJournal();
      return store().header;
    case "flush":
      if (order.mayUpgrade) store().allowMasks();
      return flush(order, order.readers);
    case "fill":
      store().fill(Memtable.changesOf(order.image), order.readers);
      return undefined;
    case "replace":
      return store().replace(order.readers);
    case "abandon":
      store().abandon();
      return undefined;
    case "is-sparse":
      return order.fileBytes - store().usedBytes() > minUnusedBytes + minUnusedShare * order.fileBytes;
    case "pack":
      return store().pack(order.bytes, order.fileBytes, order.readers);
    case "verify":
      return verify(order.bytes);
    case "close":
      opened?.file.close();
      parentPort?.close();
      return undefined;
  }
}

parentPort?.on("message", (order: WriterRequest) => {
  let answer: WriterResponse;
  try {
    answer = { ok: true, result: handle(order) };
  } catch (error) {
    verifying = undefined;
    answer = {
      ok: false,
      reason: error instanceof Error ? error.message : String(error),
      isDiskFull: isDiskFull(error),
      isDamaged: error instanceof DamagedNodeError,
      ...(error instanceof NewerFileError ? { newerFormat: error.found } : {}),
    };
  }
  // Frees the images without waiting for the garbage collector.
  if (order.type === "flush") order.journal?.buffer.transfer(0);
  if (answer.ok && order.type === "flush") return parentPort?.postMessage(answer, [order.image.buffer]);
  if ("image" in order) order.image.buffer.transfer(0);
  parentPort?.postMessage(answer, []);
});
