/** Finds and runs lego. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { stat } from "node:fs/promises";
import { delimiter, isAbsolute, join } from "node:path";
import { ignore, waitAtMost } from "@revoada/utils";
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

export interface RunOptions extends Pick<HttpsHost, "clock" | "signal"> {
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

export async function runProgram({ path }: Program, words: readonly string[], options: RunOptions): Promise<Exit> {
  const { directory, variables, timeoutMs, signal } = options;
  signal.throwIfAborted();
  const own = Object.fromEntries(Object.entries(process.env).filter(([name]) => inherited.test(name)));
  const env = { ...own, HOME: directory, ...variables };
  const child = spawn(path, words, { env, cwd: directory, stdio: ["ignore", "pipe", "pipe"] });
  const closed = once(child, "close");
  let output = "";
  const streams = [child.stdout, child.stderr];
  const stalled = Promise.withResolvers<undefined>();
  for (const stream of streams)
    stream.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(-maxOutputLength);
      if (options.isStalled?.(output) === true) stalled.resolve(undefined);
    });
  const ended = await waitAtMost(timeoutMs, Promise.race([closed, stalled.promise]), options);
  if (ended !== undefined) return { code: ended[0] ?? ended[1], output };
  child.kill("SIGKILL");
  // A provider's script may still hold the pipes.
  for (const stream of streams) stream.destroy();
  await closed;
  signal.throwIfAborted();
  return { code: undefined, output };
}
