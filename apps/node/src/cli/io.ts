import { fchmodSync, fstatSync } from "node:fs";
import { isatty } from "node:tty";
import { FabricError } from "@revoada/fabric";

/** An output stream of a command. */
export interface CliOutput {
  write(data: string | Uint8Array): void;
  /** Resolves once the operating system has taken all that was written, or the user interrupts. Writes to a full pipe are queued without a limit. */
  flushed?(): Promise<void>;
  /** If this is a file, closes it to all but its owner. */
  makePrivate?(): void;
  readonly isTerminal: boolean;
  /** Width of the terminal in characters. */
  readonly columns: number;
  /** Height of the terminal in lines. */
  readonly rows: number;
}

/** The user's terminal. */
export interface CliTerminal {
  /** Switches raw mode, in which every key, including Ctrl-C, goes to the command. */
  setRaw(isRaw: boolean): void;
  /** Calls `listener` when the size has changed, until the returned function is called. */
  onResize(listener: () => void): () => void;
}

/** A command's streams and environment. */
export interface CliIo {
  readonly stdout: CliOutput;
  readonly stderr: CliOutput;
  readonly stdin: AsyncIterable<Uint8Array>;
  /** Stops reading `stdin`, which would keep the process alive. */
  readonly closeStdin: () => void;
  /** Absent if stdin or stdout is not a terminal. */
  readonly terminal?: CliTerminal;
  /** Present if stdin is a terminal, wherever stdout goes. */
  readonly keyboard?: Pick<CliTerminal, "setRaw">;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly workingDirectory: string;
  /** Aborts when the user interrupts. */
  readonly signal: AbortSignal;
  /** Calls `listener` on each SIGHUP until the returned function is called. Without a listener SIGHUP ends the process. */
  readonly onHangUp: (listener: () => void) => () => void;
}

const processTerminal: CliTerminal = {
  setRaw: (isRaw) => void process.stdin.setRawMode(isRaw),
  onResize: (listener) => {
    process.stdout.on("resize", listener);
    return () => process.stdout.off("resize", listener);
  },
};

function flushed(stream: NodeJS.WriteStream, signal: AbortSignal): Promise<void> {
  if (stream.writableLength === 0 || signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      signal.removeEventListener("abort", done);
      resolve();
    };
    signal.addEventListener("abort", done);
    stream.write("", done);
  });
}

/** The shell has created the file, by its umask. */
function makePrivate(descriptor: number): void {
  const stats = fstatSync(descriptor);
  if (!stats.isFile() || (stats.mode & 0o077) === 0) return;
  try {
    fchmodSync(descriptor, stats.mode & 0o700);
  } catch (cause) {
    throw new FabricError(
      "CLI_FILE_UNAVAILABLE",
      "the output has secrets, and its file cannot be made private: write to a file of your own",
      { cause },
    );
  }
}

/** The process's own streams and environment. */
export function processIo(signal: AbortSignal): CliIo {
  const output = (stream: NodeJS.WriteStream & { readonly fd: number }): CliOutput => ({
    write: (data) => {
      stream.write(data);
    },
    flushed: () => flushed(stream, signal),
    makePrivate: () => makePrivate(stream.fd),
    isTerminal: isatty(stream.fd),
    get columns() {
      return stream.columns || 80;
    },
    get rows() {
      return stream.rows || 24;
    },
  });
  return {
    stdout: output(process.stdout),
    stderr: output(process.stderr),
    // Opened lazily, because an open stdin keeps the process alive.
    get stdin() {
      return process.stdin;
    },
    closeStdin: () => process.stdin.destroy(),
    ...(isatty(0) && isatty(1) ? { terminal: processTerminal } : {}),
    ...(isatty(0) ? { keyboard: processTerminal } : {}),
    environment: process.env,
    workingDirectory: process.cwd(),
    signal,
    onHangUp: (listener) => {
      process.on("SIGHUP", listener);
      return () => process.off("SIGHUP", listener);
    },
  };
}
