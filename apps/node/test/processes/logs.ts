/** Judges the logs of daemons, and keeps them after a failure. */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, onTestFinished } from "vitest";

/** The text of each log, by a name that can be a file's. */
export type Logs = Readonly<Record<string, string>>;

const keptLogs = join(import.meta.dirname, "../../../../test-logs");

/** Empty until the daemon has started. */
export function readLog(path: string): string {
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}

/** Also prints their ends, since some CI systems keep nothing but the output. */
export function keepLogs(logs: Logs): void {
  const folder = join(keptLogs, basename(expect.getState().testPath ?? "unknown", ".test.ts"));
  mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(logs)) {
    if (text === "") continue;
    const file = join(folder, `${name}.log`);
    appendFileSync(file, text);
    process.stderr.write(`end of ${file}:\n${text.slice(-3_000)}\n`);
  }
}

/** A logged defect, one that was ignored before there was a log, and the stack that Node prints for a bug that nothing catches. */
const defect = /"defect":true|FABRIC_IGNORED_DEFECT|^(Type|Range|Reference|Invariant)Error\b/;

/** Throws if a daemon has logged a defect, or a refused write of a restricted node. Outside of tests of its rights, that is a feature that fails there. */
export function judgeLogs(logs: Logs, hasFailed: boolean): void {
  const faults = Object.entries(logs).flatMap(([name, text]) =>
    text
      .split("\n")
      .filter((line) => defect.test(line) || line.includes("refused a write of a restricted node"))
      .map((line) => `${name} has logged a defect: ${line}`),
  );
  if (hasFailed || faults.length > 0) keepLogs(logs);
  if (faults.length > 0) throw new Error(faults.join("\n"));
}

/** Judges the logs when the current test has finished, before the clean-ups that were registered earlier. */
export function watchLogs(read: () => Logs | Promise<Logs>): void {
  onTestFinished(async ({ task }) => judgeLogs(await read(), task.result?.state === "fail"));
}
