import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import type { VolumeLine } from "@revoada/pod-host/internal/client";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import type { Event } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { ContainerCluster, type NodeName } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = whyNoContainers() ?? (await whyNoStandbyVolumes());
if (obstacle !== undefined) process.stderr.write(`SKIPPED: paused pods: ${obstacle}\n`);

const names = ["a", "b", "c"] as const;
/** Longer than a session. */
const faultMs = 12_000;

const storageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "standby" },
  provisioner: "revoada.dev/standby",
  volumeBindingMode: "WaitForFirstConsumer",
  parameters: { interval: "1s", maxLoss: "5m" },
};

/** Notes its start, its stop signal and ten beats a second in a file that all machines share. One failed probe restarts it. */
function database(notes: string): object {
  const script = `note() { read -r now _ </proc/uptime; echo $NODE $1 $now >>/notes; }
    trap 'note stop; exit' TERM; note start; touch /data/rows; while sleep 0.1; do note beat; done`;
  const container = {
    name: "main",
    image: testImage,
    command: ["sh", "-c", script],
    env: [{ name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
    livenessProbe: { exec: { command: ["true"] }, periodSeconds: 1, timeoutSeconds: 4, failureThreshold: 1 },
    volumeMounts: [
      { name: "data", mountPath: "/data" },
      { name: "notes", mountPath: "/notes" },
    ],
  };
  const labels = { app: "db" };
  const volumes = [{ name: "notes", hostPath: { path: notes, type: "File" } }];
  const claim = { storageClassName: "standby", resources: { requests: { storage: "32Mi" } } };
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [container], volumes } },
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: { ...claim, accessModes: ["ReadWriteOnce"] } }],
  };
  return { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "db", namespace: "default" }, spec };
}

describe.skipIf(obstacle !== undefined)("a container on a standby volume", () => {
  let cluster: ContainerCluster;
  let home: NodeName;
  const notesFile = () => join(cluster.directory, "notes");
  const notes = () =>
    Array.from(readFileSync(notesFile(), "utf8").matchAll(/^(\w) (\w+) ([\d.]+)$/gm), ([, node, word, seconds]) => ({
      node: node as NodeName,
      word,
      seconds: Number(seconds),
    }));
  const startsAndStops = () => notes().flatMap(({ node, word }) => (word === "beat" ? [] : `${node} ${word}`));
  const setSwitch = (state: "up" | "down") => cluster.router.run("ip", "link", "set", "hub", state);
  const reasons = async () => (await cluster.list<Event>("Event")).map(({ reason }) => reason);

  async function untilCopied(): Promise<void> {
    await until("a fresh copy", async () => {
      const { volumes } = JSON.parse(await cluster.revoada(home, "volume", "ls", "--json")) as {
        volumes: VolumeLine[];
      };
      return volumes[0]?.copies?.some(({ ageMs = Infinity }) => ageMs < 5_000) === true;
    });
  }

  async function expectPauseDuring(begin: () => Promise<unknown>, end: () => Promise<unknown>): Promise<void> {
    await begin();
    await sleep(faultMs - 2_000);
    const count = notes().length;
    await sleep(2_000);
    expect(notes()).toHaveLength(count);
    await end();
    await until("the program to run on", () => notes().length > count);
    await cluster.ready(...names);
    await cluster.readyPods("db", 1);
    expect(await cluster.exec("db-0", "ls /data", home)).toBe("rows\n");
    expect(startsAndStops()).toEqual([`${home} start`]);
  }

  sharesCluster({
    async start() {
      cluster = new ContainerCluster();
      writeFileSync(notesFile(), "");
      await cluster.start();
      await cluster.apply(storageClass, database(notesFile()));
      home = (await until("the first start", () => notes()[0])).node;
      await untilCopied();
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("is paused while the switch is off, and runs on afterwards without a failed probe", async () => {
    await expectPauseDuring(
      () => setSwitch("down"),
      () => setSwitch("up"),
    );
    await expect.poll(reasons).toEqual(expect.arrayContaining(["Paused", "Resumed"]));
    expect(await reasons()).not.toContain("Unhealthy");
  });

  test("is paused while the quorum is lost", async () => {
    const others = names.filter((name) => name !== home);
    await expectPauseDuring(
      () => Promise.all(others.map((name) => cluster[name].signalService("revoada", "KILL"))),
      () => Promise.all(others.map((name) => cluster.up(name))),
    );
  });

  test("is paused while its crashed daemon starts slowly", async () => {
    await expectPauseDuring(
      () => cluster[home].signalService("revoada", "KILL"),
      () => cluster.up(home),
    );
  });

  test("never runs again once another machine has taken its place", async () => {
    await untilCopied();
    const processes = () => cluster[home].run("sh", "-c", "grep -l '/dat[a]/rows' /proc/[0-9]*/cmdline || true");
    await cluster[home].run("nft", "add table inet cut; add chain inet cut in { type filter hook input priority 0; }");
    await cluster[home].run("nft", "add rule inet cut in iifname eth0 drop");
    const successor = await until("the failover", () => notes().find(({ node }) => node !== home));
    expect(await processes()).not.toBe("");
    await cluster[home].run("nft", "delete table inet cut");
    await expect.poll(processes).toBe("");
    expect(notes().filter(({ node, seconds }) => node === home && seconds >= successor.seconds)).toEqual([]);
    expect(startsAndStops()).toEqual([`${home} start`, `${successor.node} start`]);
  });
});
