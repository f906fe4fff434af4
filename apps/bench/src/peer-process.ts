import { type ChildProcess, spawn, type SpawnOptions, spawnSync } from "node:child_process";
import { cpuSecondsOf, peakResidentBytesOf, residentBytesOf } from "./host.ts";
import { noteProcess } from "./leftovers.ts";

/** The first group of `pattern` in a program's output, or undefined if the program is not installed. */
export function versionOf(program: string, argument: string, pattern: RegExp): string | undefined {
  const { status, stdout } = spawnSync(program, [argument], { encoding: "utf8", timeout: 10_000 });
  return status === 0 ? pattern.exec(stdout)?.[1] : undefined;
}

/** A program whose CPU time and memory are measured. A restart replaces its process. */
export class PeerProcess implements AsyncDisposable {
  protected child: ChildProcess | undefined;
  #ended: Promise<unknown> = Promise.resolve();

  spawn(program: string, args: readonly string[], options: SpawnOptions = {}): ChildProcess {
    const child = spawn(program, args, { stdio: "ignore", ...options });
    const ended = new Promise((resolve) => child.once("exit", resolve).on("error", resolve));
    this.#ended = child.pid === undefined ? ended : ended.then(noteProcess(child.pid));
    this.child = child;
    return child;
  }

  get pid(): number {
    return this.child?.pid ?? 0;
  }

  get isAlive(): boolean {
    return this.child?.exitCode === null && this.child.signalCode === null;
  }

  get peakResidentBytes(): number {
    return peakResidentBytesOf(this.pid);
  }

  get cpuSeconds(): number {
    return cpuSecondsOf(this.pid);
  }

  get residentBytes(): number {
    return residentBytesOf(this.pid);
  }

  /** Sends SIGKILL, and resolves once the process is gone. */
  async kill(): Promise<void> {
    if (this.child?.pid !== undefined) this.child.kill("SIGKILL");
    await this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }
}
