/**
 * `revoada reboot` among daemons on loopback. Each has a mount namespace with a `/run` and a boot id of its own. Its `rebootCommand` only writes a
 * line to a file, and the test plays the reboot by starting the daemon again with another id.
 */
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, until } from "@revoada/harness";
import type { RebootReport } from "@revoada/reboot";
import { isPodActive } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { LocalNode, solo, stableListen, workspace } from "./daemons.ts";
import { httpReceiver } from "./receivers.ts";
import { untilAllActive, untilReady } from "./test-node.ts";

const hasNamespaces = spawnSync("unshare", ["--mount", "true"]).status === 0;
const isolate = 'mount --bind "$0/boot-id" /proc/sys/kernel/random/boot_id && mount --bind "$0/run" /run && exec "$@"';

class Machine extends LocalNode {
  readonly name: string;
  readonly #folder: string;
  readonly #flags: readonly string[];

  constructor(name: string, flags: readonly string[]) {
    const folder = workspace();
    super(join(folder, "data"), ["unshare", "--mount", "sh", "-c", isolate, folder]);
    this.name = name;
    this.#folder = folder;
    this.#flags = ["--name", name, "--containers", "off", "--reboot-command", join(folder, "command"), ...flags];
    mkdirSync(join(folder, "run"));
    writeFileSync(join(folder, "orders"), "");
    this.setCommand(`echo >> ${folder}/orders`);
  }

  static async start(name: string, ...flags: readonly string[]): Promise<Machine> {
    const machine = new Machine(name, [...(await stableListen()), ...(name === "c" ? ["--vote-only"] : [])]);
    machine.boot(...flags);
    await machine.status();
    return machine;
  }

