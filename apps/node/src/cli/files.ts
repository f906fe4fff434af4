/** Reads and writes the files that a command line names. Paths are relative to its working directory. */
import { resolve } from "node:path";
import { CliFileError, CliFileTooLargeError, readBounded } from "@revoada/host/internal/client";
import { collectChunks } from "@revoada/utils";
import type { Invocation } from "./command.ts";

/** Rejects with `CLI_FILE_UNAVAILABLE` or `CLI_FILE_TOO_LARGE`. */
export function readInput({ io }: Invocation, file: string, maxBytes: number): Promise<Uint8Array> {
  return readBounded(resolve(io.workingDirectory, file), maxBytes, file);
}

/** Rejects with `CLI_FILE_TOO_LARGE`. */
export async function readStdin({ io }: Invocation, maxBytes: number): Promise<Uint8Array> {
  const tooLarge = (bytes: number): Error => new CliFileTooLargeError("stdin", bytes, maxBytes);
  return Buffer.concat(await collectChunks(io.stdin, maxBytes, tooLarge));
}

/** Creates a directory for its owner only, unless it exists. Rejects with `CLI_FILE_UNAVAILABLE`. */
export async function makeOutputDirectory({ io }: Invocation, directory: string): Promise<void> {
  const { makeDirectories } = await import("@revoada/fabric/node");
  await makeDirectories(resolve(io.workingDirectory, directory)).catch((error: unknown) => {
    throw new CliFileError("write", directory, error);
  });
}

/** Replaces a file atomically; by default everyone may read it. Rejects with `CLI_FILE_UNAVAILABLE`. */
export async function writeOutput({ io }: Invocation, file: string, bytes: Uint8Array, mode = 0o644): Promise<void> {
  // Commands that only read files start faster without it.
  const { writeDurably } = await import("@revoada/utils/node");
  await writeDurably(resolve(io.workingDirectory, file), [bytes], { mode }).catch((error: unknown) => {
    throw new CliFileError("write", file, error);
  });
}
