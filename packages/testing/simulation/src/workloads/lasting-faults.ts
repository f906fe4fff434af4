/** Faults that stay, and the rule that each program that could run does, or else the cluster says what prevents it. */
import { prescribedHomelab } from "@revoada/fabric";
import { quorum3m } from "@revoada/topology";
import { FormationModel, modelNode } from "@revoada/topology/testing";
import { InvariantViolation } from "../violation.ts";
import { cutPath } from "./chaos.ts";
import type { Machine } from "./machine.ts";
import type { WorkloadEvent } from "./totals.ts";
import type { WorkloadWorld } from "./world.ts";

const settleMs = 150_000;
const stepMs = 2_000;
const weekMs = 7 * 86_400_000;
/** How a pod's status says that a machine is the obstacle. */
const machineReport = /cannot start pods|does not answer|lost its session|waiting for node|not-ready/;

function runningPods(world: WorkloadWorld, program: string): readonly string[] {
  return world.monitor.pods(world.members.map(({ name }) => name)).filter((pod) => pod.startsWith(`${program}-`));
}

/** Waits until `unmet` describes nothing. */
async function eventually(world: WorkloadWorld, unmet: () => Promise<string | undefined>): Promise<void> {
  const untilMs = world.time.monotonicMs() + settleMs;
  for (let problem = await unmet(); problem !== undefined; problem = await unmet()) {
    if (world.time.monotonicMs() > untilMs) throw new InvariantViolation("runs-or-reported", problem);
    await world.pass(stepMs);
  }
}

/** All programs must run. An excused one may instead have a pod that names the obstacle. */
function expectRunning(world: WorkloadWorld, excused: readonly string[] = []): Promise<void> {
  return eventually(world, async () => {
    const accused = world.members.find(({ isBroken, startFault }) => !isBroken && startFault !== undefined);
    if (accused !== undefined) return `${accused.name} works, but takes no pods`;
    let pods: readonly string[] = [];
    await world.do(async () => (pods = await world.operator.describe()));
    for (const [program, wanted] of Object.entries(world.operator.wanted)) {
      const own = pods.filter((line) => line.startsWith(`${program}-`));
      if (runningPods(world, program).length >= wanted) continue;
      if (excused.includes(program) && own.some((line) => machineReport.test(line))) continue;
      return `${program} does not run: ${own.join(" | ")}`;
    }
    return undefined;
  });
}

/** The programs that may be unable to run without this machine. */
function dependentsOf(world: WorkloadWorld, machine: Machine): readonly string[] {
  if (world.members.length === 1) return Object.keys(world.operator.wanted);
  const hasVolume = world.runs("store-0", machine.name);
  const hasOnlyLabel = world.operator.labelled.every((name) => name === machine.name);
  return [...(hasVolume ? ["store"] : []), ...(hasOnlyLabel ? ["fixed"] : [])];
}

/** A machine starts nothing after an update or a reboot, while bad pods fail on all the others. */
async function breakMachine(world: WorkloadWorld): Promise<boolean> {
  const machine = world.random.pick(world.members);
  const dependents = dependentsOf(world, machine);
  world.note(machine.name, "starts nothing");
  machine.isBroken = true;
  if (world.random.chance(0.5)) await world.do(() => world.operator.update());
  else {
    machine.powerOff();
    machine.boot();
  }
  await world.do(() => world.operator.deployBadPods(2 * world.members.length));
  await world.pass(30_000);
  await expectRunning(world, dependents);
  machine.isBroken = false;
  await expectRunning(world);
  return true;
}

/** The controllers' clock is a month ahead, or in 1970, for 15 s. There is no cluster time here, so the wrong time is stored. */
async function misleadClock(world: WorkloadWorld): Promise<boolean> {
  await world.do(() => world.operator.scheduleTicks());
  const holder = world.operator.catalog.leases.duties()[0]?.holder;
  const machine = world.members.find(({ id }) => id === holder);
  if (machine?.leader === undefined) return false;
  const deltaMs = world.random.pick([4 * weekMs, -machine.leader.host.wallMs()]);
  world.note(machine.name, `has a clock that is off by ${deltaMs} ms`);
  machine.jumpWall(deltaMs);
  await world.do(() => world.operator.update());
  await world.pass(15_000);
  machine.jumpWall(-deltaMs);
  await world.pass(stepMs);
  const earlier = runningPods(world, "tick");
  await eventually(world, async () =>
    runningPods(world, "tick").every((pod) => earlier.includes(pod)) ? "the CronJob has stopped" : undefined,
  );
  await expectRunning(world);
  return true;
}

/** Asks the production reactor whether a cluster of this size forgets a worker that stays off. */
function forgetsWorker(size: number, absenceMs: number): boolean {
  const model = new FormationModel({ topology: quorum3m(), strategy: prescribedHomelab() });
  for (let number = 2; number <= size; number += 1) model.admit(number);
  model.settle();
  model.kill(modelNode(size));
  model.settle();
  model.wait(absenceMs);
  model.settle();
  return !model.formation.nodes.has(modelNode(size));
}

/** A machine is off for weeks, preferably the one with the volume. Only the calendars advance by that much. */
async function switchOffForWeeks(world: WorkloadWorld): Promise<boolean> {
  const { members, network, random } = world;
  const spare = members.filter(({ name }) => network.masters.length > 1 || !network.masters.includes(name));
  if (spare.length === 0) return false;
  const machine = spare.find(({ name }) => world.runs("store-0", name)) ?? random.pick(spare);
  const dependents = dependentsOf(world, machine);
  const absenceMs = (1 + random.below(8)) * weekMs;
  world.note(machine.name, `is off for ${absenceMs / weekMs} weeks`);
  machine.powerOff();
  await expectRunning(world, dependents);
  for (const member of members) member.skip(absenceMs);
  if (!network.masters.includes(machine.name) && forgetsWorker(members.length, absenceMs)) world.remove(machine.name);
  await world.pass(10_000);
  machine.boot();
  await expectRunning(world);
  return true;
}

/** A machine with programs is cut from the leader alone, which does not hand over. Gossip holds it alive. */
async function cutFromLeader(world: WorkloadWorld): Promise<boolean> {
  const leader = world.log.leader?.name;
  const others = world.members.filter(({ name }) => name !== leader);
  if (leader === undefined || others.length < 2) return false;
  const machine = others.find(({ name }) => world.runs("db-0", name)) ?? world.random.pick(others);
  const dependents = dependentsOf(world, machine);
  world.note(machine.name, `is cut from ${leader}`);
  world.movesLeader = false;
  const repair = cutPath(world, machine.name, leader);
  await world.pass(20_000);
  await expectRunning(world, dependents);
  repair();
  await expectRunning(world);
  return true;
}

const faults: readonly (readonly [WorkloadEvent, (world: WorkloadWorld) => Promise<boolean>])[] = [
  ["brokenMachines", breakMachine],
  ["wrongClocks", misleadClock],
  ["absences", switchOffForWeeks],
  ["lostSessions", cutFromLeader],
];

/** Injects one lasting fault into a healthy cluster, and ends it. The seeds take the faults in turn. */
export async function injectLastingFault(world: WorkloadWorld, seed: number): Promise<void> {
  const [event, inject] = faults[seed % faults.length] as (typeof faults)[number];
  world.monitor.isSteady = false;
  if (await inject(world)) world.totals[event] += 1;
}
