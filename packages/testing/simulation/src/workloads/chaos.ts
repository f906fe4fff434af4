import type { SeededRandom } from "@revoada/fabric/memory";
import type { Machine } from "./machine.ts";
import type { WorkloadEvent } from "./totals.ts";
import type { WorkloadWorld } from "./world.ts";

/** The target and duration of a fault. */
export interface Strike {
  readonly world: WorkloadWorld;
  readonly machine: Machine;
  readonly durationMs: number;
}

/** Injects one fault. Returns false if it does not apply now. */
export type Fault = (strike: Strike) => boolean | Promise<boolean>;

function powerLoss({ world, machine, durationMs }: Strike): boolean {
  if (!machine.isOn) return false;
  machine.powerOff();
  world.time.schedule(durationMs, () => {
    if (!machine.isOn && world.members.includes(machine)) machine.boot();
  });
  return true;
}

export function daemonKill({ world, machine, durationMs }: Strike): boolean {
  if (!machine.hasDaemon) return false;
  machine.killDaemon();
  world.time.schedule(durationMs, () => {
    if (machine.isOn && !machine.hasDaemon) machine.startDaemon();
  });
  return true;
}

export function plannedRestart({ world, machine, durationMs }: Strike): boolean {
  if (!machine.hasDaemon || machine.isFrozen) return false;
  void machine.stopDaemon().then(() =>
    world.time.schedule(durationMs, () => {
      if (machine.isOn && !machine.hasDaemon) machine.startDaemon();
    }),
  );
  return true;
}

function stall({ machine, durationMs }: Strike): boolean {
  if (!machine.isOn || machine.isFrozen) return false;
  machine.freeze(durationMs);
  return true;
}

export function daemonStall({ machine, durationMs }: Strike): boolean {
  if (!machine.hasDaemon || machine.isFrozen) return false;
  machine.freezeDaemon(durationMs);
  return true;
}

function cut({ world, machine, durationMs }: Strike): boolean {
  const others = world.members.filter(() => world.random.chance(0.25));
  const names = [...new Set([machine, ...others])].map(({ name }) => name);
  world.network.cut(names, 1 + world.random.below(3));
  world.time.schedule(durationMs, () =>
    world.network.cut(
      names.filter((name) => world.members.some((member) => member.name === name)),
      0,
    ),
  );
  return true;
}

/** After this long, the transport closes a connection that is not answered, and no new one comes about. */
const halfOpenMs = 5_000;

/** Cuts the path between two machines, at first perhaps one way only, until the returned function is called. */
export function cutPath({ network, random, time }: WorkloadWorld, one: string, other: string): () => void {
  const [from = one, to = other] = random.shuffle([one, other]);
  const repairs = [network.cutPath(from, to)];
  const cancel = time.schedule(random.pick([0, halfOpenMs]), () => repairs.push(network.cutPath(to, from)));
  return () => {
    cancel();
    for (const repair of repairs) repair();
  };
}

/** Mostly the path to the leader, which may or may not hand over. */
function pathCut({ world, machine, durationMs }: Strike): boolean {
  const { random } = world;
  const other = (random.chance(0.7) ? world.log.leader?.name : undefined) ?? random.pick(world.members).name;
  if (other === machine.name) return false;
  world.movesLeader = random.chance(0.3);
  world.time.schedule(durationMs, cutPath(world, machine.name, other));
  return true;
}

/** No machine reaches any other. */
export function networkOutage({ world, durationMs }: Strike): boolean {
  world.network.outages += 1;
  world.time.schedule(durationMs, () => (world.network.outages -= 1));
  return true;
}

/** Every commit takes a second. */
export function slowDisk({ world, durationMs }: Strike): boolean {
  world.log.slowDisks += 1;
  world.time.schedule(durationMs, () => (world.log.slowDisks -= 1));
  return true;
}

function slowNetwork({ world, machine, durationMs }: Strike): boolean {
  world.network.setSlow(machine.name, true);
  world.time.schedule(durationMs, () => {
    world.network.setSlow(machine.name, false);
    // A cut may follow the delayed messages.
    if (!world.isCalm && world.random.chance(0.5)) void cut({ world, machine, durationMs: 15_000 });
  });
  return true;
}

