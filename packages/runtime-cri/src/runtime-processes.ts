import { readdirSync, readFileSync } from "node:fs";

function nameOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/comm`, "latin1").trim();
  } catch {
    return "";
  }
}

/** The daemons of container runtimes on this machine. Node cannot ask a Unix socket for its peer. */
export class RuntimeProcesses {
  #known: readonly string[] = [];

  pids(): readonly number[] {
    const isRuntime = (pid: string): boolean => /^\d+$/.test(pid) && /^(containerd|crio)$/.test(nameOf(pid));
    if (this.#known.length === 0 || !this.#known.every(isRuntime)) this.#known = readdirSync("/proc").filter(isRuntime);
    return this.#known.map(Number);
  }
}
