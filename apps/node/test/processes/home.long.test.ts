/** What a home asks of a node, here of a restricted worker: devices for its pods, and its own names in cluster DNS. */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { askPodResources, TestPlugin } from "@revoada/harness/devices";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import type { Node, Service } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { addresses, ContainerCluster, routerAddress } from "./container-cluster.ts";
import { solo } from "./daemons.ts";
import { sharesCluster } from "./shared-cluster.ts";

const stick = "example.org/stick";
let cluster: ContainerCluster;
let plugin: TestPlugin;

/** The worker's `/var/lib/kubelet`, as this process reaches it. */
const kubeletDirectory = () => join("/proc", String(cluster.b.pid), "root", "var/lib/kubelet");
const exec = (pod: string, script: string) => cluster.exec(pod, script, "b");
const kubectl = (...words: readonly string[]) =>
  cluster.a.run("sh", "-c", 'kubectl "$@" 2>&1', "-", "--kubeconfig", join(cluster.directory, "kubeconfig"), ...words);
const find = async <Found extends { metadata: { name: string } }>(kind: string, name: string) =>
  (await cluster.list<Found>(kind)).find(({ metadata }) => metadata.name === name);

const ready = (name: string) => expect.poll(() => find<Pod>("Pod", name)).toSatisfy(isPodReady);
const says = (name: string, text: string) =>
  expect.poll(async () => JSON.stringify((await find<Pod>("Pod", name))?.status)).toContain(text);
const allocatable = (count: string) =>
  expect.poll(async () => (await find<Node>("Node", "b"))?.status?.allocatable?.[stick]).toBe(count);

function podOf(name: string, container: object, spec: object = {}): object {
  const containers = [{ name: "main", image: testImage, ...container }];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default" },
    spec: { nodeSelector: { "kubernetes.io/hostname": "b" }, terminationGracePeriodSeconds: 0, containers, ...spec },
  };
}

/** The stick is a node like `/dev/zero` that only root may open. */
async function plugIn(): Promise<void> {
  await cluster.b.run("sh", "-ec", "mknod -m 600 /run/stick c 1 5; echo v1 >/run/firmware");
}

async function startPlugin(): Promise<void> {
  await eventually(() => plugin.start(kubeletDirectory()));
  await allocatable("1");
}

const skipped = whyNoContainers() ?? (spawnSync("kubectl", ["version", "--client"]).error && "needs kubectl");
const options = { skip: skipped !== undefined };

if (skipped === undefined)
  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      const setup = (ids: readonly string[]) => ({
        envs: { STICK: ids.join() },
        devices: [{ hostPath: "/run/stick", containerPath: "/dev/zigbee", permissions: "rw" }],
        mounts: [{ hostPath: "/run/firmware", containerPath: "/firmware", readOnly: true }],
        annotations: { "example.org/hook": "on" },
      });
      plugin = new TestPlugin({ resource: stick, ids: ["only"], setup, preStartRequired: true });
      await cluster.powerOn();
      await cluster.up("a", ...solo, "--face", `kubernetes?listen=${addresses.a}:6443`);
      await cluster.ready("a");
      const { token } = JSON.parse(await cluster.revoada("a", "token", "create", "--role", "worker", "-o", "json"));
      await cluster.up("b", "--join", token, "--processes", "on");
      await cluster.ready("a", "b");
      writeFileSync(join(cluster.directory, "kubeconfig"), await cluster.revoada("a", "kubeconfig"));
      await plugIn();
    },
    logs: () => cluster.nodeLogs(),
    stop: async () => {
      for (const part of [plugin, cluster]) await part?.[Symbol.asyncDispose]();
    },
  });

