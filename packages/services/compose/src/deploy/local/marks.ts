/**
 * The marks by which a local directory knows the projects that hold its data. This is a stored format.
 *
 * An imported directory gets a file, because some databases take each subdirectory for their own. Any other gets a directory that Git ignores.
 */
import { constants } from "node:fs";
import { lchown, lstat, mkdir, open, readdir, realpath, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { ignore, isRecord, unlessCode, unlessMissing } from "@revoada/utils";

export const markName = ".revoada-compose";
const innerName = "mark.json";
const maxMarkBytes = 2 ** 20;
const note =
  "Written by revoada compose up. The data of these projects is in their clusters, and the files here may be old.";

/** A project in one cluster. */
export interface ProjectIdentity {
  readonly id: string;
  readonly project: string;
  readonly server: string;
  /** The uid of its namespace, which outlasts `down --purge`, or else the server. */
  readonly home: string;
}

/** The marked directory is one from which this project is deployed. */
export interface ProjectEntry extends ProjectIdentity {
  readonly directory: string;
  readonly inode: string;
  /** The project got its name from the directory, and keeps it when that is renamed. */
  readonly isDefault: boolean;
  /** Whether it has data or settings. */
  readonly hasState: boolean;
  readonly images: readonly string[];
  readonly volumes: readonly string[];
  /** The volumes whose directories have got a mark inside. */
  readonly marked: readonly string[];
}

/** This project has the data of a path. */
export interface DataEntry extends ProjectIdentity {
  /** Relative to the marked directory. Empty for that itself. */
  readonly path: string;
  readonly place: string;
  /** Absent if there was nothing to import. */
  readonly importedMs?: number | undefined;
}

export interface Mark {
  readonly projects: readonly ProjectEntry[];
  readonly data: readonly DataEntry[];
}

const areTexts = (values: unknown): boolean => Array.isArray(values) && values.every((one) => typeof one === "string");

function entriesIn<T>(list: unknown, texts: readonly string[], lists: readonly string[] = []): readonly T[] {
  const isValid = (entry: unknown): boolean =>
    isRecord(entry) &&
    areTexts(["id", "project", "server", "home", ...texts].map((key) => entry[key])) &&
    /^[a-z\d][\w-]*$/.test(String(entry["project"])) &&
    lists.every((key) => areTexts(entry[key]));
  return Array.isArray(list) ? list.filter(isValid) : [];
}

function parse(json: string): Mark {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    // It is new or damaged, and the next up writes it again.
    value = {};
  }
  const { projects, data } = isRecord(value) ? value : {};
  return {
    projects: entriesIn(projects, ["directory", "inode"], ["images", "volumes", "marked"]),
    data: entriesIn(data, ["path", "place"]),
  };
}

async function fileOf(directory: string): Promise<string> {
  const path = join(directory, markName);
  return (await lstat(path).catch(unlessMissing))?.isDirectory() ? join(path, innerName) : path;
}

/** A container may have written to the directory, so no link is followed, and no pipe waited for. */
async function openMark(directory: string, flags: number) {
  const file = await open(await fileOf(directory), flags | constants.O_NOFOLLOW | constants.O_NONBLOCK, 0o644);
  const stats = await file.stat();
  if (stats.isFile() && stats.size <= maxMarkBytes) return file;
  await file.close();
  throw new Error(`${join(directory, markName)} is no mark`);
}

export async function readMark(directory: string): Promise<Mark> {
  await using file = await openMark(directory, constants.O_RDONLY).catch(ignore("most directories have none"));
  return parse((await file?.readFile("utf8")) ?? "");
}

/** When a mark that exists was last changed. */
export async function markTimeMs(directory: string): Promise<number> {
  return (await lstat(await fileOf(directory))).mtimeMs;
}

/** Changes a mark, if `change` does. It runs again once the file exists, so a time that it takes is later than the directory's. */
export async function updateMark(
  directory: string,
  form: "file" | "directory",
  change: (mark: Mark) => Mark,
): Promise<void> {
  const textOf = (mark: Mark): string => `${JSON.stringify({ note, version: 1, ...mark }, undefined, 1)}\n`;
  const before = await readMark(directory);
  if (textOf(change(before)) === textOf(before)) return;
  const path = join(directory, markName);
  const { uid, gid } = await stat(directory);
  const created: string[] = [];
  if (form === "directory" && (await lstat(path).catch(unlessMissing)) === undefined) {
    await mkdir(path);
    await writeFile(join(path, ".gitignore"), "*\n", { flag: "wx" });
    created.push(path, join(path, ".gitignore"));
  }
  await using file = await openMark(directory, constants.O_RDWR | constants.O_CREAT);
  const text = textOf(change(parse(await file.readFile("utf8"))));
  await file.write(text, 0);
  await file.truncate(Buffer.byteLength(text));
  // After sudo, the owner must still be able to update and delete it.
  const unlessRefused = unlessCode("EPERM", "EINVAL", "ENOTSUP");
  for (const one of created) await lchown(one, uid, gid).catch(unlessRefused);
  await file.chown(uid, gid).catch(unlessRefused);
}

/** Without links, also if its last parts are missing. */
export async function realPathOf(path: string): Promise<string> {
  const real = await realpath(path).catch(ignore("its parent is tried"));
  return real ?? (path === dirname(path) ? path : join(await realPathOf(dirname(path)), basename(path)));
}

export async function inodeOf(directory: string): Promise<string> {
  return String((await stat(directory, { bigint: true })).ino);
}

/** The name that Compose gives to a project in this directory. */
export function defaultNameOf(directory: string): string {
  return basename(directory)
    .toLowerCase()
    .replaceAll(/[^a-z\d_-]/g, "")
    .replace(/^[_-]+/, "");
}

/** Whether it may still be a project's directory. One that cannot be read may. */
export async function hasComposeFile(directory: string): Promise<boolean> {
  const names = await readdir(directory)
    .catch(unlessMissing)
    .catch(ignore("it exists", ["unknown.yaml"]));
  return names?.some((name) => /\.ya?ml$/.test(name)) === true;
}

/** Whether a project with this id is still deployed from `other`, which is not `directory`. */
export async function isOtherCheckout(other: string, directory: string, id: string | undefined): Promise<boolean> {
  if ((await realPathOf(other)) === (await realPathOf(directory)) || !(await hasComposeFile(other))) return false;
  return id === undefined || (await readMark(other)).projects.some((entry) => entry.id === id);
}

/** The name of the project whose directory has been renamed to this one. A copy has another inode. */
export async function nameBeforeRename(directory: string): Promise<string | undefined> {
  const entry = (await readMark(directory)).projects.find(({ isDefault }) => isDefault);
  if (entry === undefined || entry.project === defaultNameOf(directory)) return undefined;
  if (entry.inode !== (await inodeOf(directory))) return undefined;
  return (await isOtherCheckout(entry.directory, directory, entry.id)) ? undefined : entry.project;
}
