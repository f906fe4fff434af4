import { join } from "node:path";

/** A line of `/proc/PID/mountinfo`: see proc_pid_mountinfo(5). */
export interface MountEntry {
  readonly id: number;
  readonly path: string;
  /** Those of this mount, such as `rw` and `nosuid`. */
  readonly flags: readonly string[];
  /** Present if mounts below it propagate to its copies in other namespaces, and back. */
  readonly isShared?: true;
  readonly type: string;
  readonly source: string;
}

/** Parses the content of `/proc/PID/mountinfo`. */
export function parseMountTable(text: string): readonly MountEntry[] {
  const unescape = (field: string): string =>
    field.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCodePoint(Number.parseInt(octal, 8)));
  return text.split("\n").flatMap((line) => {
    const [id, , , , path, flags = "", ...rest] = line.split(" ");
    const [type = "", source = ""] = rest.slice(rest.indexOf("-") + 1);
    const isShared = rest[0]?.startsWith("shared:") === true;
    return path === undefined
      ? []
      : {
          id: Number(id),
          path: unescape(path),
          flags: flags.split(","),
          type,
          source: unescape(source),
          ...(isShared && { isShared }),
        };
  });
}

/** True if `path` is `directory` or below it. Follows no links. */
export function isWithin(path: string, directory: string): boolean {
  return join(path, "/").startsWith(join(directory, "/"));
}
