import type { Risk } from "@revoada/fabric";
import { dayMs } from "@revoada/utils";
import { describe, expect, test } from "vitest";
import { Store } from "../src/store.ts";
import { World } from "./world.ts";

const problem = (subject: string, message: string, failsHealth = true) => ({ subject, message, failsHealth });
const risk = (id: string, isAccepted = false): Risk => ({
  id,
  nodes: ["a"],
  message: "it stays down",
  remedy: "Join a node",
  isAccepted,
});
const recovered = "c is lost, and the cluster has recovered";

test("a quiet hour writes nothing, and sends only one node's heartbeats", async () => {
  const world = await World.start((it) => {
    it.risks = [risk("old")];
    it.lose(it.c, { lostMs: 1 });
    return it.add("heartbeat");
  });
  const revision = world.catalog.revision();
  await world.pass(3_600);
  expect(world.sent.map(({ target, from }) => `${target} ${from}`)).toEqual(Array(61).fill("heartbeat a"));
  expect(world.catalog.revision()).toBe(revision);
});

describe("incidents", () => {
  test("the leader reports a loss, that it needs a person, and its end", async () => {
    const world = await World.start();
    world.lose(world.worker, { state: "repairing" });
    expect(await world.pass(60)).toEqual(["worker is lost, and the repair is under way"]);
    Object.assign(world.incidents[0]!, { needs: ["Run: revoada node remove worker --gone"] });
    expect(await world.pass(20)).toEqual(["worker is lost, and the cluster needs you"]);
    expect(world.sent[1]?.lines).toEqual([
      "worker lost at 2027-01-01 00:00:06 UTC",
      "Run: revoada node remove worker --gone",
    ]);
    Object.assign(world.incidents[0]!, { state: "over" });
    world.boot(world.worker);
    expect(await world.pass(20)).toEqual(["worker is back"]);
  });

  test("a node that is lost again before its pods have recovered is not reported as repaired", async () => {
    const world = await World.start();
    world.lose(world.worker, { state: "repairing" });
    world.boot(world.worker);
    world.lose(world.worker);
    expect(await world.pass(60)).toEqual(["worker is lost, and the repair is under way"]);
    Object.assign(world.incidents[1]!, { needs: ["Start it"] });
    expect(await world.pass(20)).toEqual(["worker is lost, and the cluster needs you"]);
    expect(world.sent[1]?.lines).toContain("Start it");
    Object.assign(world.incidents[1]!, { state: "over", needs: undefined });
    expect(await world.pass(20)).toEqual(["worker is lost, and the cluster has recovered"]);
  });

  test("an open incident from a snapshot is reported only if it stays open", async () => {
    const world = await World.start();
    for (const machine of [world.worker, world.c])
      world.lose(machine, { state: "repairing", needs: ["Start it"], lostMs: 1 });
    world.boot(world.c);
    expect(await world.pass(10)).toEqual([]);
    Object.assign(world.incidents[0]!, { state: "over" });
    expect(await world.pass(30)).toEqual(["worker is lost, and the cluster needs you"]);
  });

  test("nodes that fail together make one message", async () => {
    const world = await World.start();
    world.lose(world.worker);
    world.lose(world.c);
    expect(await world.pass(20)).toEqual([`${recovered} (and 1 more)`]);
  });

  test("a node that keeps failing is reported again only once it stays up", async () => {
    const world = await World.start();
    for (let round = 0; round < 8; round += 1) {
      world.lose(world.c);
      await world.pass(20);
      world.boot(world.c);
      await world.pass(20);
    }
    expect(world.sent.map(({ title }) => title)).toEqual([
      recovered,
      "c is back",
      recovered,
      "c is back",
      "c keeps failing",
    ]);
    expect(await world.pass(1_800)).toEqual(["c is back"]);
  });

  test("a node that stops again after a reboot has the time of a whole reboot, and no more", async () => {
    const world = await World.start();
    world.lose(world.c, { cause: "stopped" });
    await world.pass(20);
    world.boot(world.c);
    await world.pass(230);
    // An ordered reboot records no incident.
    world.c.crash();
    expect(await world.pass(150)).toEqual([]);
    expect(await world.pass(60)).toEqual([recovered]);
  });

  test("a slow rolling reboot sends neither incidents nor its risk, but a node that stays off does", async () => {
    const world = await World.start();
    world.risks = [risk("quorum")];
    for (const machine of [world.b, world.c, world.worker, world.b, world.c]) {
      world.lose(machine, { cause: "stopped" });
      await world.pass(150);
      world.boot(machine);
    }
    expect(world.sent).toEqual([]);
    world.lose(world.c, { cause: "stopped" });
    expect(await world.pass(750)).toEqual([recovered, "new risk: quorum"]);
  });
});

