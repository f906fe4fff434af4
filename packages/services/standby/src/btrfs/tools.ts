/** Runs the programs of btrfs-progs. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { lstat } from "node:fs/promises";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { fieldOf, ignore, messageOf, unlessMissing } from "@revoada/utils";
import { launch, launchPiped, type Outcome, type PipedProgram } from "@revoada/utils/node";

/** A commit waits for all dirty data of a volume. */
const timeoutMs = 600_000;
/** The root directory of every subvolume has this inode number: btrfs-subvolume(8). */
const subvolumeInode = 256;
/** Btrfs reports a damaged tree as EUCLEAN, for which Node has no name. */
const uncleanErrno = -117;
const maxErrorLength = 32_000;

/** From util-linux 2.39 on, `mount` prefers move_mount(2), which does not follow a pinned target. */
const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", LIBMOUNT_FORCE_MOUNT2: "always" };

/** Resolves with how a program has ended. */
export function attempt(
  command: readonly string[],
  options: { readonly timeoutMs: number; readonly signal?: AbortSignal },
): Promise<Outcome> {
  return launch(command, { env, ...options }).catch((error: unknown) => {
    options.signal?.throwIfAborted();
    throw new VolumeError("VOLUME_COPY_FAILED", `${messageOf(error)}: the volume may hang`);
  });
}

export function failureOf([program]: readonly string[], { status, stderr }: Outcome): VolumeError {
  const reason = stderr.split("\n", 1)[0] || `${program} ended with ${status}`;
  return new VolumeError("VOLUME_COPY_FAILED", reason.replace(/^ERROR:/, `${program}:`));
}

export async function run(...command: readonly string[]): Promise<string> {
  const outcome = await attempt(command, { timeoutMs });
  if (outcome.status !== 0) throw failureOf(command, outcome);
  return outcome.stdout;
}

/** Kills the program when the signal aborts. */
export async function runUntil(signal: AbortSignal, ...command: readonly string[]): Promise<void> {
  const { child, ended } = startFilter(command, signal);
  child.stdout.resume();
  const failure = await ended;
  if (failure !== undefined) throw failure;
}

export function btrfs(...words: readonly string[]): Promise<string> {
  return run("btrfs", ...words);
}

export function isLackOfRoom(error: unknown): boolean {
  return fieldOf(error, "code") === "ENOSPC" || messageOf(error).includes("No space left");
}

/** True if a system call has met a bad block. */
export function isDamageError(error: unknown): boolean {
  return fieldOf(error, "code") === "EIO" || fieldOf(error, "errno") === uncleanErrno;
}

/** File names need not be UTF-8. */
export function rawPath(root: string, path: string): Buffer {
  return Buffer.concat([Buffer.from(`${root}/`), Buffer.from(path, "latin1")]);
}

/** Follows no symbolic link. */
export async function isSubvolume(path: string): Promise<boolean> {
  const found = await lstat(path).catch(unlessMissing);
  return found?.isDirectory() === true && found.ino === subvolumeInode;
}

/** The transactions that last changed a subvolume and that created it. */
export async function generationsOf(path: string): Promise<{ readonly changed: number; readonly created: number }> {
  const text = await btrfs("subvolume", "show", path);
  const changed = Number(/^\s*Generation:\s*(\d+)$/m.exec(text)?.[1]);
  const created = Number(/^\s*Gen at creation:\s*(\d+)$/m.exec(text)?.[1]);
  if (Number.isNaN(changed + created))
    throw new VolumeError("VOLUME_COPY_FAILED", `btrfs shows no generation of ${path}`);
  return { changed, created };
}

/** Deletes whatever is at a path, with the subvolumes below it. Follows no symbolic link. */
export async function deleteTree(path: string): Promise<void> {
  const nested = ["-depth", "-type", "d", "-inum", String(subvolumeInode)];
  const deleteAll = async (): Promise<void> => {
    // A read-only subvolume does not let go of those in it.
    await run("find", path, ...nested, "-exec", "btrfs", "property", "set", "-f", "-ts", "{}", "ro", "false", ";");
    await run("find", path, ...nested, "-exec", "btrfs", "subvolume", "delete", "{}", ";");
    await run("rm", "-rf", "--one-file-system", path);
  };
  if (!(await isSubvolume(path))) return deleteAll();
  await btrfs("subvolume", "delete", path).catch(deleteAll);
}

export interface Filter {
  readonly child: ChildProcessWithoutNullStreams;
  /** Resolves once it has exited, with its error if it failed. */
  readonly ended: Promise<VolumeError | undefined>;
}

export function streamFailure(stderr: string): VolumeError {
  // These errors quote a value, which may be long or private.
  const output = stderr.replace(/(lsetxattr [^=]*)=.* failed:/s, "$1 failed:").replace(/ -> .* failed:/s, " failed:");
  const cause = /^ERROR: (.*)/m.exec(output)?.[1] ?? output.trim().split("\n").at(-1);
  return new VolumeError("VOLUME_COPY_FAILED", `btrfs: ${cause || "it was killed"}`);
}

/** Starts a program that reads or writes a stream. */
export function startPiped(
  command: readonly string[],
  piped: "stdin" | "stdout",
  signal: AbortSignal,
): Promise<PipedProgram> {
  return launchPiped(command, piped, { env, signal });
}

/** Starts a program as a child of this process, for a caller that needs more of it than {@link startPiped} gives. */
export function startFilter([file = "", ...words]: readonly string[], signal: AbortSignal): Filter {
  signal.throwIfAborted();
  const child = spawn(file, words, { env: { PATH: env.PATH }, cwd: "/", signal, killSignal: "SIGKILL" });
  let output = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (output = (output + text).slice(-maxErrorLength)));
  child.on("error", (error) => (output += `\n${error.message}`));
  child.stdin.on("error", ignore("its exit status tells why it stopped reading"));
  const ended = new Promise<VolumeError | undefined>((resolve) => {
    child.on("close", (code) => resolve(code === 0 ? undefined : streamFailure(output)));
  });
  return { child, ended };
}
