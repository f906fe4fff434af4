/** Finds and runs lego. */
import { stat } from "node:fs/promises";
import { delimiter, isAbsolute, join } from "node:path";
import { ignore } from "@revoada/utils";
import { runProgram } from "@revoada/utils/node";
import type { HttpsHost } from "../host.ts";
import type { Variables } from "../settings.ts";

const maxOutputLength = 65_536;
/** The daemon's other variables could configure lego on one master only. */
const inherited = /^(PATH|SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY)$/i;

export interface Program {
  readonly path: string;
  /** Changes when the file is replaced. */
  readonly stamp: string;
}

export async function findLego(): Promise<Program | undefined> {
  for (const folder of (process.env["PATH"] ?? "").split(delimiter).filter(isAbsolute)) {
    const path = join(folder, "lego");
    const file = await stat(path).catch(ignore("as in a shell, the next folder is tried"));
    if (file?.isFile() === true && (file.mode & 0o111) !== 0) return { path, stamp: `${path} ${file.ctimeMs}` };
  }
  return undefined;
}

export interface RunOptions extends Pick<HttpsHost, "signal"> {
  readonly directory: string;
  readonly variables: Variables;
  readonly timeoutMs: number;
  /** Gets the output so far. True ends the program like the timeout. */
  readonly isStalled?: (output: string) => boolean;
}

export interface Exit {
  /** Undefined if it had to be ended. */
  readonly code: number | string | undefined;
  readonly output: string;
}

/** Runs lego, and keeps the end of what it has printed. */
export async function runLego({ path }: Program, words: readonly string[], options: RunOptions): Promise<Exit> {
  const { directory, variables, timeoutMs } = options;
  const own = Object.fromEntries(Object.entries(process.env).filter(([name]) => inherited.test(name)));
  const stalled = new AbortController();
  const signal = AbortSignal.any([options.signal, stalled.signal]);
  const context = { environment: { ...own, HOME: directory, ...variables }, workingDirectory: directory, signal };
  let output = "";
  const write = (text: string): void => {
    output = (output + text).slice(-maxOutputLength);
    if (options.isStalled?.(output) === true) stalled.abort();
  };
  try {
    const result = await runProgram([path, ...words], context, {
      timeoutMs,
      killSignal: "SIGKILL",
      output: { write },
      errors: { write },
    });
    if (result === undefined || result.status === "error")
      throw new Error(result?.stderr ?? `${path} is not installed`);
    return { code: result.status === "timeout" ? undefined : result.status, output };
  } catch (error) {
    options.signal.throwIfAborted();
    if (stalled.signal.aborted) return { code: undefined, output };
    throw error;
  }
}
