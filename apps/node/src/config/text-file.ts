/** Reads the text files that people write. */
import { stat } from "node:fs/promises";
import { readBounded } from "@revoada/host/internal/client";
import { ignore } from "@revoada/utils";
import { decodeTextFile } from "@revoada/utils/text";
import { ConfigInvalidError } from "../errors.ts";

/** A pipe, such as `<(…)` or `/dev/stdin`, would seem empty at the second reading. */
const drainedPipes = new Map<string, Uint8Array>();

/** Rejects with `CLI_FILE_UNAVAILABLE`, `CLI_FILE_TOO_LARGE` or `CONFIG_INVALID`. `shownPath` is what messages call the file. */
export async function readTextFile(path: string, maxBytes: number, shownPath: string = path): Promise<string> {
  const bytes = drainedPipes.get(path) ?? (await readBounded(path, maxBytes, shownPath));
  if (!drainedPipes.has(path) && (await stat(path).catch(ignore("the file has been read")))?.isFile() === false)
    drainedPipes.set(path, bytes);
  return textOf(bytes, shownPath);
}

/** The text without byte-order marks, and with `\n` at the ends of lines. Throws `CONFIG_INVALID`. */
export function textOf(bytes: Uint8Array, shownPath: string): string {
  const decoded = decodeTextFile(
    bytes,
    (reason, textBefore) => new ConfigInvalidError(`${shownPath}:${textBefore.split(/\r\n?|\n/).length}`, reason),
  );
  // Files that were joined have a mark each.
  const text = withLineFeeds(decoded)
    .replaceAll(/\r\n?/g, "\n")
    .replaceAll(/^\uFEFF+/gm, "");
  // DOS ends a file with Ctrl-Z.
  return text.endsWith("\x1a") ? text.slice(0, -1) : text;
}

/** Where other characters end the lines, a comment at the top would swallow all of them. */
export function withLineFeeds(text: string): string {
  return text.trimEnd().includes("\n") ? text : text.replaceAll(/\r\n?|[\u0085\u2028\u2029]/g, "\n");
}
