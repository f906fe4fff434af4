/** Reads all files of a directory that nothing changes. Nodes compare the digests, so they must not change between releases. */
import { createHash, type Hash } from "node:crypto";
import type { Stats } from "node:fs";
import { lstat, open, readdir, readlink } from "node:fs/promises";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { fieldOf } from "@revoada/utils";
import type { FileDigest } from "../node/inspector.ts";
import { isDamageError, rawPath, startFilter } from "./tools.ts";

const chunkBytes = 2 ** 20;
/** Each entry counts as a read of this size. */
const entryBytes = 4_096;
/** Node cannot seek past holes, and a sparse file may have exabytes of them. */
const maxHoleBytes = 16 * 2 ** 30;

interface Reading {
  readonly root: string;
  readonly buffer: Buffer;
  /** By inode. Undefined if they could not be read. */
  readonly attributes: ReadonlyMap<number, number> | undefined;
  /** Waits until so many bytes are within the rate. Rejects to end the reading. */
  readonly pace: (bytes: number) => Promise<void>;
}

async function hashContents({ buffer, pace }: Reading, file: Buffer, stats: Stats, hash: Hash): Promise<void> {
  const storedShare = Math.min(1, (512 * stats.blocks) / stats.size);
  await using handle = await open(file);
  for (;;) {
    const { bytesRead } = await handle.read(buffer, 0, buffer.length);
    if (bytesRead === 0) return;
    hash.update(buffer.subarray(0, bytesRead));
    await pace(bytesRead * storedShare);
  }
}

/** Reads only the data of a sparse file, which checks its checksums. The archive is no digest: two copies may have different holes. */
async function hasBadBlocks({ pace }: Reading, file: Buffer): Promise<boolean> {
  await using handle = await open(file);
  const tar = ["tar", "--create", "--sparse", "--dereference", "--file=-", `/proc/${process.pid}/fd/${handle.fd}`];
  const { child, ended } = startFilter(tar, new AbortController().signal);
  let messages = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (messages += text));
  try {
    for await (const chunk of child.stdout as AsyncIterable<Buffer>) await pace(chunk.length);
    if ((await ended) === undefined) return false;
    if (/Input\/output error|I\/O error|needs cleaning/.test(messages)) return true;
    throw new VolumeError(
      "VOLUME_COPY_FAILED",
      `cannot read a sparse file with GNU tar: ${messages.trim() || "it did not run"}`,
    );
  } finally {
    child.kill("SIGKILL");
    await ended;
  }
}

type Entry = Omit<FileDigest, "path"> & { readonly names?: readonly string[] };

async function readEntry(reading: Reading, path: string): Promise<Entry> {
  const file = rawPath(reading.root, path);
  try {
    const stats = await lstat(file);
    const attributes = reading.attributes && (reading.attributes.get(stats.ino) ?? 0);
    if (stats.isFile() && stats.size - 512 * stats.blocks > maxHoleBytes)
      return { digest: (await hasBadBlocks(reading, file)) ? "unreadable" : "skipped", attributes };
    const hash = createHash("sha256").update(`${stats.mode} ${stats.uid} ${stats.gid}\n`);
    if (stats.isFile()) await hashContents(reading, file, stats, hash);
    if (stats.isSymbolicLink()) hash.update(await readlink(file, "buffer"));
    const names = stats.isDirectory() ? await readdir(file, "latin1") : [];
    return { digest: hash.digest("base64"), attributes, names };
  } catch (error) {
    if (fieldOf(error, "code") === "ENAMETOOLONG") return { digest: "skipped" };
    if (isDamageError(error)) return { digest: "unreadable" };
    throw error;
  }
}

/** Follows no symbolic link. */
export async function* fileDigests(
  root: string,
  attributes: Reading["attributes"],
  pace: Reading["pace"],
): AsyncGenerator<FileDigest, void> {
  const reading = { root, attributes, pace, buffer: Buffer.allocUnsafe(chunkBytes) };
  const pending = [""];
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    await pace(entryBytes);
    const { names = [], ...digests } = await readEntry(reading, path);
    yield { path, ...digests };
    for (const name of names.toSorted().toReversed()) pending.push(path === "" ? name : `${path}/${name}`);
  }
}
