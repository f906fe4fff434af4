/** Prints a line of figures for each way to cut three machines. */
import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { bothWays, canCutMachines, type Cut, CutMachines } from "./cut-machines.ts";
import { sharesCluster } from "./shared-cluster.ts";

/** Longer than any reaction to a cut takes to begin. */
const watchMs = 30_000;
let machines: CutMachines;

interface Roles {
  readonly leader: string;
  /** The machine of the app, unless that is on the leader. */
  readonly home: string;
  readonly third: string;
}

const cuts: Readonly<Record<string, (roles: Roles) => readonly Cut[]>> = {
  "leader-home": ({ leader, home }) => bothWays(leader, home),
  "leader-third": ({ leader, third }) => bothWays(leader, third),
  "home-third": ({ home, third }) => bothWays(home, third),
  "leader-home, leader-third": ({ leader, home, third }) => [...bothWays(leader, home), ...bothWays(leader, third)],
  "leader-home, home-third": ({ leader, home, third }) => [...bothWays(leader, home), ...bothWays(home, third)],
  "leader-third, home-third": ({ leader, home, third }) => [...bothWays(leader, third), ...bothWays(home, third)],
  "leader to home": ({ leader, home }) => [[leader, home]],
  "home to leader": ({ leader, home }) => [[home, leader]],
  "leader to both": ({ leader, home, third }) => [home, third].map((to) => [leader, to]),
  "both to leader": ({ leader, home, third }) => [home, third].map((from) => [from, leader]),
};

const rounds = [
  ...Object.keys(cuts).map((cut) => ({ cut, place: "home" as const })),
  ...["leader-home", "leader-home, leader-third", "leader to both", "both to leader"].map((cut) => ({
    cut,
    place: "leader" as const,
  })),
];

async function prepare(place: keyof Roles): Promise<Roles> {
  await machines.cut([]);
  await machines.untilSteady(5_000);
  const leader = await machines.leader();
  const [home = "", third = ""] = machines.names.filter((name) => name !== leader);
  const roles = { leader, home, third };
  await machines.placeApp(roles[place]);
  expect(await machines.leader(), "no needless move of the leader").toBe(leader);
  return roles;
}

function report(round: string, figures: Readonly<Record<string, unknown>>): void {
  process.stdout.write(`${JSON.stringify({ round, ...figures })}\n`);
}

describe.skipIf(!(await canCutMachines()))("a visitor of three machines", () => {
  sharesCluster({
    start: () => (machines = new CutMachines(["a", "b", "c"])).start(),
    logs: () => machines.logs(),
    stop: () => machines[Symbol.asyncDispose](),
  });

  test.each(rounds)("gets the app of the $place with its data while $cut is cut", async ({ cut, place }) => {
    const roles = await prepare(place);
    const before = await machines.pod();
    await machines.cut(cuts[cut]?.(roles) ?? []);
    const steadyAfterMs = Math.round(await machines.untilSteady(watchMs));
    const lostMs = Math.round(await machines.checkRecords());
    const hasMoved = (await machines.pod()).metadata.uid !== before.metadata.uid;
    const hasNewLeader = (await machines.leader()) !== roles.leader;
    report(`${cut}; app on the ${place}`, { steadyAfterMs, lostMs, hasMoved, hasNewLeader });
  });

  test("gets the app with all its data once the paths of all pairs are back", async () => {
    const { leader, home, third } = await prepare("home");
    await machines.cut([...bothWays(leader, home), ...bothWays(leader, third), ...bothWays(home, third)]);
    await machines.visitor.writeDuring(() => pause(watchMs));
    await machines.cut([]);
    report("all pairs, from the repair", { steadyAfterMs: Math.round(await machines.untilSteady(0)) });
    expect(await machines.checkRecords(), "lost write").toBe(0);
  });
});

describe.skipIf(!(await canCutMachines()))("three voters and a worker without a replica", () => {
  const voters = ["a", "b", "c"];

  sharesCluster({
    start: () => (machines = new CutMachines([...voters, "d"], "d")).start(),
    logs: () => machines.logs(),
    stop: () => machines[Symbol.asyncDispose](),
  });

  test("leave the app on the worker while that is cut from a leader that cannot hand over", async () => {
    await machines.placeApp("d");
    const before = await machines.pod();
    const leader = await machines.leader();
    const [one = "", other = ""] = voters.filter((name) => name !== leader);
    await machines.cut([...bothWays(leader, "d"), ...bothWays(one, other)]);
    report("leader-worker", { steadyAfterMs: Math.round(await machines.untilSteady(watchMs)) });
    expect(await machines.leader()).toBe(leader);
    expect(await machines.checkRecords(), "lost write").toBe(0);
    expect((await machines.pod()).metadata.uid).toBe(before.metadata.uid);
    expect(machines.logs()["d"]).not.toMatch(/session has expired|paus/);
  });

  test("name the MTU if only large packets are lost between two voters", async () => {
    await machines.cut([]);
    const leader = await machines.leader();
    await expect.poll(() => machines.revoada(leader, "health")).not.toContain("reach each other");
    const [one = "", other = ""] = voters.filter((name) => name !== leader);
    await machines.cut(bothWays(one, other), 1_400);
    const startMs = performance.now();
    await expect.poll(() => machines.revoada(leader, "health")).toMatch(/do not reach each other: .*check the MTU/);
    report("MTU", { namedAfterMs: Math.round(performance.now() - startMs) });
  });
});
