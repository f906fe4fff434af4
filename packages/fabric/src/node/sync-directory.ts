import { constants, open } from "node:fs/promises";

/** Makes the names in a directory durable. Does nothing on Windows, which cannot sync one. */
export async function syncDirectory(path: string): Promise<void> {
  if (process.platform === "win32") return;
  const directory = await open(path, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}
