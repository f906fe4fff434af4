/** A namespace, a claim or a cluster with a standby volume goes back to its backup, while a process is killed at each step. */
import { spawnSync } from "node:child_process";
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import type { VolumeLine } from "@revoada/pod-host/internal/client";
import { unmountPools, whyNoStandbyVolumes } from "@revoada/standby/internal";
import { toPlain } from "@revoada/utils";
import { describe, expect, onTestFinished, test } from "vitest";
import { revoada } from "./cli.ts";
import { canRunDatabase, DatabaseCluster, type Machine } from "./database-cluster.ts";
import { untilAllActive } from "./test-node.ts";

const hasRestic = spawnSync("restic", ["version"]).status === 0;
const canRun = canRunDatabase && hasRestic && (await whyNoStandbyVolumes()) === undefined;

/** In their order. A slow client may miss one, and then acts at the next. */
const steps = ["volume default/data", "copying default/data", "writing the objects", "stopping its pods"];
const clusterSteps = [...steps.slice(0, 2), "replacing the resources"];

const storageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "standby" },
  provisioner: "revoada.dev/standby",
  volumeBindingMode: "WaitForFirstConsumer",
  parameters: { interval: "1h", maxLoss: "2h" },
};
const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "data" },
  spec: { storageClassName: "standby", accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "32Mi" } } },
};

/** A program that notes which version of the data it finds at each start. */
function app(version: string) {
  const labels = { app: "app" };
  const script = `trap exit TERM; cd /data; [ -e version ] || echo ${version} >version
    echo "${version} on $(cat version)" >>starts; sleep 900 & wait`;
  const container = {
    name: "app",
    command: ["sh", "-c", script],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  const template = { metadata: { labels }, spec: { volumes, containers: [container] } };
  const spec = { selector: { matchLabels: labels }, strategy: { type: "Recreate" }, template };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "app" }, spec };
}

