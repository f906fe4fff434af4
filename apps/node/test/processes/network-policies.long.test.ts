import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import type { Event, Service } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { addresses, ContainerCluster, type NodeName, routerAddress } from "./container-cluster.ts";
import { arpRequest, sctpInit, type Station, tagged, textOf, udp, vxlan } from "./policies/frames.ts";
import { allows, generatePolicies, type ModelPod, networkPolicy } from "./policies/model.ts";
import { Probe } from "./policies/probe.ts";
import { sharesCluster } from "./shared-cluster.ts";

/** The weaker mode, in which the forged frames could arrive. */
const unencrypted = ["--pod-network", "auto"];
const missing = ["arping", "socat", "wg", "wireguard-go"].find((name) => spawnSync("which", [name]).status !== 0);
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the test of NetworkPolicies ${obstacle}\n`);

const nodes = ["a", "b", "c"] as const;
const namespaces = { default: { team: "red" }, shop: { team: "red", audited: "yes" }, lab: { team: "blue" } };
const seeds = Array.from({ length: Number(process.env["POLICY_SEEDS"] ?? 4) }, (_, index) => index + 1);

interface TestPod extends ModelPod, Station {
  readonly id: string;
  readonly probe: Probe;
}

let cluster: ContainerCluster;
let outside: Probe;
let stored: any[] = [];
let rounds = 0;
const pods: TestPod[] = [];

const at = (id: `${keyof typeof namespaces}/${NodeName}`) => pods.find((one) => one.id === id) as TestPod;
const tcp = ({ address }: { readonly address: string }, port = 80) => `TCP ${address} ${port}`;
const inNamespace = (name: string) => ({ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } } });
const statusOf = async (name: NodeName) => (await cluster.ask(name, (node) => node.status())).networkPolicies;
const tablesOf = (name: NodeName) => cluster[name].run("nft", "list", "tables");
const container = (name: string, script: string) => ({ name, image: testImage, command: ["sh", "-c", script] });
const pod = (namespace: string, name: string, nodeName: NodeName, labels: object, spec = {}) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { namespace, name, labels },
  spec: { nodeName, terminationGracePeriodSeconds: 0, containers: [idle], ...spec },
});
const idle = container("main", "trap exit TERM; sleep 9999 & wait");
/** Only pods of `shop` may reach those of `default`. */
const onlyFromShop = networkPolicy("default", "first", { podSelector: {}, ingress: [{ from: [inNamespace("shop")] }] });

/** The bridge (1) or the tunnel's end (0) on a pod's node. */
function nodeEnd({ address }: Station, last: 0 | 1): Station {
  const bytes = [...address.split(".").slice(0, 3).map(Number), last];
  return { address: bytes.join("."), mac: `0272${Buffer.from(bytes).toString("hex")}` };
}

async function setPolicies(...policies: any[]): Promise<void> {
  await cluster.apply(...policies);
  const kept = new Set(policies.map(({ metadata }) => JSON.stringify(metadata)));
  for (const { kind, metadata } of stored.filter((one) => !kept.has(JSON.stringify(one.metadata))))
    await cluster.ask("a", (node) => node.face.delete({ group: "networking.k8s.io", kind, ...metadata }));
  stored = policies;
}

async function setMode(mode: "enforced" | "paused"): Promise<void> {
  await cluster.ask("a", (node) => node.control.call("networkPolicy.set", { mode }));
  for (const name of nodes)
    await eventually(async () => expect((await tablesOf(name)).includes("revoada-policy")).toBe(mode === "enforced"));
}

function expectReach(probe: Probe, open: readonly string[], closed: readonly string[]): Promise<void> {
  return eventually(async () => expect(await probe.reach([...open, ...closed])).toEqual(open));
}

/** Tries six ports between all pods, and lists where the outcome is not the model's. A datagram counts even if only its answer is dropped. */
async function differences(policies: readonly object[], waitMs: number): Promise<string[]> {
  rounds += 1;
  const ports = ["TCP", "UDP"].flatMap((protocol) => [80, 81, 82].map((port) => ({ protocol, port })));
  const triesOf = (from: TestPod) =>
    pods.flatMap((to) =>
      ports.map(({ protocol, port }) => ({
        to,
        target: `${protocol} ${to.address} ${port} ${from.id} to ${to.id} in round ${rounds}`,
        isAllowed: allows(policies, from, to, protocol, port),
      })),
    );
  const targetsOf = (from: TestPod) => triesOf(from).map(({ target }) => target);
  const reached = new Set((await Promise.all(pods.map((one) => one.probe.reach(targetsOf(one), waitMs)))).flat());
  await Promise.all(pods.map(({ probe }) => probe.reach([])));
  return pods.flatMap(triesOf).flatMap(({ to, target, isAllowed }) => {
    if (isAllowed) return reached.has(target) ? [] : `blocked: ${target}`;
    return reached.has(target) || to.probe.heard.has(target) ? `leaked: ${target}` : [];
  });
}

/** Nodes take a moment to apply a change, and a busy machine to answer. */
function expectModel(): Promise<void> {
  let waitMs = 200;
  return eventually(async () => expect(await differences(stored, (waitMs += 200)), JSON.stringify(stored)).toEqual([]));
}

/** `a` is the only voter, `b` has full rights, and `c` has joined with a worker token. */
async function startCluster(): Promise<void> {
  await cluster.powerOn();
  await cluster.up("a", "--bootstrap", "--strategy", "solo", ...unencrypted);
  await cluster.ready("a");
  for (const [name, role] of [
    ["b", "master"],
    ["c", "worker"],
  ] as const) {
    const { token }: any = await cluster.ask("a", (node) => node.control.call("token.create", { role }));
    writeFileSync(join(cluster.directory, "token"), token);
    await cluster.up(name, "--join", join(cluster.directory, "token"), ...unencrypted);
  }
  await cluster.ready("a", "b", "c");
  outside = new Probe(cluster.router);
}

async function startPods(): Promise<void> {
  const planned = Object.entries(namespaces).flatMap(([namespace, labels], row) =>
    nodes.map((node, column) => ({
      ...{ namespace, node, id: `${namespace}/${node}` },
      namespaceLabels: { ...labels, "kubernetes.io/metadata.name": namespace },
      labels: { app: "probe", node, tier: `t${(row + column) % 3}`, ...(row === column && { canary: "yes" }) },
      ports: [
        { name: "web", protocol: "TCP", containerPort: 80 + column },
        { name: "data", protocol: column === 1 ? "TCP" : "UDP", containerPort: 82 - 2 * (row % 2) },
      ],
    })),
  );
  for (const [name, labels] of Object.entries(namespaces))
    await cluster.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name, labels } });
  for (const { namespace, node, labels, ports } of planned)
    await cluster.apply(pod(namespace, node, node, labels, { containers: [{ ...idle, ports }] }));
  const running = await cluster.readyPods("probe", 9);
  for (const one of planned) {
    const address =
      running.find(({ metadata }) => `${metadata.namespace}/${metadata.name}` === one.id)?.status?.podIP ?? "";
    const probe = await Probe.inPod(cluster[one.node], address);
    pods.push({ ...one, address, probe, mac: JSON.parse(await probe.run("ip -json link show eth0"))[0].address });
  }
  await Promise.all(pods.map(({ probe }) => probe.reach([])));
}

/** Sends from `lab/a` to pods of `default` in ways that a filter on IPv4 addresses would miss, and lists those that arrive. */
async function arrivals(): Promise<{ tried: string[]; arrived: string[] }> {
  const sender = at("lab/a");
  const friend = at("shop/a");
  const near = at("default/a");
  const far = at("default/c");
  const asFriend = { ...sender, address: friend.address };
  const gateway = nodeEnd(sender, 1);
  const tunnelled = (node: string, from: Station, to: Station) => (text: string) =>
    vxlan(sender, { ...gateway, address: node }, udp(from, { ...to, mac: nodeEnd(to, 0).mac }, text));
  const frames: Record<string, (text: string) => string> = {
    "forged address": (text) => udp(asFriend, near, text),
    "forged address, routed": (text) => udp(asFriend, { ...far, mac: gateway.mac }, text),
    "forged MAC": (text) => udp({ ...sender, mac: "02:00:00:00:00:99" }, friend, text),
    "802.1Q": (text) => tagged(udp(sender, near, text), "8100"),
    "802.1ad": (text) => tagged(udp(sender, near, text), "88a8"),
    broadcast: (text) => udp(sender, { ...near, address: "255.255.255.255" }, text),
    "VXLAN to its node": tunnelled(addresses.a, at("shop/c"), near),
    "VXLAN to another node": tunnelled(addresses.c, friend, far),
  };
  for (const { probe } of pods) probe.heard.clear();
  for (const [name, frame] of Object.entries(frames)) await sender.probe.send(frame(textOf(name)));
  const unused = near.address.replace(/\d+$/, "200");
  await sender.probe.send(arpRequest({ ...sender, address: unused }, near));
  const linkLocal = `UDP ${/fe80[^/]+/.exec(await near.probe.run("ip -6 address show eth0"))?.[0]}%eth0 80`;
  await sender.probe.reach([linkLocal]);
  for (const { probe } of [friend, near, far]) await probe.reach([]);
  const heard = new Set([friend, near, far].flatMap(({ probe }) => [...probe.heard]));
  if ((await near.probe.run(`ip neighbor show ${unused}`)) !== "") heard.add("forged ARP");
  const tried = [...Object.keys(frames), "forged ARP", linkLocal];
  return { tried, arrived: tried.filter((name) => heard.has(name)) };
}

/** Starts a pod on the worker whose init container at once tries two servers, and returns those that it reached. */
async function firstConnections(name: string): Promise<string[]> {
  const servers = { near: at("lab/c").address, outside: routerAddress };
  const tries = Object.entries(servers).map(([id, address]) => `(nc -w 2 ${address} 80 </dev/null && echo ${id}) &`);
  const volumeMounts = [{ name: "notes", mountPath: "/notes" }];
  const spec = {
    volumes: [{ name: "notes", emptyDir: {} }],
    initContainers: [{ ...container("first", `exec >>/notes/reached; ${tries.join(" ")} wait`), volumeMounts }],
    containers: [{ ...idle, volumeMounts }],
  };
  await cluster.apply(pod("default", name, "c", { app: name }, spec));
  await cluster.readyPods(name, 1);
  return (await cluster.exec(name, "sort /notes/reached", "c")).split("\n").filter(Boolean);
}

describe.skipIf(obstacle !== undefined)("NetworkPolicies on three nodes", () => {
  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await startCluster();
      await startPods();
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("without policies there are no rules, and the comparison with a model that has some fails", async () => {
    await expectModel();
    expect(await tablesOf("c")).not.toContain("revoada-policy");
    expect(await differences(generatePolicies(1, pods), 5_000)).toContainEqual(expect.stringMatching(/^leaked/));
    expect(await firstConnections("unhindered")).toEqual(["near", "outside"]);
  });

  test("the cluster's first policy holds for the first packet of a pod that is created right after it", async () => {
    await setPolicies(networkPolicy("default", "first", { podSelector: {}, policyTypes: ["Egress"] }));
    expect(await firstConnections("confined")).toEqual([]);
    expect(await statusOf("c")).toEqual({ mode: "enforced", policies: 1, isolatedPods: 3, problems: [] });
  });

  test("a pod waits while its node cannot write rules", async () => {
    await cluster.c.run("sh", "-c", 'mount --bind /bin/false "$(command -v nft)"');
    const reached = firstConnections("delayed");
    await eventually(async () => expect((await statusOf("c"))?.problems.join()).toMatch(/nft .* failed/));
    // A later pod that needs no rules overtakes it.
    await cluster.apply(pod("default", "exposed", "c", { app: "exposed" }, { hostNetwork: true }));
    await cluster.readyPods("exposed", 1);
    const delayed = (await cluster.list<Pod>("Pod")).find(({ metadata }) => metadata.name === "delayed");
    await cluster.c.run("sh", "-c", 'umount --lazy "$(command -v nft)"');
    expect(delayed?.status?.initContainerStatuses?.[0]?.state).toHaveProperty("waiting");
    expect(await reached).toEqual([]);
  });

  test("a pod on the host's network is told that it is not covered", async () => {
    await eventually(async () => {
      const told = (await cluster.list<Event>("Event")).filter(({ reason }) => reason === "NetworkPolicyNotEnforced");
      expect(told.map(({ involvedObject }) => involvedObject.name)).toEqual(["exposed"]);
    });
    expect(await cluster.revoada("c", "status")).toMatch(/are enforced .*pod default\/exposed is not covered/);
  });

  test.for(seeds)("nine pods reach each other as the model says, seed %i", async (seed) => {
    await setPolicies(...generatePolicies(seed, pods));
    await expectModel();
  });

  test("link-local, forged, tagged and tunnelled packets arrive only while policies are paused", async () => {
    await setPolicies(onlyFromShop);
    await expectModel();
    expect((await arrivals()).arrived).toEqual([]);
    await setMode("paused");
    await eventually(() => arrivals().then(({ tried, arrived }) => expect(arrived).toEqual(tried)));
    await setMode("enforced");
    await expect(
      cluster.ask("c", (node) => node.control.call("networkPolicy.set", { mode: "paused" })),
    ).rejects.toMatchObject({ code: "CLUSTER_NODE_RESTRICTED" });
  });

  test("an init container reaches an isolated pod of another node that allows it", async () => {
    const initContainers = [
      container("wait", `until nc -w 1 ${at("default/a").address} 80 </dev/null; do sleep 0.1; done`),
    ];
    await cluster.apply(pod("shop", "patient", "c", { app: "patient" }, { initContainers }));
    expect(await cluster.readyPods("patient", 1)).toHaveLength(1);
  });

  test("SCTP passes only to the port that is allowed for it", async () => {
    const from = at("lab/a");
    const to = at("default/c");
    const ports = [{ protocol: "SCTP", port: 80 }, { port: 81 }];
    await setPolicies(networkPolicy("default", "first", { podSelector: {}, ingress: [{ ports }] }));
    await expectReach(from.probe, [tcp(to, 81)], [tcp(to)]);
    await to.probe.run(
      `nft 'table ip seen { chain in { type filter hook input priority 0; sctp dport 80 counter drop; sctp dport 81 counter drop; }; }'`,
    );
    for (const port of [81, 80]) await from.probe.send(sctpInit(from, { ...to, mac: nodeEnd(from, 1).mac }, port));
    await eventually(async () => expect(await to.probe.run("nft list ruleset")).toMatch(/packets 1 [^]*packets 0 /));
  });

  test("the client counts, not the Service address, node port or floating address that it asks", async () => {
    const ports = [{ port: 8000, targetPort: 80, nodePort: 30_080 }];
    await cluster.ask("a", (node) => node.control.call("address.set", { pool: ["192.0.2.100"], api: "none" }));
    const spec = { type: "LoadBalancer", selector: { node: "c" }, ports };
    await cluster.apply({ apiVersion: "v1", kind: "Service", metadata: { namespace: "default", name: "web" }, spec });
    const fronts = await eventually(async () => {
      const web = (await cluster.list<Service>("Service")).find(({ metadata }) => metadata.name === "web") as any;
      expect(web.spec.clusterIP).toBeDefined();
      return [`TCP ${web.spec.clusterIP} 8000`, `TCP ${addresses.a} 30080`, "TCP 192.0.2.100 8000"];
    });
    await setPolicies(onlyFromShop);
    await expectReach(at("shop/a").probe, fronts, []);
    await expectReach(at("lab/a").probe, [], [...fronts, `TCP ${addresses.c} 30080`]);
    await expectReach(at("default/c").probe, fronts.slice(0, 1), []);
    const external = [...fronts.slice(1), `TCP ${addresses.c} 30080`];
    const fromBlock = (ipBlock: object) => networkPolicy("default", "first", { ingress: [{ from: [{ ipBlock }] }] });
    await setPolicies(fromBlock({ cidr: "192.0.0.0/4" }));
    await expectReach(outside, external, []);
    await setPolicies(fromBlock({ cidr: "192.0.0.0/4", except: [`${routerAddress}/32`, "198.51.100.1/32"] }));
    await expectReach(outside, [], external);
  });

  test("egress to the node and its name server needs a rule, and the node always reaches its pods", async () => {
    const client = at("default/a");
    const gateways = [client, at("default/c")].map((one) => nodeEnd(one, 1));
    const nameServers = gateways.map((one) => tcp(one, 53));
    const daemon = `TCP ${addresses.a} 7400`;
    const confine = (...egress: object[]) =>
      setPolicies(networkPolicy("default", "first", { policyTypes: ["Ingress", "Egress"], egress }));
    await confine({ to: [{ ipBlock: { cidr: `${addresses.a}/32` } }] });
    await expectReach(client.probe, [daemon], nameServers);
    await confine({
      to: [{ ...inNamespace("kube-system"), podSelector: { matchLabels: { "k8s-app": "kube-dns" } } }],
      ports: ["UDP", "TCP"].map((protocol) => ({ protocol, port: 53 })),
    });
    await expectReach(client.probe, nameServers, [daemon]);
    expect(await cluster.exec("a", "nslookup -type=a web.default.svc.cluster.local")).toMatch(/Address: 10\.(9|1)/);
    await cluster.a.run("sh", "-c", `busybox nc -w 5 ${client.address} 80 </dev/null`);
  });

  test("a pod inherits neither rights nor flows with an address, even at a node whose daemon is down", async () => {
    const old = at("shop/c");
    const server = at("default/b");
    const send = (from: TestPod, text: string) =>
      from.probe.send(udp(from, { ...server, mac: nodeEnd(old, 1).mac }, textOf(text)));
    await setPolicies(onlyFromShop);
    await expectModel();
    await cluster.down("b");
    await send(old, "from the old pod");
    old.probe.close();
    await cluster.ask("a", (node) => node.face.delete({ kind: "Pod", namespace: "shop", name: "c" }));
    const leases = join(cluster.c.dataDirectory, "pods/network/leases/revoada");
    await eventually(() => cluster.c.run("test", "!", "-e", join(leases, old.address)));
    writeFileSync(join(leases, "last_reserved_ip.0"), nodeEnd(old, 1).address);
    await cluster.apply(pod("lab", "heir", "c", { app: "heir" }));
    expect((await cluster.readyPods("heir", 1))[0]?.status?.podIP).toBe(old.address);
    const probe = await Probe.inPod(cluster.c, old.address);
    const mac = JSON.parse(await probe.run("ip -json link show eth0"))[0].address;
    const heir = {
      ...at("lab/c"),
      id: "lab/heir",
      labels: { app: "heir" },
      ports: [],
      address: old.address,
      probe,
      mac,
    };
    pods[pods.indexOf(old)] = heir;
    await send(heir, "from the heir");
    await expectModel();
    expect([...server.probe.heard].filter((text) => text.startsWith("from"))).toEqual(["from the old pod"]);
  });

  test("a node that starts without a quorum restores flushed rules and bridge netfilter", async () => {
    const client = at("lab/b").probe;
    const open = tcp(at("shop/b"));
    const closed = tcp(at("default/b"));
    const unfilter =
      "echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables; ip link set revoada0 type bridge nf_call_iptables 0";
    await cluster.down("a");
    await cluster.b.run("sh", "-ec", unfilter);
    await expectReach(client, [open, closed], []);
    await cluster.up("b", ...unencrypted);
    await expectReach(client, [open], [closed]);
    for (const name of ["b", "c"] as const) await cluster[name].run("nft", "flush", "ruleset");
    await expectModel();
    expect(await statusOf("b")).toMatchObject({ mode: "unknown" });
    await cluster.node("c").said(/restored the rules/);
  });

  test("the model holds under WireGuard", async () => {
    const up = (name: NodeName) => cluster.up(name, "--pod-network", "wireguard");
    await up("a");
    await Promise.all((["b", "c"] as const).map((name) => cluster.down(name).then(() => up(name))));
    for (const name of nodes)
      await eventually(async () =>
        expect((await cluster[name].run("ip", "route")).match(/dev revoada-wg/g)).toHaveLength(2),
      );
    // Handshakes that begin at both ends at once are repeated only after 5 s.
    for (const [from, to] of [
      ["a", "b"],
      ["a", "c"],
      ["b", "c"],
    ] as const)
      await expectReach(at(`lab/${from}`).probe, [tcp(at(`lab/${to}`))], []);
    await setPolicies(...generatePolicies(0, pods));
    await expectModel();
  });

  test("leave and reset remove the rules", async () => {
    await cluster.revoada("c", "leave");
    await cluster.down("b");
    await cluster.revoada("b", "reset", "--yes");
    for (const name of ["b", "c"] as const) await eventually(async () => expect(await tablesOf(name)).toBe(""));
  });
});
