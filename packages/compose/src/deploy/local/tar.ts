/** The caller's own `tar`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { basename, dirname } from "node:path";
import { text } from "node:stream/consumers";
import { messageOf } from "@revoada/fabric/util";
import type { Caller } from "../caller.ts";
import type { Failure } from "../pod-script.ts";

/** An archive whose only top entry has the base name of `path`. Throws at its end if anything was left out. */
export async function* archiveOf(
  { environment, signal }: Caller,
  path: string,
  failure: Failure,
): AsyncGenerator<Buffer> {
  // Without names in the archive, the image's own users cannot change the owners.
  const words = ["-c", "-f", "-", "--numeric-owner", "-C", dirname(path), `./${basename(path)}`];
  // TAR_OPTIONS could exclude files, and macOS would add its own.
  const env = { PATH: environment["PATH"], COPYFILE_DISABLE: "1" };
  const tar = spawn("tar", words, { env, signal, stdio: ["ignore", "pipe", "pipe"] });
  const complaint = Promise.all([text(tar.stderr), once(tar, "close")]).then(([errors]) => errors, messageOf);
  try {
    yield* tar.stdout;
    const errors = await complaint;
    if (tar.exitCode !== 0) throw failure(errors);
  } finally {
    tar.kill();
  }
}
