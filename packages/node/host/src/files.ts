import { open } from "node:fs/promises";
import { CliFileError, CliFileTooLargeError } from "./errors.ts";

/** Reads a file of at most `limitBytes`. Rejects with `CLI_FILE_UNAVAILABLE` or `CLI_FILE_TOO_LARGE`. */
export async function readBounded(path: string, limitBytes: number, shownPath: string = path): Promise<Uint8Array> {
  try {
    const file = await open(path, "r");
    try {
      const chunks: Uint8Array[] = [];
      let total = 0;
      // Count while reading: the file may be a pipe, or may grow.
      for await (const chunk of file.createReadStream({ autoClose: false }) as AsyncIterable<Uint8Array>) {
        total += chunk.length;
        if (total > limitBytes)
          throw new CliFileTooLargeError(shownPath, Math.max(total, (await file.stat()).size), limitBytes);
        chunks.push(chunk);
      }
      return Buffer.concat(chunks);
    } finally {
      await file.close();
    }
  } catch (error) {
    if (error instanceof CliFileTooLargeError) throw error;
    throw new CliFileError("read", shownPath, error);
  }
}
