import type { OverviewRepository } from "@revoada/fabric";
import { expect, test } from "vitest";
import { assess, reportOf, withoutNamespaces } from "../src/risks/report.ts";
import { app, downIn, TestCluster } from "./cluster.ts";

const onA = { nodeSelector: { "kubernetes.io/hostname": "a" } };
const named = (name: string) => ({ name, namespace: "default" });
const claimed = { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] };

function mounting(path: string, mount: object = {}, pod: object = {}) {
  return {
    pod: { volumes: [{ name: "host", hostPath: { path } }], ...pod },
    container: { volumeMounts: [{ name: "host", mountPath: "/data", ...mount }] },
  };
}

function claim(spec: object = {}) {
  const wanted = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, ...spec };
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { ...named("data"), uid: "claim" },
    spec: wanted,
  };
}

function hostPathVolume(spec: object = {}) {
  const own = { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, hostPath: { path: "/srv/data" } };
  const metadata = { name: "pv", uid: "volume" };
  return { apiVersion: "v1", kind: "PersistentVolume", metadata, spec: { ...own, storageClassName: "own", ...spec } };
}

function cronJob(options: Parameters<typeof app>[1], spec: object = {}) {
  const { template } = app("nightly", options).spec;
  const job = { template: { ...template, spec: { ...template.spec, restartPolicy: "Never" } } };
  const schedule = { schedule: "0 3 1 6 *", jobTemplate: { spec: job }, ...spec };
  return { apiVersion: "batch/v1", kind: "CronJob", metadata: named("nightly"), spec: schedule };
}

function service(name: string, spec: object = {}, addresses: readonly string[] = []) {
  return {
    ...{ apiVersion: "v1", kind: "Service", metadata: named(name) },
    spec: { selector: { app: name }, ports: [{ port: 80, nodePort: 30_080 }], clusterIP: "10.96.0.50", ...spec },
    status: { loadBalancer: { ingress: addresses.map((ip) => ({ ip })) } },
  };
}

function ingress(backend: string, addresses: readonly string[]) {
  const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name: backend, port: { number: 80 } } } }];
  return {
    ...{ apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata: named(backend) },
    spec: { rules: [{ host: `${backend}.example.org`, http: { paths } }] },
    status: { loadBalancer: { ingress: addresses.map((ip) => ({ ip })) } },
  };
}

async function clusterWith(...objects: readonly object[]): Promise<TestCluster> {
  const cluster = await TestCluster.of();
  await cluster.apply(...objects);
  return cluster;
}

async function downWithoutA(...objects: readonly object[]): Promise<readonly string[]> {
  return downIn(await (await clusterWith(...objects)).lose("a"));
}

test.for([
  ["/srv/photos/", "path/default/srv/photos host-path"],
  ["/run/media/disk", "path/default/run/media/disk host-path"],
  ["/dev/ttyUSB0", "path/default/dev/ttyUSB0 device"],
])("a program with the hostPath %s stays down, although its pod could start elsewhere", async ([path = "", outage]) => {
  const { outages, programs } = await (await clusterWith(app("web", mounting(path)))).lose("a");
  expect(`${outages[0]?.id} ${outages[0]?.reason}`).toBe(outage);
  expect(outages[1]).toMatchObject({ id: "program/deployment/default/web", causedBy: outages[0]?.id });
  expect(programs).toMatchObject([{ outcome: "down" }]);
});

test.for(["/etc/localtime", "/var/run/docker.sock", "/srv/agent.sock", "/proc", "/", "/dev/net/tun", "/var/log/pods"])(
  "the hostPath %s is no data",
  async (path) => {
    expect(await downWithoutA(app("web", mounting(path)))).toEqual([]);
  },
);

test("a subPath of the machine's root is data", async () => {
  expect(await downWithoutA(app("web", mounting("/", { subPath: "srv/a" })))).toContain("path/default/srv/a host-path");
});

test("files that each replica reads on its own machine are a doubt, and those that it writes a risk", async () => {
  const rule = { topologyKey: "kubernetes.io/hostname", whenUnsatisfiable: "DoNotSchedule", maxSkew: 3 };
  const spread = { affinity: {}, topologySpreadConstraints: [rule] };
  const web = (readOnly: boolean) => app("web", { replicas: 3, ...mounting("/etc/web", { readOnly }, spread) });
  const { survives, doubts } = await (await clusterWith(web(true))).lose("a");
  expect(survives).toBe(true);
  expect(doubts?.map(({ message }) => message)).toContainEqual(expect.stringContaining("/etc/web"));
  expect(await downWithoutA(web(false))).toContain("path/default/etc/web host-path");
});

