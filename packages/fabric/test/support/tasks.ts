import { threadId } from "node:worker_threads";
import { ignore } from "../../src/failures/handlers.ts";

export const identify = (label: string): readonly [string, number] => [label, threadId];

export function refuse(): never {
  throw Object.assign(new Error("refused"), { code: "TEST_REFUSED" });
}

export function block(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}

export function allocate(): number {
  return Array.from({ length: 1_000 }, () => Array.from({ length: 20_000 }, () => 0)).length;
}

export function ignoreDefect(): Promise<string> {
  return Promise.reject(new TypeError("no lamp")).catch(ignore("in a task", "done"));
}
