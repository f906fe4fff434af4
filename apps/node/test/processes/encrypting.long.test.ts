/** A cluster without the setting `podNetwork` that was formed without encryption gains it, machine by machine. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import type { Node } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { ContainerCluster, type NodeName } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const missing = ["wg", "wireguard-go", "conntrack"].find((program) => spawnSync(program, ["--version"]).error);
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the switch to encryption ${obstacle}\n`);

const names = ["a", "b", "c"] as const;
/** Port 9000 collects the lines that it gets. */
const server = `cd /tmp; head -c 300000 /dev/zero >large; trap exit TERM
  httpd -f -p 8080 & nc -ll -p 9000 -e sh -c 'cat >>/tmp/lines' & wait`;
const pod = (nodeName: NodeName, name: string = nodeName) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace: "default", labels: { app: name === nodeName ? "web" : name } },
  spec: { nodeName, containers: [{ name: "main", image: testImage, command: ["sh", "-c", server] }] },
});
const sendTo = (address: string, line: string) => `while echo ${line}; do sleep 0.2; done | busybox nc ${address} 9000`;

describe.skipIf(obstacle !== undefined)("a cluster whose machines gain WireGuard", () => {
  let cluster: ContainerCluster;
  let pods: Pod[];
  const ipOf = (name: NodeName) => `${pods.find(({ metadata }) => metadata.name === name)?.status?.podIP}`;
  const sh = (name: NodeName | "router", script: string) => cluster[name].run("sh", "-ec", script);
  const install = (name: NodeName) => sh(name, 'umount "$(command -v wg)"');
  const linkTo = async (name: NodeName) => /dev (\S+)/.exec(await sh("a", `ip route get ${ipOf(name)}`))?.[1];
  const detail = async (name: NodeName) =>
    (await cluster.ask(name, (node) => node.status())).runtimes.find((one) => one.name === "services")?.detail;
  const linesAt = async (name: NodeName) => Number(await cluster.exec(name, "grep -c from-pod /tmp/lines", name));

  /** The first connections of the pod on `a` still deliver, and new ones carry large answers. */
  async function expectTraffic(): Promise<void> {
    for (const name of ["b", "c"] as const) {
      const before = await eventually(() => linesAt(name));
      await eventually(async () => expect(await linesAt(name)).toBeGreaterThan(before));
      expect(await cluster.exec("a", `timeout 10 wget -qO- ${ipOf(name)}:8080/large | wc -c`)).toBe("300000\n");
    }
  }

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.powerOn();
      for (const name of names) await sh(name, 'mount --bind /bin/false "$(command -v wg)"');
      await cluster.up("a", "--bootstrap", "--strategy", "solo");
      for (const name of ["b", "c"] as const)
        await cluster.up(name, "--join", join(cluster.a.dataDirectory, "join-token"));
      await cluster.ready(...names);
      await cluster.apply(...names.map((name) => pod(name)));
      pods = await cluster.readyPods("web", 3);
      for (const name of names) await sh(name, "echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter");
      for (const name of ["b", "c"] as const) {
        await eventually(() => cluster.exec("a", `timeout 2 wget -qO /dev/null ${ipOf(name)}:8080/large`));
        await cluster.exec("a", `(${sendTo(ipOf(name), "from-pod")}) >/dev/null 2>&1 &`);
      }
      await cluster.a.startService("sender", ["sh", "-c", `${sendTo(ipOf("b"), "from-host")}; echo ended`]);
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("says what it lacks, and its pods reach each other", async () => {
    expect(await detail("a")).toMatch(/not encrypted to [bc], [bc]: install wireguard-tools/);
    await expectTraffic();
  });

  test("keeps its routes while the port is closed, and says so", async () => {
    const drop = "type filter hook prerouting priority 0; udp dport 7398 drop";
    await cluster.router.run("nft", `table bridge wall { chain frames { ${drop}; }; }`);
    for (const name of ["a", "b"] as const) await install(name);
    await eventually(async () => expect(await detail("a")).toContain("to b: no WireGuard handshake on UDP port 7398"));
    expect(await linkTo("b")).toBe("eth0");
    await expectTraffic();
  });

  test("encrypts between the machines that can, where connections of pods go on and that of a host is reset", async () => {
    await cluster.router.run("nft", "delete table bridge wall");
    await eventually(async () => expect(await linkTo("b")).toBe("revoada-wg"));
    expect(await linkTo("c")).toBe("revoada-vxlan");
    expect(await detail("a")).toMatch(/\/24, not encrypted to c: no WireGuard there/);
    await expectTraffic();
    await eventually(() => expect(readFileSync(join(cluster.a.directory, "sender.log"), "utf8")).toContain("ended"));
  });

  test("takes the mode wireguard once all can, and restarts nothing", async () => {
    await install("c");
    await eventually(async () => {
      const nodes = await cluster.list<Node>("Node");
      const modes = nodes.map(({ metadata }) => metadata.annotations?.["revoada.dev/pod-network"]);
      expect(modes).toEqual(["wireguard", "wireguard", "wireguard"]);
      expect(await sh("a", "nft list table ip revoada")).toContain("wireguard-out");
    });
    expect(await linkTo("c")).toBe("revoada-wg");
    expect(await detail("a")).toContain(", encrypted by");
    await expectTraffic();
    const statuses = (all: readonly Pod[]) => all.map(({ status }) => status?.containerStatuses);
    expect(statuses(await cluster.readyPods("web", 3))).toEqual(statuses(pods));
  });

  test("gives a new pod the MTU of those that run beside it", async () => {
    await cluster.apply(pod("a", "late"));
    await cluster.readyPods("late", 1);
    for (const name of ["a", "late"]) expect(await cluster.exec(name, "cat /sys/class/net/eth0/mtu")).toBe("1450\n");
  });
});