function mistake({ world, machine, durationMs }: Strike): boolean {
  world.mistake(machine.name, durationMs);
  return true;
}

function clockJump({ world, machine }: Strike): boolean {
  machine.jumpWall((world.random.float() - 0.5) * 7_200_000);
  return true;
}

function removal({ world, machine }: Strike): boolean {
  if (world.network.masters.includes(machine.name) || !machine.isOn) return false;
  // The removal of a node is the operator's statement that programs which outlast its session have stopped.
  if (world.mayRunPatientPods(machine.name)) machine.powerOff();
  world.remove(machine.name);
  return true;
}

const asked =
  (act: (world: WorkloadWorld) => Promise<void>): Fault =>
  async ({ world }) => {
    await world.do(() => act(world));
    return true;
  };

/** The faults with their weights. */
const faults: readonly (readonly [event: WorkloadEvent, weight: number, fault: Fault])[] = [
  ["powerLosses", 4, powerLoss],
  ["daemonKills", 4, daemonKill],
  ["plannedRestarts", 2, plannedRestart],
  ["stalls", 3, stall],
  ["daemonStalls", 3, daemonStall],
  ["cuts", 6, cut],
  ["pathCuts", 6, pathCut],
  ["networkOutages", 2, networkOutage],
  ["slowNetworks", 2, slowNetwork],
  ["slowDisks", 2, slowDisk],
  ["mistakes", 2, mistake],
  ["clockJumps", 1, clockJump],
  ["updates", 2, asked((world) => world.operator.update())],
  ["scalings", 1, asked((world) => world.operator.scale())],
  ["deletions", 2, asked((world) => world.operator.deletePod(false))],
  ["forcedDeletions", 3, asked((world) => world.operator.deletePod(true))],
  ["relabellings", 3, asked((world) => world.operator.relabel(world.members.map(({ name }) => name)))],
  ["claimDeletions", 1, asked((world) => world.operator.deleteClaim())],
  ["joins", 4, ({ world }) => world.join()],
  ["removals", 0.3, removal],
  ["restores", 0.5, asked((world) => world.restore())],
];

function drawFault(random: SeededRandom): readonly [WorkloadEvent, Fault] {
  let left = random.float() * faults.reduce((sum, [, weight]) => sum + weight, 0);
  for (const [event, weight, fault] of faults) {
    left -= weight;
    if (left < 0) return [event, fault];
  }
  return ["cuts", cut];
}

/** Makes a machine give up pods, by preemption or by eviction. */
async function press(world: WorkloadWorld): Promise<void> {
  const machine = world.random.pick(world.members);
  const event = world.random.pick(["preemptors", "memoryShortages"] as const);
  world.note(machine.name, event);
  world.totals[event] += 1;
  if (event === "preemptors") return world.do(() => world.operator.preempt(machine.name));
  machine.isShortOfMemory = true;
  world.time.schedule(world.random.below(8_000), () => (machine.isShortOfMemory = false));
}

/** Injects one fault, by default a random one. */
export async function injectFault(
  world: WorkloadWorld,
  machine: Machine,
  durationMs: number,
  drawn: readonly [WorkloadEvent, Fault] = drawFault(world.random),
): Promise<void> {
  const [event, fault] = drawn;
  world.note(machine.name, `${event} for ${durationMs} ms`);
  if (await fault({ world, machine, durationMs })) world.totals[event] += 1;
}

/** Injects random faults for the given time. */
export async function injectFaults(world: WorkloadWorld, durationMs: number): Promise<void> {
  const { random, time } = world;
  const endMs = time.monotonicMs() + durationMs;
  await world.pass(random.below(10_000));
  await world.backUp();
  while (time.monotonicMs() < endMs) {
    await world.pass(200 + random.below(random.pick([500, 3_000, 12_000])));
    if (random.chance(0.15)) world.elect();
    if (world.hasPressure && random.chance(0.3)) await press(world);
    const drawn = drawFault(random);
    await injectFault(world, random.pick(world.members), random.below(random.pick([1_000, 8_000, 30_000])), drawn);
  }
  // Removals are otherwise too rare for a few dozen seeds to cover them.
  if (world.hasPressure && removal({ world, machine: random.pick(world.members), durationMs: 0 }))
    world.totals.removals += 1;
}
