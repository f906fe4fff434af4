// The file system API of an allocation.
import { closeSync, lstatSync, openSync, read, readdirSync, type Stats, statSync } from "node:fs";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { sleep, type TaskContext } from "@revoada/utils";
import { quote } from "../errors.ts";
import type { FileInfo, WorkerCall } from "./calls.ts";
import type { AllocationDirectory } from "./directory.ts";

const chunkBytes = 32_768;
const followIntervalMs = 200;

function describe(Name: string, stats: Stats): FileInfo {
  const type = `${stats.isDirectory() ? "d" : ""}${stats.isSymbolicLink() ? "L" : ""}${stats.isFIFO() ? "p" : ""}`;
  const permissions = [..."rwxrwxrwx"].map((letter, bit) => (stats.mode & (0o400 >> bit) ? letter : "-")).join("");
  const ContentType = Name.endsWith(".json") ? "application/json" : "text/plain; charset=utf-8";
  return {
    Name,
    IsDir: stats.isDirectory(),
    Size: stats.size,
    FileMode: (type || "-") + permissions,
    ModTime: stats.mtime.toISOString(),
    ContentType: stats.isFile() ? ContentType : "",
  };
}

export function statFile(directory: AllocationDirectory, path: string): FileInfo {
  return directory.visit(path, (stable) => describe(basename(path), statSync(stable)));
}

export function listFiles(directory: AllocationDirectory, path: string): readonly FileInfo[] {
  return directory.visit(path, (stable) =>
    readdirSync(stable)
      .sort()
      .map((name) => describe(name, lstatSync(join(stable, name)))),
  );
}

export async function* readFile(
  directory: AllocationDirectory,
  { path, offset, follow }: Extract<WorkerCall, { verb: "read" }>,
  context: Omit<TaskContext, "logger">,
): AsyncGenerator<Uint8Array> {
  const descriptor = directory.visit(path, (stable, real) => {
    if (/^(?!alloc\/)[^/]+\/secrets\//.test(real)) throw new Error(`Reading secret file prohibited: ${path}`);
    const stats = statSync(stable);
    if (!stats.isFile())
      throw new Error(`file ${quote(path)} is ${stats.isDirectory() ? "a directory" : "not a regular file"}`);
    return openSync(stable, "r");
  });
  try {
    for (let position = offset; !context.signal.aborted;) {
      const { buffer, bytesRead } = await promisify(read)(
        descriptor,
        Buffer.alloc(chunkBytes),
        0,
        chunkBytes,
        position,
      );
      position += bytesRead;
      if (bytesRead > 0) yield buffer.subarray(0, bytesRead);
      else if (follow) await sleep(followIntervalMs, context);
      else return;
    }
  } finally {
    closeSync(descriptor);
  }
}
