import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { FabricError } from "@revoada/fabric";
import { Mutex } from "@revoada/utils";
import { commandEnvironment } from "./command.ts";

/** Counted in ticks, so that a pause of this process is not taken for a command that hangs. */
const timeoutSeconds = 5;
/**
 * `ip` prints nothing for a change, and iproute2 7 keeps the output of a query in a buffer. Errors come at once, with the number of their line.
 * So the error of this unknown command confirms that the line before it has run.
 */
const marker = "revoada";
const failedLine = /^Command failed -:(\d+)$/;

/** One long-lived `ip -batch`. Starting a process for each frequent command would block the event loop for milliseconds. */
export class IpSession implements AsyncDisposable {
  #child: ChildProcessWithoutNullStreams | undefined;
  readonly #mutex = new Mutex();
  #pending: PromiseWithResolvers<void> | undefined;
  /** How many lines the child has been sent. */
  #lineCount = 0;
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
    this.#lineCount += 2;
    child.stdin.write(`${line}\n${marker}\n`);
    return this.#pending.promise.finally(() => clearInterval(timer));
  }

  #start(): ChildProcessWithoutNullStreams {
    const child = spawn("ip", ["-force", "-batch", "-"], { env: commandEnvironment() });
    this.#lineCount = 0;
    let reason: string | undefined;
    let hasFailed = false;
    const fail = (): void =>
      this.#pending?.reject(
        new FabricError("NETWORK_COMMAND_FAILED", `ip failed: ${reason ?? "it ended"}`, { retryable: true }),
      );
    child.on("error", (error) => (reason = error.message));
    child.stdin.on("error", () => undefined);
    child.stdout.resume();
    createInterface(child.stderr).on("line", (text) => {
      const number = failedLine.exec(text)?.[1];
      if (number === undefined) reason ??= text;
      else if (Number(number) < this.#lineCount) hasFailed = true;
      else {
        if (hasFailed) fail();
        else this.#pending?.resolve();
        reason = undefined;
        hasFailed = false;
      }
    });
    return child.once("close", () => {
      this.#child = undefined;
      fail();
    });
  }
}
