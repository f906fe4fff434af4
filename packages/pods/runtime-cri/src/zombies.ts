import type { Exit } from "./cri/shim.ts";
import { readIfPresent } from "./watchdog/cgroup.ts";

/** Fields of `/proc/PID/stat`, counted from the one after the program's name; see proc_pid_stat(5). */
const fields = { state: 0, threads: 17, waitStatus: 49 } as const;

/** The exit of a process that its parent has not collected, as when the shim hangs too. Undefined for any other. */
export function exitOfZombie(pid: number): Exit | undefined {
  const line = readIfPresent(`/proc/${pid}/stat`);
  const values = line.slice(line.lastIndexOf(")") + 2).split(" ");
  // A process whose first thread has ended has the same state.
  if (values[fields.state] !== "Z" || values[fields.threads] !== "1") return undefined;
  const status = Number(values[fields.waitStatus]);
  const signal = status & 0x7f;
  return { exitCode: signal === 0 ? status >> 8 : 128 + signal, finishedMs: Date.now() };
}
