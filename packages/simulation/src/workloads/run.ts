import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Logger } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import { InvariantViolation } from "../violation.ts";
import { injectFaults } from "./chaos.ts";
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

export interface WorkloadRunResult {
  readonly seed: number;
  readonly traceHash: string;
  readonly totals: WorkloadTotals;
  readonly virtualMs: number;
  /** The violated invariant, if any. */
  readonly violation?: { readonly invariant: string; readonly message: string; readonly latest: readonly string[] };
}

/** Runs one seed: starts workloads, injects faults, heals, checks recovery, then injects short faults. Violations are returned, not thrown. */
export async function runWorkloadSeed({
  seed,
  chaosMs = 60_000,
  logger,
}: WorkloadRunOptions): Promise<WorkloadRunResult> {
  const totals = noWorkloadTotals();
  const directory = mkdtempSync(join(tmpdir(), "revoada-workloads-"));
  const random = seededRandom(seed);
  const world = new WorkloadWorld({
    random,
    totals,
    directory,
    startsAlone: random.chance(0.2),
    hasPressure: seed % 5 === 4,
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
    await injectShortFaults(world);
    return result();
  } catch (error) {
    const invariant = error instanceof InvariantViolation ? error.invariant : "no-crash";
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    const message = error instanceof InvariantViolation ? error.message : text;
    return { ...result(), violation: { invariant, message, latest: world.trace.latest(60) } };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
