/** A program that exits with 0 because of a shutdown has not finished its work, but a container runtime still has that code after the boot. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { RunStatus } from "@revoada/fabric";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import { interruptionReasons } from "../../contract/interruptions.ts";
import type { ObservedRun } from "../../core/agent/pod-plan.ts";
import type { RecoveredPod } from "./pod-runs.ts";

/** Has the number of the interrupted run, by program. Volume names have no dot. */
const fileName = "shutdown.json";
/** That of a program that died of SIGTERM. */
const interruptedExitCode = 143;

function read(directory: string): Readonly<Record<string, number>> {
  return readJsonFile<Record<string, number>>(join(directory, fileName)) ?? {};
}

export function recordInterrupted(directory: string, runs: readonly RunStatus[]): void {
  if (runs.length === 0) return;
  const numbers = Object.fromEntries(runs.map(({ program, run }) => [program, run]));
  mkdirSync(directory, { recursive: true });
  replaceFile(join(directory, fileName), JSON.stringify({ ...read(directory), ...numbers }));
}

/** Marks the recorded runs as stopped, and gives them the exit code of a failure. */
export function withInterruptions(directory: string, pod: RecoveredPod): RecoveredPod {
  const runs = pod.runs.map((run): ObservedRun => {
    if (run.state !== "exited" || read(directory)[run.program] !== run.run) return run;
    const { cause = "stopped" } = run;
    const exitCode = run.exitCode || interruptedExitCode;
    return { ...run, cause, exitCode, ...(cause === "stopped" && { reason: interruptionReasons.stopped }) };
  });
  return { ...pod, runs };
}
