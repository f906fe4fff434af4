import { crc32 } from "node:zlib";
import { type Disk, isFabricError } from "@revoada/fabric";

/** Reads a line of text that follows its checksum. Returns undefined if the file is missing or corrupt. */
export async function readCheckedFile(disk: Disk, path: string): Promise<string | undefined> {
  let bytes: Uint8Array;
  try {
    const file = await disk.open(path);
    try {
      bytes = await file.read(0, await file.size());
    } finally {
      await file.close();
    }
  } catch (error) {
    if (isFabricError(error, "DISK_NOT_FOUND")) return undefined;
    throw error;
  }
  const [checksum, text = ""] = Buffer.from(bytes).toString("utf8").split("\n", 2);
  return checksum === checksumOf(text) ? text : undefined;
}

/** Replaces the file; durable once this has resolved. */
export async function writeCheckedFile(disk: Disk, path: string, text: string): Promise<void> {
  const directory = path.slice(0, Math.max(0, path.lastIndexOf("/")));
  const bytes = Buffer.from(`${checksumOf(text)}\n${text}\n`);
  const temporary = `${path}.tmp`;
  await disk.makeDirectory(directory);
  await disk.remove(temporary);
  const file = await disk.open(temporary, { create: true });
  try {
    await file.write(0, [bytes]);
    await file.datasync();
  } finally {
    await file.close();
  }
  await disk.rename(temporary, path);
  await disk.syncDirectory(directory);
}

function checksumOf(text: string): string {
  return crc32(text).toString(16).padStart(8, "0");
}
