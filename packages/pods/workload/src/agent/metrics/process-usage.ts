import { readdir } from "node:fs/promises";
import { systemClock } from "@revoada/fabric/node";
import { unlessMissing } from "@revoada/utils";
import { ticksPerSecond } from "../../core/metrics/kernel-files.ts";
import { TimeSlice } from "../../faces/time-slice.ts";
import type { GroupUsage } from "../../supervisor/control-groups.ts";
import { statOf } from "../../supervisor/process-table.ts";
import { readKernelFile } from "./machine.ts";

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly session: number;
  readonly startTicks: number;
  /** Its own CPU time, and that of the children it has waited for. */
  readonly ticks: number;
}

/** `smaps_rollup` would be exact, but it walks the page tables under the process's lock. */
function residentBytes(pid: number): { readonly own: number; readonly shared: number } {
  const status = readKernelFile(`/proc/${pid}/status`);
  const bytes = (field: RegExp): number => 1024 * Number(field.exec(status)?.[1] ?? 0);
  const shared = bytes(/^RssFile:\s*(\d+)/m) + bytes(/^RssShmem:\s*(\d+)/m);
  return { own: bytes(/^VmRSS:\s*(\d+)/m) - shared, shared };
}

/** Measures runs without cgroups: the processes in the session of a run's main process, and their descendants. */
export class ProcessUsage {
  readonly #slice = new TimeSlice(systemClock());
  /** By main process and its start. The time of an orphan vanishes when it exits, and a counter must not fall. */
  #counted = new Map<string, { readonly lastTicks: number; readonly totalTicks: number }>();
  #measuring: Promise<ReadonlyMap<number, GroupUsage>> | undefined;

  /** By main process. Empty without `/proc`. Concurrent callers share one scan. */
  measure(leaders: readonly number[]): Promise<ReadonlyMap<number, GroupUsage>> {
    return (this.#measuring ??= this.#measure(new Set(leaders)).finally(() => (this.#measuring = undefined)));
  }

  async #measure(leaders: ReadonlySet<number>): Promise<ReadonlyMap<number, GroupUsage>> {
    const all = await this.#list();
    const children = Map.groupBy(all, ({ parent }) => parent);
    const sessions = Map.groupBy(all, ({ session }) => session);
    const usages = new Map<number, GroupUsage>();
    const before = this.#counted;
    this.#counted = new Map();
    for (const leader of all.filter(({ pid }) => leaders.has(pid))) {
      const family = new Set([leader, ...(sessions.get(leader.pid) ?? [])]);
      let ticks = 0;
      let ownBytes = 0;
      let sharedBytes = 0;
      for (const member of family) {
        await this.#slice.pause();
        for (const child of children.get(member.pid) ?? []) family.add(child);
        ticks += member.ticks;
        const { own, shared } = residentBytes(member.pid);
        ownBytes += own;
        // Each process of a database maps the same buffers. Their sum would get it evicted within its request.
        sharedBytes = Math.max(sharedBytes, shared);
      }
      const key = `${leader.pid}/${leader.startTicks}`;
      const { lastTicks = 0, totalTicks: earlier = 0 } = before.get(key) ?? {};
      const totalTicks = earlier + Math.max(0, ticks - lastTicks);
      this.#counted.set(key, { lastTicks: ticks, totalTicks });
      usages.set(leader.pid, {
        cpuNanoseconds: totalTicks * (1e9 / ticksPerSecond),
        memoryBytes: ownBytes + sharedBytes,
        processes: family.size,
      });
    }
    return usages;
  }

  async #list(): Promise<readonly Process[]> {
    const all: Process[] = [];
    for (const pid of ((await readdir("/proc").catch(unlessMissing)) ?? []).map(Number).filter(Number.isInteger)) {
      await this.#slice.pause();
      const fields = statOf(pid)?.map(Number);
      if (fields === undefined) continue;
      // Fields 4, 6, 22 and 14 to 17 of proc_pid_stat(5).
      const { 1: parent = 0, 3: session = 0, 19: startTicks = 0 } = fields;
      all.push({ pid, parent, session, startTicks, ticks: fields.slice(11, 15).reduce((sum, one) => sum + one, 0) });
    }
    return all;
  }
}
