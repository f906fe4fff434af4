/** Tracks this run's processes and directories, and removes any that are left when it is aborted. */
import { mkdtempSync, rmSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

const endings = new Set<() => void>();
const directories = new Set<string>();

/** Registers a cleanup action. Returns a function that unregisters it. */
export function noteEnding(end: () => void): () => void {
  endings.add(end);
  return () => void endings.delete(end);
}

/** Registers a child process. Returns a function that unregisters it. */
export function noteProcess(pid: number): () => void {
  return noteEnding(() => void process.kill(pid, "SIGKILL"));
}

/** A unique temporary directory, removed on disposal. */
export class TemporaryDirectory implements AsyncDisposable {
  readonly path: string;

  constructor(name: string) {
    this.path = mkdtempSync(join(tmpdir(), `revoada-bench-${name}-`));
    directories.add(this.path);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.path, { recursive: true, force: true });
    directories.delete(this.path);
  }
}

/** Runs cleanup steps, ignoring failures. */
export function attempt(...steps: readonly (() => unknown)[]): void {
  for (const step of steps) {
    try {
      step();
    } catch {
      // Already removed, or never created.
    }
  }
}

/** Ends every process and removes every directory that is left. */
function clearLeftovers(): void {
  attempt(...endings);
  endings.clear();
  for (const path of directories) rmSync(path, { recursive: true, force: true, maxRetries: 5, retryDelay: 50 });
  directories.clear();
}

/** On a signal or timeout, cleans up and exits. */
export function boundRun(totalMs: number, say: (line: string) => void): () => void {
  const end = (why: string, code: number): void => {
    say(`ended early: ${why}`);
    clearLeftovers();
    process.exit(code);
  };
  const onInterrupt = (): void => end("interrupted", 130);
  const onTerminate = (): void => end("terminated", 143);
  process.once("SIGINT", onInterrupt);
  process.once("SIGTERM", onTerminate);
  const timer = setTimeout(() => end(`it took longer than ${Math.round(totalMs / 1000)} s`, 1), totalMs);
  return () => {
    clearTimeout(timer);
    process.off("SIGINT", onInterrupt);
    process.off("SIGTERM", onTerminate);
    clearLeftovers();
  };
}

/** Returns a resource once `start` has succeeded, and disposes of it otherwise. */
export async function startOrDispose<Resource extends AsyncDisposable>(
  resource: Resource,
  start: (resource: Resource) => Promise<void>,
): Promise<Resource> {
  await using stack = new AsyncDisposableStack();
  await start(stack.use(resource));
  stack.move();
  return resource;
}