/** Three masters, with a backup of the version `earlier`. */
async function start() {
  const cluster = new DatabaseCluster();
  const { folder } = cluster;
  const names = ["a", "b", "c"];
  onTestFinished(async () => {
    for (const name of names) await unmountPools(join(folder, name, "data"));
  });
  const machines = await Promise.all(names.map((name) => cluster.machine(name)));
  const [a, ...others] = machines as [Machine, Machine, Machine];
  await a.up("--bootstrap", "--name", "a");
  await Promise.all(others.map((one, at) => cluster.join(one, a, "--name", names[at + 1] as string)));
  await untilAllActive(...machines);
  await cluster.login(a);
  // In the former pools too.
  const starts = () =>
    globSync(join(folder, "*/data/standby/pools/*/live-*/starts")).flatMap((file) =>
      readFileSync(file, "utf8").split("\n").slice(0, -1),
    );
  const apply = (...items: object[]) => {
    writeFileSync(join(folder, "objects.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    return eventually(() => cluster.run(`apply -f ${folder}/objects.json`));
  };
  const inPod = async (script: string) =>
    (await cluster.kubectl("exec", "deploy/app", "--pod-running-timeout=2s", "--", "sh", "-c", script)).out;
  const expectStart = (line: string) => expect.poll(() => inPod("tail -n 1 /data/starts")).toBe(line);
  const line = async (on: Machine) => (JSON.parse((await on.run("volume ls --json")).out).volumes as VolumeLine[])[0];
  await apply(storageClass, claim, app("earlier"));
  await expectStart("earlier on earlier");
  writeFileSync(join(folder, "password"), "a password for this test", { mode: 0o600 });
  mkdirSync(join(folder, "repository"));
  await a.run(`backup configure --repository ${folder}/repository --password-file ${folder}/password`);
  await a.run("backup create");
  const update = async () => {
    await expect.poll(() => inPod("echo later | tee /data/version")).toBe("later");
    await apply(app("later"));
    await expectStart("later on later");
  };
  const primary = async () => {
    const { node } = (await line(a)) ?? {};
    return machines.find(({ name }) => name === node) as Machine;
  };
  const pools = () => globSync(join(folder, "*/data/standby/pools/*.img"));
  const discardFormerPools = async () => {
    for (const one of machines)
      for (const [discard] of (await one.run("status")).out.matchAll(/volume discard --pool [\w-]+/g))
        await revoada(...discard.split(" "), "--yes", "--data-dir", one.directory);
    return pools();
  };
  return { cluster, machines, starts, apply, expectStart, update, inPod, primary, discardFormerPools };
}

/** Runs a restore on `master`, and calls `kill` once it has reached a step. The restore may then fail. */
async function restoreUntil(
  master: Machine,
  step: string,
  kill: (command: AbortController) => unknown,
  scope: { namespace?: string; claim?: string } = { namespace: "default" },
): Promise<void> {
  const all = (scope.namespace ?? scope.claim) === undefined ? clusterSteps : steps;
  const command = new AbortController();
  const call = toPlain({ verb: "restore", order: { id: "latest", ...scope, replace: true } });
  let isKilled = false;
  const run = master.ask(async ({ control }) => {
    for await (const item of control.stream("backup", call, { signal: command.signal })) {
      const text = JSON.stringify(item);
      if (isKilled || !all.slice(all.indexOf(step)).some((one) => text.includes(`"step":"${one}`))) continue;
      isKilled = true;
      await kill(command);
    }
  });
  const [outcome] = await Promise.allSettled([run]);
  expect({ isKilled, outcome }).toMatchObject({ isKilled: true });
}

async function leaderOf(machines: readonly Machine[]): Promise<Machine> {
  const statuses = await Promise.all(machines.map((one) => one.status()));
  return machines[statuses.findIndex(({ id, consensus }) => consensus.leader === id)] as Machine;
}

describe.skipIf(!canRun)("a restore", () => {
  test.for(["command", "master that runs it", "leader", "primary"])(
    "ends wholly before or after if the %s is killed at any step, and can be repeated",
    async (role) => {
      const { machines, starts, expectStart, update, inPod, primary, discardFormerPools } = await start();
      for (const step of steps) {
        await update();
        const victim = role === "primary" ? await primary() : await leaderOf(machines);
        const master = role === "master that runs it" ? victim : (machines.find((one) => one !== victim) as Machine);
        await restoreUntil(master, step, async (command) => {
          if (role === "command") return command.abort();
          await victim.daemon.kill();
          await victim.up();
        });
        await untilAllActive(...machines);
        await expect.poll(() => inPod("cat /data/version"), { message: step }).toMatch(/^(earlier|later)$/);
        await eventually(() => master.run("backup restore latest --namespace default --replace --yes --no-wait"));
        await expectStart("earlier on earlier");
        expect(
          starts().filter((one) => !/^(\w+) on \1$/.test(one)),
          step,
        ).toEqual([]);
        await expect
          .poll(discardFormerPools, { message: `pools that are left after a kill at ${step}` })
          .toHaveLength(2);
      }
    },
  );

  test.for([
    { name: "one claim", scope: { claim: "default/data" }, flags: "--claim data", started: "later on earlier" },
    { name: "a whole cluster", scope: {}, flags: "", started: "earlier on earlier" },
  ])("of $name can be repeated if its master, the leader, is killed at any step", async ({ scope, flags, started }) => {
    const { machines, starts, expectStart, update, inPod, discardFormerPools } = await start();
    for (const step of scope.claim === undefined ? clusterSteps : steps) {
      if (scope.claim === undefined || step === steps[0]) await update();
      else await expect.poll(() => inPod("echo later | tee /data/version")).toBe("later");
      const master = await leaderOf(machines);
      await restoreUntil(master, step, () => master.daemon.kill().then(() => master.up()), scope);
      await untilAllActive(...machines);
      await expect.poll(() => inPod("cat /data/version"), { message: step }).toMatch(/^(earlier|later)$/);
      await eventually(() => master.run(`backup restore latest --replace --yes --no-wait ${flags}`.trim()));
      await expectStart(started);
      await expect.poll(discardFormerPools, { message: `pools that are left after a kill at ${step}` }).toHaveLength(2);
    }
    expect(starts().filter((one) => one !== started && !/^(\w+) on \1$/.test(one))).toEqual([]);
  });

  test("of a whole cluster takes another size and class, and uses no number of a point again", async () => {
    const { cluster, machines, apply, expectStart, update, discardFormerPools } = await start();
    const master = machines[0] as Machine;
    const restore = (flags: string) => master.run(`backup restore latest --replace --yes --no-wait ${flags}`);
    const shown = () => cluster.kubectl("get", "pvc,pv", "--no-headers").then(({ out }) => out);
    await update();
    await master.run("volume snapshot data");
    await apply({ ...storageClass, metadata: { name: "later" } });
    await restore("--size 24Mi --class later");
    await expectStart("earlier on earlier");
    expect(await shown()).toMatch(/Bound .* 24Mi .* later [^]* 24Mi .* Bound .* later /);
    expect((await eventually(() => master.run("volume snapshot data"))).out).not.toMatch(/point 1\b/);
    await expect.poll(discardFormerPools).toHaveLength(2);

    await update();
    await restore("--class local-path");
    await expectStart("earlier on earlier");
    expect(await shown()).toMatch(/Bound .* 32Mi .* local-path [^]* 32Mi .* Bound .* local-path /);
    await expect.poll(discardFormerPools).toHaveLength(0);
  });

  test("has its copy on a standby when it ends, so the loss of the primary does not undo it", async () => {
    const { cluster, machines, expectStart, update, primary } = await start();
    await update();
    const lost = await primary();
    const master = machines.find((one) => one !== lost) as Machine;
    await cluster.login(master);
    const { out } = await master.run("backup restore latest --namespace default --replace --yes --no-wait");
    await lost.daemon.kill();
    await lost.daemon.endPrograms();
    expect(out).not.toContain("warning");
    await expectStart("earlier on earlier");
  });
});
