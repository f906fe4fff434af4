/** Measures and rewrites files while a program changes them. */
import { constants } from "node:fs";
import { type FileHandle, open, stat } from "node:fs/promises";
import { dayMs } from "@revoada/utils";
import { mebibyte } from "../core/space.ts";
import { attempt, btrfs, failureOf, startFilter } from "./tools.ts";

const stepBytes = 32 * mebibyte;
const maxFilesPerStep = 128;
/** Bounds the steps that a sparse file spends on its holes. */
const maxSparseness = 64;
/** `O_PATH`, which Node does not name. It opens no device or pipe. */
const pinOnly = 0o10000000 | constants.O_NOFOLLOW;
const unreachable = new Set(["ENOENT", "ENOTDIR", "ELOOP", "ENAMETOOLONG"]);

/** As on other file systems: holes are free, and a file with several names counts once. */
export async function sizeOfFiles(directory: string, signal: AbortSignal): Promise<number> {
  const command = ["du", "-sk", "--", directory];
  const outcome = await attempt(command, { signal, timeoutMs: dayMs });
  // `du` fails if a file is deleted under it, and still prints the total.
  const kibibytes = Number.parseInt(outcome.stdout, 10);
  if (Number.isNaN(kibibytes)) throw failureOf(command, outcome);
  return 1024 * kibibytes;
}

/** Names need not be UTF-8. The exit status is not checked, since files may vanish meanwhile. */
async function* pathsIn(directory: string, signal: AbortSignal): AsyncGenerator<Buffer, void> {
  const { child, ended } = startFilter(["find", directory, "-xdev", "-type", "f", "-size", "+0", "-print0"], signal);
  let rest = "";
  try {
    for await (const chunk of child.stdout.setEncoding("latin1") as AsyncIterable<string>) {
      const paths = (rest + chunk).split("\0");
      rest = paths.pop() ?? "";
      for (const path of paths) yield Buffer.from(path, "latin1");
    }
  } finally {
    child.kill("SIGKILL");
    await ended;
  }
}

function unlessUnreachable(error: NodeJS.ErrnoException): undefined {
  if (!unreachable.has(error.code ?? "")) throw error;
}

/** Only with compression does the kernel rewrite every extent. Otherwise it skips those that it cannot merge, such as that of a truncated file. */
async function rewrite(files: readonly FileHandle[], ...range: readonly string[]): Promise<void> {
  const paths = files.map(({ fd }) => `/proc/${process.pid}/fd/${fd}`);
  await btrfs("filesystem", "defragment", "-clzo", "-f", ...range, ...paths);
}

/** Moves the data of all files to new extents, in short steps. Yields the bytes of each step. */
export async function* compactFiles(directory: string, signal: AbortSignal): AsyncGenerator<number, void> {
  const { dev } = await stat(directory);
  const opened: FileHandle[] = [];
  const closeAll = (): Promise<unknown> => Promise.all(opened.splice(0).map((file) => file.close()));
  const batch: FileHandle[] = [];
  let batchBytes = 0;
  try {
    for await (const path of pathsIn(directory, signal)) {
      const file = await open(path, pinOnly).catch(unlessUnreachable);
      if (file === undefined) continue;
      opened.push(file);
      const found = await file.stat();
      // The program may have replaced a part of the path with a link out of the volume.
      const bytes = found.isFile() && found.dev === dev ? 512 * found.blocks : 0;
      if (bytes > stepBytes) {
        const length = stepBytes * Math.ceil(found.size / bytes / maxSparseness);
        for (let start = 0; start < found.size; start += length) {
          await rewrite([file], "-s", String(start), "-l", String(length));
          yield Math.min(stepBytes, (bytes * length) / found.size);
        }
      } else if (bytes > 0) {
        batch.push(file);
        batchBytes += bytes;
      }
      if (bytes <= stepBytes && batchBytes < stepBytes && opened.length < maxFilesPerStep) continue;
      if (batch.length > 0) await rewrite(batch.splice(0));
      await closeAll();
      yield batchBytes;
      batchBytes = 0;
    }
    if (batch.length > 0) await rewrite(batch);
  } finally {
    await closeAll();
  }
}
