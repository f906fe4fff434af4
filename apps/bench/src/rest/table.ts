import { figure, markdownTable, ratio, words } from "../table.ts";
import type { MachineUsage, Usage } from "./usage.ts";

const mebibyte = 2 ** 20;

/** What the pools take, and write. */
export interface DiskUse {
  /** By machine, like the next. */
  readonly reservedBytes: readonly number[];
  readonly bytesPerDay: readonly number[];
  /** What one app has written afterwards. */
  readonly dataBytes: number;
  /** By each of its pools. */
  readonly reservedForDataBytes: readonly number[];
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

function meanAndRange(values: readonly number[], unit: string, digits: number): string {
  const range = [Math.min(...values), Math.max(...values)].map((value) => figure(value, digits));
  return `${figure(mean(values), digits)}${unit} (${range.join("–")})`;
}

export function restTable(ours: Usage, theirs: Usage, pools: DiskUse): string {
  const cells = (read: (machine: MachineUsage) => number, unit: string, digits: number): readonly string[] => {
    const own = ours.machines.map(read);
    const peer = theirs.machines.map(read);
    return [meanAndRange(own, unit, digits), meanAndRange(peer, unit, digits), ratio(mean(own) / mean(peer))];
  };
  const cpu = (part: keyof MachineUsage["cpu"]): readonly string[] => cells((machine) => machine.cpu[part], " %", 2);
  const disk = (amounts: readonly number[], unitBytes: number, unit: string, digits: number): readonly string[] => {
    const values = amounts.map((bytes) => bytes / unitBytes);
    return [meanAndRange(values, unit, digits), "", ""];
  };
  const hostCells = [ours, theirs].map(({ hostPercent }) => `${figure(hostPercent, 2)} %`);
  return markdownTable(
    [words("for each machine, at rest"), "Revoada", "Docker", "ratio", "aim"],
    [
      ["CPU of all its processes", ...cpu("all"), "3×"],
      ["of that, the daemon", ...cpu("daemon"), ""],
      ["of the daemon, its main thread", ...cpu("mainThread"), ""],
      ["the programs that the daemon starts", ...cpu("children"), ""],
      ["the daemon's lasting helpers", ...cpu("helpers"), ""],
      ["containerd, its shims and the health checks", ...cpu("runtime"), ""],
      ["the apps", ...cpu("others"), ""],
      ["CPU of the whole host, if it is quiet", ...hostCells, ratio(ours.hostPercent / theirs.hostPercent), ""],
      ["processes and threads started a second", ...cells(({ startsPerSecond }) => startsPerSecond, "", 1), ""],
      ["the daemon's memory", ...cells(({ daemonBytes }) => daemonBytes / mebibyte, " MiB", 0), "190 MiB"],
      ["disk reserved for volumes and copies", ...disk(pools.reservedBytes, mebibyte, " MiB", 0), "1,536 MiB"],
      ["written to them in a day", ...disk(pools.bytesPerDay, 1e9, " GB", 1), ""],
      [
        `a pool with ${pools.dataBytes / 1e9} GB of files`,
        ...disk(pools.reservedForDataBytes, pools.dataBytes, "×", 2),
        "1.5×",
      ],
    ],
  );
}
