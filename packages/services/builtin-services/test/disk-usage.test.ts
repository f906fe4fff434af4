import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { App, Clock } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import type { PoolUsage } from "@revoada/pod-host/internal/keys";
import { defineService } from "@revoada/service-kit";
import { TestCluster } from "@revoada/service-kit/testing";
import { dayMs } from "@revoada/utils";
import { asStandbyVolume, localVolume, resumeAfterAnnotation } from "@revoada/workload/internal/objects";
import { expect, onTestFinished, test } from "vitest";
import { DirectorySizes } from "../src/disk-usage/directory-sizes.ts";
import type { Facts } from "../src/disk-usage/facts.ts";
import { measureNode } from "../src/disk-usage/measure.ts";
import { type NodeUsage, usageCall } from "../src/disk-usage/node-usage.ts";
import { diskUsageService } from "../src/disk-usage/service.ts";
import { summarize } from "../src/disk-usage/summary.ts";
import { surveyDisks } from "../src/disk-usage/survey.ts";
import { diskUsage } from "../src/methods.ts";

const signal = new AbortController().signal;
const labels = { "compose.revoada.dev/project": "shop" };
const claimOf = (namespace: string, more: object = {}) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { namespace, name: "data", uid: namespace, ...more },
  spec: { volumeName: `pvc-${namespace}` },
});
const podOf = (name: string, owner: string) => ({
  metadata: { namespace: "default", name, uid: name, ownerReferences: [{ uid: owner, controller: true }] },
  spec: { nodeName: "a" },
  status: { containerStatuses: [{ image: "wiki:1" }] },
});
const wiki = { name: "wiki", claims: ["default/data"], programs: [{ pods: ["default/wiki-1"] }] } as unknown as App;
const images = [
  { names: ["docker.io/library/wiki:1"], sizeBytes: 3 },
  { names: ["docker.io/library/old-wiki:1"], sizeBytes: 1 },
];
const facts = {
  isStale: false,
  nowMs: dayMs,
  keepMs: 7 * dayMs,
  claims: [claimOf("shop", { labels }), claimOf("default")],
  volumes: [localVolume(claimOf("default"), undefined, { node: "a", path: "/claims/default_data_new" })],
  held: new Set(),
  pods: [podOf("wiki-1", "set"), podOf("wiki-21", "set")],
  jobs: [],
  nodes: [{ metadata: { name: "a" }, status: { images } }],
  paths: [],
  replaced: [],
} as unknown as Facts;
const empty: NodeUsage = {
  ...{ diskBytes: 9, freeBytes: 4, runtimeBytes: 0, contentBytes: 0, otherBytes: 0 },
  ...{ pools: [], paths: [], deleted: [], pods: [], unmeasured: [] },
};
const pool = (given: Partial<PoolUsage>): PoolUsage => ({
  ...{ id: "live", claim: "shop/data", state: "used", hasSetAside: false, isMeasured: true },
  ...{ dataBytes: 0, historyBytes: 0, copyBytes: 0, setAsideBytes: 0, spareBytes: 0, ...given },
});
const directory = (id: string, bytes: number, isNew = false) => ({
  path: `/claims/default_data_${id}`,
  bytes,
  provisioned: { claim: "default/data", isNew },
});

function summaryOf(a: Partial<NodeUsage>, b: Partial<NodeUsage> = {}, more: Partial<Facts> = {}) {
  const answers = new Map(Object.entries({ a: { ...empty, ...a }, b: { ...empty, ...b } }));
  return summarize(answers, { ...facts, ...more }, [wiki]);
}

test("each byte belongs to one app and one machine, also of a project that is down", () => {
  const { apps, machines, removable } = summaryOf(
    {
      pools: [pool({ dataBytes: 500, historyBytes: 50, spareBytes: 5 })],
      paths: [directory("new", 300)],
      pods: ["wiki-21", "gone"].map((uid) => ({ uid, logBytes: 7, scratchBytes: 0 })),
      runtimeBytes: 40,
      contentBytes: 2,
      otherBytes: 1,
    },
    { pools: [pool({ copyBytes: 550 })] },
  );
  expect(apps).toMatchObject([
    { name: "shop", dataBytes: 500, historyBytes: 50, copyBytes: 550, machines: [{ totalBytes: 555 }, { name: "b" }] },
    { name: "wiki", dataBytes: 300, imageBytes: 30, logBytes: 7, totalBytes: 337 },
    { name: "(no app)", imageBytes: 12, logBytes: 7, otherBytes: 1 },
  ]);
  expect(machines.map(({ totalBytes }) => totalBytes)).toEqual([555 + 337 + 20, 550]);
  expect(removable).toEqual([]);
});

