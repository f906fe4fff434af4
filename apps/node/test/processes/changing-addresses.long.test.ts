import { writeFileSync } from "node:fs";
import { eventually, pathOf } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import type { Node, Service } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { addresses, ContainerCluster, type NodeName } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = whyNoContainers() ?? (pathOf("curl") === "" ? "needs curl" : undefined);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: nodes that change their addresses ${obstacle}\n`);

const names = ["a", "b", "c"] as const;
const flags = [
  ...["--interface", "eth0", "--listen", "0.0.0.0:7400"],
  ...["--face", "kubernetes?listen=0.0.0.0:6443", "--processes", "on"],
];

/** Answers with a word that each start of the program chooses anew. */
const serve = (busybox: string, port: string) =>
  `cd $(mktemp -d); cat /proc/sys/kernel/random/uuid >index.html; trap exit TERM; ${busybox} httpd -f -p ${port} & wait`;
const metadata = (name: string) => ({ name, namespace: "default", labels: { app: name } });
const container = (port: number) => ({
  name: "main",
  image: testImage,
  command: ["sh", "-c", serve("", String(port))],
});
const pod = (name: string, nodeName: NodeName, spec: object) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: metadata(name),
  spec: { nodeName, ...spec },
});
const balancer = (name: string, port: number, targetPort: number) => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: metadata(name),
  spec: { type: "LoadBalancer", selector: { app: name }, ports: [{ port, targetPort }] },
});
const program = { name: "main", command: ["sh", "-c", serve("busybox", "$PORT")], ports: [{ containerPort: 8083 }] };
/** Listens only at the address in its variable. */
const bound = {
  ...container(8085),
  command: [
    "sh",
    "-c",
    "cd $(mktemp -d); cat /etc/resolv.conf >index.html; trap exit TERM; httpd -f -p $AT:8085 & wait",
  ],
  env: [{ name: "AT", valueFrom: { fieldRef: { fieldPath: "status.podIP" } } }],
};
const apps = { direct: 81, host: 82, process: 83, tunnelled: 84 };
const objects = [
  pod("direct", "b", { containers: [container(8081)] }),
  pod("host", "b", { hostNetwork: true, containers: [container(8082)] }),
  pod("bound", "b", { hostNetwork: true, containers: [bound] }),
  pod("process", "b", { runtimeClassName: "process", containers: [program] }),
  pod("tunnelled", "c", { containers: [container(8084)] }),
  ...Object.entries(apps).map(([name, port]) => balancer(name, port, 8000 + port)),
];

/** The addresses outside the pod range that an object has anywhere. */
function addressesIn(value: unknown): readonly string[] {
  return [...new Set(JSON.stringify(value).match(/(?<=")(?!10\.244\.)\d+\.\d+\.\d+\.\d+(?=")/g))].toSorted();
}

describe.skipIf(obstacle !== undefined)("nodes that follow their links", () => {
  let cluster: ContainerCluster;
  let answers: readonly string[];
  const now = { ...addresses };
  const curl = (...words: readonly string[]) => cluster.router.run("curl", "-fsSm", "2", "--noproxy", "*", ...words);
  const visit = (address: string) => Promise.all(Object.values(apps).map((port) => curl(`http://${address}:${port}`)));
  /** As a DHCP client does it. Only the router's first two networks have a gateway. */
  const move = async (name: NodeName, address: string): Promise<void> => {
    const gateway = address.startsWith("10.") ? "" : `ip route add default via ${address.replace(/\d+$/, "1")}`;
    writeFileSync(`${cluster.directory}/resolv.conf`, `nameserver ${address.replace(/\d+$/, "254")}\n`);
    await cluster[name].run("sh", "-ec", `ip -4 address flush eth0; ip address add ${address}/24 dev eth0; ${gateway}`);
    now[name] = address;
  };
  const count = (name: NodeName, words: string) => cluster.node(name).log().split(words).length - 1;

  /** Everything names the present addresses, and the same programs answer through each node. */
  const expectFollowed = async (): Promise<void> => {
    const all = Object.values(now).toSorted();
    for (const name of names) await cluster.node(name).until(({ listen }) => listen[0] === `${now[name]}:7400`);
    await cluster.ready(...names);
    await eventually(async () => {
      for (const { metadata: own, status } of await cluster.list<Node>("Node"))
        expect(status?.addresses).toContainEqual({ type: "InternalIP", address: now[own.name as NodeName] });
      for (const { metadata: own, spec, status } of await cluster.list<Pod>("Pod")) {
        expect(status?.hostIP, own.name).toBe(now[spec.nodeName as NodeName]);
        if (own.name === "host" || own.name === "process") expect(status?.podIP).toBe(now.b);
      }
      for (const { spec, status } of await cluster.list<Service>("Service"))
        if (spec?.type === "LoadBalancer") expect(addressesIn(status)).toEqual(all);
      for (const kind of ["Endpoints", "EndpointSlice"])
        expect(addressesIn(await cluster.list(kind)), kind).toEqual(all);
      for (const address of all) expect(await visit(address)).toEqual(answers);
    });
    const kubeconfig = await cluster.revoada("a", "kubeconfig");
    const authority = /certificate-authority-data"?: "?([\w+/=]+)/.exec(kubeconfig)?.[1];
    const file = `${cluster.directory}/authority.pem`;
    await cluster.router.run("sh", "-c", `echo ${authority} | base64 -d >${file}`);
    for (const address of all) await eventually(() => curl("--cacert", file, `https://${address}:6443/version`));
    for (const name of names) await eventually(() => cluster.node(name).run("health"));
  };

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.start(...flags);
      await cluster.router.run("ip", "address", "add", "10.77.0.1/24", "dev", "hub");
      await cluster.apply(...objects);
      await cluster.readyPods("process", 1);
      answers = await eventually(() => visit(now.a));
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("two that get other addresses in turn start again once, keep their programs, and need no mDNS", async () => {
    await move("b", "192.0.2.52");
    await expectFollowed();
    expect(await eventually(() => curl("http://192.0.2.52:8085"))).toContain("nameserver 192.0.2.254");
    await move("c", "198.51.100.53");
    await expectFollowed();
    expect(names.map((name) => count(name, "the address has changed"))).toEqual([0, 1, 1]);
    expect(count("a", "by mDNS")).toBe(0);
  });

  test("all find each other in another subnet without a default route, also one that was off", async () => {
    await cluster.down("c");
    await Promise.all([
      move("a", "10.77.0.21"),
      move("b", "10.77.0.22"),
      cluster.c.run("ip", "-4", "address", "flush", "eth0"),
    ]);
    await cluster.node("a").until(({ listen, mode }) => listen[0] === "10.77.0.21:7400" && mode === "read-write");
    const started = cluster.up("c", ...flags);
    await cluster.node("c").said(/waiting for the node's address/);
    expect((await cluster.node("c").run("status", 5)).err).toContain("the link eth0 is down or has no IPv4 address");
    await move("c", "10.77.0.23");
    await started;
    await expectFollowed();
    for (const name of names) await cluster.node(name).said(/mDNS is off/);
  });

  test("one that gets the address of a machine that is off keeps its pod network", async () => {
    await cluster.down("c");
    await move("c", "10.77.0.33");
    await move("b", "10.77.0.23");
    await cluster.node("b").until(({ listen }) => listen[0] === "10.77.0.23:7400");
    await eventually(async () => {
      const { runtimes } = await cluster.node("b").status();
      expect(runtimes.find(({ name }) => name === "services")).toMatchObject({ state: "running" });
      expect(runtimes.flatMap(({ error }) => error ?? [])).toEqual([]);
    });
    await cluster.up("c", ...flags);
    await expectFollowed();
  });

  test("two that swap their addresses follow", async () => {
    await Promise.all([move("a", now.b), move("b", now.a)]);
    await expectFollowed();
  });

  test("one that was removed before the others moved hears of that from one that uses mDNS", async () => {
    await cluster.down("c");
    await cluster.c.run("ip", "-4", "address", "flush", "eth0");
    await eventually(() => cluster.revoada("a", "node", "remove", "c", "--gone", "--yes"));
    await Promise.all([cluster.down("a"), cluster.down("b")]);
    await Promise.all([move("a", "10.77.0.41"), move("b", "10.77.0.42"), move("c", "10.77.0.43")]);
    await Promise.all([cluster.up("a", ...flags, "--discover", "mdns"), cluster.up("b", ...flags)]);
    await cluster.up("c", ...flags);
    await cluster.node("c").said(/this node was removed/);
  });
});
