/**
 * `pnpm exports:check` fails if a name in `released-exports.txt` is gone, or a type in `released-types.txt` has changed in a way that breaks programs.
 * If neither has happened, `pnpm exports:record` writes the current names and types to those files.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { currentExports, formatExports, parseExports, removedExports } from "./released-exports.ts";
import { currentTypes } from "./released-types-reader.ts";
import { brokenTypes, formatTypes, parseTypes } from "./released-types.ts";
import { publishedPackages, root } from "./workspace.ts";

/** One release lacked these fields and the next required them. Programs that construct these types were preferred to those that read them. */
const exceptions = new Set(
  ["Findings.deadVoters", "Findings.failingTasks", "HealthWatchOptions.failingTasks"].map(
    (field) => `packages/node/formation/src/health-watch.ts#${field} was released as required, and programs read it`,
  ),
);

const namesPath = join(root, "tools/released-exports.txt");
const typesPath = join(root, "tools/released-types.txt");
const released = parseExports(readFileSync(namesPath, "utf8"));
const current = currentExports(root, publishedPackages());
const types = currentTypes(root, publishedPackages(), current);
const problems = [
  ...removedExports(released, current),
  ...brokenTypes(parseTypes(readFileSync(typesPath, "utf8")), types).filter((problem) => !exceptions.has(problem)),
];
for (const problem of problems) process.stderr.write(`${problem}\n`);
if (problems.length === 0 && process.argv.includes("--write")) {
  writeFileSync(namesPath, formatExports(released, current));
  writeFileSync(typesPath, formatTypes(types));
}
process.exitCode = problems.length === 0 ? 0 : 1;
