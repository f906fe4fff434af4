/** Reads the text files that people write, whatever editor or shell saved them. */
import { stat } from "node:fs/promises";
import { readBounded } from "@revoada/host/internal/client";
import { ignore } from "@revoada/utils";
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
  // Files that were joined have a mark each.
  const text = withLineFeeds(decode(bytes, shownPath))
    .replaceAll(/\r\n?/g, "\n")
    .replaceAll(/^\uFEFF+/gm, "");
  const nul = text.indexOf("\0");
  if (nul >= 0) throw new ConfigInvalidError(placeOf(text, nul, shownPath), "expected text, got a NUL byte");
  // DOS ends a file with Ctrl-Z.
  return text.endsWith("\x1a") ? text.slice(0, -1) : text;
}

/** Where other characters end the lines, a comment at the top would swallow all of them. */
export function withLineFeeds(text: string): string {
  return text.trimEnd().includes("\n") ? text : text.replaceAll(/\r\n?|[\u0085\u2028\u2029]/g, "\n");
}

function placeOf(text: string, offset: number, shownPath: string): string {
  return `${shownPath}:${text.slice(0, offset).split("\n").length}`;
}

/** As in YAML 1.2, section 5.2: by the byte-order mark, or else by the zeros around the first character. */
function encodingOf(bytes: Uint8Array): string {
  const start = Buffer.from(bytes.subarray(0, 4)).toString("hex");
  if (/^(0000feff|000000(?!00)..)/.test(start)) return "utf-32be";
  if (/^(fffe0000|(?!00)..000000)/.test(start)) return "utf-32le";
  if (/^(feff|00(?!00)..)/.test(start)) return "utf-16be";
  return /^(fffe|(?!00)..00)/.test(start) ? "utf-16le" : "utf-8";
}

function decode(bytes: Uint8Array, shownPath: string): string {
  const encoding = encodingOf(bytes);
  try {
    return encoding.startsWith("utf-32")
      ? decodeUtf32(bytes, encoding === "utf-32le")
      : new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    if (encoding === "utf-8") return decodeCodePage(bytes, shownPath);
    throw new ConfigInvalidError(shownPath, `it begins as ${encoding.toUpperCase()}, but is not; save it as UTF-8`);
  }
}

function decodeUtf32(bytes: Uint8Array, isLittleEndian: boolean): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let text = "";
  for (let offset = 0; offset < bytes.length; offset += 4)
    text += String.fromCodePoint(view.getUint32(offset, isLittleEndian));
  return text;
}

/** Nothing tells which code page a file has, so a guess is good enough for its comments only. */
function decodeCodePage(bytes: Uint8Array, shownPath: string): string {
  const text = new TextDecoder("windows-1252").decode(bytes);
  const withoutComments = text.replaceAll(/^((?:[^"'\n\r]*?[ \t])??)#.*/gm, "$1");
  const doubtful = withoutComments.search(/\P{ASCII}/u);
  if (doubtful < 0) return text;
  const place = placeOf(withoutComments, doubtful, shownPath);
  throw new ConfigInvalidError(place, "it is not UTF-8 text; save it in that encoding");
}