test("a DaemonSet's view of each machine is no risk, but a DaemonSet on one machine and its data are", async () => {
  const agent = (pod: object) => app("agent", { kind: "DaemonSet", ...mounting("/var/lib/agent", {}, pod) });
  expect(await downWithoutA(agent({}))).toEqual([]);
  expect(await downWithoutA(agent(onA))).toContain("path/default/var/lib/agent host-path");
  expect(await downWithoutA(app("agent", { kind: "DaemonSet", pod: onA }))).toEqual([
    "program/daemonset/default/agent only-machine",
  ]);
});

test("a device plugin on one machine is not missed without it", async () => {
  const plugin = app("gpu", { kind: "DaemonSet", ...mounting("/var/lib/kubelet/device-plugins", {}, onA) });
  expect(await downWithoutA(plugin)).toEqual([]);
});

test("a hostPath PersistentVolume is on the machine of its pod", async () => {
  const objects = [hostPathVolume(), claim({ storageClassName: "own" }), app("db", { pod: claimed })];
  expect(await downWithoutA(...objects)).toContain("volume/default/data local-volume");
});

test("a volume that no pod uses now is a risk, also once its claim is gone", async () => {
  const term = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["a"] }] };
  const nodeAffinity = { required: { nodeSelectorTerms: [term] } };
  const unused = claim({ storageClassName: "own", volumeName: "pv" });
  expect(await downWithoutA(hostPathVolume({ nodeAffinity }), unused)).toEqual(["volume/default/data local-volume"]);
  const kept = { nodeAffinity, claimRef: { ...named("old"), uid: "old" }, persistentVolumeReclaimPolicy: "Retain" };
  expect(await downWithoutA(hostPathVolume(kept))).toEqual(["volume/pv local-volume"]);
});

test("a pinned CronJob without a pod stays down, unless it is suspended", async () => {
  expect(await downWithoutA(cronJob({ pod: onA }))).toEqual(["program/cronjob/default/nightly unschedulable"]);
  expect(await downWithoutA(cronJob({ pod: { nodeName: "a" } }))).toHaveLength(1);
  expect(await downWithoutA(cronJob({ pod: onA }, { suspend: true }))).toEqual([]);
  expect(await downWithoutA(cronJob({}))).toEqual([]);
  expect(downIn(await (await clusterWith(cronJob({ pod: onA }))).lose("b"))).toEqual([]);
});

test("a CronJob stays down with its local claim", async () => {
  const { outages } = await (
    await clusterWith(claim(), app("db", { pod: claimed }), cronJob({ pod: claimed }))
  ).lose("a");
  expect(outages.at(-1)).toMatchObject({ id: "program/cronjob/default/nightly", causedBy: "volume/default/data" });
});

test("the hostPath of a pinned program without a pod is a risk, and that of a CronJob that may run anywhere a doubt", async () => {
  const stopped = app("web", { replicas: 0, ...mounting("/srv/photos", {}, onA) });
  expect(await downWithoutA(stopped)).toEqual(["path/default/srv/photos host-path"]);
  expect(await (await clusterWith(cronJob(mounting("/srv/dumps")))).lose("a")).toMatchObject({
    survives: true,
    doubts: [{ affects: ["program/cronjob/default/nightly"] }],
  });
});

test("an Ingress stays down with the only pod of its controller", async () => {
  const cluster = await clusterWith(app("proxy", { kind: "DaemonSet", pod: onA }), app("web", { on: "b" }));
  await cluster.put(service("proxy", {}, ["192.0.2.100"]), ingress("web", ["192.0.2.100"]));
  expect(assess([await cluster.lose("a")]).findings).toMatchObject([
    { id: "program/daemonset/default/proxy", affects: expect.arrayContaining(["ingress/default/web"]) },
  ]);
});

test("an Ingress at the address of one machine is a risk, and at those of several a doubt", async () => {
  const cluster = await TestCluster.of();
  await cluster.put(ingress("web", ["192.0.2.1"]));
  expect(downIn(await cluster.lose("a"))).toEqual(["ingress/default/web no-holder"]);
  await cluster.put(ingress("web", ["192.0.2.1", "192.0.2.2"]));
  expect(await cluster.lose("a")).toMatchObject({ survives: true, doubts: [{ affects: ["ingress/default/web"] }] });
});

const directory = (...holders: NonNullable<OverviewRepository["holders"]>) => ({ location: "/mnt/backups", holders });

