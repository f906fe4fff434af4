import { constants } from "node:os";
import type { AgentStream } from "@revoada/fabric";
import type { NodeClient } from "../../client.ts";
import { dataDirectoryFlag } from "../../config/settings.ts";
import { CliUsageError } from "../../errors.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import type { CliIo } from "../io.ts";
import { containerFlag, openPod, podArgument } from "../pods.ts";
import { namespaceFlag, onNode } from "./common.ts";

const encoder = new TextEncoder();

/** The exit status in the last frame of an exec stream. */
interface Exit {
  readonly code?: number;
  readonly signal?: string;
  readonly error?: string;
}

/** The exit code by shell convention. */
function exitCodeOf({ code, signal, error }: Exit): number {
  if (error !== undefined) throw new CliUsageError("AGENT_FAILED", error);
  if (code !== undefined) return code;
  return 128 + (constants.signals[signal as NodeJS.Signals] ?? 0);
}

async function sendInput(io: CliIo, stream: AgentStream): Promise<void> {
  try {
    for await (const bytes of io.stdin) await stream.send({ channel: "stdin", bytes });
    await stream.send({ channel: "stdin", bytes: new Uint8Array() });
  } catch {
    // The command has exited; the exit frame reports why.
  }
}

/** Forwards keys and resizes until the returned function is called. */
function connectTerminal({ terminal, stdout }: CliIo, stream: AgentStream): () => void {
  if (terminal === undefined) return () => undefined;
  const resize = (): void => {
    const size = JSON.stringify({ width: stdout.columns, height: stdout.rows });
    stream.send({ channel: "resize", bytes: encoder.encode(size) }).catch(() => undefined);
  };
  terminal.setRaw(true);
  resize();
  const stop = terminal.onResize(resize);
  return () => {
    stop();
    terminal.setRaw(false);
  };
}

async function exec(invocation: Invocation, node: NodeClient): Promise<number> {
  const { io } = invocation;
  const tty = io.terminal !== undefined;
  const stdin = tty || invocation.has("stdin");
  const [, ...command] = invocation.arguments;
  await using stream = await openPod(invocation, node, { verb: "exec", command, stdin, tty });
  const disconnect = connectTerminal(io, stream);
  try {
    if (stdin) void sendInput(io, stream);
    for await (const { channel, bytes } of stream.receive()) {
      if (channel === "exit") return exitCodeOf(JSON.parse(Buffer.from(bytes).toString("utf8")) as Exit);
      const output = channel === "stderr" ? io.stderr : io.stdout;
      output.write(bytes);
      await output.flushed();
    }
  } finally {
    disconnect();
    if (stdin) io.closeStdin();
  }
  throw new CliUsageError("AGENT_FAILED", "the connection to the pod ended before the command did");
}

/** `revoada exec`. */
export const execCommand: CommandSpec = {
  path: ["exec"],
  summary: "run a command in a pod and exit with its status",
  details: ["A terminal is allocated when you run this in one. Otherwise standard input is passed only with --stdin."],
  arguments: [podArgument, { name: "-- COMMAND", required: true, repeatable: true }],
  flags: [
    namespaceFlag,
    containerFlag,
    { name: "stdin", short: "i", summary: "pass standard input to the command" },
    {
      name: "tty",
      short: "t",
      summary: "accepted for compatibility with kubectl; terminals are detected automatically",
    },
    dataDirectoryFlag,
  ],
  examples: [
    { command: "revoada exec web-0 -- sh", meaning: "a shell" },
    { command: "revoada exec -i web-0 -- tar x < files.tar", meaning: "with input" },
  ],
  run: onNode(exec),
};
