import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { FabricError } from "@revoada/fabric";
import { Mutex } from "@revoada/fabric/unstable/failures";
import { commandEnvironment } from "./command.ts";

/** Counted in ticks, so that a pause of this process is not taken for a command that hangs. */
const timeoutSeconds = 5;
/** `ip` prints nothing for a change, and exits at an error. So the output of a query after the change confirms it. */
const query = "link show dev lo";

/** One long-lived `ip -batch`. Starting a process for each frequent command would block the event loop for milliseconds. */
export class IpSession implements AsyncDisposable {
  #child: ChildProcessWithoutNullStreams | undefined;
  readonly #mutex = new Mutex();
  #pending: PromiseWithResolvers<void> | undefined;
  #isDisposed = false;

  /** Runs commands in order. `command` is called when its turn has come, and may decline. None runs after the disposal. Rejects with `NETWORK_COMMAND_FAILED`. */
  run(command: () => string | undefined): Promise<boolean> {
    if (this.#isDisposed) return Promise.resolve(false);
    return this.#mutex.run(async () => {
      // Started and answering first, so that the command follows its decision at once.
      if (this.#child === undefined) await this.#send("");
      const line = command();
      if (line !== undefined) await this.#send(line);
      return line !== undefined;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    await this.#mutex.idle();
    this.#child?.stdin.end();
  }

  #send(line: string): Promise<void> {
    const child = (this.#child ??= this.#start());
    let seconds = 0;
    const timer = setInterval(() => {
      seconds += 1;
      if (seconds >= timeoutSeconds) child.kill("SIGKILL");
    }, 1_000);
    this.#pending = Promise.withResolvers();
    child.stdin.write(`${line}\n${query}\n`);
    return this.#pending.promise.finally(() => clearInterval(timer));
  }

  #start(): ChildProcessWithoutNullStreams {
    const child = spawn("ip", ["-brief", "-batch", "-"], { env: commandEnvironment() });
    let reason = "it ended";
    child.on("error", (error) => (reason = error.message));
    child.stdin.on("error", () => undefined);
    child.stdout.on("data", (chunk: Buffer) => chunk.includes("\n") && this.#pending?.resolve());
    child.stderr.once("data", (chunk: Buffer) => (reason = chunk.toString().split("\n", 1).join("")));
    return child.once("close", () => {
      this.#child = undefined;
      this.#pending?.reject(new FabricError("NETWORK_COMMAND_FAILED", `ip failed: ${reason}`, { retryable: true }));
    });
  }
}