test.for<readonly [string, OverviewRepository, string | undefined]>([
  ["on its disk", directory({ node: "a" }), "only-repository"],
  ["on another's disk", directory({ node: "b" }), undefined],
  ["on two disks", directory({ node: "a" }, { node: "b" }), undefined],
  ["that it exports", directory({ node: "a" }, { node: "b", server: "nas.lan" }), "only-repository"],
  ["that others mount from it", directory({ node: "b", server: "192.0.2.1" }), "only-repository"],
  ["that only it has mounted", directory({ node: "a", server: "nas" }), "shared-volume"],
  ["that two have mounted", directory({ node: "a", server: "nas" }, { node: "b", server: "nas" }), undefined],
  ["at its name", { location: "sftp:anna@a.lan:/srv/backups" }, "only-repository"],
  ["at its address", { location: "rest:https://anna:***@192.0.2.1:8000/" }, "only-repository"],
  [
    "at its address, for a user with an @",
    { location: "rest:https://anna@example.org:***@192.0.2.1/" },
    "only-repository",
  ],
  ["outside", { location: "s3:s3.example.com/a" }, undefined],
  ["at the Service of its program", { location: "s3:http://10.96.0.50/bucket" }, "only-repository"],
  ["at a node port of that Service", { location: "rest:http://192.0.2.2:30080/" }, "only-repository"],
  ["at the Ingress of that Service", { location: "s3:store.example.org/bucket" }, "only-repository"],
])("the loss of a machine and a backup repository %s", async ([, repository, reason]) => {
  const cluster = await clusterWith(claim(), app("store", { pod: claimed }));
  await cluster.put(service("store"), ingress("store", []));
  const outage = (await cluster.lose("a", { repository })).outages.find(({ id }) => id === "backup/repository");
  expect(outage?.reason).toBe(reason);
  expect(outage?.causedBy).toBeUndefined();
});

test("a directory that no master has shown, and a server on loopback, are a doubt", async () => {
  for (const repository of [directory(), { location: "rest:http://localhost:8000/" }])
    expect((await (await TestCluster.of()).lose("a", { repository })).doubts).toMatchObject([
      { message: expect.stringContaining("which machine has the backup repository") },
    ]);
});

test("an image cannot come from a registry on the lost machine", async () => {
  const pulling = (image: string) => app("web", { container: { image } });
  expect(await downWithoutA(pulling("192.0.2.1:5000/web:1"))).toEqual(["program/deployment/default/web image"]);
  expect(await downWithoutA(pulling("192.0.2.2:5000/web:1"))).toEqual([]);
});

test("an accepted pin covers no hostPath, and an accepted hostPath no further program", async () => {
  const assessed = async (...objects: readonly object[]) => assess([await (await clusterWith(...objects)).lose("a")]);
  const pinned = await assessed(app("web", { pod: onA }));
  const withData = await assessed(app("web", mounting("/data", {}, onA)));
  const withTwo = await assessed(app("web", mounting("/data", {}, onA)), app("db", mounting("/data")));
  const accepting = ({ findings }: typeof pinned) => new Map(findings.map(({ id, reasons }) => [id, reasons]));
  expect(reportOf(withData, accepting(pinned)).state).toBe("at-risk");
  expect(reportOf(withData, accepting(withData)).state).toBe("survives");
  expect(reportOf(withTwo, accepting(withData)).state).toBe("at-risk");
});

test("the programs and volumes of a copy are no risk", async () => {
  const predictions = [await (await clusterWith(app("web", { pod: onA }))).lose("a")];
  expect(assess(withoutNamespaces(predictions, ["default"])).findings).toEqual([]);
  expect(assess(withoutNamespaces(predictions, ["web"])).findings).toHaveLength(1);
});

test("a container that would be pulled from its registry leaves no doubt, and a process does", async () => {
  const usage = new Map(["a", "b", "c"].map((name) => [name, { availableBytes: 2 ** 32, pods: new Map() }]));
  const summary = async (container: object) => {
    const prediction = await (await clusterWith(app("web", { container }))).lose("a", { usage });
    expect(prediction.unknowns).not.toEqual([]);
    return reportOf(assess([prediction]), new Map()).summary;
  };
  expect(await summary({ image: "example.org/web:1" })).toBe("survives the loss of any one machine");
  expect(await summary({})).toBe("survives the loss of any one machine, with 1 doubt (revoada risk list)");
});

test("a provider's bucket is not on a machine that is called s3", async () => {
  const cluster = await TestCluster.of(["s1", "s2", "s3"]);
  const down = async (location: string) => downIn(await cluster.lose("s3", { repository: { location } }));
  expect(await down("s3:s3.amazonaws.com/bucket")).toEqual([]);
  expect(await down("s3:https://s3.example.org:9000/bucket")).toEqual(["backup/repository only-repository"]);
});

