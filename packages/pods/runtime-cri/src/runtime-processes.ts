import { readdirSync } from "node:fs";
import { readIfPresent } from "./watchdog/cgroup.ts";

const nameOf = (pid: string): string => readIfPresent(`/proc/${pid}/comm`).trim();

/** The daemons of container runtimes on this machine. Node cannot ask a Unix socket for its peer. */
export class RuntimeProcesses {
  #known: readonly string[] = [];

  pids(): readonly number[] {
    const isRuntime = (pid: string): boolean => /^\d+$/.test(pid) && /^(containerd|crio)$/.test(nameOf(pid));
    if (this.#known.length === 0 || !this.#known.every(isRuntime)) this.#known = readdirSync("/proc").filter(isRuntime);
    return this.#known.map(Number);
  }
}
