import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { PodRuntimeError } from "@revoada/fabric";
import { killBeforeEndMs, termBeforeEndMs } from "@revoada/fabric/runtime";
import { readIfPresent } from "./cgroup.ts";

const main = fileURLToPath(new URL(import.meta.url.endsWith(".ts") ? "main.ts" : "main.js", import.meta.url));
const startTimeoutMs = 30_000;
/** Fixed, so that the file can be overwritten in place. */
const deadlinesBytes = 48;

/** The daemon's side of the watchdog process (`main.ts`), which runs only while there are exclusive containers. */
export class Watchdog {
  /** Changes whenever the deadline has lapsed: another node may have taken a pod over, for example during a long pull. */
  session = 0;
  readonly #directory: string;
  readonly #guarded: Set<string>;
  #process: { readonly child: ChildProcess; readonly ready: Promise<void> } | undefined;
  #untilNs = 0n;

  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(join(directory, "guarded"), { recursive: true });
    this.#guarded = new Set(readdirSync(join(directory, "guarded")));
  }

  guarded(): readonly string[] {
    return [...this.#guarded];
  }

  extend(untilNs: bigint): void {
    if (this.#hasLapsed()) this.session += 1;
    this.#untilNs = untilNs;
    if (this.#guarded.size > 0) this.#writeDeadlines();
  }

  /** Throws `RUNTIME_SESSION_ENDED` unless an exclusive container may start now. */
  assertSession(session: number = this.session): void {
    if (this.#hasLapsed() || session !== this.session)
      throw new PodRuntimeError("RUNTIME_SESSION_ENDED", "the node's session has expired");
  }

  /** Call before the container starts, so that it never runs unguarded. */
  async guard(containerId: string, session: number): Promise<void> {
    this.#writeDeadlines();
    writeFileSync(this.#marker(containerId), "");
    this.#guarded.add(containerId);
    await this.ensureRunning();
    this.assertSession(session);
  }

  /** Call once the container cannot run any more. Returns true if the watchdog stopped it. */
  release(containerId: string): boolean {
    if (!this.#guarded.delete(containerId)) return false;
    const wasStopped = readIfPresent(this.#marker(containerId)) !== "";
    rmSync(this.#marker(containerId), { force: true });
    if (this.#guarded.size === 0) {
      this.#process?.child.kill("SIGKILL");
      this.#process = undefined;
      rmSync(join(this.#directory, "pid"), { force: true });
    }
    return wasStopped;
  }

  /** Starts the process if one is needed. That of a previous daemon exits once the new one has taken over. */
  async ensureRunning(): Promise<void> {
    if (this.#guarded.size === 0) return;
    if (this.#process !== undefined) return this.#process.ready;
    const child = spawn(process.execPath, [main, this.#directory], {
      cwd: "/",
      detached: true,
      env: {},
      stdio: ["ignore", "pipe", "ignore"],
    });
    child.unref();
    const timer = setTimeout(() => child.kill("SIGKILL"), startTimeoutMs);
    const ready = new Promise<void>((resolve, reject) => {
      const fail = (cause: unknown): void => {
        if (this.#process?.child === child) this.#process = undefined;
        reject(new PodRuntimeError("RUNTIME_UNAVAILABLE", `failed to start the session watchdog: ${String(cause)}`));
      };
      child.once("error", fail).once("exit", (code, signal) => fail(`it exited with ${signal ?? code}`));
      child.stdout.once("data", () => resolve());
    }).finally(() => {
      clearTimeout(timer);
      child.stdout.destroy();
    });
    this.#process = { child, ready };
    return ready;
  }

  #writeDeadlines(): void {
    const path = join(this.#directory, "deadlines");
    const text = `${this.#before(termBeforeEndMs)} ${this.#before(killBeforeEndMs)}`.padEnd(deadlinesBytes);
    try {
      writeFileSync(`${path}.new`, text);
      renameSync(`${path}.new`, path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
      // Not atomic, but needs no free space. Without it, a full disk would stop all exclusive containers.
      writeFileSync(path, text, { flag: "r+" });
    }
  }

  #hasLapsed(): boolean {
    return process.hrtime.bigint() >= this.#before(termBeforeEndMs);
  }

  #before(marginMs: number): bigint {
    return this.#untilNs - BigInt(marginMs) * 1_000_000n;
  }

  #marker(containerId: string): string {
    return join(this.#directory, "guarded", containerId);
  }
}