test("a replaced pool is one entry for all its nodes, and has no end while one has lost writes in it", () => {
  const former = pool({ id: "old", state: "replaced", setAsideBytes: 100 });
  const replaced = [
    { name: "shop/data", uid: "", node: "a", place: "standby:old", leftMs: 5, hold: "backup" },
  ] as const;
  const removableWith = (other: PoolUsage) =>
    summaryOf({ pools: [former] }, { pools: [other] }, { replaced }).removable;
  const common = { app: "shop", nodes: ["a", "b"], bytes: 200, command: "revoada volume discard --pool old" };
  expect(removableWith(former)).toMatchObject([{ ...common, kind: "restore", goesInMs: 5, awaitsBackup: true }]);
  const [kept] = removableWith({ ...former, hasSetAside: true });
  expect(kept).toMatchObject({ ...common, kind: "failover" });
  expect(kept?.goesInMs).toBeUndefined();
});

test("set-aside writes and deleted volumes are no data, and each has its command", () => {
  const job = {
    metadata: {
      namespace: "shop",
      labels: { "compose.revoada.dev/deletion": "1" },
      annotations: { [resumeAfterAnnotation]: "604800" },
      creationTimestamp: new Date(0).toISOString(),
    },
    spec: { template: { spec: { volumes: [{ persistentVolumeClaim: { claimName: "data" } }] } } },
  };
  const { apps, removable } = summaryOf(
    { pools: [pool({ dataBytes: 500, livePath: "/live" })], deleted: [{ path: "/live", bytes: 200 }] },
    { pools: [pool({ setAsideBytes: 9, hasSetAside: true })] },
    { jobs: [job] as unknown as Facts["jobs"] },
  );
  expect(apps[0]).toMatchObject({ dataBytes: 300, setAsideBytes: 209 });
  expect(removable).toMatchObject([
    { kind: "deletion", source: "shop", bytes: 200, goesInMs: 6 * dayMs, command: "revoada compose -p shop discard" },
    { kind: "failover", bytes: 9, nodes: ["b"], command: "revoada volume discard shop/data" },
  ]);
});

test("a directory gets a command only if nothing can still need it", () => {
  const paths = [directory("it's", 5)];
  expect(summaryOf({ paths }).removable).toMatchObject([
    { kind: "unused", app: "wiki", command: String.raw`rm -rf '/claims/default_data_it'\''s'` },
  ]);
  expect(summaryOf({ paths: [directory("staged", 5, true), { path: "/own", bytes: 5 }] }).removable).toEqual([]);
  expect(summaryOf({ paths }, {}, { held: new Set(["default/data"]) }).removable).toEqual([]);
  expect(summaryOf({ paths, pools: [pool({ seed: paths[0]?.path })] }).removable).toEqual([]);
  const filling = { id: "new", primary: "a", seed: paths[0]?.path };
  const volumes = facts.volumes.map((one) => asStandbyVolume(one, filling));
  expect(summaryOf({ paths }, {}, { volumes }).removable).toEqual([]);
  const unread = paths.map((one) => ({ ...one, linkedFrom: [] }));
  expect(summaryOf({ paths: unread }).removable).toMatchObject([{ command: undefined }]);
  expect(summaryOf({ paths }, {}, { isStale: true }).removable).toMatchObject([{ command: undefined }]);
});

test("the former files in a mount point are not counted as its data too", () => {
  const place = "/media/.revoada-before-restore-1";
  const { machines } = summaryOf(
    {
      paths: [
        { path: "/media", bytes: 30 },
        { path: place, bytes: 10 },
      ],
    },
    {},
    {
      paths: [{ node: "a", path: "/media", namespaces: ["shop"] }],
      replaced: [{ name: "a:/media", uid: "", node: "a", place, leftMs: 0, hold: undefined }],
    },
  );
  expect(machines[0]).toMatchObject({ dataBytes: 20, setAsideBytes: 10 });
});

