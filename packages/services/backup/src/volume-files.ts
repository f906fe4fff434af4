/** Walks the files of a volume. */
import { createHash } from "node:crypto";
import { access, lstat, opendir } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@revoada/utils";
import { unsoundMark } from "@revoada/workload/internal/objects";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { Program, run } from "./program.ts";

/** tar reads paths of any length, but creates none beyond PATH_MAX. */
const maxPathBytes = 4_000;
/** What an entry adds to an archive, also one that takes no disk space. */
const headerBytes = 1_536;

/** A directory, and the relative paths in it that do not count. */
export interface Tree {
  readonly path: string;
  readonly without?: readonly string[] | undefined;
  /** The name of its only entry that counts. */
  readonly file?: string | undefined;
}

const literal = (path: string): string => path.replaceAll(/[*?[\\]/g, "\\$&");

/** A `find` that has yet to get its action. */
function findIn({ path, without = [], file }: Tree): readonly string[] {
  const pruned = without.flatMap((inner) => ["-path", literal(`${path}/${inner}`), "-prune", "-o"]);
  return ["find", `${path}/${file ?? ""}`, ...pruned];
}

/** True if the lengths of the files add up to more than `maxBytes`. It stops there, so that a large tree is not walked. */
export async function exceeds(
  { clock }: BackupHost,
  tree: Tree,
  maxBytes: number,
  signal: AbortSignal,
): Promise<boolean> {
  if (maxBytes === Infinity) return false;
  const command = [...findIn(tree), "-type", "f", "-printf", "%s\\n"];
  await using find = new Program(command, { clock, signal, failure: () => undefined });
  let bytes = 0;
  let rest = "";
  for await (const chunk of find.output()) {
    const lines = (rest + Buffer.from(chunk).toString()).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) bytes += Number(line);
    if (bytes > maxBytes) return true;
  }
  return false;
}

/** Estimates the size of a directory's archive. Rejects if that could not be unpacked. */
export async function measure({ clock, nodeName }: BackupHost, tree: Tree, signal: AbortSignal): Promise<number> {
  const { path, without = [], file = "" } = tree;
  await access(path).catch(() => {
    throw new BackupError("BACKUP_FAILED", `${path} does not exist on ${nodeName}`);
  });
  // Both fail if a file vanishes meanwhile, and still go through the others.
  const options = { clock, signal, failure: () => undefined };
  const excluded = without.map((inner) => `--exclude=${literal(`${path}/${inner}`)}`);
  const usage = await run(["du", "-sk", ...excluded, `${path}/${file}`], options);
  const tooLong = `${"?".repeat(Buffer.byteLength(path) + maxPathBytes)}*`;
  const entries = await run(
    [...findIn(tree), "-path", tooLong, "-printf", "!", "-quit", "-o", "-printf", "."],
    options,
  );
  if (entries.endsWith("!"))
    throw new BackupError(
      "BACKUP_FAILED",
      `${path} has a path of ${maxPathBytes} bytes or more, which tar cannot restore`,
    );
  return 1024 * (Number.parseInt(usage, 10) || 0) + headerBytes * entries.length;
}

/** Differs after a file in the tree was written, added or removed. tar notices only a change of the file that it is reading. */
export async function changeMark({ clock }: BackupHost, tree: Tree, signal: AbortSignal): Promise<string> {
  const command = [...findIn(tree), "-printf", "%C@ %s\\n"];
  await using find = new Program(command, { clock, signal, failure: () => undefined });
  const hash = createHash("sha256");
  for await (const chunk of find.output()) hash.update(chunk);
  return hash.digest("hex");
}

/** As the mount point of a disk that has failed is. */
export async function isEmptyDirectory(path: string): Promise<boolean> {
  for await (const { name } of await opendir(path)) if (name !== "lost+found") return false;
  return true;
}

/** True for restored files that were copied under a running program, until a person has looked at them. */
export async function hasUnsoundMark(path: string): Promise<boolean> {
  return (await lstat(join(path, unsoundMark)).catch(unlessMissing)) !== undefined;
}
