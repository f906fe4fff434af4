import { figure, markdownTable, ratio, words } from "../table.ts";
import type { PoolUse } from "./revoada.ts";
import type { MachineUsage, Usage } from "./usage.ts";

const mebibyte = 2 ** 20;

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

function meanAndRange(values: readonly number[], unit: string, digits: number): string {
  const range = [Math.min(...values), Math.max(...values)].map((value) => figure(value, digits));
  return `${figure(mean(values), digits)}${unit} (${range.join("–")})`;
}

export function restTable(ours: Usage, theirs: Usage, pools: readonly PoolUse[]): string {
  const cells = (read: (machine: MachineUsage) => number, unit: string, digits: number): readonly string[] => {
    const own = ours.machines.map(read);
    const peer = theirs.machines.map(read);
    return [meanAndRange(own, unit, digits), meanAndRange(peer, unit, digits), ratio(mean(own) / mean(peer))];
  };
  const cpu = (part: keyof MachineUsage["cpu"]): readonly string[] => cells((machine) => machine.cpu[part], " %", 2);
  const disk = (part: keyof PoolUse): readonly string[] => {
    const sizes = pools.map((pool) => pool[part] / mebibyte);
    return [meanAndRange(sizes, " MiB", 0), "", ""];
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
      ["claims and their copies", ...disk("claimedBytes"), ""],
      ["disk reserved for them", ...disk("reservedBytes"), "3,472 MiB"],
    ],
  );
}
