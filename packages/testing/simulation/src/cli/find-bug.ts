import type { Outcome } from "../outcome.ts";
import type { PlantedBug } from "../planted-bug.ts";
import { runInPool } from "./pool.ts";
import type { Run, Simulator } from "./simulator.ts";

/** Returns the first run that violates one of the bug's invariants with the bug planted, and passes without it. */
export async function findBug(
  simulator: Simulator,
  bug: PlantedBug,
  runs: readonly Run[],
  workers: number,
): Promise<Outcome | undefined> {
  const isHit = ({ violation }: Outcome): boolean =>
    violation?.invariant !== undefined && bug.breaks.includes(violation.invariant);
  for (let done = 0; done < runs.length;) {
    const outcomes = await runInPool(simulator, runs.slice(done), { workers, bug: bug.number, onOutcome: isHit });
    for (const hit of outcomes.filter(isHit)) {
      const sameSeed = runs.filter(({ seed }) => seed === hit.seed);
      const [control] = await runInPool(simulator, sameSeed);
      if (control?.violation === undefined) return hit;
    }
    done += outcomes.length;
  }
  return undefined;
}
