import { expect, test } from "vitest";
import { World } from "./world.ts";

const problem = (subject: string, message: string) => ({ subject, message, failsHealth: true });

test("a long reboot excuses the problems that it causes, and no others", async () => {
  const world = await World.start();
  world.rebooting = "c";
  world.c.crash();
  world.risks = [{ id: "quorum", nodes: ["a"], message: "it is lost", remedy: "Start c", isAccepted: false }];
  world.a.otherProblems = [
    problem("cluster", "1 of 3 voters is down and not replaced"),
    problem("standby", "the copy of default/data on c is 6 minutes old"),
    problem("backup", "the last backup failed"),
  ];
  expect(await world.pass(840)).toEqual(["health problem: backup"]);
  world.rebooting = undefined;
  expect(await world.pass(360)).toEqual(["health problem: cluster (and 1 more)"]);
});

test("the reboot of the only voter is no lost quorum until the run stops waiting", async () => {
  const world = await World.start(({ b, c }) => {
    for (const node of [b, c]) node.replica = "learner";
  });
  world.rebooting = "a";
  world.a.crash();
  world.cluster.setQuorum(false);
  expect(await world.pass(600)).toEqual([]);
  world.rebooting = undefined;
  expect(await world.pass(20)).toEqual(["quorum lost, as seen from b"]);
});

test("a quorum that is lost with a second voter during a reboot is reported", async () => {
  const world = await World.start();
  world.rebooting = "a";
  for (const machine of [world.a, world.c]) machine.crash();
  world.cluster.setQuorum(false);
  expect(await world.pass(30)).toEqual(["quorum lost, as seen from b"]);
});

test("a run that stops is reported at once, and once", async () => {
  const world = await World.start();
  world.stoppedRun = { id: "1", reason: "c failed to reboot: Access denied" };
  world.a.otherProblems = [problem("reboot", "the reboots have stopped: c failed to reboot")];
  expect(await world.pass(6)).toEqual(["the reboots have stopped: c failed to reboot"]);
  world.cluster.elect("b");
  expect(await world.pass(900)).toEqual([]);
});
