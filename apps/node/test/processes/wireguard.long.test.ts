import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { addresses, ContainerCluster, type NodeName, routerAddress } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const missing = ["wg", "wireguard-go", "tcpdump"].find((program) => spawnSync(program, ["--version"]).error);
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the encrypted pod network ${obstacle}\n`);

const names = ["a", "b", "c"] as const;
const clusterIp = "10.96.0.80";
const server = `cd /tmp; echo payload-of-$NODE >index.html; head -c 300000 /dev/zero >large
  trap exit TERM; httpd -f -p 0.0.0.0:8080 & wait`;
const pod = (node: NodeName) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: node, namespace: "default", labels: { app: "web", remote: String(node !== "a") } },
  spec: {
    nodeName: node,
    containers: [{ name: "main", image: testImage, command: ["sh", "-c", `NODE=${node}; ${server}`] }],
  },
});
const service = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "remote", namespace: "default" },
  spec: {
    type: "NodePort",
    clusterIP: clusterIp,
    selector: { remote: "true" },
    ports: [{ port: 80, targetPort: 8080, nodePort: 30_080 }],
  },
};

const hostPod = {
  ...pod("b"),
  metadata: { name: "on-host", namespace: "default", labels: { app: "on-host" } },
  spec: { ...pod("b").spec, hostNetwork: true },
};
const hostService = {
  ...service,
  metadata: { name: "on-host", namespace: "default" },
  spec: { type: "NodePort", selector: { app: "on-host" }, ports: [{ port: 80, targetPort: 8080, nodePort: 30_081 }] },
};

// The pods start before the cluster encrypts.
describe.skipIf(obstacle !== undefined)("--pod-network wireguard", () => {
  let cluster: ContainerCluster;
  let pods: Pod[];
  let captures = 0;
  const ipOf = (name: NodeName) => `${pods.find(({ metadata }) => metadata.name === name)?.status?.podIP}`;
  const get = (url: string) => `timeout 5 busybox wget -qO- ${url}`;
  const sh = (name: NodeName | "router", script: string) => cluster[name].run("sh", "-ec", script);
  const fromPod = (to: NodeName) => cluster.exec("a", get(`${ipOf(to)}:8080`));
  const report = async (name: NodeName) =>
    (await cluster.ask(name, (node) => node.status())).runtimes.find((one) => one.name === "services");
  const publicKey = (name: NodeName | "router") => sh(name, "wg show revoada-wg public-key");
  const peersOfA = () => sh("a", "wg show revoada-wg peers");

  async function restart(name: NodeName, mode: string): Promise<void> {
    await cluster.down(name);
    await cluster.up(name, "--pod-network", mode);
    await cluster.ready(name);
  }

  /** What passes the cable of `a` during `work`, except the TCP connections of the outside client. */
  async function capture(work: () => Promise<unknown>): Promise<string> {
    const name = `capture${(captures += 1)}`;
    const read = () => readFileSync(join(cluster.a.directory, `${name}.log`), "latin1");
    const filter = `ip and not port 7400 and not (tcp and host ${routerAddress})`;
    await cluster.a.startService(name, [..."tcpdump -Z root --immediate-mode -s 2000 -lnA -i eth0".split(" "), filter]);
    await eventually(() => expect(read()).toContain("listening on"));
    await work();
    await sh("a", `busybox ping -c 1 ${routerAddress}`);
    await eventually(() => expect(read()).toContain("ICMP echo reply"));
    await cluster.a.signalService(name, "TERM");
    return read();
  }

  const ways = Object.entries({
    "a pod in the subnet": () => fromPod("b"),
    "a pod in another subnet": () => fromPod("c"),
    "a Service": () => cluster.exec("a", get("remote")),
    "a pod, to the host": () => sh("a", get(`${ipOf("b")}:8080`)),
    "a pod, to the node's address": () => sh("a", `curl -sSm 2 --interface ${addresses.a} ${ipOf("b")}:8080`),
    "a Service, to the host": () => sh("a", get(clusterIp)),
    "a node port": () => sh("router", get(`${addresses.a}:30080`)),
    "a hostNetwork pod, to a pod": () => cluster.exec("a", get(`${addresses.b}:8080`)),
    "a hostNetwork pod, to the host": () => sh("a", get(`${addresses.b}:8080`)),
    "a hostNetwork pod's Service": () => cluster.exec("a", get("on-host")),
    "a hostNetwork pod's node port": () => sh("router", get(`${addresses.a}:30081`)),
  });
  const captureAnswer = (ask: () => Promise<string>) =>
    capture(async () => expect(await eventually(ask)).toMatch(/^payload-of-[bc]/));

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.start("--pod-network", "auto");
      await cluster.apply(...names.map(pod), service, hostPod, hostService);
      await cluster.readyPods("on-host", 1);
      pods = await cluster.readyPods("web", 3);
      for (const name of names) await sh(name, "echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter");
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test.for(ways)("without it, a capture shows the answer of %s", async ([, ask]) => {
    expect(await captureAnswer(ask)).toContain("payload-of");
  });

  test("nodes of different modes exchange no pod traffic and say so, and Services avoid the other side", async () => {
    for (const name of ["a", "b"] as const) await restart(name, "wireguard");
    await eventually(async () => {
      expect((await report("a"))?.error).toBe("no pod traffic with c: --pod-network is wireguard here, but not there");
      expect((await report("c"))?.error).toMatch(/with [ab], [ab]: --pod-network is wireguard there/);
      await fromPod("b");
    });
    const seen = await capture(async () => {
      await expect(fromPod("c")).rejects.toThrow("No route to host");
      await expect(sh("c", get(`${ipOf("a")}:8080`))).rejects.toThrow("No route to host");
    });
    expect(seen).not.toContain("10.244.");
    expect(await sh("a", `for i in $(seq 20); do ${get(clusterIp)}; done`)).toBe("payload-of-b\n".repeat(20));
  });

  test("once all nodes have it, pods with their old MTU exchange large answers", async () => {
    await restart("c", "wireguard");
    await eventually(() => fromPod("c"));
    expect(await cluster.exec("a", `wget -qO- ${ipOf("c")}:8080/large | wc -c`)).toBe("300000\n");
    expect(await sh("router", `${get(`${addresses.a}:30081/large`)} | wc -c`)).toBe("300000\n");
    await eventually(async () => expect((await report("a"))?.error).toBeUndefined());
    expect(await cluster.revoada("a", "status")).toMatch(/encrypted by (wireguard-go|the kernel)/);
    expect(await sh("a", "ip link")).not.toContain("vxlan");
    expect(await sh("a", `cat ${cluster.a.cniDirectory}/*`)).toContain('"mtu": 1450');
    expect(await sh("a", "ip link show revoada-wg")).toContain("mtu 1440");
  });

  test.for(ways)("a capture does not show the answer of %s", async ([, ask]) => {
    const seen = await captureAnswer(ask);
    expect(seen).toContain(".7398: UDP");
    expect(seen).not.toMatch(/payload-of|GET \/|10\.244\./);
  });

  test("a pod's connection to a port of another node is reset once a Service leads there", async () => {
    await cluster.b.startService("sink", [
      process.execPath,
      "-e",
      "net.createServer((one) => one.resume()).listen(9099)",
    ]);
    await eventually(async () => expect(await sh("b", "ss -Htln sport = 9099")).toContain("9099"));
    const held = cluster.exec("a", `while echo secret; do sleep 0.2; done | nc ${addresses.b} 9099; echo ended`);
    await eventually(async () => expect(await sh("b", "ss -Htn sport = 9099")).toContain(addresses.a));
    const metadata = { name: "late", namespace: "default", labels: { "kubernetes.io/service-name": "late" } };
    await cluster.apply(
      { ...service, metadata, spec: { ports: [{ port: 9099 }] } },
      {
        ...{ apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", addressType: "IPv4", metadata },
        endpoints: [{ addresses: [addresses.b], nodeName: "b" }],
        ports: [{ port: 9099 }],
      },
    );
    expect(await held).toContain("ended");
  });

  test("a route past the tunnel carries no packet, in either direction", async () => {
    const pingsReceived = () => cluster.exec("a", "awk '/^Icmp: [0-9]/ { print $2 }' /proc/net/snmp");
    const before = await pingsReceived();
    const ping = (to: NodeName, via: string) =>
      `ip route add ${ipOf(to)} via ${via}; busybox ping -c 1 -W 1 ${ipOf(to)} || true; ip route delete ${ipOf(to)}`;
    await sh("router", ping("a", addresses.a));
    expect(await pingsReceived()).toBe(before);
    expect(await capture(() => sh("a", ping("b", addresses.b)))).not.toContain("10.244.");
    await cluster.exec("a", `ping -c 1 ${routerAddress}`);
    expect(await pingsReceived()).not.toBe(before);
  });

  test("the link works while its daemon is down, and is kept by the next one", async () => {
    const link = () => sh("b", "ip -o link show revoada-wg; wg show revoada-wg public-key");
    const before = await link();
    await cluster.down("b");
    expect(await fromPod("b")).toBe("payload-of-b\n");
    await cluster.up("b", "--pod-network", "wireguard");
    await eventually(async () => expect((await report("b"))?.detail).toContain("encrypted"));
    expect(await link()).toBe(before);
    expect(await fromPod("b")).toBe("payload-of-b\n");
  });

  test("the link comes back after its process was killed", async () => {
    const [, pid] = /pid=(\d+)/.exec(await sh("b", "ss -Hulpn sport = 7398")) ?? [];
    // The kernel's link has no process.
    await sh("b", pid === undefined ? "ip link delete revoada-wg" : `kill -KILL ${pid}`);
    expect(await eventually(() => fromPod("b"))).toBe("payload-of-b\n");
  });

  test("rotating a node's key replaces its WireGuard key", async () => {
    const old = await publicKey("b");
    await cluster.revoada("b", "key", "rotate");
    await eventually(async () => {
      expect(await peersOfA()).not.toContain(old);
      expect(await fromPod("b")).toBe("payload-of-b\n");
    });
  });

  test("a worker takes part, and leaves no link, rule, process or key behind", async () => {
    const token = await cluster.ask("a", (node) => node.createToken({ role: "worker" }));
    await cluster.up("router", "--join", token, "--pod-network", "wireguard");
    expect(await eventually(() => sh("router", get(`${ipOf("a")}:8080`)))).toBe("payload-of-a\n");
    const key = await publicKey("router");
    await cluster.revoada("router", "leave");
    await eventually(async () => {
      const left = await sh("router", "ip link; ip route; ip rule; nft list ruleset; ps -eo comm; find /run -type s");
      expect(left).not.toMatch(/revoada|wireguard|10\.244|fwmark/);
      expect(await peersOfA()).not.toContain(key);
    });
  });

  test("going back to another mode removes the link, its rules and its process", async () => {
    for (const name of ["a", "b"] as const) await restart(name, "auto");
    expect(await eventually(() => fromPod("b"))).toBe("payload-of-b\n");
    await eventually(async () =>
      expect(await sh("a", "ip link; ip rule; nft list ruleset; ps -eo comm")).not.toMatch(
        /revoada-wg|wireguard|fwmark/,
      ),
    );
  });
});
