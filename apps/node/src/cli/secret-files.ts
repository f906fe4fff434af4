/** Secrets come from a file or standard input, because other users can read a command's arguments. */
import { textOf } from "../config/text-file.ts";
import type { Invocation } from "./command.ts";
import { readInput, readStdin } from "./files.ts";
import { parseVariables } from "./variables-file.ts";

const maxFileBytes = 65_536;

export function readSecretFile(invocation: Invocation, file: string): Promise<Uint8Array> {
  return file === "-" ? readStdin(invocation, maxFileBytes) : readInput(invocation, file, maxFileBytes);
}

export async function readVariables(invocation: Invocation, file: string): Promise<Record<string, string>> {
  return parseVariables(textOf(await readSecretFile(invocation, file), file), file);
}
