/** The standard streams of a process of containerd's task API. Its shim copies them to and from named pipes. */
import { closeSync, constants, openSync } from "node:fs";
import { Socket } from "node:net";
import type { AgentFrame } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { runTool } from "@revoada/utils/runtime";
import type { CriClient } from "../cri/client.ts";

/** The longest timer, of 24 days. */
const waitTimeoutMs = 2 ** 31 - 1;

type Output = "stdout" | "stderr";
export type PipePaths = Readonly<Partial<Record<Output | "stdin", string>>>;

/** A process. Without `execId`, it is the container's first. */
export interface Task {
  readonly containerId: string;
  readonly execId?: string;
}

/** A terminal has no separate error output. */
export function pipePaths(
  { stdin, tty }: { readonly stdin: boolean; readonly tty: boolean },
  pathOf: (channel: string) => string,
): PipePaths {
  const channels = [...(stdin ? ["stdin"] : []), "stdout", ...(tty ? [] : ["stderr"])];
  return Object.fromEntries(channels.map((channel) => [channel, pathOf(channel)]));
}

/** On Linux it ends only after a writer has come and gone. */
export function readPipe(path: string): Socket {
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  return new Socket({ fd, writable: false }).on("error", ignore("whoever iterates gets the error"));
}

/** Throws `ENXIO` if the pipe has no reader. */
export function writePipe(path: string): Socket {
  const fd = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
  return new Socket({ fd, readable: false }).on("error", ignore("the process has ended"));
}

/** Resolves once the pipe has taken the bytes, or is closed. */
export function writeTo(pipe: Socket, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve) => void pipe.write(bytes, () => resolve()));
}

/** Our ends of the pipes of one process. */
export class TaskPipes implements Disposable {
  readonly #client: CriClient;
  readonly #task: Task;
  readonly #outputs = new Map<Output, Socket>();
  readonly #input: Socket | undefined;
  /** The shim opens its end in the background, and a pipe without any open end forgets its content. */
  #inputKeeper: number | undefined;

  private constructor(client: CriClient, task: Task, paths: PipePaths) {
    this.#client = client;
    this.#task = task;
    for (const channel of ["stdout", "stderr"] as const)
      if (paths[channel] !== undefined) this.#outputs.set(channel, readPipe(paths[channel]));
    if (paths.stdin === undefined) return;
    this.#inputKeeper = openSync(paths.stdin, constants.O_RDONLY | constants.O_NONBLOCK);
    this.#input = writePipe(paths.stdin);
  }

  /** Creates the pipes. The caller deletes their files. */
  static async create(client: CriClient, task: Task, paths: PipePaths): Promise<TaskPipes> {
    await runTool(["mkfifo", "--mode=600", ...Object.values(paths)]);
    return new TaskPipes(client, task, paths);
  }

  get #isTerminal(): boolean {
    return !this.#outputs.has("stderr");
  }

  /** Reads on when `receive` has resolved. Resolves once the process and its children have closed their output. */
  async read(receive: (channel: Output, bytes: Buffer) => Promise<void>): Promise<void> {
    const copies = Array.from(this.#outputs, async ([channel, pipe]) => {
      for await (const bytes of pipe) await receive(channel, bytes as Buffer);
    });
    await Promise.all(copies.map((copy) => copy.catch(ignore("the pipes were closed from our side"))));
  }

  async send({ channel, bytes }: AgentFrame): Promise<void> {
    if (channel === "resize") {
      const { width, height } = JSON.parse(Buffer.from(bytes).toString()) as Readonly<Record<string, unknown>>;
      await this.#client.call("ResizePty", { ...this.#task, width, height }).catch(ignore("the process has ended"));
    } else if (channel === "stdin" && this.#input !== undefined) {
      if (bytes.length > 0) await writeTo(this.#input, bytes);
      else await this.endInput();
    }
  }

  /** A terminal's input does not end: the shim would close it whole, with the output that is still to come. */
  async endInput(): Promise<void> {
    if (this.#input === undefined || this.#input.destroyed || this.#isTerminal) return;
    this.#input.destroy();
    await closeShimInput(this.#client, this.#task);
  }

  [Symbol.dispose](): void {
    for (const pipe of [this.#input, ...this.#outputs.values()]) pipe?.destroy();
    if (this.#inputKeeper !== undefined) closeSync(this.#inputKeeper);
    this.#inputKeeper = undefined;
  }
}

/** Resolves with the exit code. */
export async function awaitExit(client: CriClient, task: Task): Promise<number> {
  return (await client.call("Wait", { ...task }, { timeoutMs: waitTimeoutMs })).exitStatus;
}

/** The shim is a writer of the input too, so that its clients can come and go. */
export async function closeShimInput(client: CriClient, task: Task): Promise<void> {
  await client.call("CloseIO", { ...task, stdin: true }).catch(ignore("the process has ended"));
}
