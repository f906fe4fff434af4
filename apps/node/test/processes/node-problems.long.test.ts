import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import type { Node } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { beforeEach, describe, expect, test } from "vitest";
import { ContainerCluster, type NodeName } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = whyNoContainers();
if (obstacle !== undefined) process.stderr.write(`SKIPPED: nodes with full disks ${obstacle}\n`);

const names = ["a", "b", "c"] as const;
const idle = "trap exit TERM; sleep 3600 & wait";
const metadata = (name: string) => ({ name, namespace: "default", labels: { app: name } });
const spec = (script: string, more = {}) => ({
  containers: [
    {
      name: "main",
      image: testImage,
      command: ["sh", "-c", script],
      volumeMounts: [{ name: "v", mountPath: "/v" }],
      ...more,
    },
  ],
  volumes: [{ name: "v", emptyDir: {} }],
});
const pod = (name: string, nodeName: NodeName, script: string, more = {}) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: metadata(name),
  spec: { nodeName, ...spec(script, more) },
});
const replicas = (app: string, kind = "Deployment") => ({
  apiVersion: "apps/v1",
  kind,
  metadata: metadata(app),
  spec: {
    replicas: 3,
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app } }, spec: spec(idle) },
  },
});

describe.skipIf(obstacle !== undefined)("three nodes with small disks", () => {
  let cluster: ContainerCluster;
  let bystanders: Pod[];
  const statusOf = async (name: string) =>
    (await cluster.list<Pod>("Pod")).find((one) => one.metadata.name === name)?.status;
  const taints = async () =>
    (await cluster.list<Node>("Node")).flatMap(
      (node) => node.spec?.taints?.map(({ key }) => `${node.metadata.name} ${key}`) ?? [],
    );
  const freeShare = (name: NodeName) => {
    const { bavail, blocks } = statfsSync(cluster[name].directory);
    return bavail / blocks;
  };

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      for (const name of names) {
        execFileSync("mount", ["-t", "tmpfs", "-o", "size=300m", "disk", cluster[name].directory]);
        mkdirSync(cluster[name].cniDirectory);
      }
      await cluster.start();
      await cluster.apply(replicas("bystander", "StatefulSet"));
      bystanders = await cluster.readyPods("bystander", 3);
    },
    logs: () => cluster.nodeLogs(),
    stop: async () => {
      for (const name of names) {
        await cluster[name][Symbol.asyncDispose]();
        execFileSync("umount", ["--lazy", cluster[name].directory]);
      }
      await cluster[Symbol.asyncDispose]();
    },
  });
  beforeEach(() => eventually(async () => expect(await taints()).toEqual([])));

  test("a container whose writable layer exceeds its limit is evicted", async () => {
    const resources = { limits: { "ephemeral-storage": "1Mi" } };
    await cluster.apply(pod("limited", "a", `head -c 3000000 /dev/zero >/file; ${idle}`, { resources }));
    const message = expect.stringMatching(/^container "main" used [12]Mi .* limit of 1Mi$/);
    await eventually(async () => expect(await statusOf("limited")).toMatchObject({ phase: "Failed", message }));
  });

  test("with containerd down, pending pods move to other nodes", async () => {
    await cluster.c.signalService("containerd", "KILL");
    await cluster.apply(replicas("moved"));
    await cluster.readyPods("moved", 3, (one) => one.spec.nodeName !== "c");
    await eventually(async () => expect(await taints()).toEqual(["c node.kubernetes.io/not-ready"]));
    await cluster.c.startContainerd();
  });

  test("a node whose containerd answers but starts nothing loses its waiting pods, and returns by itself", async () => {
    // containerd uses the first network of the directory.
    const network = join(cluster.c.cniDirectory, "00-0.conflist");
    writeFileSync(network, JSON.stringify({ cniVersion: "0.4.0", name: "broken", plugins: [{ type: "missing" }] }));
    await cluster.apply(replicas("unstarted"));
    await cluster.readyPods("unstarted", 3, (one) => one.spec.nodeName !== "c");
    await eventually(async () => expect(await cluster.revoada("a", "status")).toContain("node c cannot start pods"));
    rmSync(network);
    await eventually(async () => expect(await taints()).toEqual([]));
  });

  test("when the disk of the controllers' node is full, pods go elsewhere and it still serves reads", async () => {
    const runsControllers = async (name: NodeName) =>
      (await cluster.ask(name, (node) => node.status())).duties.some(
        (one) => one.duty === "workloads" && one.state === "running",
      );
    const holder = await eventually(async () => {
      const running = await Promise.all(names.map(runsControllers));
      expect(running).toContain(true);
      return names[running.indexOf(true)]!;
    });
    const filler = join(cluster[holder].directory, "filler");
    await expect(cluster[holder].run("dd", "if=/dev/zero", `of=${filler}`, "bs=1M", "count=400")).rejects.toThrow(
      "No space left",
    );
    // Uses up the log's preallocated space.
    for (let count = 0; count < 20; count++) {
      const data = { value: randomBytes(250_000).toString("hex") };
      await eventually(() => cluster.apply({ apiVersion: "v1", kind: "ConfigMap", metadata: metadata("large"), data }));
    }
    // A leader whose disk is full steps down, which can leave the outcome of a write unknown.
    await eventually(() => cluster.apply(replicas("later")));
    await cluster.readyPods("later", 3, (one) => one.spec.nodeName !== holder);
    expect(await cluster.revoada(holder, "get", "deployments")).toContain("later");
    rmSync(filler);
  });

  test("pods that fill all three disks are evicted, and the space is freed", async () => {
    // The disks are in memory. Writing all of it at once can stall a virtual machine for seconds, so most of it is only allocated.
    const fill = (path: string) =>
      `sleep 3; for part in $(seq 80); do fallocate -l 5M ${path}$part || break; done; head -c 20000000 /dev/zero >${path}`;
    await cluster.apply(
      pod("volume", "a", `${fill("/v/file")}; ${idle}`),
      pod("layer", "b", `${fill("/file")}; ${idle}`),
      pod("crashed", "c", fill("/file")),
    );
    for (const name of ["volume", "layer", "crashed"])
      await eventually(async () =>
        expect(await statusOf(name), name).toMatchObject({ phase: "Failed", reason: "Evicted" }),
      );
    for (const name of names) await eventually(() => expect(freeShare(name), name).toBeGreaterThan(0.5));
  });

  test("afterwards every node starts pods, and no other pod was restarted", async () => {
    for (const name of names) await cluster.apply(pod(`on-${name}`, name, idle));
    for (const name of names) await cluster.readyPods(`on-${name}`, 1);
    const ids = (pods: Pod[]) => pods.map(({ status }) => status?.containerStatuses?.[0]?.containerID);
    const now = await cluster.readyPods("bystander", 3);
    expect(ids(now), JSON.stringify(now.map(({ status }) => status))).toEqual(ids(bystanders));
  });
});