describe("conditions", () => {
  test("a problem that all nodes have, with changing numbers and gaps, makes one message and one for its end", async () => {
    const world = await World.start();
    for (let round = 0; round < 12; round += 1) {
      for (const [index, machine] of world.machines.entries())
        machine.otherProblems = round % 6 === 5 ? [] : [problem("standby", `the copy is ${round + index} s old`)];
      await world.pass(80);
    }
    expect(world.sent).toMatchObject([{ lines: [expect.stringMatching(/^From a, b, c and 1 more: the copy/)] }]);
    expect(await world.pass(660)).toEqual(["health problem is over: standby"]);
  });

  test("a problem of a restricted worker alone is reported, and does not end with its silence", async () => {
    const world = await World.start(({ worker }) => worker.otherProblems.push(problem("pods", "no\ncontainerd")));
    expect(await world.pass(280)).toEqual([]);
    await world.pass(100);
    expect(world.sent).toMatchObject([{ lines: ["From restricted node worker: no containerd"] }]);
    world.worker.crash();
    expect(await world.pass(700)).toEqual([]);
  });

  test("a further warning of the same subject is reported too, and neither again by a new leader", async () => {
    const world = await World.start(({ b }) => b.otherProblems.push(problem("pods", "node-1 is full")));
    expect(await world.pass(360)).toHaveLength(1);
    world.c.otherProblems = [problem("pods", "node-2 is nearly full", false)];
    expect(await world.pass(360)).toHaveLength(1);
    world.cluster.elect("b");
    expect(await world.pass(360)).toEqual([]);
  });

  test("a new problem is reported after a message that counted more of its subject", async () => {
    const copy = (claim: string) => problem("standby", `the copy of ${claim} on node b is not updated: no room`);
    const world = await World.start(({ b }) => b.otherProblems.push(copy("blog"), copy("wiki")));
    expect(await world.pass(360)).toHaveLength(1);
    world.b.otherProblems = [copy("photos")];
    expect(await world.pass(360)).toEqual(["health problem: standby"]);
    expect(world.sent[1]?.lines).toEqual([`From b: ${copy("photos").message}`]);
    expect(await world.pass(900)).toEqual([]);
  });

  test("a problem whose reason and amounts change stays one problem", async () => {
    const world = await World.start();
    for (const message of ["b is 50 s behind: slow", "b is 7 minutes behind: no route", "b is 2 h behind: slow"]) {
      world.b.otherProblems = [problem("clock", message)];
      await world.pass(360);
    }
    expect(world.sent).toHaveLength(1);
  });

  test("a subject whose problems keep changing their words is reported once", async () => {
    const world = await World.start();
    for (let round = 0; round < 10; round += 1) {
      world.b.otherProblems = [problem("lamps", `lamp-${round} is dark`)];
      await world.pass(90);
    }
    expect(world.sent).toHaveLength(1);
  });

  test("the problems that release 0.5 has counted are not repeated, and it finds their count again", async () => {
    const world = await World.start(async (it) => {
      it.b.otherProblems = [problem("pods", "node-1 is full"), problem("pods", "node-2 is full")];
      const problems = [{ key: "pods", count: 2, nodes: ["b"] }];
      await new Store(it.a.host).update((journal) => ({ ...journal, problems }));
    });
    expect(await world.pass(400)).toEqual([]);
    const { journal } = await new Store(world.a.host).read("stale");
    expect(journal.problems).toMatchObject([{ key: "pods", count: 2 }]);
    world.b.otherProblems = [problem("pods", "node-3 is full")];
    expect(await world.pass(360)).toEqual(["health problem: pods"]);
  });

  test("what a backup's hook printed is not sent", async () => {
    const failed = "the last backup failed: the hook of pod photos/db-0 failed: it ended with 1";
    const world = await World.start(({ a }) => a.otherProblems.push(problem("backup", `${failed}: password\ns3cret`)));
    await world.pass(360);
    expect(world.sent).toMatchObject([{ lines: [`From a: ${failed}`] }]);
  });

  test("a problem that names a lost node is sent only if it outlasts the loss", async () => {
    const world = await World.start();
    world.lose(world.c);
    world.b.otherProblems = [problem("standby", "the copy of default/db on node c is not updated: no answer")];
    expect(await world.pass(400)).toEqual([recovered]);
    world.boot(world.c);
    expect(await world.pass(400)).toEqual(["c is back", "health problem: standby"]);
  });

  test("a new risk is reported unless it is accepted", async () => {
    const world = await World.start();
    world.risks = [risk("volume/default/cache", true), risk("volume/default/data")];
    expect(await world.pass(750)).toEqual(["new risk: volume/default/data"]);
  });

  test("data without a backup is reported once, also if it was there first, unless a schedule or an acceptance covers it", async () => {
    const unsaved = { id: "backup/claims", message: "no backup has shop/data", remedy: "make one", isAccepted: false };
    const world = await World.start((it) => {
      it.warnings = [{ ...unsaved, isUnattended: true }];
    });
    expect(await world.pass(400)).toEqual(["data has no backup"]);
    expect(world.sent[0]?.lines).toEqual(["Warning: no backup has shop/data", "Remedy: make one"]);
    world.warnings.push({ ...unsaved, id: "backup/paths", isUnattended: true });
    expect(await world.pass(750)).toEqual([]);

    const covered = await World.start((it) => {
      it.warnings = [unsaved, { ...unsaved, id: "backup/paths", isUnattended: true, isAccepted: true }];
    });
    expect(await covered.pass(750)).toEqual([]);
  });

  test("a risk that is slow to assess and long to describe is reported with its remedy", async () => {
    const world = await World.start();
    world.assessmentMs = 35_000;
    world.risks = [{ ...risk("quorum"), message: "long ".repeat(200) }];
    expect(await world.pass(750)).toEqual(["new risk: quorum"]);
    expect(world.sent[0]?.lines).toContain("Remedy: Join a node");
  });

  test("only a user's long-lived credential is reported near its end, and once", async () => {
    const world = await World.start((it) => {
      const token = (user: string, days: number, daysLeft: number) => {
        const expiresMs = it.clock.wallMs() + daysLeft * dayMs;
        return { id: user, type: "token", user, issuedMs: expiresMs - days * dayMs, expiresMs } as const;
      };
      it.credentials = [
        token("ci", 365, 13),
        token("later", 365, 15),
        token("session", 1, 0.1),
        token("system:x", 365, 1),
      ];
    });
    world.cluster.elect("b");
    await world.pass(60);
    expect(world.sent.map(({ title }) => title)).toEqual(["a token of ci expires soon"]);
  });
});

