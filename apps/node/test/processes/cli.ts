/** Runs the command line. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { deadlineMs, nodeArguments } from "@revoada/harness";
import { commands } from "../../src/cli/commands.ts";
import { runCli } from "../../src/cli/run.ts";
import { captureIo } from "../helpers.ts";

export interface Finished {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** Runs a command in this process, which saves a second of startup. */
export async function revoada(...words: readonly string[]): Promise<Finished> {
  const io = captureIo({ signal: AbortSignal.timeout(deadlineMs) });
  return { code: await runCli(words, commands, io), out: io.out(), err: io.err() };
}

/** Starts a command as its own process. */
export function spawnRevoada(output: "pipe" | number, ...words: readonly string[]): ChildProcess {
  return spawn(process.execPath, [...nodeArguments, ...words], {
    stdio: ["ignore", output, "pipe"],
    timeout: deadlineMs,
  });
}

/** Runs a command as its own process. */
export async function revoadaInto(output: "pipe" | number, ...words: readonly string[]): Promise<Finished> {
  const child = spawnRevoada(output, ...words);
  const [out, err] = await Promise.all([
    child.stdout === null ? "" : text(child.stdout),
    child.stderr === null ? "" : text(child.stderr),
    once(child, "close"),
  ]);
  return { code: child.exitCode, out, err };
}
