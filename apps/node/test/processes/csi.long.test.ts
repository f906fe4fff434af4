import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "@revoada/harness";
import {
  DriverRefusal,
  LoopDriver,
  loopDriverObjects,
  runSidecars,
  serveDriver,
  whyNoLoopDriver,
} from "@revoada/harness/csi";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import type { PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { connectNode } from "../../src/client.ts";
import { ContainerCluster, type NodeName } from "./container-cluster.ts";
import type { Logs } from "./logs.ts";
import { sharesCluster } from "./shared-cluster.ts";

const storage = "storage.k8s.io/v1";
let cluster: ContainerCluster;
let driver: LoopDriver;
let sidecars: ReturnType<typeof runSidecars>;

const rootOf = (name: NodeName) => join(cluster[name].directory, "kubelet");
const flagsOf = (name: NodeName) => ["--processes", "on", "--kubelet-dir", rootOf(name)];
const metadataOf = (name: string) => ({ name, namespace: "default" });
const claimSpec = (change: object = {}) => ({
  storageClassName: "loop",
  accessModes: ["ReadWriteOnce"],
  resources: { requests: { storage: "16Mi" } },
  ...change,
});
const claimOf = (name: string, change?: object) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: metadataOf(name),
  spec: claimSpec(change),
});
const claimed = (claimName: string) => ({ name: "data", persistentVolumeClaim: { claimName } });
const atData = { name: "data", mountPath: "/data" };
const exec = (pod: string, script: string) => cluster.exec(pod, script, "b");
const mountsOf = (name: NodeName) => cluster[name].run("sh", "-c", "grep -E 'kubelet/|sub-paths' /proc/mounts; true");

/** A pod on `b`, which has a worker's rights. */
function podOf(name: string, volumes: readonly object[], container: object, spec: object = {}): object {
  const securityContext = { runAsUser: 65_534, runAsGroup: 65_534, fsGroup: 65_534 };
  const containers = [{ name: "main", command: ["sleep", "3600"], ...container }];
  const nodeSelector = { "loop.revoada.dev/node": "b" };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: metadataOf(name),
    spec: { nodeSelector, terminationGracePeriodSeconds: 1, securityContext, volumes, containers, ...spec },
  };
}

async function logs(): Promise<Logs> {
  const listed = (kind: string) =>
    cluster.list(kind).then(
      (all) => all.map((one) => JSON.stringify(one)),
      (error) => [String(error)],
    );
  const calls = [...driver.calls, String(sidecars.lastError())];
  return {
    ...cluster.nodeLogs(),
    driver: calls.join("\n"),
    objects: [...(await listed("Event")), ...(await listed("Pod"))].join("\n"),
  };
}

const find = async <Found extends { metadata: { name: string } }>(kind: string, name: string) =>
  (await cluster.list<Found>(kind)).find(({ metadata }) => metadata.name === name) as Found;
const findClaim = (name: string) => find<PersistentVolumeClaim>("PersistentVolumeClaim", name);
const volumeOf = async (claim: string) => (await findClaim(claim)).spec?.volumeName ?? "";
const stepsOf = (id: string) =>
  driver.calls.filter((call) => call.endsWith(id)).map((call) => call.replace(/Volume .*/, ""));

async function ready(...names: readonly string[]): Promise<void> {
  for (const name of names) await expect.poll(() => find<Pod>("Pod", name)).toSatisfy(isPodReady);
}

async function remove(...names: readonly string[]): Promise<void> {
  for (const name of names) await cluster.delete("Pod", name);
  await until("the mounts to go", async () => (await mountsOf("b")) === "");
}

async function joinWorker(name: NodeName): Promise<void> {
  const { token } = JSON.parse(await cluster.revoada("a", "token", "create", "--role", "worker", "-o", "json"));
  await cluster.up(name, "--join", token, ...flagsOf(name));
}

const skipped = whyNoContainers() ?? whyNoLoopDriver();
const options = { skip: skipped !== undefined };

