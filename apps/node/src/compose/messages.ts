/** Progress and warnings go to standard error, so that standard output has only the result. */
import type { Caller, DeployEvent } from "@revoada/compose/deploy";
import { ComposeRefusedError } from "@revoada/compose/internal";
import { FabricError } from "@revoada/fabric";
import type { Invocation } from "../cli/command.ts";
import { outputOf } from "../cli/commands/common.ts";
import type { CliIo } from "../cli/io.ts";
import { counted, oneLine } from "../cli/output.ts";
import { ProgressBar } from "../cli/progress.ts";

export function note({ stderr }: CliIo, text: string): void {
  stderr.write(`${oneLine(text)}\n`);
}

export function warn(io: CliIo, text: string): void {
  note(io, `warning: ${text}`);
}

/** The user of a command, whose standard error gets the events, or only the warnings. */
export function callerOf(io: CliIo, isQuiet = false): Caller {
  const { environment, workingDirectory, signal } = io;
  let bar: ProgressBar | undefined;
  const report = (event: DeployEvent): void => {
    if (isQuiet && event.type !== "warning") return;
    if (event.type === "transfer") {
      bar ??= new ProgressBar(io.stderr, event.subject);
      return bar.update(event.bytes, event.totalBytes);
    }
    bar?.clear();
    if (event.type === "transferred") bar = undefined;
    else (event.type === "warning" ? warn : note)(io, event.text);
  };
  return { environment, workingDirectory, signal, report };
}

/** Prints a line for each problem of a refused project, and throws a summary in its place. */
export function explainRefusal(invocation: Invocation, error: unknown): never {
  if (!(error instanceof ComposeRefusedError) || outputOf(invocation) === "json") throw error;
  for (const { path, message } of error.warnings) warn(invocation.io, `${path}: ${message}`);
  for (const { path, message } of error.problems) note(invocation.io, `refused: ${path}: ${message}`);
  const message = `the project has ${counted(error.problems.length, "problem")}; nothing was changed`;
  throw new FabricError(error.code, message, { cause: error });
}
