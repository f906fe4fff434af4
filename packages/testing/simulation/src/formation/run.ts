import { seededRandom } from "@revoada/fabric/memory";
import { BrokenPromiseError } from "@revoada/topology/internal";
import { type Outcome, violationOf } from "../outcome.ts";
import { Chaos } from "./chaos.ts";
import { noFormationTotals, type FormationTotals } from "./totals.ts";
import { FormationWorld } from "./world.ts";
import { requireVerified } from "../violation.ts";

export interface FormationRunOptions {
  readonly seed: number;
  /** Virtual length of the chaos phase; 60 s by default. */
  readonly chaosMs?: number;
}

export interface FormationRunResult extends Outcome<FormationTotals> {
  /** The topology, how many nodes, and how many voters are asked for. */
  readonly scenario: string;
}

/**
 * Runs one seed: forms a cluster, injects faults, heals, and checks that the shape recovers. Violations are returned,
 * not thrown.
 */
export function runFormationSeed({ seed, chaosMs = 60_000 }: FormationRunOptions): FormationRunResult {
  const totals = noFormationTotals();
  const random = seededRandom(seed);
  const world = new FormationWorld(seed, random, totals);
  const chaos = new Chaos(world, random.fork("chaos"));
  const result = () => ({
    seed,
    scenario: world.scenario,
    traceHash: world.trace.digest(),
    totals,
    virtualMs: world.nowMs,
  });
  try {
    world.found();
    world.chaos(chaosMs, () => chaos.strike());
    chaos.end();
    world.heal();
    requireVerified(world.verifyChain());
    totals.chainsVerified += 1;
    return result();
  } catch (error) {
    const latest = world.trace.latest(40);
    if (!(error instanceof BrokenPromiseError)) return { ...result(), violation: violationOf(error, latest) };
    return { ...result(), violation: { invariant: error.promise, message: error.message, latest } };
  }
}
