import { spawnSync } from "node:child_process";
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { VolumeLine } from "@revoada/pod-host/internal/client";
import { unmountPools, whyNoStandbyVolumes } from "@revoada/standby/internal";
import { unmountBelow } from "@revoada/utils/runtime";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { parse } from "yaml";
import { revoada } from "./cli.ts";
import { solo } from "./daemons.ts";
import { canRunDatabase, DatabaseCluster, type Machine } from "./database-cluster.ts";
import { untilReady } from "./test-node.ts";

const hasRestic = spawnSync("restic", ["version"]).status === 0;
const canRun = canRunDatabase && hasRestic && (await whyNoStandbyVolumes()) === undefined;

/** No copy is due during a test, so what arrives on a standby was sent as a last change. */
const storageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "standby" },
  provisioner: "revoada.dev/standby",
  volumeBindingMode: "WaitForFirstConsumer",
  allowVolumeExpansion: true,
  parameters: { interval: "1h" },
};

/** A program that notes its starts and stops in its volume, and prefers node c. */
function writer(storageClassName: string) {
  const labels = { app: "db" };
  const container = {
    name: "db",
    command: [
      "sh",
      "-c",
      "trap 'echo stop $NODE >>/data/notes; exit' TERM; echo start $NODE >>/data/notes; sleep 900 & wait",
    ],
    env: [{ name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const preference = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["c"] }] };
  const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } };
  const claim = { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "32Mi" } } };
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { affinity, containers: [container] } },
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
  };
  return { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "db" }, spec };
}

const poolsOn = ({ directory }: Machine) => globSync(join(directory, "standby/pools/*.img"));

/** The only master, a, and the workers b and c. */
async function start() {
  const cluster = new DatabaseCluster();
  const { folder } = cluster;
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    for (const name of ["a", "b", "c"]) await unmountPools(join(folder, name, "data"));
  });
  mkdirSync(join(folder, "bin"));
  writeFileSync(join(folder, "bin/systemctl"), `#!/bin/sh\ncat ${folder}/system-state\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${folder}/bin:${process.env["PATH"]}`);
  const a = await cluster.machine("a");
  const b = await cluster.machine("b");
  const c = await cluster.machine("c");
  await a.up(...solo, "--name", "a");
  await untilReady(a);
  const { token } = JSON.parse((await a.run("token create --role worker -o json")).out);
  for (const worker of [b, c]) worker.configure({ faces: [] });
  await Promise.all([b.up("--join", token, "--name", "b"), c.up("--join", token, "--name", "c")]);
  await cluster.login(a);
  await untilReady(a, b, c);
  const apply = (object: object, code = 0) => {
    writeFileSync(join(folder, "object.json"), JSON.stringify(object));
    return cluster.run(`apply -f ${folder}/object.json`, code);
  };
  const inPod = (script: string) => cluster.kubectl("exec", "db-0", "--", "sh", "-c", script);
  const line = async () => (JSON.parse((await a.run("volume ls --json")).out).volumes as VolumeLine[])[0];
  return {
    cluster,
    a,
    b,
    c,
    apply,
    inPod,
    line,
    health: async () => (await revoada("health", "--data-dir", a.directory)).out,
    expectNotes: (notes: string) =>
      expect.poll(async () => (await inPod("xargs </data/notes")).out, { message: "lost write" }).toBe(notes),
    expectCopy: (node: string, standby: unknown) =>
      expect.poll(line).toMatchObject({ node, copies: [{ node: standby, ageMs: expect.any(Number) }] }),
  };
}

