import { Readable } from "node:stream";
import { unlessAborted } from "@revoada/fabric/util";
import type { Invocation } from "../cli/command.ts";
import type { CliIo } from "../cli/io.ts";
import { oneLine } from "../cli/output.ts";

/** Leaves the input open, for the next question and for the container of `run`. A terminal delivers a line at a time. */
async function readLine({ stdin, signal }: CliIo): Promise<string> {
  const stream = stdin instanceof Readable ? stdin : Readable.from(stdin);
  const { promise, resolve } = Promise.withResolvers<Uint8Array | undefined>();
  stream.once("data", resolve).once("end", resolve).resume();
  try {
    return Buffer.from((await unlessAborted(promise, signal)) ?? []).toString();
  } finally {
    stream.off("data", resolve).off("end", resolve).pause();
  }
}

/** Asks a person at a terminal whether a login of `docker login` may go into the cluster. A script has to say so with a flag. */
export async function mayStoreLogin(invocation: Invocation, registry: string, project: string): Promise<boolean> {
  const { io } = invocation;
  if (invocation.has("store-login")) return true;
  if (io.terminal === undefined || !io.stderr.isTerminal) return false;
  const question = `The pull from ${registry} has failed. Store your docker login for it in the cluster? Administrators and users of the project ${project} can read it, and backups include it.`;
  io.stderr.write(`${oneLine(question)} [y/N] `);
  return /^y(es)?$/i.test((await readLine(io)).trim());
}
