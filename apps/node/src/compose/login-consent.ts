import type { Invocation } from "../cli/command.ts";
import { chunksOfInput } from "../cli/open-input.ts";
import { oneLine } from "../cli/output.ts";

/** Asks a person at a terminal whether a login of `docker login` may go into the cluster. A script has to say so with a flag. */
export async function mayStoreLogin(invocation: Invocation, registry: string, project: string): Promise<boolean> {
  const { io } = invocation;
  if (invocation.has("store-login")) return true;
  if (io.terminal === undefined || !io.stderr.isTerminal) return false;
  const question = `The pull from ${registry} has failed. Store your docker login for it in the cluster? Administrators and users of the project ${project} can read it, and backups include it.`;
  io.stderr.write(`${oneLine(question)} [y/N] `);
  // A terminal delivers a line at a time.
  const { value: line = [] } = await chunksOfInput(io).next();
  return /^y(es)?$/i.test(Buffer.from(line).toString().trim());
}
