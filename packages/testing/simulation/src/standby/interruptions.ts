import { daemonKill, networkOutage, plannedRestart, type Strike } from "../workloads/chaos.ts";
import type { Machine } from "../workloads/machine.ts";
import type { WorkloadWorld } from "../workloads/world.ts";

/** Longer than a program runs without a renewal of its session. */
const minMs = 9_000;
/** With a smaller `maxLoss`, controllers do not wait for a crashed daemon. */
const patientLossMs = 60_000;

/** Switches off two masters, and not the writer's machine. */
function loseQuorum({ world, machine, durationMs }: Strike): void {
  const masters = world.members.filter((one) => one.spec.isMaster && one !== machine).slice(0, 2);
  for (const master of masters) {
    master.powerOff();
    world.time.schedule(durationMs, () => master.boot());
  }
}

/** Cuts one machine off from all others. */
export function cutAlone({ world, machine, durationMs }: Strike): void {
  world.network.cut([machine.name], 1);
  world.time.schedule(durationMs, () => world.network.cut([machine.name], 0));
}

/** Only a pod without `maxLoss` stays through these. */
const longFaults = [
  { name: "cut", maxMs: 200_000, inject: cutAlone },
  { name: "crash of the daemon", maxMs: 200_000, inject: daemonKill },
  { name: "stop of the daemon", maxMs: 200_000, inject: plannedRestart },
];

/** Keeps the writer's node from renewing its session, in a way that lets nothing take the writer's place. Resolves once that is over. */
export async function interruptSession(world: WorkloadWorld, machine: Machine, maxLossMs: number): Promise<void> {
  const faults = [
    ...(maxLossMs === 0 ? longFaults : []),
    { name: "network outage", maxMs: 120_000, inject: networkOutage },
    { name: "loss of the quorum", maxMs: 120_000, inject: loseQuorum },
    ...(maxLossMs >= patientLossMs ? [{ name: "slow start", maxMs: 25_000, inject: daemonKill }] : []),
  ];
  const { name, maxMs, inject } = world.random.pick(faults);
  const durationMs = minMs + world.random.below(maxMs - minMs);
  world.note(machine.name, `${name} for ${durationMs} ms`);
  inject({ world, machine, durationMs });
  await world.pass(durationMs);
}
