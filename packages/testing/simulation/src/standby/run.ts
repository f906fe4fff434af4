import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@revoada/fabric/memory";
import { type Outcome, violationOf } from "../outcome.ts";
import type { WorkloadRunOptions } from "../workloads/run.ts";
import { noWorkloadTotals } from "../workloads/totals.ts";
import { WorkloadWorld } from "../workloads/world.ts";
import { Scenario } from "./scenario.ts";

export type StandbyRunResult = Outcome<
  Record<
    "writes" | "losses" | "points" | "rollbacks" | "setAside" | "powerLosses" | "cuts" | "resumed" | "killedPaused",
    number
  > &
    Scenario["totals"]
>;

/** Runs one seed of the workload simulation with a standby volume. Violations are returned, not thrown. */
export async function runStandbySeed({
  seed,
  chaosMs = 120_000,
  logger,
}: WorkloadRunOptions): Promise<StandbyRunResult> {
  const directory = mkdtempSync(join(tmpdir(), "revoada-standby-"));
  const random = seededRandom(seed);
  const world = new WorkloadWorld({ random, totals: noWorkloadTotals(), directory, ...(logger && { logger }) });
  const scenario = new Scenario(world);
  const result = (): StandbyRunResult => {
    const { history, setAside } = scenario.storage;
    const { powerLosses, cuts, resumed, killedPaused } = world.totals;
    const totals = {
      writes: history.latest,
      losses: history.losses,
      rollbacks: history.rollbacks,
      points: scenario.points.count,
      setAside,
      powerLosses,
      cuts,
      resumed,
      killedPaused,
      ...scenario.totals,
    };
    return { seed, totals, traceHash: world.trace.digest(), virtualMs: world.time.monotonicMs() };
  };
  try {
    await scenario.run(chaosMs);
    return result();
  } catch (error) {
    return { ...result(), violation: violationOf(error, world.trace.latest(60)) };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
