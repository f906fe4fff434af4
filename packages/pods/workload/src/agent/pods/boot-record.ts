import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** By container, the number of its last run before the machine booted. */
export type RunsBeforeBoot = Readonly<Record<string, number>>;

/** Volume names have no dot. */
const fileName = "boot.json";

function read(file: string): { readonly bootId?: string; readonly runs?: RunsBeforeBoot } {
  try {
    return JSON.parse(readFileSync(file, "utf8")) as object;
  } catch {
    // Missing, or emptied by a power loss.
    return {};
  }
}

/** Records `latest` in the pod's directory at the first call of each boot, and returns that record from then on. */
export function runsBeforeBoot(directory: string, bootId: string, latest: RunsBeforeBoot): RunsBeforeBoot {
  const saved = read(join(directory, fileName));
  return saved.bootId === bootId ? (saved.runs ?? {}) : recordBoot(directory, bootId, latest);
}

/** Replaces the record. For a pod, a new sandbox is as good as a boot. */
export function recordBoot(directory: string, bootId: string, latest: RunsBeforeBoot): RunsBeforeBoot {
  try {
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, fileName), JSON.stringify({ bootId, runs: latest }));
  } catch {
    // A full disk must not keep the pod from being managed. At worst, its init containers run once more.
  }
  return latest;
}
