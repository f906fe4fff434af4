/** The caller's own `tar`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { basename, dirname } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { messageOf } from "@revoada/utils";
import { runProgram } from "@revoada/utils/node";
import type { Caller } from "../api/caller.ts";
import { type Failure, refusal } from "../api/errors.ts";
import { markName } from "./marks.ts";

/** Rejects with `COMPOSE_REFUSED` if it is not installed. */
export async function requireTar(caller: Caller, volume: string): Promise<void> {
  if ((await runProgram(["tar", "--version"], caller, { timeoutMs: 30_000 })) === undefined)
    throw refusal(`copying ${volume} needs the program tar, which is not installed`);
}

/** Tells whether the caller has GNU tar, the only one that keeps extended attributes. */
export async function hasGnuTar(caller: Caller): Promise<boolean> {
  return (await runProgram(["tar", "--version"], caller, { timeoutMs: 30_000 }))?.stdout.includes("GNU") === true;
}

/** SELinux labels belong to the machine, and macOS's attributes mean nothing to Linux. */
export function isKeptAttribute(name: string): boolean {
  return /^(user\.|system\.posix_acl_|security\.capability$)/.test(name);
}

/** The flags with which GNU tar keeps those attributes. Only a process with `SYS_ADMIN` can see `trusted` ones. */
export function attributeFlags(isTrusted: boolean): readonly string[] {
  const patterns = ["user.*", "system.posix_acl_*", "security.capability", ...(isTrusted ? ["trusted.*"] : [])];
  return ["--xattrs", ...patterns.map((pattern) => `--xattrs-include=${pattern}`)];
}

/** Whether GNU tar finds attributes at or below `path`. It reads no file, because the archive is `/dev/null`. */
export async function hasAttributes(
  { environment, signal }: Caller,
  path: string,
  isTrusted: boolean,
): Promise<boolean> {
  const words = [
    "-cvvv",
    "-f",
    "/dev/null",
    "--numeric-owner",
    ...attributeFlags(isTrusted),
    "-C",
    dirname(path),
    `./${basename(path)}`,
  ];
  const tar = spawn("tar", words, { env: { PATH: environment["PATH"] }, signal, stdio: ["ignore", "pipe", "ignore"] });
  // The copy itself says what is wrong with tar or the files.
  tar.on("error", () => undefined);
  try {
    for await (const line of createInterface(tar.stdout)) if (line.startsWith("  x: ")) return true;
    return false;
  } finally {
    tar.kill();
  }
}

/** What an archive has. */
export interface ArchiveOptions {
  /** Just these entries: an empty path for the top one, and others such as `/sub/file`. */
  readonly only?: readonly Buffer[];
  /** Needs GNU tar at both ends. */
  readonly withAttributes?: boolean;
}

/**
 * An archive whose only top entry has the base name of `path`. Throws at its end if anything was left out.
 */
export async function* archiveOf(
  { environment, signal }: Caller,
  path: string,
  failure: Failure,
  { only, withAttributes }: ArchiveOptions = {},
): AsyncGenerator<Buffer> {
  const top = `./${basename(path)}`;
  const selection = only === undefined ? [top] : ["--no-recursion", "--null", "-T", "-"];
  // Without names in the archive, the image's own users cannot change the owners.
  const words = [
    "-c",
    "-f",
    "-",
    "--numeric-owner",
    ...(withAttributes ? attributeFlags(true) : []),
    `--exclude=${markName}`,
    "-C",
    dirname(path),
    ...selection,
  ];
  // TAR_OPTIONS could exclude files, and macOS would add its own.
  const env = { PATH: environment["PATH"], COPYFILE_DISABLE: "1" };
  const tar = spawn("tar", words, { env, signal, stdio: "pipe" });
  const names = (only ?? []).flatMap((entry) => [Buffer.from(top), entry, Buffer.of(0)]);
  // Its exit code says why it has stopped reading.
  tar.stdin.on("error", () => undefined).end(Buffer.concat(names));
  const complaint = Promise.all([text(tar.stderr), once(tar, "close")]).then(([errors]) => errors, messageOf);
  try {
    yield* tar.stdout;
    const errors = await complaint;
    if (tar.exitCode !== 0) throw failure(errors);
  } finally {
    tar.kill();
  }
}

/** Unpacks as root with GNU tar, with numeric owners, modes, times and attributes. When it settles, tar has ended. */
export async function unpackWithOwners(
  { environment }: Caller,
  archive: AsyncIterable<Uint8Array>,
  directory: string,
  failure: Failure,
): Promise<void> {
  const words = ["-x", "-p", "--same-owner", "--numeric-owner", ...attributeFlags(true), "-f", "-", "-C", directory];
  const tar = spawn("tar", words, { env: { PATH: environment["PATH"] }, stdio: ["pipe", "ignore", "pipe"] });
  let errors = "";
  let lostAttribute: string | undefined;
  tar.stderr.on("data", (bytes: Buffer) => {
    const isFull = /No space left|quota exceeded|Wrote only/.test(bytes.toString());
    errors ||= isFull ? "the disk of the directory is full" : bytes.toString();
    // tar only warns of that.
    lostAttribute ??= /.*Cannot set.*/.exec(bytes.toString())?.[0];
    // tar would go on to the end of the archive.
    if (isFull) tar.kill();
  });
  const ended = once(tar, "close");
  // It need not read the padding after the archive's end, and its exit code says whether it had a reason to stop before.
  tar.stdin.on("error", () => undefined);
  try {
    for await (const bytes of archive) {
      if (tar.signalCode !== null || (tar.exitCode ?? 0) !== 0) break;
      await new Promise((written) => tar.stdin.write(bytes, written));
    }
  } finally {
    tar.stdin.end();
    await ended;
  }
  if (tar.exitCode !== 0) throw failure(errors.split("\n")[0] || "tar was killed");
  if (lostAttribute !== undefined) throw failure(`${lostAttribute}. Export to another file system`);
}
