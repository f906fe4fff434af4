import { processesOf, readIfPresent, signalProcess } from "./watchdog/cgroup.ts";

/** `/proc` counts in hundredths of a second (USER_HZ). */
const ticksPerSecond = 100;
/** The runtime starts a command within this time. */
const startWindowMs = 5_000;
const startWindowTicks = (startWindowMs / 1_000) * ticksPerSecond;

/** Fields 4, 6 and 22 of `/proc/PID/stat`. */
function statOf(pid: number): { pid: number; parent: number; session: number; startTicks: number } {
  const text = readIfPresent(`/proc/${pid}/stat`);
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return { pid, parent: Number(fields[1]), session: Number(fields[3]), startTicks: Number(fields[19]) };
}

/**
 * Kills the commands of a container whose caller has gone, such as probes that timed out.
 *
 * CRI leaves them running and does not report their pids. They are recognized as siblings of the main process that started right after the call. Concurrent
 * commands cannot be told apart that way, so a process is spared while an open call could be its origin.
 */
export class ExecSessions {
  readonly #calls = new Set<{ readonly beginTicks: number; isAbandoned: boolean; isOverdue: boolean }>();

  /** Registers a call. Call the returned function when it ends. */
  begin(containerId: string, mainPid: number): (isAbandoned: boolean) => void {
    const beginTicks = Math.floor(Number.parseFloat(readIfPresent("/proc/uptime")) * ticksPerSecond);
    const call = { beginTicks, isAbandoned: false, isOverdue: false };
    this.#calls.add(call);
    // The command may not exist yet when its caller goes, or may still be a child of `runc`.
    const reapAgain = (): void => {
      call.isOverdue = true;
      this.#reap(containerId, mainPid);
    };
    return (isAbandoned) => {
      call.isAbandoned = isAbandoned;
      if (isAbandoned) setTimeout(reapAgain, startWindowMs).unref();
      else this.#calls.delete(call);
      if ([...this.#calls].some((one) => one.isAbandoned)) this.#reap(containerId, mainPid);
    };
  }

  #reap(containerId: string, mainPid: number): void {
    const calls = [...this.#calls];
    const processes = processesOf(containerId).map(statOf);
    const shim = statOf(mainPid).parent;
    for (const command of processes.filter(({ pid, parent }) => parent === shim && pid !== mainPid)) {
      const earlier = calls.filter(({ beginTicks }) => beginTicks <= command.startTicks);
      const origins = earlier.filter(({ beginTicks }) => command.startTicks - beginTicks < startWindowTicks);
      if (origins.length === 0 || !origins.every(({ isAbandoned }) => isAbandoned)) continue;
      for (const { pid, session } of processes) if (session === command.pid) signalProcess(pid, "SIGKILL");
    }
    if (calls.every(({ isAbandoned }) => isAbandoned))
      for (const call of calls) if (call.isOverdue) this.#calls.delete(call);
  }
}
