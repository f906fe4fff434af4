import { execFile } from "node:child_process";
import { stat, statfs } from "node:fs/promises";
import { ignore } from "@revoada/utils";
import { type DiskUnit, formatAmount, type Shortage } from "../../core/agent/eviction.ts";

const defaultReserveBytes = 200 * 2 ** 20;
const reserveInodes = 5_000;
const duTimeoutMs = 120_000;

/** The space to keep free on a file system of this size. */
export function reserveOf(capacityBytes: number, reserveBytes: number | undefined): number {
  return reserveBytes ?? Math.min(defaultReserveBytes, capacityBytes / 10);
}

/** Undefined if the path is missing or hidden from this process. */
export async function deviceOf(path: string): Promise<number | undefined> {
  return (await stat(path).catch(ignore("the path is missing or hidden")))?.dev;
}

/** What the file system of `directory` is short of, if anything. */
export async function shortageAt(directory: string, reserveBytes: number | undefined): Promise<Shortage | undefined> {
  const device = await deviceOf(directory);
  if (device === undefined || reserveBytes === 0) return undefined;
  const { bsize, blocks, bavail, files, ffree } = await statfs(directory);
  const levels = [
    ["bytes", bavail * bsize, reserveOf(blocks * bsize, reserveBytes)],
    // File systems without a fixed number of inodes, such as Btrfs, report 0.
    ["inodes", ffree, Math.min(reserveInodes, files / 10)],
  ] as const;
  for (const [unit, available, reserve] of levels) {
    if (available >= reserve) continue;
    return {
      device,
      unit,
      reserve,
      message: `less than ${formatAmount(reserve, unit)} free on the disk of ${directory}`,
    };
  }
  return undefined;
}

/** Measures directories by path, without following links or mounts. `du` keeps large trees out of the thread pool, which syncs the log. */
export function measureDirectories(
  paths: readonly string[],
  unit: DiskUnit,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, number>> {
  if (paths.length === 0) return Promise.resolve(new Map());
  const [flag, factor] = unit === "bytes" ? ["-k", 1024] : ["--inodes", 1];
  return new Promise((resolve, reject) => {
    execFile("du", ["-sx", flag, "--", ...new Set(paths)], { signal, timeout: duTimeoutMs }, (error, output) => {
      const lines = [...output.matchAll(/^(\d+)\t(.+)$/gm)];
      // It also fails when a file vanishes meanwhile, but still prints the totals.
      if (error !== null && lines.length === 0) reject(new Error(error.message, { cause: error }));
      else resolve(new Map(lines.map(([, amount, path = ""]) => [path, factor * Number(amount)])));
    });
  });
}
