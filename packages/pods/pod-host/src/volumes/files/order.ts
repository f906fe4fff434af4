/** What a user asks of the files of a backup or of a point. Inside this folder a name is a Latin-1 text of its bytes, because it need not be UTF-8. */
import { posix } from "node:path";
import { InvalidValueError } from "@revoada/fabric";
import { VolumeError } from "../errors.ts";

/** A line of `revoada volume files` and `revoada backup files`. */
export interface FileLine {
  /** From the top of the volume. Bytes that are not UTF-8 become U+FFFD. */
  readonly path: string;
  readonly type: "file" | "directory" | "symlink" | "special";
  /** In octal. */
  readonly mode: string;
  readonly uid: number;
  readonly gid: number;
  /** 0 unless it is a file. */
  readonly bytes: number;
  readonly modifiedMs: number;
  /** Of a symbolic link. */
  readonly target?: string | undefined;
}

const linesPerMessage = 500;

export const textOf = (name: string): string => Buffer.from(name, "latin1").toString();
export const modeText = (mode: number): string => (mode & 0o7777).toString(8).padStart(4, "0");
export const splitPath = (path: string): readonly string[] => path.split("/").filter((name) => !/^\.?$/.test(name));

/** The names that lead from the top of a volume to a path. `/` is the top too. */
export function namesIn(path: string): readonly string[] {
  const names = splitPath(posix.normalize(`./${path}`));
  if (names.includes("..") || path.includes("\0")) throw new InvalidValueError("PATH", path, "a path in the volume");
  return names.map((name) => Buffer.from(name).toString("latin1"));
}

const quoted = (names: readonly string[]): string => JSON.stringify(textOf(names.join("/")));

/** `found` of the names exist. */
export function noSuchFile(names: readonly string[], found: number): Error {
  const place = found === 0 ? "the top of the volume" : quoted(names.slice(0, found));
  return new VolumeError("VOLUME_NOT_FOUND", `there is no ${quoted(names.slice(found, found + 1))} in ${place}`);
}

/** No link is followed. Its target was meant for a container, and here it could be any file of the node. */
export function noDirectory(names: readonly string[], target: string | undefined): Error {
  if (target === undefined) return new VolumeError("VOLUME_NOT_FOUND", `${quoted(names)} is no directory`);
  const link = `${quoted(names)} is a symbolic link to ${JSON.stringify(target)}`;
  return new VolumeError("VOLUME_REFUSED", `${link}, and links are not followed. Name its target in the volume`);
}

/** Each message is a list in JSON. */
export async function* lineMessages(
  lines: AsyncIterable<FileLine> | Iterable<FileLine>,
): AsyncGenerator<Uint8Array, void> {
  const batch: FileLine[] = [];
  for await (const line of lines)
    if (batch.push(line) === linesPerMessage) yield Buffer.from(JSON.stringify(batch.splice(0)));
  yield Buffer.from(JSON.stringify(batch));
}
