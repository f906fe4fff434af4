import { randomUUID } from "node:crypto";
import { type FileHandle, mkdir, open, unlink } from "node:fs/promises";
import { join } from "node:path";
import type { BackupHost } from "./host.ts";

type Host = Pick<BackupHost, "directory">;

export function folderOf({ directory }: Host, name: "cache" | "empty" | "staged-paths" | "tmp" | "view"): string {
  return join(directory, "backup-work", name);
}

export async function makeFolder(...where: Parameters<typeof folderOf>): Promise<string> {
  await mkdir(folderOf(...where), { recursive: true, mode: 0o700 });
  return folderOf(...where);
}

/** A file without a name, so that a crash leaves nothing behind. */
export async function scratchFile(host: Host): Promise<FileHandle> {
  const path = join(await makeFolder(host, "tmp"), randomUUID());
  const file = await open(path, "wx+", 0o600);
  await unlink(path);
  return file;
}

/** Reads a file from its start. Each chunk is valid until the next is requested. */
export async function* chunksOf(file: FileHandle): AsyncGenerator<Uint8Array> {
  const buffer = Buffer.allocUnsafe(262_144);
  for (let position = 0; ;) {
    const { bytesRead } = await file.read(buffer, 0, buffer.length, position);
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