  /** How often its command has run. */
  get orders(): number {
    return readFileSync(join(this.#folder, "orders"), "utf8").length;
  }

  setCommand(line: string): void {
    writeFileSync(join(this.#folder, "command"), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  }

  requireReboot(): void {
    writeFileSync(join(this.#folder, "run", "reboot-required"), "");
  }

  boot(...flags: readonly string[]): void {
    writeFileSync(join(this.#folder, "boot-id"), `${randomUUID()}\n`);
    this.daemon.start([...this.#flags, ...flags]);
  }

  /** Stops the daemon once its command has run for the `count`th time. */
  async shutDown(count: number): Promise<void> {
    await until(`order ${count} of ${this.name}`, () => this.orders === count);
    await this.stop();
  }

  async report(): Promise<RebootReport | undefined> {
    const { out } = await revoada("reboot", "status", "-o", "json", "--data-dir", this.directory);
    return out === "" ? undefined : JSON.parse(out);
  }
}

/** `c` only votes. */
async function startVoters(): Promise<readonly [Machine, Machine, Machine]> {
  const a = await Machine.start("a", "--bootstrap");
  await a.until(({ consensus }) => consensus.quorum);
  const token = join(a.directory, "join-token");
  const [b, c] = await Promise.all([Machine.start("b", "--join", token), Machine.start("c", "--join", token)]);
  await untilReady(a, b, c);
  return [a, b, c];
}

/** Three voters, and a worker with a restricted token. */
async function startCluster(): Promise<readonly [Machine, Machine, Machine, Machine]> {
  const [a, b, c] = await startVoters();
  const worker = await Machine.start("w", "--join", (await a.run("token create --role worker")).out.trim());
  await untilAllActive(a, b, c, worker);
  return [a, b, c, worker];
}

async function titlesSentBy(machine: Machine): Promise<() => readonly string[]> {
  const { url, bodies } = await httpReceiver();
  const file = join(workspace(), "url");
  writeFileSync(file, url);
  await machine.run(["notify", "add", "webhook", "--url-file", file]);
  return () => bodies.map((body) => JSON.parse(body).revoada.title);
}

test.skipIf(!hasNamespaces)(
  "all machines reboot once and in turn, and one that stays off stops the next run",
  async () => {
    const machines = await startCluster();
    const [a, b, c, worker] = machines;
    const titles = await titlesSentBy(a);
    expect((await worker.run("reboot --all", 1)).err).toContain("CLUSTER_NODE_RESTRICTED");
    expect((await worker.run("reboot window 00:00-24:00", 1)).err).toContain("CLUSTER_NODE_RESTRICTED");
    expect((await b.run("reboot --all --dry-run")).out).toMatch(/^1\. w: nothing stays down\n.*\n4\. b: /s);

    const command = b.run("reboot --all");
    const order = await until("the run", async () => (await a.report())?.run?.remaining);
    expect((await a.run("reboot c", 6)).err).toContain("a run of reboots is under way");
    for (const [index, name] of order.entries()) {
      const machine = machines.find((one) => one.name === name)!;
      await machine.shutDown(1);
      expect(machines.filter(({ orders }) => orders > 0)).toHaveLength(index + 1);
      machine.boot();
    }
    expect((await command).out).toContain(`rebooted: ${order.join(", ")}`);
    expect(machines.map(({ orders }) => orders)).toEqual([1, 1, 1, 1]);
    expect((await a.run("lease list")).out).not.toContain("upgrade");
    const audited = (await b.run("audit show")).out;
    for (const flags of ["--dry-run --all", "(?<!--dry-run )--all"])
      expect(audited).toMatch(RegExp(`reboot.start +ok .*${flags}`));

    const failing = a.run("reboot a c --timeout 15s", 1);
    await c.shutDown(2);
    expect((await a.run("incidents")).out).not.toMatch(/ (stopped|lost) at /);
    expect(titles()).toEqual([]);
    expect((await failing).err).toContain("c has not returned within 15s of its reboot. Not rebooted: c, a");
    expect((await b.run("health", 1)).out).toContain("the reboots have stopped: c has not returned");
    await expect.poll(titles).toEqual(["the reboots have stopped: c has not returned within 15s of its reboot"]);
    expect((await a.run("reboot b", 6)).err).toContain("the last run still waits for c");

    c.boot();
    await expect.poll(async () => (await a.report())?.run?.state).toBe("resolved");
    await untilReady(a, b, c);
    expect(machines.map(({ orders }) => orders)).toEqual([1, 1, 2, 1]);
  },
);

const sleepers = {
  "web.json": JSON.stringify({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "web" },
    spec: {
      selector: { matchLabels: { app: "web" } },
      template: {
        metadata: { labels: { app: "web" } },
        spec: { containers: [{ name: "main", command: ["sleep", "600"] }] },
      },
    },
  }),
  "unit.service": "[Service]\nExecStart=sleep 600\n",
  "supervised.conf": "[program:supervised]\ncommand=sleep 600\n",
  "task.nomad.hcl": `job "task" {
    task "main" {
      driver = "raw_exec"
      config {
        command = "sleep"
        args = ["600"]
      }
    }
  }`,
};

test.skipIf(!hasNamespaces)(
  "the programs of all faces leave a machine before its reboot, and some return",
  async () => {
    const flags = ["--processes", "on", "--face", "systemd"];
    const a = await Machine.start("a", "--bootstrap", ...flags);
    await a.until(({ consensus }) => consensus.quorum);
    const joining = ["--join", join(a.directory, "join-token")];
    const [b, c] = await Promise.all([Machine.start("b", ...joining, ...flags), Machine.start("c", ...joining)]);
    await untilReady(a, b, c);
    const readyOn = async (): Promise<readonly string[]> => {
      const { items } = await b.ask(({ face }) => face.list({ group: "", kind: "Pod" }, { format: "json" }));
      const pods = items.map(({ body }): Pod => JSON.parse(Buffer.from(body).toString()));
      return pods.filter((pod) => isPodActive(pod) && isPodReady(pod)).map(({ spec }) => spec.nodeName ?? "");
    };
    await a.run("formation propose cordon b");
    for (const [name, text] of Object.entries(sleepers)) {
      const file = join(workspace(), name);
      writeFileSync(file, text);
      await a.run(["apply", "-f", file]);
    }
    await eventually(() => a.run("systemctl start unit"));
    await expect.poll(readyOn).toEqual(["a", "a", "a", "a"]);
    await a.run("formation propose restore b");

    const command = b.run("reboot a");
    await until("the order", () => a.orders === 1);
    expect(await readyOn()).toEqual(["b", "b", "b", "b"]);
    await a.stop();
    a.boot(...flags);
    await command;
    expect((await readyOn()).toSorted()).toEqual(["a", "a", "b", "b"]);
  },
);

test.skipIf(!hasNamespaces)("one machine reboots in its window, and never for a restored order", async () => {
  const a = await Machine.start("a", ...solo);
  await untilReady(a);
  expect((await a.run("reboot a", 1)).err).toMatch(/the quorum: .*add --allow-downtime/);

  a.requireReboot();
  await expect.poll(async () => (await a.run("status")).out).toContain("needed by a");
  await a.run("reboot window 00:00-24:00 --time-zone Asia/Kolkata --allow-downtime");
  await a.shutDown(1);
  a.boot();
  await expect.poll(() => a.report()).toMatchObject({ run: { state: "done", source: "window" }, required: [] });
  expect((await a.run("audit show")).out).toMatch(/window .*reboot\.start +ok .*--allow-downtime a/);

  // This time the command succeeds, and nothing happens.
  const cancelled = a.run("reboot a --allow-downtime", 1);
  await until("the second order", () => a.orders === 2);
  const snapshot = join(workspace(), "snapshot");
  await a.run(["snapshot", "save", snapshot]);
  await a.run("reboot cancel");
  expect((await cancelled).err).toContain("the reboots were cancelled: by a command on a");

  a.setCommand("echo Access denied >&2; exit 1");
  expect((await a.run("reboot a --allow-downtime", 1)).err).toContain("a failed to reboot: Access denied");
  await a.run("health", 1);
  await a.run("reboot cancel");
  await a.run("health");

  await a.run(["snapshot", "restore", "--yes", snapshot]);
  const restored = { state: "cancelled", reason: "the cluster was restored" };
  await expect.poll(async () => (await a.report())?.run).toMatchObject(restored);
  expect(await a.report()).not.toHaveProperty("window");
  expect((await a.run("health")).out).toContain("the reboot window is off since a restore");
});

test.skipIf(!hasNamespaces)(
  "of two machines, the only voter reboots with consent, and the other sees the run end",
  async () => {
    const a = await Machine.start("a", ...solo);
    await untilReady(a);
    const b = await Machine.start("b", "--join", join(a.directory, "join-token"));
    await untilReady(a, b);
    expect((await b.run("reboot --all", 1)).err).toContain("with a, the quorum");
    const command = b.run("reboot --all --allow-downtime");
    await a.shutDown(1);
    await expect.poll(async () => (await b.report())?.run?.remaining).toEqual(["a", "b"]);
    a.boot();
    await b.shutDown(1);
    b.boot();
    expect((await command).out).toContain("rebooted: a, b");
  },
);

test.skipIf(!hasNamespaces)("a voter that has died in its reboot can be removed before the timeout", async () => {
  const [a, , c] = await startVoters();
  const command = a.run("reboot c", 1);
  await c.shutDown(1);
  await a.run("reboot cancel");
  await command;
  await a.until(({ members }) => members.some(({ status }) => status === "dead"));
  await a.run("node remove c --gone --yes");
});