function folderWith(files: readonly string[]): string {
  const root = mkdtempSync(join(tmpdir(), "revoada-df-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), crypto.getRandomValues(new Uint8Array(65_536)), { flush: true });
  }
  return root;
}

const du = (path: string): number => 1024 * Number.parseInt(execFileSync("du", ["-sk", path], { encoding: "utf8" }));

test("a node finds what du finds, also behind the link of an operator's volume", async () => {
  const claim = "data/pods/volumes/claims/shop_data_1";
  const root = folderWith([
    `${claim}/row`,
    `${claim}/.revoada-deleted/1/row`,
    "data/wal/1",
    "data/content/1",
    "disk/row",
  ]);
  symlinkSync(join(root, "disk"), join(root, "link"));
  const host = { directory: join(root, "data"), service: () => undefined };
  const order = { paths: [join(root, "link"), join(root, "missing")], isPoolsOnly: false };
  const usage = await measureNode(host, new DirectorySizes({ clock: virtualClock(), signal }), order);
  expect(usage).toMatchObject({
    paths: [
      { bytes: du(join(root, claim)), provisioned: { claim: "shop/data" } },
      { bytes: du(join(root, "disk")) },
      { bytes: 0 },
    ],
    contentBytes: du(join(root, "data/content")),
    otherBytes: du(join(root, "data/wal")),
    unmeasured: [],
  });
  expect(usage.deleted[0]?.bytes).toBe(du(join(root, claim, ".revoada-deleted")));
});

test("a replaced directory that its owner has linked back into use is data, and gets no command", async () => {
  const root = folderWith(["data/wal/1", "media.former/photos/1", "media.older/photos/1"]);
  const path = join(root, "media");
  const places = [`${path}.former`, `${path}.older`] as const;
  symlinkSync(join(places[0], "photos"), path);
  const host = { directory: join(root, "data"), service: () => undefined };
  const order = { paths: [path, ...places], isPoolsOnly: false };
  const usage = await measureNode(host, new DirectorySizes({ clock: virtualClock(), signal }), order);
  const replaced = places.map((place) => ({
    name: `a:${path}`,
    uid: "",
    node: "a",
    place,
    leftMs: 0,
    hold: undefined,
  }));
  const { removable, apps, machines } = summaryOf(
    usage,
    {},
    { paths: [{ node: "a", path, namespaces: ["shop"] }], replaced },
  );
  expect(removable.map(({ command }) => command)).toEqual([`rm -rf ${places[1]}`]);
  expect(apps.find(({ name }) => name === "shop")?.dataBytes).toBe(du(`${path}/`));
  expect(machines[0]?.dataBytes).toBe(du(places[0]));
});

test("a measurement that is late holds up no answer, and gives the next one its figure", async () => {
  const root = folderWith(["row"]);
  const schedule: Clock["schedule"] = (_delayMs, callback) => {
    queueMicrotask(callback);
    return () => undefined;
  };
  const sizes = new DirectorySizes({ clock: { ...virtualClock(), schedule }, signal });
  expect(await sizes.measure([[root]])).toEqual(new Map());
  await expect.poll(async () => (await sizes.measure([[root]])).get(root)).toBe(du(root));
});

test("a machine that is silent or runs 0.6.0 is named, and the others have their figures", async () => {
  const answering = defineService("df", () => ({ calls: [usageCall.handle(() => ({ ...empty, otherBytes: 1 }))] }));
  await using cluster = await new TestCluster({ services: [answering], voters: ["a", "b", "c", "d", "e"] }).start();
  cluster.node("b").isCutOff = true;
  const { host } = cluster.node("a");
  const list = () =>
    host.nodes.list().map((one) => (one.name === "c" ? { ...one, facts: new Map([["version", "0.6.0"]]) } : one));
  const usage = await cluster.clock.run(surveyDisks({ ...host, nodes: { ...host.nodes, list } }));
  expect(usage.machines.map(({ name }) => name)).toEqual(["a", "d", "e"]);
  expect(usage.missing).toEqual([
    { name: "b", why: "it does not answer" },
    { name: "c", why: "it runs an earlier release" },
  ]);
});

test("a worker may neither run the command nor ask another node", async () => {
  await using cluster = await new TestCluster({ services: [diskUsageService()], workers: ["w"] }).start();
  const { control, host } = cluster.node("w");
  await expect(diskUsage.call(control, undefined)).rejects.toMatchObject({ code: "CLUSTER_NODE_RESTRICTED" });
  const asking = usageCall.ask(host, cluster.leader.host.node.id, { paths: [], isPoolsOnly: true });
  await expect(asking).rejects.toThrow("measure the disks of other nodes");
});

test("a large history has a command, and stays in its column", () => {
  const summaryWith = (historyBytes: number) => summaryOf({ pools: [pool({ historyBytes })] }, {}, {});
  const { apps, removable } = summaryWith(2 ** 30);
  expect(apps[0]).toMatchObject({ historyBytes: 2 ** 30, setAsideBytes: 0 });
  expect(removable).toMatchObject([{ bytes: 2 ** 30, command: "revoada volume discard shop/data --history" }]);
  expect(summaryWith(2 ** 20).removable).toEqual([]);
});
