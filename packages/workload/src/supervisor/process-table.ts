import { readdirSync, readFileSync } from "node:fs";
import { type ControlGroup, sendSignal } from "./control-groups.ts";

/** The environment variable that identifies a run's processes when there are no cgroups. */
export const runMark = "REVOADA_RUN";

/** All processes of a run: its cgroup, or else its session and the processes that carry its mark. */
export class ProcessFamily {
  readonly #group: ControlGroup | undefined;
  readonly #mark: string;
  readonly #leader: number;

  constructor(group: ControlGroup | undefined, mark: string, leader: number) {
    this.#group = group;
    this.#mark = mark;
    this.#leader = leader;
  }

  list(): readonly number[] {
    return this.#group?.processes() ?? markedProcesses(this.#mark, this.#leader);
  }

  /** Sends SIGKILL to each process. Repeat until none is left. */
  kill(): void {
    if (this.#group !== undefined) return this.#group.kill();
    for (const pid of this.list()) sendSignal(pid, "SIGKILL");
  }
}

/** Clock ticks from boot to the start of a process (field 22 of proc_pid_stat(5)); undefined for one that has ended. */
export function startTicksOf(pid: number): string | undefined {
  const fields = statOf(pid);
  return fields === undefined || fields[0] === "Z" || fields[0] === "X" ? undefined : fields[19];
}

/** Fields of `/proc/PID/stat` from the third on. They are counted from the last `)`, because a program's name may hold anything. */
function statOf(pid: number): readonly string[] | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  } catch {
    return undefined;
  }
}

/**
 * Processes that run without a control group: those of the leader's session, and those whose mark begins with `mark`.
 *
 * One that both leaves the session and clears its environment is not found.
 */
export function markedProcesses(mark: string, leader?: number): readonly number[] {
  return everyProcess().filter((pid) => {
    const fields = statOf(pid);
    if (fields === undefined || fields[0] === "Z") return false;
    if (leader !== undefined && (pid === leader || Number(fields[3]) === leader)) return true;
    try {
      return `\0${readFileSync(`/proc/${pid}/environ`, "latin1")}`.includes(`\0${runMark}=${mark}`);
    } catch {
      return false;
    }
  });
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
