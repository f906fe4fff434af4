import type { Machine } from "../workloads/machine.ts";
import type { WorkloadWorld } from "../workloads/world.ts";
import type { Links } from "./links.ts";

/** Switches these machines off within a second, in a random order. */
export async function cutPower(world: WorkloadWorld, machines: readonly Machine[]): Promise<void> {
  world.note("world", "loses power");
  const running = new Set(machines.filter(({ isOn }) => isOn));
  while (running.size > 0) {
    const machine = world.random.pick([...running]);
    running.delete(machine);
    machine.powerOff();
    await world.pass(1 + world.random.below(200));
  }
}

/** Lets the primary write for a while what no standby gets. */
export async function fallBehind(world: WorkloadWorld, links: Links, primary: Machine): Promise<void> {
  const { random } = world;
  const others = world.members.filter((machine) => machine !== primary);
  const fault = random.pick(["blocked", "blocked", "machine", "alone", "upgrade", "upgrade", "upgrade"] as const);
  world.note("world", `lets the copies fall behind: ${fault}`);
  if (fault === "blocked") links.blocksCopies = true;
  if (fault === "machine") random.pick(others).powerOff();
  if (fault === "upgrade") await world.do(() => primary.stopDaemon());
  if (fault === "alone" || fault === "upgrade") await cutPower(world, others);
  for (let steps = 1 + random.below(10); steps > 0; steps -= 1) {
    await world.pass(1 + random.below(30_000));
    if (random.chance(0.2)) world.elect();
  }
}
