import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@revoada/fabric/memory";
import { noWorkloadTotals } from "./totals.ts";
import { WorkloadWorld } from "./world.ts";

/** How a machine is lost: its power, the network, its daemon alone, or all of its processes for a minute. */
export type Loss = "power" | "network" | "daemon" | "stall";

const lossMs = 60_000;
const stepMs = 50;

/**
 * Fails the machine of `db-0` in a quiet cluster and resolves with the virtual failover time. Rejects after a minute or
 * on overlap.
 */
export async function measureReplacement(seed: number, loss: Loss): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), "revoada-workloads-"));
  const world = new WorkloadWorld({ random: seededRandom(seed), totals: noWorkloadTotals(), directory });
  try {
    await world.found();
    await world.pass(20_000 + world.random.below(2_000));
    const home = world.members.find(({ name }) => world.runs("db-0", name));
    if (home === undefined) throw new Error("db-0 does not run");
    if (loss === "power") home.powerOff();
    else if (loss === "daemon") home.killDaemon();
    else if (loss === "stall") home.freeze(lossMs);
    else world.network.cut([home.name], 1);
    const startMs = world.time.monotonicMs();
    const isElsewhere = (): boolean => world.members.some(({ name }) => name !== home.name && world.runs("db-0", name));
    while (!isElsewhere()) {
      if (world.time.monotonicMs() - startMs > lossMs) throw new Error(`db-0 is not replaced within ${lossMs} ms`);
      await world.pass(stepMs);
    }
    return world.time.monotonicMs() - startMs;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
