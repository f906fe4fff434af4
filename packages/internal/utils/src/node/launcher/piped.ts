import { randomUUID } from "node:crypto";
import { closeSync, constants, openSync, rmSync } from "node:fs";
import { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { FabricError } from "@revoada/fabric";
import { ignore, onAbort } from "@revoada/fabric/internal/util";
import { launch, type LaunchOptions } from "./launch.ts";
import { commandOf, type Outcome, quoted, Shell } from "./shell.ts";

/** A program that reads or writes a stream. Its disposal kills it, and waits until it is gone. */
export interface PipedProgram extends AsyncDisposable {
  /** Only writable if it is the program's input, and only readable if it is its output. */
  readonly stream: Duplex;
  /** Never rejects. */
  readonly outcome: Promise<Outcome>;
}

/** The first two are in memory, so they work when the disk is full, and calls there do not block. */
function pipeDirectories(): readonly string[] {
  return [...(process.getuid?.() === 0 ? ["/run"] : []), "/dev/shm", tmpdir()];
}

async function makePipe(env: LaunchOptions["env"]): Promise<string> {
  let reason = "";
  for (const directory of pipeDirectories()) {
    const path = join(directory, `revoada-${randomUUID()}.pipe`);
    const { status, stderr } = await launch(["mkfifo", "-m", "600", path], { env, timeoutMs: 30_000 });
    if (status === 0) return path;
    reason = stderr.trim();
  }
  throw new FabricError("FABRIC_PIPE_FAILED", `cannot make a named pipe: ${reason}`);
}

/** Both ends of a named pipe. The writing end opens only after the other. */
function openEnds(path: string): { readonly reading: number; readonly writing: number } {
  const reading = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    return { reading, writing: openSync(path, constants.O_WRONLY | constants.O_NONBLOCK) };
  } catch (error) {
    closeSync(reading);
    throw error;
  }
}

/** Like {@link launch}, with the program's input or output as a stream of any length. An abort kills the program. Linux only. */
export async function launchPiped(
  words: readonly string[],
  piped: "stdin" | "stdout",
  { env, signal }: Pick<LaunchOptions, "env" | "signal">,
): Promise<PipedProgram> {
  const program = commandOf(words, env);
  const path = await makePipe(env);
  const removePipe = (): void => rmSync(path, { force: true });
  let ends: ReturnType<typeof openEnds>;
  try {
    signal?.throwIfAborted();
    ends = openEnds(path);
  } catch (error) {
    removePipe();
    throw error;
  }
  const isInput = piped === "stdin";
  const [own, other] = isInput ? [ends.writing, ends.reading] : [ends.reading, ends.writing];
  const stream = new Socket({ fd: own, readable: !isInput, writable: isInput });
  stream.on("error", ignore("each read and write reports its failure"));
  // Opening one end waits for the other, which may be closed already. Linux lets a process hold both meanwhile: fifo(7).
  const redirection = isInput ? `<${quoted(path)}` : `>${quoted(path)} </dev/null`;
  const command = Shell.run(`( exec 3<>${quoted(path)} ${redirection} 3>&-; ${program} )`);
  const unsubscribe = signal && onAbort(signal, () => command.kill());
  // The program's end is held until then, so that the stream neither ends nor breaks before the program has opened it.
  const outcome = command.outcome.finally(() => {
    unsubscribe?.();
    closeSync(other);
    removePipe();
  });
  return {
    stream,
    outcome,
    async [Symbol.asyncDispose]() {
      command.kill();
      await outcome;
      stream.destroy();
    },
  };
}
