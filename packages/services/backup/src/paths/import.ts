/** Puts the copy of a path back, on its machine. It is unpacked beside the present files, which are then set aside. */
import { constants } from "node:fs";
import { chmod, chown, lstat, mkdir, open, readdir, readFile, rename, rm, rmdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { freeBytesAt, syncDirectory } from "@revoada/fabric/node";
import { unlessCode, unlessMissing } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { parseMountTable, removeTree } from "@revoada/utils/runtime";
import type { Call } from "../calls.ts";
import { pathBelow } from "../core/data-names.ts";
import type { PathEntry } from "../core/manifest.ts";
import { BackupError } from "../errors.ts";
import type { BackupHost } from "../host.ts";
import { volumesOf } from "../objects.ts";
import { run } from "../program.ts";
import { folderOf, makeFolder } from "../scratch.ts";
import { type OpenDirectory, openDirectory, resolvePath, standingOf } from "./location.ts";

const stagePrefix = ".revoada-restore-";
const formerPrefix = ".revoada-before-restore-";
/** The entries of a mount point that are not the app's. */
const notOfApp = /^(lost\+found$|\.revoada-(before-)?restore-)/;

/** Tells whether a path has a name that {@link swapPath} gives to former files. */
export function isFormerPath(path: string): boolean {
  return /^\/.*\.(revoada-)?before-restore-\d{8}T\d{6}Z-[\da-f]{4}$/s.test(path);
}

export interface PathOrder {
  readonly entry: PathEntry;
  readonly repositories: readonly string[];
  /** Names the directory into which it is unpacked. */
  readonly id: string;
}

/** What is at a path now. */
export interface PathTarget {
  readonly resolved: string;
  readonly hasFiles: boolean;
  /** It cannot be renamed, so its entries are exchanged one by one, under the eyes of any program that has it. */
  readonly isMountPoint: boolean;
  /** Above the reserve, on the file system with the number `device`. */
  readonly spareBytes: number;
  readonly device: number;
}

const refusal = (message: string): Error => new BackupError("BACKUP_REFUSED", message);

/** Names need not be UTF-8. */
async function namesIn(directory: string): Promise<readonly string[]> {
  return (await readdir(directory, "latin1")).filter((name) => !notOfApp.test(name));
}

const pathIn = (directory: string, name: string): Buffer =>
  Buffer.concat([Buffer.from(`${directory}/`), Buffer.from(name, "latin1")]);

async function nearestDirectory(path: string): Promise<string> {
  return (await lstat(path).catch(unlessMissing))?.isDirectory() ? path : nearestDirectory(dirname(path));
}

/** Rejects with `BACKUP_REFUSED` if the copy must not, or cannot, go there. */
export async function examinePath(host: BackupHost, { entry, repositories }: PathOrder): Promise<PathTarget> {
  const { reserveBytes } = volumesOf(host);
  const resolved = await resolvePath(entry.path ?? "/");
  // Whoever can place a link would otherwise choose where root writes, or where the files of another place end up.
  if (resolved !== entry.resolved)
    throw refusal(`it leads to ${resolved}, and led to ${entry.resolved} at the time of the backup`);
  const { foreign, own } = await standingOf(host, resolved, repositories);
  if (foreign !== undefined) throw refusal(foreign);
  if (own.length > 0) throw refusal(`it contains ${own[0]}, the node's own data or the repository`);
  const mounts = parseMountTable(await readFile("/proc/self/mountinfo", "utf8")).map(({ path }) => path);
  const inner = mounts.find((path) => pathBelow(path, resolved) !== undefined);
  if (inner !== undefined) throw refusal(`a file system is mounted in it, at ${inner}`);
  const stats = await lstat(resolved).catch(unlessMissing);
  if (stats?.isSymbolicLink()) throw refusal("it is a link that leads nowhere; its disk may not be mounted");
  const isMountPoint = mounts.includes(resolved);
  if (isMountPoint && (entry.isFile === true || !stats?.isDirectory())) throw refusal("it is a file and a mount point");
  const hasFiles = stats?.isDirectory() ? (await namesIn(resolved)).length > 0 : stats !== undefined;
  const disk = await nearestDirectory(isMountPoint ? resolved : dirname(resolved));
  const { dev: device } = await lstat(disk);
  const reserve = device === (await lstat(await resolvePath(host.directory))).dev ? reserveBytes : 0;
  return { resolved, hasFiles, isMountPoint, device, spareBytes: (await freeBytesAt(disk)) - reserve };
}

const homeOf = ({ resolved, isMountPoint }: PathTarget): string => (isMountPoint ? resolved : dirname(resolved));

/** Others may write to its parent, and could have put a directory of their own in its place. */
async function openStage(home: OpenDirectory, id: string): Promise<OpenDirectory> {
  const handle = await open(join(home.path, stagePrefix + id), constants.O_DIRECTORY | constants.O_NOFOLLOW);
  const { uid, mode } = await handle.stat();
  if (uid === process.geteuid?.() && (mode & 0o077) === 0)
    return { path: `/proc/${process.pid}/fd/${handle.fd}`, [Symbol.asyncDispose]: () => handle.close() };
  await handle.close();
  throw new BackupError("BACKUP_FAILED", "its file system does not keep a directory private to the daemon");
}

/** Unpacks the archive where nothing uses it, until {@link swapPath} or {@link sweepPaths}. */
export async function stagePath(host: BackupHost, order: PathOrder, { input, signal }: Call): Promise<void> {
  const { id } = order;
  if (!/^[\da-f]{16}$/.test(id)) throw refusal(`${id} is no id of a restore`);
  const directory = homeOf(await examinePath(host, order));
  const mark = join(await makeFolder(host, "staged-paths"), id);
  await writeDurably(mark, [Buffer.from(directory)], { mode: 0o600 });
  await mkdir(directory, { recursive: true, mode: 0o755 });
  await using home = await openDirectory(directory);
  await mkdir(join(home.path, stagePrefix + id), { mode: 0o700 });
  await using stage = await openStage(home, id);
  const files = join(stage.path, "files");
  await mkdir(files, { mode: 0o700 });
  const isBesideData = (await lstat(files)).dev === (await lstat(await resolvePath(host.directory))).dev;
  await volumesOf(host).unpack(input ?? [], files, signal, isBesideData ? undefined : 0);
  await run(["sync", "-f", files], { clock: host.clock, signal });
}

async function exchangeEntries(home: string, files: string, former: string | undefined): Promise<void> {
  if (former !== undefined) {
    await mkdir(join(home, former), { mode: 0o700 });
    await using aside = await open(join(home, former), constants.O_DIRECTORY | constants.O_NOFOLLOW);
    for (const name of await namesIn(home)) await rename(pathIn(home, name), pathIn(`/proc/self/fd/${aside.fd}`, name));
  }
  for (const name of await namesIn(files)) await rename(pathIn(files, name), pathIn(home, name));
  const { uid, gid, mode } = await lstat(files);
  await chown(home, uid, gid);
  await chmod(home, mode & 0o7777);
}

/** What backups leave out of a path keeps its present files. */
async function carryOver(from: string, to: string, without: readonly string[]): Promise<void> {
  for (const path of without) {
    const source = join(from, dirname(path));
    const target = join(to, dirname(path));
    if ((await resolvePath(source)) !== source || (await resolvePath(target)) !== target) continue;
    if ((await lstat(join(from, path)).catch(unlessMissing)) === undefined) continue;
    await mkdir(target, { recursive: true, mode: 0o755 });
    await using sourceDirectory = await openDirectory(source);
    await using targetDirectory = await openDirectory(target);
    // Otherwise the backup has something else of that name, and the files stay with the former ones.
    await rename(join(sourceDirectory.path, basename(path)), join(targetDirectory.path, basename(path))).catch(
      unlessCode("ENOTEMPTY", "EEXIST", "EISDIR", "ENOTDIR"),
    );
  }
}

/** Gives the path its staged files. Returns where the former ones are, if it had any. A container that runs keeps those. */
export async function swapPath(
  host: BackupHost,
  order: PathOrder & { readonly mayReplace: boolean },
): Promise<string | undefined> {
  const { entry, id, mayReplace } = order;
  const target = await examinePath(host, order);
  const { resolved, hasFiles, isMountPoint } = target;
  if (hasFiles && !mayReplace) throw refusal("it has got files meanwhile; confirm with --replace");
  await using home = await openDirectory(homeOf(target));
  await using stage = await openStage(home, id);
  const name = basename(resolved);
  const files = join(stage.path, "files", entry.isFile === true ? name : "");
  const stats = await lstat(files);
  if (entry.isFile === true && !stats.isFile()) throw new BackupError("BACKUP_DAMAGED", "its copy is no file");
  const time = `${new Date(host.clock.wallMs()).toISOString().slice(0, 19).replaceAll(/[-:]/g, "")}Z-${id.slice(0, 4)}`;
  const former = isMountPoint ? formerPrefix + time : `${name.slice(0, 64)}.before-restore-${time}`;
  if (isMountPoint) await exchangeEntries(home.path, files, hasFiles ? former : undefined);
  else {
    const present = join(home.path, name);
    if (hasFiles) await rename(present, join(home.path, former));
    else await rmdir(present).catch(unlessMissing);
    await rename(files, present);
  }
  await syncDirectory(home.path);
  if (!hasFiles) return undefined;
  const formerPath = join(homeOf(target), former);
  await carryOver(formerPath, resolved, entry.without ?? []);
  return formerPath;
}

/** Deletes what restores have unpacked and not used. The caller holds the cluster's lock. */
export async function sweepPaths(host: BackupHost): Promise<void> {
  const marks = folderOf(host, "staged-paths");
  for (const id of (await readdir(marks).catch(unlessMissing)) ?? []) {
    const directory = await readFile(join(marks, id), "utf8");
    if (directory.startsWith("/")) await removeTree(join(directory, stagePrefix + id));
    await rm(join(marks, id), { force: true });
  }
}
