import type { ArchiveSink, Disk } from "@revoada/fabric";
import { equalBytes } from "@revoada/utils";
import { ArchiveExistsError } from "../errors.ts";

const namePattern = /^[A-Za-z0-9][A-Za-z0-9._-]{0,199}$/;

/** Stores archived segments as files in a directory, each written under another name, synced and renamed. `place` is the directory for display. */
export function fileArchive(disk: Disk, place: string): ArchiveSink {
  return {
    place,
    async put(name, bytes, { signal }) {
      if (!namePattern.test(name)) throw new ArchiveExistsError(place, name, "is not a valid file name");
      await disk.makeDirectory("");
      if ((await disk.size(name)) !== undefined) {
        if (!equalBytes(await read(disk, name, signal), bytes))
          throw new ArchiveExistsError(place, name, "already exists with different content");
        // The writer may have stopped before the file's name was durable.
        await disk.syncDirectory("");
        return;
      }
      const temporary = `${name}.part`;
      await disk.remove(temporary);
      await write(disk, temporary, bytes, signal);
      await disk.rename(temporary, name);
      await disk.syncDirectory("");
    },
    get: (name, { signal }) => read(disk, name, signal),
  };
}

async function write(disk: Disk, path: string, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
  const file = await disk.open(path, { create: true });
  try {
    signal.throwIfAborted();
    await file.write(0, [bytes]);
    await file.datasync();
  } finally {
    await file.close();
  }
}

async function read(disk: Disk, path: string, signal: AbortSignal): Promise<Uint8Array> {
  const file = await disk.open(path);
  try {
    signal.throwIfAborted();
    return await file.read(0, await file.size());
  } finally {
    await file.close();
  }
}
