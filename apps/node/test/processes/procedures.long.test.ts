import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inspectWal } from "@revoada/consensus-raft";
import { nodeDisk } from "@revoada/fabric/node";
import { describe, expect, onTestFinished, test } from "vitest";
import { solo } from "./daemons.ts";
import { canRunDatabase, DatabaseCluster, type Machine } from "./database-cluster.ts";
import { untilAllActive, untilReady } from "./test-node.ts";
import { eventually } from "./waiting.ts";

/** Names the procedure in a failure, and prints how long it took. */
async function step(name: string, work: () => Promise<void>): Promise<void> {
  const startedMs = performance.now();
  await work().catch((cause: unknown) => {
    throw new Error(`${name} failed`, { cause });
  });
  console.log(`${name}: ${Math.round((performance.now() - startedMs) / 1000)} s`);
}

/** Flips a byte among the last records of the log. */
async function corruptLog({ directory }: Machine): Promise<void> {
  const segment = (await inspectWal(nodeDisk(directory))).segments.findLast(({ usedBytes }) => usedBytes > 4_096);
  const path = join(directory, "wal", segment?.name ?? "");
  const bytes = readFileSync(path);
  const at = (segment?.usedBytes ?? 0) - 2_000;
  bytes[at] = (bytes[at] ?? 0) ^ 0xff;
  writeFileSync(path, bytes);
}

function damageStore({ directory }: Machine): void {
  const path = join(directory, "store/data.mdb");
  writeFileSync(path, readFileSync(path).fill(0xff, 16_384));
}

/** Gives a machine a small disk. Returns a function that fills it while `work` runs. */
function smallDisk(cluster: DatabaseCluster, label: string): (work: () => Promise<void>) => Promise<void> {
  const disk = join(cluster.folder, label);
  mkdirSync(disk);
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=512m,mode=755", "disk", disk]);
  onTestFinished(() => void spawnSync("umount", ["--lazy", disk]));
  return async (work) => {
    const filler = join(disk, "filler");
    spawnSync("dd", ["if=/dev/zero", `of=${filler}`, "bs=1M", "count=512"]);
    await work().finally(() => rmSync(filler));
  };
}

async function drainAndUncordon(cluster: DatabaseCluster, node: string): Promise<void> {
  await cluster.run(`cordon ${node}`);
  await cluster.expectDatabase("undisturbed");
  await cluster.run(`drain ${node} --timeout=60s`);
  await cluster.run(`uncordon ${node}`);
  await cluster.expectDatabase("restarted");
}

async function backUpAndRestore(cluster: DatabaseCluster, machine: Machine): Promise<void> {
  const backup = join(cluster.folder, "backup.rvds");
  await machine.run(`snapshot save ${backup}`);
  await cluster.run("create configmap later");
  await machine.run(`snapshot restore ${backup}`);
  await cluster.run("get configmap later", 1);
  await cluster.expectDatabase("undisturbed");
}

async function expectLabel(cluster: DatabaseCluster, node: string): Promise<void> {
  expect((await cluster.run("get nodes -l disk=fast -o name")).out).toBe(`node/${node}`);
}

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
      await whileFull(async () => void (await a.until(({ condition }) => condition !== "healthy")));
      await untilReady(a);
      await cluster.expectDatabase("either");
    });
    await step("a new cluster from the snapshot", async () => {
      await a.stop();
      await a.run("reset");
      await a.up(...solo);
      await untilReady(a);
      const keys = readdirSync(a.directory).find((file) => file.startsWith("encryption.key.before-reset")) ?? "";
      await a.run(`encryption import ${join(a.directory, keys)}`);
      await a.run(`snapshot restore ${backup}`);
      await cluster.login(a);
      await cluster.expectDatabase("restarted");
    });
    await eventually(() => a.run("health"));
  });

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
      leave: async () => void (await b.run("leave")),
      "node remove": async () => void (await a.run(`node remove ${name}`)),
      "kubectl delete node": async () => void (await cluster.run(`delete node ${name}`)),
    };
    for (const [way, takeOut] of Object.entries(ways)) {
      await step(`${way}, reset and join`, async () => {
        await takeOut();
        if (way === "leave") await b.daemon.ended();
        else await b.until(({ state }) => state === "removed");
        await b.stop();
        await b.run("reset");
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
      await whileFull(async () => void (await b.until(({ condition }) => condition !== "healthy")));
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
      await a.run(`node remove ${id}`);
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
      for (const machine of [b, next]) await machine.run("reset");
      await Promise.all([b, next].map((machine) => cluster.join(machine, a)));
      await untilReady(a, b, next);
      await cluster.expectDatabase("restarted");
      expect(b.name).toBe(name);
    });
    await eventually(() => a.run("health"));
  });
});
