import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Logger } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import { type Outcome, violationOf } from "../outcome.ts";
import { injectFaults } from "./chaos.ts";
import { injectLastingFault } from "./lasting-faults.ts";
import { injectPauses, pauseLimitMs } from "./pauses.ts";
import { injectShortFaults } from "./short-faults.ts";
import { noWorkloadTotals, type WorkloadTotals } from "./totals.ts";
import { WorkloadWorld } from "./world.ts";

export interface WorkloadRunOptions {
  readonly seed: number;
  /** The virtual duration of fault injection. Default: 60 s. */
  readonly chaosMs?: number;
  /** Receives the logs of the code under test. */
  readonly logger?: Logger;
}

export type WorkloadRunResult = Outcome<WorkloadTotals>;

/** Runs one seed: starts workloads, injects faults, heals, checks recovery, then injects short faults and a lasting one. Violations are returned, not thrown. */
export async function runWorkloadSeed(options: WorkloadRunOptions): Promise<WorkloadRunResult> {
  const { seed, chaosMs = 60_000, logger } = options;
  const totals = noWorkloadTotals();
  const directory = mkdtempSync(join(tmpdir(), "revoada-workloads-"));
  const random = seededRandom(seed);
  const isPausing = seed % 4 === 1;
  const world = new WorkloadWorld({
    random,
    totals,
    directory,
    startsAlone: random.chance(0.2),
    hasPressure: seed % 5 === 4,
    pauseLimitMs: isPausing ? pauseLimitMs : undefined,
    ...(logger === undefined ? {} : { logger }),
  });
  const result = (): WorkloadRunResult => ({
    seed,
    totals,
    traceHash: world.trace.digest(),
    virtualMs: world.time.monotonicMs(),
  });
  try {
    await world.found();
    await injectFaults(world, chaosMs);
    await world.heal();
    if (isPausing) await injectPauses(world);
    await injectShortFaults(world);
    await injectLastingFault(world, seed);
    return result();
  } catch (error) {
    return { ...result(), violation: violationOf(error, world.trace.latest(60)) };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
