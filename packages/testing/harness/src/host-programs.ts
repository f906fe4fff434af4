/** The outside programs that a test needs. */
import { spawnSync } from "node:child_process";

/** The path of a program of this host. Empty if it is missing. */
export function pathOf(program: string): string {
  return spawnSync("sh", ["-c", `command -v ${program}`], { encoding: "utf8" }).stdout.trim();
}

/** Names the first of these programs that this host lacks, as the reason to skip a test. Undefined if it has all. */
export function whyMissing(...programs: readonly string[]): string | undefined {
  const missing = programs.find((program) => pathOf(program) === "");
  return missing === undefined ? undefined : `needs ${missing}`;
}
