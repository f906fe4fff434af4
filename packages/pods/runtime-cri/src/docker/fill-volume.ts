/**
 * Copies a directory of an image into an empty volume.
 *
 * The volume may be bound elsewhere already, so it cannot be replaced by a rename. The copy is made in a subdirectory, committed by renaming that, and
 * then moved up. Whoever finds one of these subdirectories finishes the work.
 *
 * Containers can change the volume meanwhile. So it is written only through open directories, and no link in it is followed.
 */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { copyDirectoryAttributes, copyFileAttributes, pathsWithAttributes } from "./extended-attributes.ts";

const partialPrefix = ".revoada-filling-";
const completeName = ".revoada-filled";

interface OpenFile extends Disposable {
  readonly descriptor: number;
  readonly path: string;
}

/** File names need not be UTF-8. */
type Name = string | Buffer;

function below(directory: Name, name: Name): Buffer {
  return Buffer.concat([directory, "/", name].map((part) => Buffer.from(part)));
}

function open(path: Name, flags: number | string = fs.constants.O_DIRECTORY | fs.constants.O_NOFOLLOW): OpenFile {
  const descriptor = fs.openSync(path, flags, 0o600);
  return {
    descriptor,
    path: `/proc/${process.pid}/fd/${descriptor}`,
    [Symbol.dispose]: () => fs.closeSync(descriptor),
  };
}

/** A change of the owner clears the setuid bit, so the mode comes second. */
function setAttributes({ descriptor }: OpenFile, { uid, gid, mode, atime, mtime }: fs.Stats): void {
  fs.fchownSync(descriptor, uid, gid);
  fs.fchmodSync(descriptor, mode & 0o7777);
  fs.futimesSync(descriptor, atime, mtime);
}

/** Gives `target` all but the content of `source`. A change of the owner also clears capabilities, so those come last. */
function describe(source: Name, target: OpenFile, stats: fs.Stats, marked: ReadonlySet<string>): void {
  setAttributes(target, stats);
  if (!marked.has(Buffer.from(source).toString("latin1"))) return;
  using original = open(source, "r");
  (stats.isDirectory() ? copyDirectoryAttributes : copyFileAttributes)(original.path, target.path);
  fs.futimesSync(target.descriptor, stats.atime, stats.mtime);
}

/** Leaves out devices, pipes and sockets. `marked` has the paths with extended attributes. */
function copy(source: Name, target: Name, marked: ReadonlySet<string>): void {
  const stats = fs.lstatSync(source);
  if (stats.isSymbolicLink()) {
    fs.symlinkSync(fs.readlinkSync(source, "buffer"), target);
    fs.lchownSync(target, stats.uid, stats.gid);
  } else if (stats.isFile()) {
    using file = open(target, "wx");
    fs.copyFileSync(source, file.path);
    describe(source, file, stats, marked);
  } else if (stats.isDirectory()) {
    fs.mkdirSync(target, 0o700);
    using directory = open(target);
    for (const name of fs.readdirSync(source, "buffer")) copy(below(source, name), below(directory.path, name), marked);
    describe(source, directory, stats, marked);
  }
}

/** Unlike Node's, this `rm` is safe from a directory that becomes a link. */
function remove(path: string): void {
  execFileSync("rm", ["-rf", "--one-file-system", path], { stdio: "pipe" });
}

function stage(source: string, volume: OpenFile, abandoned: readonly string[]): void {
  const work = `${volume.path}/${partialPrefix}${randomUUID()}`;
  fs.mkdirSync(work, 0o700);
  using directory = open(work);
  for (const name of abandoned) {
    // On NFS the lock does not reach other machines. One that still copies can no longer commit after this.
    fs.renameSync(`${volume.path}/${name}`, `${directory.path}/${name}`);
    remove(`${directory.path}/${name}`);
  }
  try {
    const marked = pathsWithAttributes(source);
    for (const name of fs.readdirSync(source, "buffer")) copy(below(source, name), below(directory.path, name), marked);
    // `moveUp` gives the volume the owner and mode, also after an interruption.
    if (marked.has(Buffer.from(source).toString("latin1"))) copyDirectoryAttributes(source, volume.path);
  } catch (error) {
    // Half a copy may have filled a claim that other programs use. The empty directory tells the next start to try again.
    for (const name of fs.readdirSync(directory.path)) remove(`${directory.path}/${name}`);
    throw error;
  }
  setAttributes(directory, fs.statSync(source));
  execFileSync("sync", ["-f", directory.path], { stdio: "pipe" });
  fs.renameSync(work, `${volume.path}/${completeName}`);
}

function moveUp(volume: OpenFile): void {
  using complete = open(`${volume.path}/${completeName}`);
  for (const name of fs.readdirSync(complete.path, "buffer")) {
    const target = below(volume.path, name);
    if (fs.lstatSync(target, { throwIfNoEntry: false }) === undefined)
      fs.renameSync(below(complete.path, name), target);
  }
  setAttributes(volume, fs.fstatSync(complete.descriptor));
  remove(`${volume.path}/${completeName}`);
  fs.fsyncSync(volume.descriptor);
}

/** Gives `target` the files, owner, mode and extended attributes of the directory `source`, unless it has files. Without a source, it only finishes a committed copy. */
export function fillVolume(source: string | undefined, target: string): void {
  using volume = open(target, fs.constants.O_DIRECTORY);
  // The lock belongs to the open directory, and so outlasts the command.
  execFileSync("flock", ["3"], { stdio: ["ignore", "ignore", "pipe", volume.descriptor] });
  const names = fs.readdirSync(volume.path).filter((name) => name !== "lost+found");
  if (!names.includes(completeName)) {
    const abandoned = names.filter((name) => name.startsWith(partialPrefix));
    if (source === undefined || (names.length > 0 && abandoned.length === 0)) return;
    stage(source, volume, abandoned);
  }
  moveUp(volume);
}
