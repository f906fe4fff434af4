import { require } from "../violation.ts";
import { daemonKill, networkOutage } from "./chaos.ts";
import type { WorkloadWorld } from "./world.ts";

/** Short enough for some random faults to outlast it. */
export const pauseLimitMs = 20_000;

/** Longer than a session. Together with `settleMs` it ends before the limit of a pause. */
const faultMs = 16_000;
const settleMs = 8_000;

/** Pauses singletons twice in a healthy cluster: while nothing can replace them, and while others do. */
export async function injectPauses(world: WorkloadWorld): Promise<void> {
  const machine = world.members.find(({ name }) => world.runs("db-0", name)) ?? world.random.pick(world.members);
  for (const fault of [networkOutage, daemonKill]) {
    world.note(machine.name, `${fault.name} for ${faultMs} ms`);
    fault({ world, machine, durationMs: faultMs });
    await world.pass(faultMs + settleMs);
    const paused = world.monitor.pausedPods();
    require(paused.length === 0, "resumes", () => `${paused.join(", ")} stayed paused`);
  }
  await world.heal();
}