if (skipped === undefined)
  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      driver = new LoopDriver(join(cluster.directory, "images"));
      sidecars = runSidecars(driver, [() => connectNode(cluster.a.dataDirectory)]);
      await cluster.powerOn();
      for (const name of ["a", "b", "c"] as const)
        await driver.serve({ name, root: rootOf(name), run: (...command) => cluster[name].run(...command) });
      await cluster.up("a", "--bootstrap", "--strategy", "solo", "--topology", "solo", ...flagsOf("a"));
      await cluster.ready("a");
      // A worker may label itself only for a driver that the cluster knows.
      await cluster.apply(...loopDriverObjects);
      await joinWorker("b");
      await cluster.ready("a", "b");
    },
    logs,
    stop: async () => {
      for (const part of [sidecars, driver, cluster]) await part?.[Symbol.asyncDispose]();
    },
  });

describe("volumes of a CSI driver", options, () => {
  test("a container and a process share a claim, which grows in use and is deleted in order", async () => {
    // Growing a mounted ext4 takes CAP_SYS_RESOURCE, which sandboxes withhold.
    const xfs = {
      ...loopDriverObjects[1],
      metadata: { name: "xfs" },
      parameters: { fsType: "xfs" },
      mountOptions: ["noatime"],
    };
    const part = { name: "data", mountPath: "/part", subPath: "x/y" };
    await cluster.apply(
      xfs,
      claimOf("shared", { storageClassName: "xfs", resources: { requests: { storage: "320Mi" } } }),
      podOf("boxed", [claimed("shared")], { image: testImage, volumeMounts: [atData, part] }),
      podOf("plain", [claimed("shared"), { name: "tmp", emptyDir: {} }], {
        workingDir: "/data",
        volumeMounts: [atData, part, { name: "tmp", mountPath: "/data/tmp" }],
      }),
    );
    await ready("boxed", "plain");
    await exec("boxed", "echo kept >/part/file; grep ' /data xfs .*noatime' /proc/mounts");
    expect(await exec("plain", "cat x/y/file /part/file; stat -c %g:%a .")).toBe("kept\nkept\n65534:2775\n");
    const claim = await findClaim("shared");
    const id = await volumeOf("shared");
    await cluster.apply({ ...claim, spec: { ...claim.spec, resources: { requests: { storage: "640Mi" } } } });
    await until("the resize", async () => (await findClaim("shared")).status?.capacity?.["storage"] === "640Mi");
    expect(Number(await exec("plain", "df -m --output=size /data | tail -1"))).toBeGreaterThan(500);
    await remove("boxed", "plain");
    await cluster.delete("PersistentVolumeClaim", "shared");
    await until("the deletion", async () => !existsSync(driver.imageOf(id)));
    expect([...new Set(stepsOf(id))].join()).toBe(
      "b ControllerPublish,b NodeStage,b NodePublish,b NodeExpand,b NodeUnpublish,b NodeUnstage,b ControllerUnpublish,controller Delete",
    );
  });

  test("ephemeral block volumes reach a container and a process, though each first answer is lost", async () => {
    const seen = new Set<string>();
    driver.beforeAnswer = async ({ method, volumeId }) => {
      if (seen.size < seen.add(method + volumeId).size) throw new DriverRefusal(4, "timed out");
    };
    const volumes = [
      { name: "data", ephemeral: { volumeClaimTemplate: { spec: claimSpec({ volumeMode: "Block" }) } } },
    ];
    const volumeDevices = [{ name: "data", devicePath: "/dev/xvdz" }];
    await cluster.apply(
      podOf("raw1", volumes, { image: testImage, volumeDevices }, { securityContext: {} }),
      podOf("raw2", volumes, { volumeDevices }),
    );
    for (const name of ["raw1", "raw2"]) {
      await ready(name);
      await exec(name, `test -b /dev/xvdz && echo ${name} | dd of=/dev/xvdz conv=fsync`);
      expect(readFileSync(driver.imageOf(await volumeOf(`${name}-data`))).toString("latin1", 0, 4)).toBe(name);
    }
    await remove("raw1", "raw2");
    driver.beforeAnswer = undefined;
  });

  test("a driver's container mounts for the node, and pods on its hung mounts hold up no other", async () => {
    // As on a machine without systemd.
    await cluster.b.run("sh", "-c", `mount --make-private "$(findmnt -no TARGET -T ${rootOf("b")})"`);
    const host = { name: "data", hostPath: { path: join(rootOf("b"), "pods"), type: "Directory" } };
    const shared = { name: "data", mountPath: host.hostPath.path, mountPropagation: "Bidirectional" };
    await cluster.apply(
      podOf(
        "driver",
        [host],
        { image: testImage, securityContext: { privileged: true }, volumeMounts: [shared] },
        { securityContext: {} },
      ),
    );
    await ready("driver");
    // A FUSE mount whose server never reads its requests.
    const hang = (path: string) =>
      `mkdir ${path}; exec 3<>/dev/fuse; mount -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0,allow_other hung ${path}; sleep 600 >/dev/null 2>&1 &`;
    const handle = async ({ method, path }: { method: string; path: string }) => {
      if (method === "NodePublishVolume") await exec("driver", hang(path));
      if (method === "NodeUnpublishVolume") await cluster.b.run("umount", "-cil", path);
    };
    await using _ = await serveDriver({ name: "hung", root: rootOf("b"), nodeId: "b", abilities: [], handle });
    await cluster.apply({
      apiVersion: storage,
      kind: "CSIDriver",
      metadata: { name: "hung" },
      spec: { volumeLifecycleModes: ["Ephemeral"] },
    });
    // Four would fill the supervisor's thread pool; the others hang in their subPath and fsGroup.
    const names = ["h0", "h1", "h2", "h3", "part", "group"];
    for (const name of names) {
      const volumeMounts = [{ ...atData, subPath: name === "part" ? "x" : "" }];
      await cluster.apply(
        podOf(name, [{ name: "data", csi: { driver: "hung", fsType: name === "group" ? "fuse" : "" } }], {
          volumeMounts,
          workingDir: "/data",
        }),
      );
    }
    await until("the hung mounts", async () => (await mountsOf("b")).match(/^hung/gm)?.length === names.length);
    await cluster.apply(
      claimOf("db"),
      podOf("free", [claimed("db")], { volumeMounts: [atData], securityContext: { readOnlyRootFilesystem: true } }),
    );
    await ready("free");
    await exec("free", "echo first >/data/file; sync /data/file");
    await remove(...names, "free");
    await cluster.delete("Pod", "driver");
  });
});

