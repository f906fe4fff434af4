/** A directory as a stream, through GNU tar. */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { lstat, statfs } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Readable, type Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { type ByteSource, ignore, unlessMissing, whenAborted } from "@revoada/utils";
import { repairedArchive } from "./archive-repair.ts";
import { VolumeError } from "./errors.ts";

const maxComplaintLength = 500;
/** Unpacked, an archive can take many times its size, so the disk is watched. */
const roomCheckBytes = 262_144;
const reserveInodes = 1_000;

/** ACLs and file capabilities are attributes too. SELinux labels belong to the machine. */
const commonFlags = [
  "--file=-",
  "--blocking-factor=128",
  "--numeric-owner",
  "--no-unquote",
  "--xattrs",
  "--xattrs-include=*",
  "--xattrs-exclude=security.selinux",
];
/** The files that tar ignores are sockets, which end with their program. */
const packFlags = [
  "--create",
  "--format=pax",
  "--sort=name",
  "--sparse",
  "--sparse-version=1.0",
  "--warning=no-file-ignored",
  "--pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime",
];
/** With `--ignore-zeros`, tar reads to the end of the stream, where the sender may still fail. */
const unpackFlags = ["--extract", "--same-owner", "--same-permissions", "--ignore-zeros", "--warning=no-timestamp"];

/** Without these warnings, tar reports files that change only by exiting with 1. */
const changeFlags = ["changed", "removed", "shrank"].map((change) => `--warning=no-file-${change}`);

interface PackOptions {
  readonly mayChange?: boolean;
  /** A file descriptor that gets the archive instead. */
  readonly into?: number | undefined;
  /** The name of the only entry of the directory to take. */
  readonly only?: string;
  /** Like `only`, for a file, but the archive begins with the directory, as that of a volume does. */
  readonly file?: string | undefined;
  /** Relative paths to leave out. A directory among them is kept, empty, so that it has its owner and mode again. */
  readonly without?: readonly string[] | undefined;
}

interface Tar extends AsyncDisposable {
  readonly stdin: Writable;
  readonly stdout: Readable;
  /** Waits for the exit. A warning is a failure too: tar only warns of an attribute that it cannot set. */
  succeeded(): Promise<void>;
}

function startTar(flags: readonly string[], signal: AbortSignal, { mayChange, into }: PackOptions = {}): Tar {
  const child = spawn("tar", [...commonFlags, ...flags], {
    env: { PATH: process.env["PATH"], LC_ALL: "C" },
    stdio: ["pipe", into ?? "pipe", "pipe"],
  }) as ChildProcessByStdio<Writable, Readable | null, Readable>;
  let complaint = "";
  const complain = (text: unknown): void => void (complaint = (complaint + String(text)).slice(0, maxComplaintLength));
  child.on("error", complain).stderr.setEncoding("utf8").on("data", complain);
  const exited = new Promise<number | string | null>((resolve) => child.on("close", (code, by) => resolve(code ?? by)));
  const kill = (): void => {
    if (child.pid !== undefined) child.kill("SIGKILL");
  };
  const unsubscribe = whenAborted(signal, kill);
  // After an error, such as a full disk, tar would go through all the other files.
  child.stderr.on("data", () => complaint.includes("\n") && kill());
  return {
    stdin: child.stdin,
    stdout: child.stdout ?? Readable.from([]),
    async succeeded() {
      const status = await exited;
      signal.throwIfAborted();
      if ((status !== 0 && !(mayChange && status === 1)) || complaint !== "")
        throw new VolumeError("VOLUME_COPY_FAILED", complaint.split("\n", 1)[0] || `tar ended with ${status}`);
    },
    async [Symbol.asyncDispose]() {
      unsubscribe();
      kill();
      child.stdout?.destroy();
      await exited;
    },
  };
}

