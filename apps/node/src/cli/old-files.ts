/** What `files` and `fetch` of `revoada backup` and `revoada volume` share. */
import { lstat, stat } from "node:fs/promises";
import { join, posix, resolve } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { CliFileError } from "@revoada/host/internal/client";
import type { FileOrder } from "@revoada/pod-host/internal/keys";
import type { FileLine } from "@revoada/pod-host/internal/volumes";
import { formatBytes, ignore } from "@revoada/utils";
import { formatPointTime } from "@revoada/workload/internal/objects";
import { CliValueError } from "../errors.ts";
import type { ArgumentSpec, FlagSpec, Invocation } from "./command.ts";
import { outputOf, show } from "./commands/common.ts";
import { confirmLoss, yesFlag } from "./losses.ts";
import { oneLine, renderTable } from "./output.ts";

/** The files of one claim, as they were. */
export interface OldFiles {
  readonly claim: { readonly namespace: string; readonly name: string };
  /** Known once {@link read} has yielded. `facts` are for `--output`. */
  origin(): { readonly text: string; readonly facts: object };
  read(order: FileOrder): AsyncIterable<Uint8Array>;
}

export const listArguments: readonly ArgumentSpec[] = [{ name: "PATH", required: false }];
export const listFlags: readonly FlagSpec[] = [
  { name: "recursive", short: "R", summary: "also list all that is below" },
];
export const listDetails: readonly string[] = ["PATH starts at the top of the volume. No symbolic link is followed."];

export const fetchArguments: readonly ArgumentSpec[] = [
  { name: "PATH", required: true },
  { name: "DEST", required: true, completes: "file" },
];
export const fetchFlags: readonly FlagSpec[] = [
  { name: "replace", summary: "replace a file, or a whole directory, of the same name, after asking" },
  yesFlag,
];
export const fetchDetails: readonly string[] = [
  ...listDetails,
  "If DEST is a directory, the file or directory goes into it. It gets its name only once it is complete.",
  "With - for DEST, a file goes to standard output as it is, and a directory as a tar archive.",
];

/** So that a name with a line break, or with spaces at its ends, can be told from others. */
function nameText(name: string): string {
  return oneLine(name) === name && !name.startsWith('"') ? name : JSON.stringify(name);
}

function rowOf({ path, type, mode, uid, gid, bytes, modifiedMs, target }: FileLine): readonly string[] {
  const name = nameText(type === "directory" ? `${path}/` : path);
  const time = Number.isNaN(new Date(modifiedMs).getTime()) ? "-" : formatPointTime(modifiedMs);
  const size = type === "file" ? formatBytes(bytes) : "-";
  return [type, mode, `${uid}:${gid}`, size, time, target === undefined ? name : `${name} -> ${nameText(target)}`];
}

export async function listFiles(invocation: Invocation, files: OldFiles): Promise<void> {
  const [, path = "/"] = invocation.arguments;
  const lines: FileLine[] = [];
  for await (const message of files.read({ path, action: invocation.has("recursive") ? "list-all" : "list" }))
    lines.push(...(JSON.parse(Buffer.from(message).toString()) as readonly FileLine[]));
  lines.sort((one, other) => (one.path < other.path ? -1 : 1));
  const { text, facts } = files.origin();
  const headings = ["TYPE", "MODE", "OWNER", "SIZE", "MODIFIED", "PATH"];
  show(invocation, { ...facts, files: lines }, (paint) =>
    lines.length === 0 ? `no files in ${text}\n` : `${renderTable(headings, lines.map(rowOf), paint)}in ${text}\n`,
  );
}

/** Undefined for root, who keeps the owners. */
function localUser(): { readonly uid: number; readonly gid: number } | undefined {
  const uid = process.geteuid?.() ?? 0;
  return uid === 0 ? undefined : { uid, gid: process.getegid?.() ?? 0 };
}

async function fetchToOutput(invocation: Invocation, archive: AsyncIterable<Uint8Array>): Promise<void> {
  const { stdout, signal } = invocation.io;
  if (invocation.has("replace") || outputOf(invocation) !== undefined)
    throw new CliValueError("--replace and --output need a DEST other than -");
  const { writeFetched } = await import("@revoada/pod-host/internal/volumes");
  const write = async (bytes: Uint8Array): Promise<void> => {
    signal.throwIfAborted();
    stdout.write(bytes);
    await stdout.flushed?.();
  };
  await writeFetched(archive, { isTerminal: stdout.isTerminal, write });
}

async function confirmReplacement(invocation: Invocation, destination: string, name: string): Promise<void> {
  const unlessUnusable = ignore("the fetch says what is wrong with the destination");
  const isInto = (await stat(destination).catch(unlessUnusable))?.isDirectory() === true;
  const path = isInto ? join(destination, name) : destination;
  const present = await lstat(path).catch(unlessUnusable);
  if (present === undefined) return;
  const what = present.isDirectory() ? `the directory ${path}, with all that is in it` : `the file ${path}`;
  await confirmLoss(invocation, { heading: "this replaces", losses: [{ what }] }, "Replace it?");
}

export async function fetchFiles(invocation: Invocation, files: OldFiles): Promise<void> {
  const { stderr, signal, workingDirectory } = invocation.io;
  const [, path = "", given = ""] = invocation.arguments;
  if (given === "") throw new CliValueError("DEST is empty");
  const archive = files.read({ path, action: "fetch" });
  if (given === "-") return fetchToOutput(invocation, archive);
  const { saveFetched } = await import("@revoada/pod-host/internal/volumes");
  const name = posix.basename(posix.resolve("/", path)) || files.claim.name;
  if (invocation.has("replace")) await confirmReplacement(invocation, resolve(workingDirectory, given), name);
  const destination = await saveFetched(archive, {
    // With a slash at its end it is meant as a directory, also if there is none.
    path: resolve(workingDirectory, given) + (given.endsWith("/") ? "/" : ""),
    name,
    replaces: invocation.has("replace"),
    user: localUser(),
    signal,
    warn: (message) => stderr.write(`warning: ${oneLine(message)}\n`),
  }).catch((error: unknown) => {
    const isOfFile = !isFabricError(error) && error instanceof Error && "syscall" in error;
    throw isOfFile ? new CliFileError("write", given, error) : error;
  });
  const { text, facts } = files.origin();
  show(invocation, { ...facts, path, destination }, () => `fetched ${nameText(destination)} from ${text}\n`);
}
