import { join } from "node:path";
import { eventually, pathOf } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import type { AddressReport, NetworkReport } from "@revoada/pod-host/internal/client";
import type { Node } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { beforeEach, describe, expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { addresses, ContainerCluster, type NodeName } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const missing = ["arping", "curl"].find((program) => pathOf(program) === "");
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: probes of the pod network ${obstacle}\n`);

const floating = "192.0.2.100";
const metadata = (name: string) => ({ name, namespace: "default", labels: { app: name } });
const serve = "hostname >/tmp/index.html; trap exit TERM; httpd -f -p 8080 -h /tmp & wait";
const containers = [{ name: "main", image: testImage, command: ["sh", "-c", serve] }];
const pod = (name: string, nodeName: NodeName) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: metadata(name),
  spec: { nodeName, containers },
});
let rollouts = 0;
/** Each call rolls the pod. */
const preferring = (app: string, node: NodeName) => {
  const annotations = { rollout: String((rollouts += 1)) };
  const preference = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }] };
  const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: metadata(app),
    spec: {
      selector: { matchLabels: { app } },
      template: { metadata: { labels: { app }, annotations }, spec: { affinity, containers } },
    },
  };
};
const balancer = {
  apiVersion: "v1",
  kind: "Service",
  metadata: metadata("shop"),
  spec: { type: "LoadBalancer", selector: { app: "shop" }, ports: [{ port: 80, targetPort: 8080 }] },
};
const denyAll = {
  apiVersion: "networking.k8s.io/v1",
  kind: "NetworkPolicy",
  metadata: metadata("deny"),
  spec: { podSelector: { matchLabels: { app: "isolated" } }, policyTypes: ["Ingress", "Egress"] },
};

/** The routes of machines without WireGuard, in which the switch sees the addresses of pods. */
const unencrypted = ["--pod-network", "auto"];
/** Rules of the switch between the machines. */
const onSwitch = (rules: string) =>
  `table bridge fault { chain frames { type filter hook prerouting priority 0; ${rules}; }; }`;
const dropsPodAddresses = onSwitch("ip saddr 10.244.0.0/16 drop; ip daddr 10.244.0.0/16 drop");

async function check(cluster: ContainerCluster, name: NodeName = "a") {
  const { out, code } = await revoada("network", "check", "-o", "json", "--data-dir", cluster[name].dataDirectory);
  const { paths } = JSON.parse(out) as NetworkReport;
  const names = (result: string) =>
    paths.filter((path) => path.result === result).map(({ kind, from, to }) => `${kind} ${from} ${to}`);
  return { code, paths, working: names("works"), failing: names("fails"), unknown: names("unknown") };
}

describe.skipIf(obstacle !== undefined)("a cluster whose pod network has worked", () => {
  let cluster: ContainerCluster;
  const visit = () => cluster.router.run("curl", "-fsSm", "2", `http://${floating}`);
  const health = (code: number) => cluster.node("a").run("health", code);
  const holder = async () =>
    (JSON.parse(await cluster.revoada("a", "address", "list", "-o", "json")) as AddressReport).addresses[0]?.holder;
  const otherHolder = async (): Promise<NodeName> => ((await holder()) === "a" ? "b" : "a");
  const tainted = async () =>
    (await cluster.list<Node>("Node")).filter(({ spec }) => spec?.taints !== undefined).map((one) => one.metadata.name);
  /** Replaces the shop's pod by one on that node. */
  const placeShop = async (node: NodeName): Promise<Pod | undefined> => {
    await cluster.apply(preferring("shop", node));
    const [placed] = await cluster.readyPods(
      "shop",
      1,
      (one) => one.metadata.annotations?.["rollout"] === `${rollouts}`,
    );
    expect(placed?.spec.nodeName).toBe(node);
    await eventually(async () => expect(await visit()).toContain(placed?.metadata.name));
    return placed;
  };

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.start(...unencrypted);
      await cluster.revoada("a", "address", "set", "--pool", floating, "--api", "none");
      await cluster.apply(preferring("shop", "a"), balancer, denyAll, pod("isolated", "a"));
      await eventually(visit);
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });
  beforeEach(async () => {
    for (const machine of [cluster.a, cluster.b, cluster.c, cluster.router])
      await machine.run("sh", "-c", "nft delete table bridge fault; nft delete table ip fault; true");
    await eventually(async () => {
      expect(await check(cluster)).toMatchObject({ code: 0, failing: [], unknown: [] });
      expect(await tainted()).toEqual([]);
      await health(0);
    });
  });

  test("every pair is probed, also under a NetworkPolicy, and the address from another machine", async () => {
    const { working } = await check(cluster, "c");
    expect(working.filter((path) => path.startsWith("voters"))).toHaveLength(6);
    expect(working.filter((path) => path.startsWith("pods"))).toHaveLength(9);
    expect(working.at(-1)).toBe(`address ${await otherHolder()} ${floating}`);
    expect((await cluster.node("a").run("network check")).out).toContain("working: 16, failing: 0, not known: 0");
  });

  test("a holder whose firewall begins to drop new connections gives up its address, and later its pods", async () => {
    const name = (await holder()) as NodeName;
    await placeShop(name);
    await cluster.apply(pod("bare", name));
    await cluster.readyPods("bare", 1);
    const firewall = "type filter hook forward priority 0; policy drop; ct state established,related accept";
    await cluster[name].run("nft", `table ip fault { chain forward { ${firewall}; }; }`);

    const cause = `${name} does not forward the packets of pods: the firewall's table "ip fault" drops forwarded packets`;
    await eventually(async () => expect((await health(1)).out).toContain(cause));
    await eventually(async () => expect(await tainted()).toEqual([name]));
    expect(await check(cluster)).toMatchObject({ code: 1, failing: expect.arrayContaining([`pods c ${name}`]) });
    const doctor = await revoada("doctor", "--data-dir", cluster.a.dataDirectory);
    expect(doctor.out).toContain(`run revoada doctor on ${name}`);
    await eventually(async () => expect(await holder()).toBe(name === "a" ? "b" : "a"));
    const [moved] = await cluster.readyPods("shop", 1, ({ spec }) => spec.nodeName !== name);
    await eventually(async () => expect(await visit()).toContain(moved?.metadata.name));
    await cluster.readyPods("bare", 1, ({ spec }) => spec.nodeName === name);
  });

  test("a network that begins to drop pod addresses fails health with the remedy, and the address goes to the pod", async () => {
    const name = await otherHolder();
    const placed = await placeShop(name);
    await cluster.router.run("nft", dropsPodAddresses);

    await eventually(async () => expect((await health(1)).out).toMatch(/between a and b: .*set podNetwork: vxlan/));
    await eventually(async () => expect(await visit()).toContain(placed?.metadata.name));
    await eventually(async () => expect(await holder()).toBe(name));
    expect(await check(cluster)).toMatchObject({ failing: ["pods a b", "pods b a"] });
    expect(await tainted()).toEqual([]);
  });

  test("a path that loses a fifth of its packets fails with its loss, and the address goes to the pod", async () => {
    const name = await otherHolder();
    await placeShop(name);
    const betweenPods = "ip saddr 10.244.0.0/16 ip daddr 10.244.0.0/16";
    await cluster.router.run("nft", onSwitch(`${betweenPods} numgen random mod 5 0 drop`));

    await eventually(async () => expect((await health(1)).out).toMatch(/between a and b: the path loses \d\d%/));
    await eventually(async () => expect(await holder()).toBe(name));
    await eventually(async () => expect(await check(cluster)).toMatchObject({ failing: ["pods a b", "pods b a"] }));
    expect(await tainted()).toEqual([]);
  });

  test("a path that loses only full-size packets fails, with the MTU as its remedy", async () => {
    await cluster.router.run("nft", onSwitch(`ip daddr ${addresses.c} udp dport 4789 ip length > 1400 drop`));

    await eventually(async () => expect(await tainted()).toEqual(["c"]));
    const { paths } = await check(cluster);
    expect(paths.find(({ kind, from, to }) => kind === "pods" && from === "a" && to === "c")).toMatchObject({
      result: "fails",
      cause: "small packets pass and full-size ones are lost",
      remedy: expect.stringContaining("MTU"),
    });
  });

  test("an address that does not answer at its holder moves", async () => {
    const name = (await holder()) as NodeName;
    const drop = `type filter hook prerouting priority -400; ip daddr ${floating} drop`;
    await cluster[name].run("nft", `table ip fault { chain in { ${drop}; }; }`);
    await expect(visit()).rejects.toThrow();

    await eventually(visit);
    await eventually(async () => expect(await holder()).toBe(name === "a" ? "b" : "a"));
  });

  test("the paths of a stopped node are not known, and a deleted probe is made again", async () => {
    await cluster.down("c");
    await eventually(async () => expect((await check(cluster)).unknown).toContain("pods a c"));
    expect((await check(cluster)).failing.filter((path) => path.startsWith("pods"))).toEqual([]);
    expect(await cluster.c.run("ip", "link")).not.toContain("revoada-probe");
    await cluster.up("c", ...unencrypted);
    await cluster.b.run("ip", "link", "delete", "revoada-probe");
    await eventually(() => cluster.b.run("ip", "link", "show", "revoada-probe"));
    await eventually(async () => expect(await check(cluster)).toMatchObject({ failing: [], unknown: [] }));
  });
});

