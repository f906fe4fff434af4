/** Finds files in a read-only directory. Each step starts at a descriptor, so a path may have any length. */
import { constants } from "node:fs";
import { lstat, open, opendir, readlink } from "node:fs/promises";
import { unlessCode } from "@revoada/utils";
import type { FileOrder } from "../backup-access.ts";
import { pack } from "../archive.ts";
import { VolumeError } from "../errors.ts";
import { type FileLine, lineMessages, modeText, namesIn, noDirectory, noSuchFile, textOf } from "./order.ts";

/** Each level holds two descriptors. */
const maxDepth = 2_048;

interface Directory extends AsyncDisposable {
  /** tar can use it too. */
  readonly path: string;
  readonly names: readonly string[];
}

const pathIn = ({ path }: Directory, name: string): Buffer => Buffer.from(`${path}/${name}`, "latin1");

async function openDirectory(path: Buffer, names: readonly string[]): Promise<Directory> {
  if (names.length > maxDepth)
    throw new VolumeError("VOLUME_REFUSED", `directories are nested deeper than ${maxDepth} levels`);
  const handle = await open(path, constants.O_DIRECTORY | constants.O_NOFOLLOW);
  return { path: `/proc/${process.pid}/fd/${handle.fd}`, names, [Symbol.asyncDispose]: () => handle.close() };
}

function enter(parent: Directory, name: string): Promise<Directory> {
  return openDirectory(pathIn(parent, name), [...parent.names, name]);
}

async function lineOf(parent: Directory, name: string): Promise<FileLine> {
  const stats = await lstat(pathIn(parent, name));
  const target = stats.isSymbolicLink() ? await readlink(pathIn(parent, name)) : undefined;
  const other = target === undefined ? "special" : "symlink";
  return {
    path: textOf([...parent.names, name].join("/")),
    type: stats.isFile() ? "file" : stats.isDirectory() ? "directory" : other,
    mode: modeText(stats.mode),
    uid: stats.uid,
    gid: stats.gid,
    bytes: stats.isFile() ? stats.size : 0,
    modifiedMs: Math.floor(stats.mtimeMs),
    target,
  };
}

async function* linesIn(parent: Directory, name: string, isDeep: boolean): AsyncGenerator<FileLine> {
  await using directory = await openDirectory(pathIn(parent, name), name === "." ? [] : [...parent.names, name]);
  for await (const child of await opendir(directory.path, { encoding: "latin1" })) {
    const line = await lineOf(directory, child.name);
    yield line;
    if (isDeep && line.type === "directory") yield* linesIn(directory, child.name, isDeep);
  }
}

/** Goes down to the directory that has the last name. */
async function* readIn(
  directory: Directory,
  wanted: readonly string[],
  action: FileOrder["action"],
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  const depth = directory.names.length;
  const name = wanted[depth] ?? ".";
  const line = await lineOf(directory, name).catch(unlessCode("ENOENT", "ENAMETOOLONG"));
  if (line === undefined) throw noSuchFile(wanted, depth);
  if (depth + 1 < wanted.length) {
    if (line.type !== "directory") throw noDirectory(wanted.slice(0, depth + 1), line.target);
    await using inner = await enter(directory, name);
    yield* readIn(inner, wanted, action, signal);
  } else if (action === "fetch") yield* pack(directory.path, signal, name === "." ? {} : { only: textOf(name) });
  else yield* lineMessages(line.type === "directory" ? linesIn(directory, name, action === "list-all") : [line]);
}

/** Answers as `readArchiveFiles` does. */
export async function* readDirectoryFiles(
  root: string,
  { path, action }: FileOrder,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  await using top = await openDirectory(Buffer.from(`${root}/.`), []);
  yield* readIn(top, namesIn(path), action, signal);
}
