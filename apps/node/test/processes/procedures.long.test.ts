import { eventually } from "@revoada/harness";
import { describe, expect, test } from "vitest";
import { canRunDatabase, DatabaseCluster } from "./database-cluster.ts";
import {
  backUpAndRestore,
  corruptLog,
  damageStore,
  drainAndUncordon,
  expectLabel,
  smallDisk,
  step,
} from "./procedure-steps.ts";
import { untilAllActive, untilReady } from "./test-node.ts";

/** The database is on `b`, and kubectl talks to `a`. */
async function threeNodes() {
  const cluster = new DatabaseCluster();
  const whileFull = smallDisk(cluster, "b");
  const a = await cluster.machine("a");
  const b = await cluster.machine("b");
  const c = await cluster.machine("c");
  await a.up("--bootstrap");
  await Promise.all([b, c].map((machine) => cluster.join(machine, a)));
  await untilReady(a, b, c);
  await cluster.login(a);
  await cluster.startDatabase(b.name);
  await cluster.run(`label node ${b.name} disk=fast`);
  return { cluster, a, b, c, name: b.name, whileFull };
}

describe.skipIf(!canRunDatabase)("the database stays whole and the API reachable", () => {
  test("through the maintenance of three nodes", async () => {
    const { cluster, a, b, c, name } = await threeNodes();
    await step("rolling restart", async () => {
      for (const machine of [a, b, c]) {
        await machine.stop();
        await machine.up();
        await untilReady(a, b, c);
      }
      await cluster.expectDatabase("undisturbed");
    });
    await step("key rotation", async () => {
      for (const machine of [a, b]) {
        await machine.run("key rotate");
        await untilReady(a, b, c);
      }
      await cluster.expectDatabase("undisturbed");
      await expectLabel(cluster, name);
    });
    await step("kubectl drain", () => drainAndUncordon(cluster, name));
    const d = await cluster.machine("d");
    await step("no spare node", async () => {
      await b.run("leave", 1);
      await cluster.run(`delete node ${name}`, 1);
      await a.run(`formation propose drain ${name}`, 1);
      await cluster.join(d, a);
      await untilAllActive(a, b, c, d);
    });
    await step("shifts", async () => {
      for (const verb of ["cordon", "drain", "quarantine"]) {
        await a.run(`formation propose ${verb} ${name}`);
        if (verb !== "cordon") await b.until(({ state, role }) => state !== "demoting" && role !== "master");
        await cluster.expectDatabase("undisturbed");
        await a.run(`formation propose restore ${name}`);
        await untilAllActive(a, b, c, d);
      }
    });
    const ways = {
      leave: async () => {
        await b.run("leave --yes");
      },
      "node remove": async () => {
        await cluster.run(`delete node ${name}`, 1);
        await a.run(`node remove ${name} --yes`);
      },
    };
    for (const [way, takeOut] of Object.entries(ways)) {
      await step(`${way}, reset and join`, async () => {
        await takeOut();
        if (way === "leave") await b.daemon.ended();
        else await b.until(({ state }) => state === "removed");
        await b.stop();
        await b.run("reset --yes");
        await cluster.join(b, a);
        await cluster.expectDatabase("restarted");
        await untilAllActive(a, b, c, d);
      });
    }
    // Last, because no singleton starts for up to two minutes after a restore that follows a restart.
    await step("backup and restore", () => backUpAndRestore(cluster, c));
    await eventually(() => a.run("health"));
  });

  test("through the failures of three nodes", async () => {
    const { cluster, a, b, c, name, whileFull } = await threeNodes();
    await step("power cut", async () => {
      await b.daemon.cutPower();
      await a.until(
        ({ condition, members }) => condition === "degraded" && members.some(({ state }) => state === "failed"),
      );
      await b.up();
      await cluster.expectDatabase("restarted");
    });
    for (const [damage, inflict] of Object.entries({ "damaged store": damageStore, "corrupt log": corruptLog })) {
      await step(damage, async () => {
        await untilReady(a, b, c);
        await b.stop();
        await inflict(b);
        await b.up();
        await untilReady(a, b, c);
        await cluster.expectDatabase("undisturbed");
      });
    }
    await step("full disk", async () => {
      await whileFull(async () => {
        await b.until(({ condition }) => condition !== "healthy");
      });
      await untilReady(a, b, c);
      await cluster.expectDatabase("either");
    });
    const next = await cluster.machine("next");
    await step("a reinstalled machine", async () => {
      const { id } = await c.daemon.status();
      const dead = c.name;
      await expect(cluster.join(next, a, "--name", dead)).rejects.toThrow("exited with 2");
      await c.daemon.cutPower();
      // A leader that still takes the holder of the name for alive refuses for good.
      for (const machine of [a, b])
        await machine.until(({ members }) => members.some((one) => one.id === id && one.status !== "alive"));
      await cluster.join(next, a, "--name", dead);
      await untilReady(a, b, next);
      expect(await c.refuses()).toBe(2);
      await a.run(`node remove ${id} --yes`);
      expect((await cluster.run("get nodes -o name")).out.split("\n")).toHaveLength(3);
      await cluster.expectDatabase("undisturbed");
    });
    await step("lost majority", async () => {
      await Promise.all([b, next].map(({ daemon }) => daemon.cutPower()));
      await a.until(({ condition }) => condition === "no-quorum");
      await a.run("health", 5);
      await a.stop();
      await a.run("recover --lost-majority --accept-data-loss");
      await a.up();
      for (const machine of [b, next]) await machine.run("reset --yes");
      await Promise.all([b, next].map((machine) => cluster.join(machine, a)));
      await untilReady(a, b, next);
      await cluster.expectDatabase("restarted");
      expect(b.name).toBe(name);
    });
    await eventually(() => a.run("health"));
  });
});
