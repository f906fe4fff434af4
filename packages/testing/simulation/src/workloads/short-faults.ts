import { daemonKill, daemonStall, type Fault, networkOutage, slowDisk } from "./chaos.ts";
import type { WorkloadWorld } from "./world.ts";

/** Faults that no program may notice, with their longest duration. */
const shortFaults: readonly (readonly [name: string, maxMs: number, fault: Fault])[] = [
  ["daemon crash", 3_500, daemonKill],
  ["daemon stall", 3_500, daemonStall],
  // A sole voter cannot tell an outage from the loss of its only worker.
  ["network outage", 4_000, (strike) => strike.world.members.length !== 2 && networkOutage(strike)],
  ["slow disk", 10_000, slowDisk],
];

const rounds = 4;
/** Enough for a renewal after each fault. */
const pauseMs = 3_000;

/** Injects short faults into a healthy cluster, one after the other. Stopping or starting any program is a violation. */
export async function injectShortFaults(world: WorkloadWorld): Promise<void> {
  const { random } = world;
  world.expectNoRestarts();
  for (let round = 0; round < rounds; round += 1) {
    const [name, maxMs, fault] = random.pick(shortFaults);
    const strike = { world, machine: random.pick(world.members), durationMs: random.below(maxMs) };
    world.note(strike.machine.name, `${name} for ${strike.durationMs} ms`);
    if (await fault(strike)) world.totals.shortFaults += 1;
    await world.pass(strike.durationMs + pauseMs);
  }
  await world.pass(10_000);
}
