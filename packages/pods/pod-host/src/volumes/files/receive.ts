/** Takes fetched files on the user's machine. The node that sent them may be a restricted worker, so their archive is not trusted. */
import { lstat, mkdtemp, rename, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type ByteSource, unlessMissing } from "@revoada/utils";
import { runProgram } from "@revoada/utils/node";
import { removeTree } from "@revoada/utils/runtime";
import { unpack } from "../archive.ts";
import { VolumeError } from "../errors.ts";
import { archiveEnd, contentOf, entriesOf, type Entry, entryBytes, modeOf, withMode } from "./entries.ts";
import { splitPath, textOf } from "./order.ts";

const syncMs = 3_600_000;
const setIdBits = 0o6000;
/** Leaves out extended attributes: the destination may have none, and capabilities are not for this machine. */
const keptRecords = /^(size|mtime|uid|gid|GNU\.sparse\.(major|minor|realsize))$/;
/** The name of a single file in the temporary directory. */
const singleName = "file";

/** Where fetched files go. */
export interface Destination {
  /** Absolute. If it is a directory, or ends in a slash, the files go into it, under `name`. */
  readonly path: string;
  readonly name: string;
  readonly replaces: boolean;
  /** Gets the files, in place of their owners. */
  readonly user?: { readonly uid: number; readonly gid: number } | undefined;
  readonly signal: AbortSignal;
  readonly warn: (message: string) => void;
}

const refusal = (message: string): Error => new VolumeError("VOLUME_REFUSED", message);

/** The first entry, and all entries. Rejects for a link or a name that leads out of the first. */
async function openFetched(archive: ByteSource): Promise<{ top: Entry; entries: AsyncIterable<Entry> }> {
  const all = entriesOf(archive);
  const { value: top } = await all.next();
  if (top === undefined || top.type === "special") throw refusal("that is a device, a pipe or a socket");
  const directories = new Set<string>();
  const requireInside = (names: readonly string[], isTop = false): void => {
    const hasParent = isTop ? names.length <= 1 : directories.has(names.slice(0, -1).join("/"));
    const isPlain = names.every((name) => name !== ".." && !name.includes("\0"));
    if (hasParent && isPlain && !directories.has(names.join("/"))) return;
    const name = JSON.stringify(textOf(names.join("/")));
    throw new VolumeError("VOLUME_COPY_FAILED", `the node has sent ${name}, which is not inside what was asked for`);
  };
  const checked = (entry: Entry): Entry => {
    requireInside(entry.names, entry === top);
    if (entry.type === "link") requireInside(splitPath(entry.target));
    if (entry.type === "directory") directories.add(entry.names.join("/"));
    return entry;
  };
  checked(top);
  const entries = async function* (): AsyncGenerator<Entry> {
    yield top;
    for await (const entry of all) yield checked(entry);
  };
  return { top, entries: entries() };
}

/** Writes a file as it is, and a directory as a tar archive. */
export async function writeFetched(
  archive: ByteSource,
  output: { readonly isTerminal: boolean; write(bytes: Uint8Array): Promise<void> },
): Promise<void> {
  const { top, entries } = await openFetched(archive);
  const isFile = top.type === "file";
  if (top.type === "symlink") throw refusal(`that is a symbolic link to ${JSON.stringify(textOf(top.target))}`);
  if (!isFile && output.isTerminal) throw refusal("a directory comes as a tar archive. Send it to a file or a pipe");
  for await (const entry of entries)
    for await (const bytes of isFile ? contentOf(entry) : entryBytes(entry)) await output.write(bytes);
  if (!isFile) await output.write(archiveEnd());
}

function ownedBy(entry: Entry, user: Destination["user"]): Entry {
  const records = new Map([...entry.records].filter(([key]) => keptRecords.test(key)));
  if (user === undefined) return { ...entry, records };
  records.set("uid", String(user.uid)).set("gid", String(user.gid));
  return withMode({ ...entry, records }, modeOf(entry) & ~(entry.type === "directory" ? 0 : setIdBits));
}

/** A directory becomes the one that is unpacked into. */
async function* localArchive(
  top: Entry,
  entries: AsyncIterable<Entry>,
  { user, warn }: Destination,
): AsyncGenerator<Uint8Array> {
  const local = (names: readonly string[]): readonly string[] =>
    top.type === "directory" ? names.slice(top.names.length) : [singleName];
  const leftOut = new Set<string>();
  for await (const entry of entries) {
    const original = splitPath(entry.target);
    if (entry.type === "special" || (entry.type === "link" && leftOut.has(original.join("/")))) {
      leftOut.add(entry.names.join("/"));
      warn(`${JSON.stringify(textOf(entry.names.join("/")))} is left out: it is a device or a pipe`);
      continue;
    }
    const target = entry.type === "link" ? [".", ...local(original)].join("/") : entry.target;
    yield* entryBytes({ ...ownedBy(entry, user), names: local(entry.names), target });
  }
  yield archiveEnd();
}

/** True if something has to be replaced. */
async function requireFree(path: string, { replaces }: Destination, top?: Entry): Promise<boolean> {
  const present = await lstat(path).catch(unlessMissing);
  if (present === undefined) return false;
  if (!replaces) throw refusal(`${path} exists. Choose another name, or add --replace`);
  if (top !== undefined && present.isDirectory() !== (top.type === "directory"))
    throw refusal(`${path} is ${present.isDirectory() ? "a" : "no"} directory, unlike what would replace it`);
  return true;
}

async function syncFiles(directory: string, signal: AbortSignal): Promise<void> {
  const context = { environment: process.env, workingDirectory: "/", signal };
  const result = await runProgram(["sync", "-f", directory], context, { timeoutMs: syncMs });
  if (result?.isSuccess === false) throw new VolumeError("VOLUME_COPY_FAILED", result.stderr.trim());
}

/** Unpacks beside the destination, and gives the files their name once all are on the disk. Returns that. */
export async function saveFetched(archive: ByteSource, destination: Destination): Promise<string> {
  const { name, signal } = destination;
  const isInto =
    destination.path.endsWith("/") || (await stat(destination.path).catch(unlessMissing))?.isDirectory() === true;
  const path = isInto ? join(destination.path, name) : destination.path;
  // Before the wait for the first entry, which can be long.
  await requireFree(path, destination);
  const temporary = await mkdtemp(join(dirname(path), ".revoada-fetch-"));
  const former = `${temporary}.former`;
  try {
    const { top, entries } = await openFetched(archive);
    const isDirectory = top.type === "directory";
    await requireFree(path, destination, top);
    await unpack(localArchive(top, entries, destination), temporary, signal);
    await syncFiles(dirname(path), signal);
    if ((await requireFree(path, destination, top)) && isDirectory) await rename(path, former);
    await rename(isDirectory ? temporary : join(temporary, singleName), path);
  } finally {
    await removeTree(temporary);
  }
  await removeTree(former);
  return path;
}