test("a pin is a part of the risk of a hostPath, but an accepted hostPath covers no lack of room", async () => {
  const assessed = async (...objects: readonly object[]) => assess([await (await clusterWith(...objects)).lose("a")]);
  for (const pin of [onA, { nodeName: "a" }])
    expect((await assessed(app("web", mounting("/mnt/nas", {}, pin)))).findings).toHaveLength(1);
  const large = { resources: { requests: { cpu: "3" } } };
  const { pod, container } = mounting("/mnt/nas");
  const web = app("web", { pod, container: { ...container, ...large } });
  const accepted = new Map((await assessed(web)).findings.map(({ id, reasons }) => [id, reasons]));
  const crowded = await assessed(web, ...["b", "c"].map((on) => app(on, { on, container: large })));
  expect(reportOf(crowded, accepted).risks.filter(({ isAccepted }) => !isAccepted)).toMatchObject([
    { id: "program/deployment/default/web", message: expect.stringContaining("Insufficient cpu") },
  ]);
});

const onExport = (server: string) => ({ volumes: [{ name: "files", nfs: { server, path: "/" } }] });

test("a program on another machine stays down with the program that serves its NFS volume", async () => {
  const cluster = await clusterWith(app("files", { pod: onA }), app("web", { on: "b", pod: onExport("10.96.0.50") }));
  await cluster.put(service("files"));
  expect((await cluster.lose("a")).outages.at(-1)).toMatchObject({
    id: "program/deployment/default/web",
    causedBy: "program/deployment/default/files",
  });
});

test("an NFS server that a pod gives by name is a doubt, and one at an outside address is none", async () => {
  const doubts = async (server: string) =>
    (await (await clusterWith(app("web", { pod: onExport(server) }))).lose("a")).doubts?.filter(({ message }) =>
      message.includes("file server"),
    );
  expect(await doubts("nas.lan")).toHaveLength(1);
  expect(await doubts("192.0.2.200")).toEqual([]);
});

/** A cluster whose nodes have these public addresses, with an Ingress and its controller's Service at them. */
async function withPublicAddresses(outer: Readonly<Record<string, string>>): Promise<TestCluster> {
  const cluster = await TestCluster.of();
  for (const [name, address] of Object.entries(outer))
    await cluster.changeNode(name, (node) => ({
      ...node,
      metadata: { ...node.metadata, annotations: { "revoada.dev/pod-network": "auto" } },
      status: { ...node.status, addresses: [{ type: "ExternalIP", address }] },
    }));
  const addresses = [...new Set(Object.values(outer))];
  await cluster.put(service("proxy", {}, addresses), ingress("web", addresses));
  return cluster;
}

test("the loss of one of several public machines names its DNS record, and those that remain", async () => {
  const cluster = await withPublicAddresses({ a: "203.0.113.11", b: "203.0.113.12" });
  expect(await cluster.lose("a")).toMatchObject({
    survives: true,
    records: [{ host: "web.example.org", address: "203.0.113.11", from: "a", remaining: ["203.0.113.12"] }],
    doubts: [{ message: expect.stringContaining("A record of web.example.org → 203.0.113.11 would go dead") }],
  });
  expect(await cluster.lose("c")).toMatchObject({ survives: true, doubts: [] });
});

test("ports that only one public machine serves go down with it, but not the Ingresses", async () => {
  const cluster = await withPublicAddresses({ a: "203.0.113.11", b: "203.0.113.12" });
  await cluster.put(service("mail", { ports: [{ port: 25 }] }, ["203.0.113.11"]));
  expect(downIn(await cluster.lose("a"))).toEqual(["address/203.0.113.11 no-holder"]);
});

test("the loss of the only public machine is one risk for all visitors, whose remedy is no pool", async () => {
  const cluster = await withPublicAddresses({ a: "203.0.113.11" });
  expect(assess([await cluster.lose("a")]).findings).toMatchObject([
    {
      id: "address/203.0.113.11",
      message: expect.stringMatching(/no visitor would get in.*A record of web\.example\.org → 203\.0\.113\.11/),
      remedy: expect.stringContaining("--public-address"),
      affects: expect.arrayContaining(["ingress/default/web"]),
    },
  ]);
});

test("an address that leads to two machines loses no record with one of them", async () => {
  const prediction = await (await withPublicAddresses({ a: "203.0.113.11", b: "203.0.113.11" })).lose("a");
  expect(prediction).toMatchObject({ survives: true, doubts: [{ message: expect.stringContaining("what forwards") }] });
  expect(prediction.records).toBeUndefined();
});