describe.skipIf(obstacle !== undefined)("a new cluster on a network that carries only the machines' addresses", () => {
  let cluster: ContainerCluster;
  const reaches = async () => {
    const [server] = await cluster.readyPods("server", 1);
    expect(await cluster.exec("client", `timeout 3 wget -qO- ${server?.status?.podIP}:8080`)).toBe("server\n");
  };

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.powerOn();
      await cluster.router.run("nft", dropsPodAddresses);
      await cluster.up("a", "--bootstrap", "--strategy", "solo", ...unencrypted);
      await cluster.ready("a");
      await cluster.up("b", "--join", join(cluster.a.dataDirectory, "join-token"), ...unencrypted);
      await cluster.ready("a", "b");
      await cluster.apply(pod("client", "a"), pod("server", "b"));
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("its pods reach each other with no further setting, also after a restart", async () => {
    await eventually(reaches);
    await eventually(() => cluster.node("a").run("health"));
    for (const name of ["a", "b"] as const) {
      await cluster.down(name);
      await cluster.up(name, ...unencrypted);
    }
    await cluster.ready("a", "b");
    await reaches();
  });

  test("if VXLAN is dropped too, health fails and nothing moves", async () => {
    await cluster.router.run("nft", "add rule bridge fault frames udp dport 4789 drop");
    await eventually(async () => expect((await cluster.node("a").run("health", 1)).out).toContain("UDP port 4789"));
    expect((await cluster.list<Node>("Node")).flatMap(({ spec }) => spec?.taints ?? [])).toEqual([]);
  });
});
