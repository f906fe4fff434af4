import { readdirSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { describe, expect, test } from "vitest";
import { solo } from "./daemons.ts";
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
import { untilReady } from "./test-node.ts";

async function oneNode() {
  const cluster = new DatabaseCluster();
  const whileFull = smallDisk(cluster, "a");
  const a = await cluster.machine("a");
  await a.up(...solo);
  await cluster.login(a);
  await cluster.startDatabase(a.name);
  await cluster.run(`label node ${a.name} disk=fast`);
  return { cluster, a, name: a.name, whileFull };
}

describe.skipIf(!canRunDatabase)("the database stays whole and the API reachable", () => {
  test("through the maintenance of a single node", async () => {
    const { cluster, a, name } = await oneNode();
    await step("restart and reload", async () => {
      await a.stop();
      expect(await a.refuses("--name", "other")).toBe(2);
      await a.up();
      a.configure({ logLevel: "debug" });
      await a.run("reload");
      a.configure({ logLevel: "info", name: "other" });
      await a.run("reload", 2);
      a.configure({ name: undefined });
      await cluster.expectDatabase("undisturbed");
    });
    await step("what the only node cannot do", async () => {
      for (const command of ["leave", `node remove ${name}`, "key rotate", "reset"]) await a.run(command, 1);
      for (const verb of ["drain", "quarantine", "demote"]) await a.run(`formation propose ${verb} ${name}`, 1);
      await cluster.run(`delete node ${name}`, 1);
      for (const verb of ["cordon", "restore"]) await a.run(`formation propose ${verb} ${name}`);
      await cluster.expectDatabase("undisturbed");
    });
    await step("kubectl drain", () => drainAndUncordon(cluster, name));
    await step("key rotation", async () => {
      await a.stop();
      await a.run("key rotate");
      await a.up();
      await cluster.expectDatabase("undisturbed");
      await expectLabel(cluster, name);
    });
    await step("backup and restore", () => backUpAndRestore(cluster, a));
    await eventually(() => a.run("health"));
  });

  test("through the failures of a single node", async () => {
    const { cluster, a, whileFull } = await oneNode();
    const backup = join(cluster.folder, "backup.rvds");
    await a.run(`snapshot save ${backup}`);
    await step("power cut", async () => {
      await a.daemon.cutPower();
      await a.run("recover --lost-majority --accept-data-loss", 1);
      await a.up();
      await cluster.expectDatabase("restarted");
    });
    await step("damaged store", async () => {
      await a.stop();
      damageStore(a);
      await a.up();
      await cluster.expectDatabase("undisturbed");
    });
    await step("corrupt log", async () => {
      await a.stop();
      await corruptLog(a);
      expect(await a.refuses()).toBe(1);
      await a.run("wal verify", 1);
      await a.run("wal repair --accept-data-loss");
      await a.up();
      await cluster.expectDatabase("either");
    });
    await step("full disk", async () => {
      await whileFull(async () => {
        await a.until(({ condition }) => condition !== "healthy");
      });
      await untilReady(a);
      await cluster.expectDatabase("either");
    });
    await step("a new cluster from the snapshot", async () => {
      await a.stop();
      await a.run("reset --keep-content --yes");
      await a.up(...solo);
      await untilReady(a);
      const keys = readdirSync(a.directory).find((file) => file.startsWith("encryption.key.before-reset")) ?? "";
      await a.run(`encryption import ${join(a.directory, keys)}`);
      await a.run(`snapshot restore --yes ${backup}`);
      await cluster.login(a);
      await cluster.expectDatabase("restarted");
    });
    await eventually(() => a.run("health"));
  });
});
