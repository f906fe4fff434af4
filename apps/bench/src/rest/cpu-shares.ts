/** Divides the CPU time of a machine's processes by who has used it. */

/** Linux reports CPU time in hundredths of a second. */
export const ticksPerSecond = 100;

/** A line of `/proc/PID/stat`. */
export interface ProcessStat {
  readonly pid: number;
  readonly name: string;
  readonly parent: number;
  readonly ownSeconds: number;
  /** Of the children that it has waited for, with theirs. */
  readonly childSeconds: number;
}

/** The parts add up to the machine's total. */
export interface CpuShares {
  readonly daemon: number;
  /** The programs that the daemon or a helper has started, and that have ended. */
  readonly children: number;
  /** Its lasting helpers. */
  readonly helpers: number;
  /** containerd and its shims, with runc and the health checks. */
  readonly runtime: number;
  /** The containers, and init. */
  readonly others: number;
}

/** See proc(5). The name, in brackets, may hold anything. */
export function parseStat(line: string): ProcessStat {
  const nameEnd = line.lastIndexOf(")");
  const fields = line.slice(nameEnd + 2).split(" ");
  const seconds = (at: number): number => (Number(fields[at]) + Number(fields[at + 1])) / ticksPerSecond;
  return {
    pid: Number.parseInt(line, 10),
    name: line.slice(line.indexOf("(") + 1, nameEnd),
    parent: Number(fields[1]),
    ownSeconds: seconds(11),
    childSeconds: seconds(13),
  };
}

/** Seconds since the machine's start. `helperPids` need not name the descendants of the daemon or of a helper. */
export function cpuSharesOf(
  processes: readonly ProcessStat[],
  daemonPid: number,
  helperPids: readonly number[],
): CpuShares {
  const parents = new Map(processes.map(({ pid, parent }) => [pid, parent]));
  const isOurs = (pid: number | undefined): boolean =>
    pid !== undefined && (pid === daemonPid || helperPids.includes(pid) || isOurs(parents.get(pid)));
  const shares = { daemon: 0, children: 0, helpers: 0, runtime: 0, others: 0 };
  for (const { pid, name, ownSeconds, childSeconds } of processes) {
    if (isOurs(pid)) {
      shares[pid === daemonPid ? "daemon" : "helpers"] += ownSeconds;
      shares.children += childSeconds;
    } else if (name.startsWith("containerd")) shares.runtime += ownSeconds + childSeconds;
    else shares.others += ownSeconds + childSeconds;
  }
  return shares;
}
