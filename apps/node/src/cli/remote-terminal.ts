import { constants } from "node:os";
import type { AgentStream } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { CliUsageError } from "../errors.ts";
import type { CliIo } from "./io.ts";

/** The frames of a command that runs in a pod. */
export type CommandStream = Pick<AgentStream, "send" | "receive">;

const encoder = new TextEncoder();

/** The exit status in the last frame of an exec stream. */
interface Exit {
  readonly code?: number;
  readonly signal?: string;
  readonly error?: string;
}

/** The exit code in an exit frame, by shell convention. */
function exitCodeOf(frame: Uint8Array): number {
  const { code, signal, error } = JSON.parse(Buffer.from(frame).toString("utf8")) as Exit;
  if (error !== undefined) throw new CliUsageError("AGENT_FAILED", error);
  if (code !== undefined) return code;
  return 128 + (constants.signals[signal as NodeJS.Signals] ?? 0);
}

async function sendInput(io: CliIo, stream: CommandStream): Promise<void> {
  try {
    for await (const bytes of io.stdin) await stream.send({ channel: "stdin", bytes });
    await stream.send({ channel: "stdin", bytes: new Uint8Array() });
  } catch {
    // The command has exited; the exit frame reports why.
  }
}

/** Forwards keys and resizes until the returned function is called. */
function connectTerminal({ terminal, stdout }: CliIo, stream: CommandStream): () => void {
  if (terminal === undefined) return () => undefined;
  const resize = (): void => {
    const size = JSON.stringify({ width: stdout.columns, height: stdout.rows });
    stream.send({ channel: "resize", bytes: encoder.encode(size) }).catch(ignore("the command has ended"));
  };
  terminal.setRaw(true);
  resize();
  const stop = terminal.onResize(resize);
  return () => {
    stop();
    terminal.setRaw(false);
  };
}

/** Connects the user's streams to a command, and resolves with its exit code. */
export async function attach(
  io: CliIo,
  stream: CommandStream,
  { stdin, tty }: { readonly stdin: boolean; readonly tty: boolean },
): Promise<number> {
  const disconnect = tty ? connectTerminal(io, stream) : undefined;
  try {
    if (stdin) void sendInput(io, stream);
    for await (const { channel, bytes } of stream.receive()) {
      if (channel === "exit") return exitCodeOf(bytes);
      const output = channel === "stderr" ? io.stderr : io.stdout;
      output.write(bytes);
      await output.flushed?.();
    }
  } finally {
    disconnect?.();
    if (stdin) io.closeStdin();
  }
  throw new CliUsageError("AGENT_FAILED", "the connection to the pod ended before the command did");
}