describe.skipIf(!canRun)("a standby volume", () => {
  test("warns when it is full, loses nothing in planned moves, and waits for consent to a loss", async () => {
    const { cluster, a, b, c, apply, inPod, line, health, expectNotes, expectCopy } = await start();
    const misspelt = { ...storageClass, metadata: { name: "bad" }, parameters: { maxloss: "1m" } };
    expect((await apply(misspelt, 1)).err).toContain("copies, history, interval, maxLoss");
    await apply(storageClass);
    await apply(writer("standby"));
    await expectNotes("start c");
    await expectCopy("c", "a");
    expect(poolsOn(b)).toEqual([]);

    expect(await inPod("head -c 40M /dev/zero >/data/big")).toMatchObject({ code: 0 });
    await expect.poll(health).toContain("its files exceed its size");
    await cluster.run('patch pvc data-db-0 --patch {"spec":{"resources":{"requests":{"storage":"128Mi"}}}}');
    await expect.poll(async () => (await cluster.run("get pvc")).out).toContain("128Mi");
    await expect.poll(health).not.toMatch(/overfull|% full/);
    await inPod("rm /data/big");

    expect((await c.run("leave --yes", 1)).err).toContain("only this node has the newest writes");
    expect((await a.run("volume failover data-db-0 --accept-loss", 1)).err).toContain("node c has default/data-db-0");
    expect((await a.run("volume move data-db-0 --to b")).out).toContain("moved from c to b");
    await expectNotes("start c stop c start b");
    await expectCopy("b", "a");
    await expect.poll(() => poolsOn(c)).toEqual([]);

    writeFileSync(join(cluster.folder, "system-state"), "stopping");
    await b.stop();
    rmSync(join(cluster.folder, "system-state"));
    await expectNotes("start c stop c start b stop b start a");
    await b.up();
    await expectCopy("a", "b");
    // The copy is listed even while b is away. A pod that cannot go there gets a new copy on c.
    await untilReady(a, b, c);
    await cluster.run("drain a");
    const planned = "start c stop c start b stop b start a stop a";
    await expectNotes(`${planned} start b`);
    await cluster.run("uncordon a");
    expect(await line()).toMatchObject({ setAside: [] });

    await expect.poll(async () => (await cluster.run("get pod db-0 -o yaml")).out).toContain("unlimited");
    await inPod("echo only b has this >/data/late");
    await b.daemon.kill();
    await b.daemon.endPrograms();
    const command = "volume failover default/data-db-0 --accept-loss";
    await expect.poll(async () => (await cluster.kubectl("describe", "pod", "db-0")).out).toContain(command);
    await expect.poll(async () => (await a.run("incidents --json")).out).toContain(command);
    const removal = (await a.run("node remove b --gone --dry-run")).out;
    expect(removal).toMatch(/^(?![^]*data-db-0: )[^]*revoada volume failover default\/data-db-0/);
    expect((await a.run("volume failover data-db-0", 1)).err).toMatch(/lacks up to \d+ s of writes[^]*--yes/);
    // No new pod comes that could tell the incident of the loss.
    await cluster.kubectl("scale", "statefulset/db", "--replicas=0");
    expect((await a.run(command)).out).toMatch(/is on node a; up to \d+ s of writes were lost. If node b .* lost too/);
    await expect.poll(async () => (await cluster.kubectl("get", "pods")).out).not.toContain("db-0");
    await expect
      .poll(async () => (await a.run("incidents")).out)
      .toMatch(/b lost .* volume default\/data-db-0 moved to a \(up to \d+ s of writes lost\)/);
    await cluster.kubectl("scale", "statefulset/db", "--replicas=1");
    await expect
      .poll(async () => (await inPod("ls /data; tail -n 1 /data/notes")).out, { message: "lost write" })
      .toBe("notes\nstart a");

    await b.up();
    await expect.poll(health).toContain("node b has set aside writes");
    // The list leaves out what a node does not report within 3 s.
    const late = async () => readFileSync(`${(await line())?.setAside?.[0]?.path}/late`, "utf8");
    await expect.poll(late, { message: "lost write" }).toBe("only b has this\n");
    expect((await a.run("volume discard data-db-0", 1)).err).toContain("on node b: NO BACKUP");
    expect((await a.run("volume discard data-db-0 --yes")).out).toMatch(/deleted .*set-aside-\d+ on node b/);
    await cluster.run("delete statefulset/db pvc/data-db-0");
    await expect.poll(() => [a, b, c].flatMap(poolsOn)).toEqual([]);
  });

  test("is made from a local one, is backed up without a freeze, and comes back from every kind of restore", async () => {
    const { cluster, a, c, apply, inPod, health, expectNotes, expectCopy } = await start();
    const { folder } = cluster;
    const page = readFileSync(join(import.meta.dirname, "../../../../docs/standby-volumes.md"), "utf8");
    await apply(parse(/^```yaml\n(.*?)^```$/ms.exec(page)?.[1] ?? ""));
    await apply(writer("local-path"));
    await expectNotes("start c");
    await inPod("head -c 40M /dev/zero >/data/big");
    expect((await a.run("volume convert data-db-0 --class standby", 1)).err).toContain("raise the claim's request");
    await inPod("rm /data/big");
    await a.run("volume convert data-db-0 --class standby");
    const saved = "start c stop c start c";
    await expectNotes(saved);
    await expectCopy("c", "a");
    await expect.poll(() => globSync(join(c.directory, "pods/volumes/claims/*"))).toEqual([]);

    writeFileSync(join(folder, "password"), "a password for this test", { mode: 0o600 });
    mkdirSync(join(folder, "repository"));
    await a.run(`backup configure --repository ${folder}/repository --password-file ${folder}/password`);
    expect((await a.run("backup create")).out).toContain("from a snapshot");
    await a.run("backup restore latest --claim data-db-0 --namespace default", 1);
    for (const scope of ["--claim data-db-0 --namespace default ", "--namespace default ", ""]) {
      expect(await inPod("echo after the backup >>/data/notes")).toMatchObject({ code: 0 });
      const { out } = await a.run(`backup restore latest ${scope}--replace --yes`);
      await expectNotes(`${saved} start c`);
      await expectCopy("c", "a");
      const discard = /volume discard --pool [\w-]+/.exec(out)?.[0] ?? out;
      await expect.poll(async () => (await a.run("status")).out).toContain(discard);
      expect(await health()).not.toContain("only copy of its data");
      await a.run(`${discard} --yes`);
      await expect.poll(() => [a, c].flatMap(poolsOn)).toHaveLength(2);
    }

    await a.run(`snapshot save ${folder}/before-move.rvds`);
    await a.run("volume move data-db-0 --to a");
    await expectNotes(`${saved} start c stop c start a`);
    await a.run(`snapshot restore --yes ${folder}/before-move.rvds`);
    await expect
      .poll(async () => (await inPod("xargs </data/notes")).out, { message: "lost write" })
      .toContain("start a stop a start");
  });
});

