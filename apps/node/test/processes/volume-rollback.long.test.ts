import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { unmountPools, whyNoStandbyVolumes } from "@revoada/standby/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import { solo } from "./daemons.ts";
import { canRunDatabase, DatabaseCluster } from "./database-cluster.ts";

const canRun = canRunDatabase && (await whyNoStandbyVolumes()) === undefined;

const storageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "history" },
  provisioner: "revoada.dev/standby",
  parameters: { copies: "0" },
};

function claim(name: string, storageClassName: string, labels = {}) {
  const spec = { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "32Mi" } } };
  return { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name, labels }, spec };
}

/** It notes its stops in its volume. With a `nodeName`, its replacement does not wait for the scheduler. */
function writer(claimName: string) {
  const labels = { app: claimName };
  const command = ["sh", "-c", "trap 'echo stop >>/data/notes; exit' TERM; sleep 900 & wait"];
  const spec = {
    nodeName: "a",
    containers: [{ name: "main", command, volumeMounts: [{ name: "data", mountPath: "/data" }] }],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName } }],
  };
  const deployment = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: claimName }, spec: deployment };
}

describe.skipIf(!canRun)("revoada volume rollback", () => {
  test("on one machine asks, goes back once however often it is repeated, and is undone without a pod", async () => {
    const cluster = new DatabaseCluster();
    const a = await cluster.machine("a");
    onTestFinished(() => unmountPools(a.directory));
    await a.up(...solo, "--name", "a");
    await cluster.login(a);
    const ofProject = claim("db", "history", { "compose.revoada.dev/project": "default" });
    const items = [storageClass, ofProject, writer("db"), claim("plain", "local-path"), writer("plain")];
    writeFileSync(join(cluster.folder, "app.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    await cluster.run(`apply -f ${cluster.folder}/app.json`);
    const inPod = async (script: string) => (await cluster.kubectl("exec", "deploy/db", "--", "sh", "-c", script)).out;
    const expectNotes = (notes: string) =>
      expect.poll(() => inPod("xargs </data/notes"), { message: "lost write" }).toBe(notes);
    await expect.poll(() => inPod("echo good | tee /data/notes")).toBe("good");

    await cluster.run("rollout status deploy/plain");
    expect((await a.run("volume history plain", 1)).err).toMatch(/revoada backup list.*revoada volume convert/);
    expect((await a.run("volume rollback db --yes", 4)).err).toMatch(/no points? /);
    const { point } = JSON.parse((await a.run("volume snapshot db --note import -o json")).out);
    await inPod("echo ruined >/data/notes");
    expect((await a.run("volume history db")).out).toMatch(/on request +import/);
    expect((await a.run("volume rollback db --to 1w", 4)).err).toContain("the oldest is point 1");
    const plan = (await a.run("volume rollback db --dry-run")).out;
    expect(plan).toMatch(/All writes since .* are set aside/);
    expect(plan).toContain("revoada compose -p default rollback");
    expect((await a.run("volume rollback db", 1)).err).toContain("add --yes");
    await expectNotes("ruined");

    const { out } = await a.run("volume rollback db --yes");
    expect(out).toContain("To undo it, run: revoada volume rollback default/db --undo");
    expect(out).toMatch(/db +ready/);
    await expectNotes("good");
    await inPod("echo later >>/data/notes");
    expect((await a.run("volume rollback db --yes --no-wait")).out).toContain("already done");
    await expectNotes("good later");

    await cluster.run("scale deploy/db --replicas 0");
    await expect.poll(async () => (await cluster.run("get pods -l app=db -o name")).out).toBe("");
    const undo = async () => JSON.parse((await a.run("volume rollback db --undo --yes --no-wait -o json")).out);
    const undone = await undo();
    expect(await undo()).toMatchObject({ isRepeat: true, rollback: undone.rollback });
    await cluster.run("scale deploy/db --replicas 1");
    await expectNotes("ruined stop");
    await a.run(`volume rollback db --to ${undone.rollback.undo} --yes --no-wait`);
    await expectNotes("good later stop");
    expect((await a.run("audit show")).out).toContain(`default/db to point ${point.number}`);
  });
});
