import { existsSync, readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type ControlGroup, sendSignal } from "./control-groups.ts";

/** The environment variable that identifies a run's processes when there are no cgroups. */
export const runMark = "REVOADA_RUN";

/** A kill waits this many times for processes that are inside `execve`. They may belong to anyone, so the wait is bounded. */
const execTries = 100;
const execRetryMs = 5;

/**
 * All processes of a run: its cgroup, or else its session and the processes whose mark begins with `mark`.
 *
 * Without a cgroup, a process that both leaves the session and clears its environment is not found. Without `/proc`,
 * as on macOS, the family is the leader's process group, which can be signalled but not listed.
 */
export class ProcessFamily {
  readonly #group: ControlGroup | undefined;
  readonly #mark: string;
  readonly #leader: number | undefined;

  constructor(group: ControlGroup | undefined, mark: string, leader?: number) {
    this.#group = group;
    this.#mark = mark;
    // A failed spawn has pid 0, which is also the session of kernel threads and of processes from a parent PID namespace.
    this.#leader = leader === 0 ? undefined : leader;
  }

  list(): readonly number[] {
    return this.#group?.processes() ?? everyProcess().filter((pid) => this.#includes(pid) === true);
  }

  signal(signal: NodeJS.Signals): void {
    if (!hasProc()) this.#signalProcessGroup(signal);
    else for (const pid of this.list()) sendSignal(pid, signal);
  }

  /** Sends SIGKILL to each process, and resolves with whether there was one. Repeat until there is none. */
  async kill(): Promise<boolean> {
    if (this.#group !== undefined) {
      if (this.#group.processes().length === 0) return false;
      this.#group.kill();
      return true;
    }
    if (!hasProc()) return this.#signalProcessGroup("SIGKILL");
    let hasFound = false;
    let undecided = everyProcess();
    for (let tries = 0; tries < execTries && undecided.length > 0; tries += 1) {
      if (tries > 0) await sleep(execRetryMs);
      undecided = undecided.filter((pid) => {
        const isMember = this.#includes(pid);
        if (isMember === true) sendSignal(pid, "SIGKILL");
        hasFound ||= isMember === true;
        return isMember === undefined;
      });
    }
    return hasFound;
  }

  #signalProcessGroup(signal: NodeJS.Signals): boolean {
    try {
      return this.#leader !== undefined && process.kill(-this.#leader, signal);
    } catch {
      return false;
    }
  }

  /** Undefined while the process is inside `execve`. */
  #includes(pid: number): boolean | undefined {
    const fields = statOf(pid);
    if (fields === undefined || fields[0] === "Z") return false;
    if (pid === this.#leader || Number(fields[3]) === this.#leader) return true;
    const environment = environmentOf(pid);
    return environment === undefined ? undefined : `\0${environment}`.includes(`\0${runMark}=${this.#mark}`);
  }
}

/** Clock ticks from boot to the start of a process (field 22 of proc_pid_stat(5)); undefined for one that has ended. */
export function startTicksOf(pid: number): string | undefined {
  const fields = statOf(pid);
  return fields === undefined || fields[0] === "Z" || fields[0] === "X" ? undefined : fields[19];
}

/** Fields of `/proc/PID/stat` from the third on. They are counted from the last `)`, because a program's name may hold anything. */
export function statOf(pid: number): readonly string[] | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  } catch {
    return undefined;
  }
}

/** The content of `/proc/PID/environ`, or undefined if an `execve` emptied it or cut the read short. */
function environmentOf(pid: number): string | undefined {
  let text: string;
  try {
    text = readFileSync(`/proc/${pid}/environ`, "latin1");
  } catch {
    return "";
  }
  if (text.endsWith("\0")) return text;
  // Fields 23, 26, 50 and 51. The kernel sets `startcode` once the new program's environment is in place.
  const { 20: virtualBytes, 23: startCode, 47: start, 48: end } = statOf(pid) ?? [];
  const isLoading = virtualBytes !== "0" && startCode === "0";
  return isLoading || Number(end) - Number(start) > text.length ? undefined : text;
}

function hasProc(): boolean {
  return existsSync("/proc/self/stat");
}

function everyProcess(): readonly number[] {
  try {
    return readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .map(Number);
  } catch {
    return [];
  }
}