test.skipIf(!canRun)(
  "a standby volume is found by a new cluster, and fails over if its disk is gone after a reboot",
  async () => {
    const { cluster, a, b, c, apply, inPod, health, expectNotes, expectCopy } = await start();
    await apply({ ...storageClass, parameters: { interval: "1s" } });
    await apply(writer("standby"));
    await expectNotes("start c");
    await expectCopy("c", "a");
    await a.run(`snapshot save ${cluster.folder}/saved.rvds`);
    for (const machine of [c, b, a]) await machine.stop();
    for (const machine of [a, c]) await machine.run("reset --yes");
    await a.up(...solo);
    await untilReady(a);
    await cluster.join(c, a);
    await a.run(`snapshot restore --yes ${cluster.folder}/saved.rvds`);
    await cluster.login(a);
    await expectNotes("start c stop c start c");
    await expectCopy("c", "a");

    // A planned stop keeps the session, so the pod stays on its node.
    await c.stop();
    await c.daemon.endPrograms();
    await unmountBelow(join(c.directory, "standby/pools"));
    for (const pool of poolsOn(c)) rmSync(pool);
    await c.up();
    await expect.poll(health).toMatch(/its pool is gone.*--accept-loss/);
    await a.run("volume failover data-db-0 --accept-loss");
    await expect
      .poll(async () => (await inPod("xargs </data/notes")).out, { message: "lost write" })
      .toMatch(/^start c stop c .*start [ac]$/);
  },
);
