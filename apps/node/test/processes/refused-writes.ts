import { existsSync, readFileSync } from "node:fs";

/** The lines in which daemons say that they refused a write of a restricted node. Outside of tests of its rights, each is a feature that fails there. */
export function refusedWrites(...logFiles: readonly string[]): readonly string[] {
  return logFiles
    .filter((path) => existsSync(path))
    .flatMap((path) => readFileSync(path, "utf8").match(/^.*refused a write of a restricted node.*$/gm) ?? []);
}