/** Runs an `exec` task, on `c` if possible, that adds its node's name to a file in the claim of the job's name. */
async function runJob(name: string): Promise<void> {
  const file = join(cluster.directory, `${name}.nomad.hcl`);
  const job = `job "${name}" {
    affinity {
      attribute = "\${node.unique.name}"
      value     = "c"
      weight    = 100
    }
    group "g" {
      volume "v" {
        type   = "csi"
        source = "${name}"
      }
      task "main" {
        driver = "exec"
        config {
          command = "/bin/sh"
          args    = ["-ec", "cd /data; echo \${node.unique.name} >>log; sync log .; cp log synced; exec sleep 3600"]
        }
        volume_mount {
          volume      = "v"
          destination = "/data"
        }
      }
    }
  }`;
  writeFileSync(file, job);
  await cluster.revoada("a", "apply", "-f", file);
}

async function jobHasLogged(name: string, node: NodeName, log: string): Promise<void> {
  const read = async () => {
    const pod = (await cluster.list<Pod>("Pod")).find(({ metadata }) => metadata.name.startsWith(`${name}-g-`));
    return cluster.exec(pod?.metadata.name ?? "", "cat /data/synced", node);
  };
  await expect.poll(read, { message: "lost write" }).toBe(log);
}

describe("a node with a mounted volume", options, () => {
  const db = (name = "db", spec?: object) => podOf(name, [claimed("db")], { volumeMounts: [atData] }, spec);

  test("calls nothing after a restart without a quorum, and mounts again after a reboot", async () => {
    await cluster.apply(db());
    await ready("db");
    const id = await volumeOf("db");
    const before = stepsOf(id).length;
    const answers = () => expect.poll(() => exec("db", "cat /data/file"), { message: "lost write" }).toBe("first\n");
    await cluster.down("b");
    await cluster.down("a");
    await cluster.up("b", ...flagsOf("b"));
    await cluster.up("a", ...flagsOf("a"));
    await answers();
    expect(stepsOf(id).slice(before)).toEqual([]);
    await cluster.down("b");
    await driver.cutPower("b");
    await cluster.b.powerOff();
    await cluster.boot("b");
    await cluster.up("b", ...flagsOf("b"));
    await answers();
    expect(stepsOf(id).slice(before)).toEqual(["b NodeStage", "b NodePublish"]);
  });

  test("loses its dirty pages at a forced detach, and gets a new mount when it returns", async () => {
    const id = await volumeOf("db");
    await cluster.b.signalService("revoada", "KILL");
    await cluster.delete("Pod", "db");
    await cluster.apply(db("next", { nodeSelector: { "loop.revoada.dev/node": "a" } }));
    // Keeps a page of the old mount dirty until after the detach.
    await cluster.b.startService("writer", [
      "sh",
      "-c",
      `exec perl -e 'open(F, "+<", shift) or die; for (1..3000) { sysseek(F, 0, 0); syswrite(F, "stale\n"); select(undef, undef, undef, 0.1) }' ${rootOf("b")}/plugins/*/csi/*/*/globalmount/file`,
    ]);
    await ready("next");
    await cluster.exec("next", "echo newer 1<>/data/file; sync /data/file");
    await cluster.delete("Pod", "next");
    await until("the detach", async () => stepsOf(id).at(-1) === "a ControllerUnpublish");
    await cluster.b.signalService("writer", "KILL");
    const before = stepsOf(id).length;
    await cluster.apply(db());
    await cluster.up("b", ...flagsOf("b"));
    await ready("db");
    expect(await exec("db", "cat /data/file"), "lost write").toBe("newer\n");
    expect(stepsOf(id).slice(before).join()).toBe(
      "b NodeUnpublish,b NodeUnstage,b ControllerPublish,b NodeStage,b NodePublish",
    );
  });

  test("does not delete through it when it removes the directory of another pod", async () => {
    await cluster.apply(podOf("scratch", [{ name: "data", emptyDir: {} }], { volumeMounts: [atData] }));
    await ready("scratch");
    const { uid = "" } = (await find<Pod>("Pod", "scratch")).metadata;
    const point = join(cluster.b.dataDirectory, "pods/volumes/pods", uid, "data/inner");
    await cluster.b.run(
      "sh",
      "-c",
      `mkdir ${point}; mount --bind ${rootOf("b")}/plugins/*/csi/*/*/globalmount ${point}`,
    );
    await cluster.delete("Pod", "scratch");
    await cluster.node("b").said(/a file system is mounted in it/);
    expect(await exec("db", "cat /data/file"), "lost write").toBe("newer\n");
    await cluster.b.run("umount", point);
  });

  test("unmounts it at a reset, and deletes nothing in it", async () => {
    const image = driver.imageOf(await volumeOf("db"));
    await cluster.down("b");
    await cluster.revoada("b", "reset", "--delete-volumes", "--yes");
    expect(await mountsOf("b")).toBe("");
    expect(spawnSync("fsck.ext4", ["-fn", image]).status).toBe(0);
    expect(String(spawnSync("debugfs", ["-R", "cat /file", image]).stdout), "lost write").toBe("newer\n");
    expect(driver.violations, "two holders").toEqual([]);
  });
});

describe("a Nomad job with a claim", options, () => {
  test("follows a CSI volume when its machine dies, and waits for a local one", async () => {
    await joinWorker("c");
    await cluster.apply(claimOf("moving"), claimOf("staying", { storageClassName: "local-path" }));
    await until("the driver", async () => JSON.stringify((await find("CSINode", "c")) ?? {}).includes("nodeID"));
    for (const name of ["moving", "staying"]) await runJob(name);
    for (const name of ["moving", "staying"]) await jobHasLogged(name, "c", "c\n");
    await driver.cutPower("c");
    await cluster.c.powerOff();
    await jobHasLogged("moving", "a", "c\na\n");
    await cluster.boot("c");
    await cluster.up("c", ...flagsOf("c"));
    await jobHasLogged("staying", "c", "c\nc\n");
  });

  test("follows it when its node leaves, which unmounts it", async () => {
    await cluster.apply(claimOf("leaving"));
    await runJob("leaving");
    await jobHasLogged("leaving", "c", "c\n");
    await cluster.revoada("c", "leave", "--yes");
    await jobHasLogged("leaving", "a", "c\na\n");
    await until("the mounts to go", async () => (await mountsOf("c")) === "");
    expect(driver.violations, "two holders").toEqual([]);
  });
});