/** False if this machine cannot run {@link pack} and {@link unpack}. */
export async function hasGnuTar(signal: AbortSignal): Promise<boolean> {
  await using tar = startTar([...packFlags, "--files-from=/dev/null"], signal);
  tar.stdout.resume();
  return await tar.succeeded().then(() => true, ignore("this tar lacks the flags", false));
}

async function exclusionFlags(directory: string, without: readonly string[] = []): Promise<readonly string[]> {
  const flags = without.length === 0 ? [] : ["--anchored", "--wildcards"];
  for (const path of without) {
    const isDirectory = (await lstat(join(directory, path)).catch(unlessMissing))?.isDirectory() === true;
    flags.push(`--exclude=./${path.replaceAll(/[*?[\\]/g, "\\$&")}${isDirectory ? "/*" : ""}`);
  }
  return flags;
}

/** Streams a directory with its owners, modes, times, links, attributes and holes. Throws if a file changes while it is read, unless `mayChange`. */
export async function* pack(
  directory: string,
  signal: AbortSignal,
  options: PackOptions = {},
): AsyncGenerator<Uint8Array, void> {
  const { only, file } = options;
  const whole = only === undefined ? "." : `./${only}`;
  const members = file === undefined ? [whole] : ["--no-recursion", ".", `./${file}`];
  const exclusions = await exclusionFlags(directory, options.without);
  await using tar = startTar(
    [...packFlags, ...(options.mayChange ? changeFlags : []), ...exclusions, `--directory=${directory}`, ...members],
    signal,
    options,
  );
  yield* tar.stdout as AsyncIterable<Uint8Array>;
  await tar.succeeded();
}

async function requireRoom(directory: string, reserveBytes: number): Promise<void> {
  const { bsize, bavail, files, ffree } = await statfs(directory);
  // A file system that makes inodes as needed reports none.
  if (bavail * bsize < reserveBytes || (files > 0 && ffree < reserveInodes))
    throw new VolumeError("VOLUME_COPY_FAILED", `the disk of ${dirname(directory)} is full (see revoada df)`);
}

/** A new directory may have inherited ACLs, and would pass them on to all files. With `--acls`, tar removes those that an archive lacks. */
async function removeAcls(directory: string, signal: AbortSignal): Promise<void> {
  const bare = ["--create", "--no-xattrs", "--no-recursion", "--mode=700", "--directory=/", "."];
  await using source = startTar(bare, signal);
  await using target = startTar(
    ["--extract", "--acls", "--no-same-owner", "--touch", `--directory=${directory}`],
    signal,
  );
  target.stdout.resume();
  await pipeline(source.stdout, target.stdin)
    .then(() => target.succeeded())
    .catch(ignore("not every file system has ACLs, and the unpacking reports other faults"));
}

/**
 * Fills a directory, and gives it the owner and mode of the packed one. It must be empty: only then does tar follow no link out of it.
 * Fails once less than `reserveBytes` are free.
 */
export async function unpack(
  chunks: ByteSource,
  directory: string,
  signal: AbortSignal,
  reserveBytes = 0,
): Promise<void> {
  await removeAcls(directory, signal);
  await using tar = startTar([...unpackFlags, `--directory=${directory}`], signal);
  tar.stdout.resume();
  let failure: { readonly error: unknown } | undefined;
  const input = async function* (): AsyncGenerator<Uint8Array> {
    try {
      let uncheckedBytes = 0;
      for await (const chunk of repairedArchive(chunks)) {
        yield chunk;
        uncheckedBytes += chunk.length;
        if (uncheckedBytes < roomCheckBytes) continue;
        uncheckedBytes = 0;
        await requireRoom(directory, reserveBytes);
      }
    } catch (error) {
      failure = { error };
    }
  };
  // A broken pipe means that tar has ended, and it says why.
  await pipeline(input, tar.stdin).catch(ignore("tar reports the cause"));
  if (failure !== undefined) throw failure.error;
  await tar.succeeded();
}