describe("cluster DNS", options, () => {
  const custom = (data: object, name = "coredns-custom") => {
    const file = join(cluster.directory, "dns.json");
    const metadata = { name, namespace: "kube-system" };
    writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata, data }));
    return kubectl("apply", "-f", file);
  };
  const resolves = (query: string, address: string) =>
    expect.poll(() => exec("client", `nslookup -type=a ${query}`)).toContain(address);

  test("a running pod gets the operator's hosts, rewrites and stub domains, also at the Service kube-dns", async () => {
    await cluster.apply(podOf("client", {}));
    await ready("client");
    const server = join(import.meta.dirname, "programs/name-server.ts");
    await cluster.router.startService("dns", [process.execPath, server, routerAddress, "5353", "192.0.2.30"]);
    await custom({
      "home.override":
        "hosts {\n192.0.2.20 nas.home.test\n}\nrewrite name api.home.test kubernetes.default.svc.cluster.local",
      "router.server": "lan:53 {\nforward . 192.0.2.1:5353\n}",
    });
    await resolves("nas.home.test.", "192.0.2.20");
    await resolves("api.home.test.", "10.96.0.1");
    await resolves("printer.lan.", "192.0.2.30");
    await resolves("kube-dns.kube-system.svc.cluster.local.", "10.96.0.10");
    expect((await find<Service>("Service", "kube-dns"))?.spec?.clusterIP).toBe("10.96.0.10");
    await resolves("nas.home.test. 10.96.0.10", "192.0.2.20");
    expect(await cluster.b.run("busybox", "nslookup", "-type=a", "nas.home.test.", "10.96.0.10")).toContain(
      "192.0.2.20",
    );
  });

  test("a mistake is refused, what has no effect is named, and a change applies at once", async () => {
    await expect(custom({ "home.override": "hosts {\n192.0.2 nas\n}" })).rejects.toMatchObject({
      stdout: expect.stringContaining('data[home.override]: Invalid value: line 2: "192.0.2" is not an IP address'),
    });
    expect(await custom({ Corefile: ". {}" }, "coredns")).toContain("Warning: the ConfigMap coredns has no effect");
    expect(await custom({ "home.override": "log\nhosts {\n192.0.2.21 nas.home.test\n}" })).toContain(
      "Warning: data[home.override]: line 1: the directive log has no effect",
    );
    await resolves("nas.home.test.", "192.0.2.21");
    await cluster.delete("Pod", "client");
  });
});

describe("a device plugin", options, () => {
  const resources = { limits: { [stick]: "1" } };
  const useStick = "echo $STICK $(cat /firmware) $(head -c 3 /dev/zigbee | wc -c)";

  test("hands its device to one pod at a time, from the init container to the container", async () => {
    await startPlugin();
    const initContainers = [{ name: "flash", image: testImage, resources, command: ["test", "-c", "/dev/zigbee"] }];
    await cluster.apply(podOf("first", { resources }, { initContainers }));
    await ready("first");
    expect(await exec("first", useStick)).toBe("only v1 3\n");
    const id = (await find<Pod>("Pod", "first"))?.status?.containerStatuses?.[0]?.containerID?.split("/").at(-1) ?? "";
    const ctr = ["ctr", "--address", cluster.b.socket, "--namespace", "k8s.io", "containers", "info", id];
    const { Extensions } = JSON.parse(await cluster.b.run(...ctr));
    expect(atob(Extensions["io.cri-containerd.container.metadata"].value)).toContain('"example.org/hook":"on"');
    await cluster.apply(podOf("second", { resources }));
    await says("second", `Insufficient ${stick}`);
    await cluster.delete("Pod", "first");
    await ready("second");
    expect(await askPodResources(kubeletDirectory(), "List")).toMatchObject({
      pods: [{ name: "second", containers: [{ name: "main", devices: [{ resourceName: stick, ids: ["only"] }] }] }],
    });
  });

  test("leaves the device to its container through ill health and restarts of the plugin and the daemon", async () => {
    const runOf = async () => (await find<Pod>("Pod", "second"))?.status?.containerStatuses?.[0]?.containerID;
    const before = await runOf();
    plugin.setHealthy("only", false);
    await allocatable("0");
    expect((await find<Node>("Node", "b"))?.status?.capacity?.[stick]).toBe("1");
    plugin.setHealthy("only", true);
    await startPlugin();
    await cluster.down("b");
    await cluster.up("b", "--processes", "on");
    await allocatable("0");
    await startPlugin();
    await cluster.apply(podOf("intruder", { resources }, { nodeName: "b" }));
    await says("intruder", "of which 1 healthy and 0 free");
    await cluster.delete("Pod", "intruder");
    expect(await runOf()).toBe(before);
    expect(await exec("second", useStick)).toBe("only v1 3\n");
  });

  test("is waited for after a power cycle", async () => {
    await plugin.stop();
    await cluster.down("b");
    await cluster.b.powerOff();
    await cluster.boot("b");
    await plugIn();
    await cluster.up("b", "--processes", "on");
    await says("second", `waiting for the device plugin of ${stick}`);
    await startPlugin();
    await expect.poll(() => exec("second", useStick)).toBe("only v1 3\n");
    await cluster.delete("Pod", "second");
  });

  test("gives a process that is not root a node of its own", async () => {
    const container = { image: undefined, command: ["sh", "-c", `${useStick}; exec sleep 1000`], resources };
    await cluster.apply(podOf("process", container, { runtimeClassName: "process" }));
    await ready("process");
    expect(await exec("process", `test $(id -u) != 0 && ${useStick}`)).toBe("only v1 3\n");
  });
});
