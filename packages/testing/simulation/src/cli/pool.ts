import { fork } from "node:child_process";
import type { Outcome } from "../outcome.ts";
import type { Run, Simulator } from "./simulator.ts";

interface PoolOptions<O> {
  readonly workers: number;
  /** The number of the bug to plant in each worker. */
  readonly bug?: number | undefined;
  /** Return true to start no further runs. */
  readonly onOutcome?: (outcome: O) => boolean;
}

// Runs allocate many short-lived objects, so a large young generation saves collections.
const nodeArguments = ["--conditions=@revoada/source", "--max-semi-space-size=64"];

/** Distributes runs over worker processes and returns the outcomes, sorted by seed. */
export async function runInPool<R extends Run, O extends Outcome>(
  simulator: Simulator<R, O>,
  runs: readonly R[],
  { workers, bug, onOutcome }: PoolOptions<O> = { workers: 1 },
): Promise<readonly O[]> {
  const outcomes: O[] = [];
  let next = 0;
  const work = (first: R): Promise<void> =>
    new Promise((resolve, reject) => {
      const args = bug === undefined ? [simulator.name] : [simulator.name, String(bug)];
      const execArgv = [...nodeArguments, ...(simulator.nodeArguments?.(first) ?? [])];
      const child = fork(new URL("./worker.ts", import.meta.url), args, { execArgv });
      child.on("message", (message: O | "ready") => {
        if (message !== "ready") {
          outcomes.push(message);
          if (onOutcome?.(message) === true) next = runs.length;
        }
        const run = runs[next++];
        if (run === undefined) child.disconnect();
        else child.send(run);
      });
      child.on("error", reject);
      child.on("exit", (code, signal) => {
        if (code === 0) resolve();
        else reject(new Error(`simulation worker exited with ${code ?? signal}`));
      });
    });
  await Promise.all(runs.slice(0, workers).map(work));
  return outcomes.toSorted((left, right) => left.seed - right.seed);
}
