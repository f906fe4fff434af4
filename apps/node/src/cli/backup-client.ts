/** Calls of the backup service, for `revoada backup`. */
import { resolve } from "node:path";
import type { Backups } from "@revoada/backup";
import type { BackupFileOrder, BackupProgress, BackupRepository, FileAnswer } from "@revoada/backup/internal";
import { backupCommand } from "@revoada/backup/internal/command";
import { FabricError } from "@revoada/fabric";
import { formatBytes } from "@revoada/utils";
import { decodeTextFile } from "@revoada/utils/text";
import { CliValueError } from "../errors.ts";
import type { FlagSpec, Invocation } from "./command.ts";
import { connectDaemon, withNode } from "./commands/common.ts";
import type { CliOutput } from "./io.ts";
import { oneLine } from "./output.ts";
import { ProgressBar } from "./progress.ts";
import { readSecretFile, readVariables } from "./secret-files.ts";

/** How often a step is repeated in a log. */
const lineMs = 10_000;

export const repositoryFlags: readonly FlagSpec[] = [
  {
    name: "repository",
    short: "r",
    value: "LOCATION",
    completes: "directory",
    summary: "a directory, or a location of restic such as s3:HOST/BUCKET or sftp:HOST:/PATH",
  },
  {
    name: "password-file",
    value: "FILE",
    completes: "file",
    summary: "the repository's password; - is standard input",
  },
  {
    name: "variables-file",
    value: "FILE",
    completes: "file",
    summary: "NAME=VALUE lines for restic, such as AWS_ACCESS_KEY_ID",
  },
];

/** Trims and decodes as restic does with a password file, so that the same file opens the repository there. */
async function readPassword(invocation: Invocation, file: string): Promise<string> {
  const bytes = await readSecretFile(invocation, file);
  return decodeTextFile(bytes, (reason) => new CliValueError(`${file}: ${reason}`)).trim();
}

/** Standard input can be read only once, and a command may make several calls. */
const repositories = new WeakMap<Invocation, Promise<BackupRepository | undefined>>();

function repositoryOf(invocation: Invocation): Promise<BackupRepository | undefined> {
  return repositories.getOrInsertComputed(invocation, readRepository);
}

async function readRepository(invocation: Invocation): Promise<BackupRepository | undefined> {
  const [location, passwordFile, variables] = repositoryFlags.map(({ name }) => invocation.value(name));
  if ((location ?? passwordFile ?? variables) === undefined) return undefined;
  if (!location || passwordFile === undefined)
    throw new CliValueError("give both --repository and --password-file, also with --variables-file");
  const password = await readPassword(invocation, passwordFile);
  if (password === "") throw new CliValueError(`--password-file: ${passwordFile} is empty`);
  const isRemote = /^(?!local:)[^/]+:/.test(location);
  return {
    password,
    location: isRemote ? location : resolve(invocation.io.workingDirectory, location.replace(/^local:/, "")),
    environment: variables === undefined ? undefined : await readVariables(invocation, variables),
  };
}

/** A bar on a terminal, and otherwise a line for each step. */
function progressOn(output: CliOutput): (progress: BackupProgress) => void {
  let last: { readonly step: string; readonly bar: ProgressBar; toldMs: number } | undefined;
  return ({ step, bytes, totalBytes, isWarning }) => {
    if (isWarning) {
      last?.bar.clear();
      return output.write(`${oneLine(step)}\n`);
    }
    if (last?.step !== step) last = { step, bar: new ProgressBar(output, step), toldMs: -Infinity };
    if (bytes === 0) last.bar.show("…");
    else last.bar.update(bytes, totalBytes);
    if (output.isTerminal || performance.now() - last.toldMs < lineMs) return;
    last.toldMs = performance.now();
    const amounts = [bytes, totalBytes].filter(Boolean).map(formatBytes).join(" of ");
    output.write(`${oneLine(step)}${amounts && `: ${amounts}`}\n`);
  };
}

/** Adds the repository of the flags to the order. */
export async function callBackups<Verb extends keyof Backups>(
  invocation: Invocation,
  verb: Verb,
  given?: Parameters<Backups[Verb]>[0],
): Promise<Awaited<ReturnType<Backups[Verb]>>> {
  const { signal, stderr } = invocation.io;
  const order = { ...given, repository: await repositoryOf(invocation) };
  // A program that asks for JSON reads errors as JSON too.
  const show = invocation.has("output") && !stderr.isTerminal ? undefined : progressOn(stderr);
  return withNode(invocation, async ({ control }) => {
    for await (const answer of backupCommand.stream(control, { verb, order }, { signal })) {
      if ("result" in answer) return answer.result as never;
      if ("progress" in answer) show?.(answer.progress);
    }
    signal.throwIfAborted();
    throw new FabricError("CONTROL_CLOSED", "the daemon ended the call without a result");
  }).finally(() => new ProgressBar(stderr, "").clear());
}

/** Shows progress only on a terminal to which the files do not go. */
export async function* readBackupFiles(invocation: Invocation, given: BackupFileOrder): AsyncGenerator<FileAnswer> {
  const { signal, stderr, stdout } = invocation.io;
  const order = { ...given, repository: await repositoryOf(invocation) };
  const bar = new ProgressBar(stderr, "");
  const show = stderr.isTerminal ? progressOn(stderr) : undefined;
  await using node = await connectDaemon(invocation, signal);
  const answers = backupCommand.stream(node.control, { verb: "files", order }, { signal });
  const isToTerminal = stdout.isTerminal && invocation.arguments.at(-1) === "-";
  try {
    for await (const answer of answers as AsyncIterable<FileAnswer>) {
      if ("source" in answer) bar.clear();
      if (!("progress" in answer)) yield answer;
      else if (!isToTerminal) show?.(answer.progress);
    }
    signal.throwIfAborted();
  } finally {
    bar.clear();
  }
}