describe("a lost quorum", () => {
  const lost = expect.stringMatching(/^quorum lost, as seen from/);

  test("is reported once by several survivors, also if they restart, and stops the heartbeat", async () => {
    const world = await World.start((it) => it.add("heartbeat"));
    world.cluster.setQuorum(false);
    expect(await world.pass(20)).toEqual([lost]);
    for (const machine of world.machines) world.boot(machine);
    await world.pass(100);
    world.machines.find(({ name }) => name === world.sent[1]?.from)?.crash();
    await world.pass(20);
    expect(world.sent).toHaveLength(2);
    for (const machine of world.machines) world.boot(machine);
    world.cluster.setQuorum(true);
    expect(await world.pass(20)).toEqual(["the quorum is back"]);
  });

  test("is reported by a node that boots alone, after the others had time to boot", async () => {
    const world = await World.start();
    for (const machine of world.machines) machine.crash();
    world.cluster.setQuorum(false);
    world.boot(world.c);
    expect(await world.pass(50)).toEqual([]);
    expect(await world.pass(20)).toEqual([lost]);
    expect(world.sent[0]?.lines[1]).toContain("or c is cut off");
    world.boot(world.a);
    expect(await world.pass(100)).toEqual([]);
  });

  test("is not hidden by a node that remembers an earlier one", async () => {
    const world = await World.start();
    world.cluster.setQuorum(false);
    await world.pass(20);
    world.c.crash();
    world.cluster.setQuorum(true);
    await world.pass(20);
    world.cluster.setQuorum(false);
    world.boot(world.c);
    expect(await world.pass(30)).toEqual([lost]);
  });

  test("is not reported by a node that reaches one with a quorum", async () => {
    const world = await World.start();
    world.c.hasQuorum = false;
    expect(await world.pass(100)).toEqual([]);
  });

  test("is folded if it keeps recurring", async () => {
    const world = await World.start();
    for (let round = 0; round < 12; round += 1) {
      world.cluster.setQuorum(round % 2 === 1);
      await world.pass(30);
    }
    expect(world.sent).toHaveLength(5);
    expect(await world.pass(900)).toEqual(["the quorum is back"]);
  });
});
