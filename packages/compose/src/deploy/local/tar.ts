/** The caller's own `tar`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { basename, dirname } from "node:path";
import { text } from "node:stream/consumers";
import { runProgram } from "@revoada/fabric/unstable/commands";
import { messageOf } from "@revoada/fabric/util";
import type { Caller } from "../caller.ts";
import type { Failure } from "../pod-script.ts";
import { markName } from "./marks.ts";
import { refusal } from "../refusal.ts";

/** Rejects with `COMPOSE_REFUSED` if it is not installed. */
export async function requireTar(caller: Caller, volume: string): Promise<void> {
  if ((await runProgram(["tar", "--version"], caller, { timeoutMs: 30_000 })) === undefined)
    throw refusal(`copying ${volume} needs the program tar, which is not installed`);
}

/**
 * An archive whose only top entry has the base name of `path`. Throws at its end if anything was left out. With `only`, it
 * has just these entries: an empty path for the top one, and others such as `/sub/file`.
 */
export async function* archiveOf(
  { environment, signal }: Caller,
  path: string,
  failure: Failure,
  only?: readonly Buffer[],
): AsyncGenerator<Buffer> {
  const top = `./${basename(path)}`;
  const selection = only === undefined ? [top] : ["--no-recursion", "--null", "-T", "-"];
  // Without names in the archive, the image's own users cannot change the owners.
  const words = ["-c", "-f", "-", "--numeric-owner", `--exclude=${markName}`, "-C", dirname(path), ...selection];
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

/** Unpacks as root, with numeric owners, modes and times. When it settles, tar has ended. */
export async function unpackWithOwners(
  { environment }: Caller,
  archive: AsyncIterable<Uint8Array>,
  directory: string,
  failure: Failure,
): Promise<void> {
  const words = ["-x", "-p", "--same-owner", "--numeric-owner", "-f", "-", "-C", directory];
  const tar = spawn("tar", words, { env: { PATH: environment["PATH"] }, stdio: ["pipe", "ignore", "pipe"] });
  let errors = "";
  tar.stderr.on("data", (bytes: Buffer) => {
    const isFull = /No space left|quota exceeded|Wrote only/.test(bytes.toString());
    errors ||= isFull ? "the disk of the directory is full" : bytes.toString();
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
}
