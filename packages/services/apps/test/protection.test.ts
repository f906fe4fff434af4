import {
  type App,
  type OverviewClaimBackup,
  type OverviewPathBackup,
  type Risk,
  type RiskReport,
  risksKey,
  type ServiceHost,
} from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { protectionOf } from "../src/protection.ts";

const shop: App = {
  ...{ id: "shop", name: "shop", namespace: "shop", isProject: true, state: "up", unchecked: [], isMuted: false },
  urls: [{ url: "https://shop.example.org", ingress: "web", address: "192.0.2.100" }],
  programs: [
    { face: "kubernetes", kind: "Deployment", namespace: "shop", name: "web", pods: ["shop/web-1"] },
    { face: "kubernetes", kind: "CronJob", namespace: "shop", name: "dump", pods: [] },
  ],
  claims: ["shop/data", "shop/media"],
  nodes: ["a"],
};
const sound: RiskReport = { state: "survives", summary: "survives", nodes: ["a", "b", "c"], risks: [] };
const accepted: Risk = { id: "x", nodes: ["a"], message: "without a", remedy: "", isAccepted: true };

interface Cluster {
  readonly app?: Partial<App>;
  readonly report?: Partial<RiskReport>;
  readonly claimBackups?: () => Promise<readonly OverviewClaimBackup[]>;
  readonly paths?: readonly OverviewPathBackup[];
  readonly stored?: readonly KubernetesObject[];
}

async function protection({ app, report, claimBackups = async () => [], paths = [], stored = [] }: Cluster) {
  const clock = virtualClock();
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  for (const one of stored) await objects.write({ writes: [{ type: "put", ref: refOf(one), value: valueOf(one) }] });
  const service = ((key: unknown) =>
    key === risksKey
      ? { report: async () => ({ ...sound, ...report }) }
      : { claimBackups, pathBackups: async () => paths }) as ServiceHost["service"];
  const host = { service, objects, clock, signal: new AbortController().signal };
  return (await clock.run(protectionOf(host, [{ ...shop, ...app }], 1_500))).get("shop");
}

const survival = async (cluster: Cluster) => (await protection(cluster))?.survival;

function backup(data: Partial<OverviewClaimBackup>, media: Partial<OverviewClaimBackup>, cluster: Cluster = {}) {
  const claimBackups = async () => [
    { namespace: "shop", name: "data", ...data },
    { namespace: "shop", name: "media", ...media },
  ];
  return protection({ ...cluster, claimBackups }).then((found) => found?.backup);
}

function dumpingTo(path: string): KubernetesObject {
  const pod = { containers: [{ name: "dump", image: "dump" }], restartPolicy: "Never" };
  const template = { spec: { ...pod, volumes: [{ name: "out", hostPath: { path } }] } };
  const spec = { schedule: "@daily", jobTemplate: { spec: { template } } };
  return { apiVersion: "batch/v1", kind: "CronJob", metadata: { name: "dump", namespace: "shop" }, ...{ spec } };
}

test.for([
  "pod/shop/web-1",
  "program/cronjob/shop/dump",
  "volume/shop/data",
  "ingress/shop/web",
  "address/192.0.2.100",
])("an app is at risk with %s, also if the risk was accepted", async (id) => {
  expect(await survival({ report: { risks: [{ ...accepted, affects: [id] }] } })).toEqual({
    state: "at-risk",
    why: "without a",
  });
});

test("the risks and doubts of other apps do not count", async () => {
  const affects = ["volume/blog/data"];
  const report = { risks: [{ ...accepted, affects }], doubts: [{ message: "whether", nodes: ["a"], affects }] };
  expect(await survival({ report })).toEqual({ state: "survives" });
});

test("a doubt about the app, or about everything, is kept", async () => {
  for (const affects of [["pod/shop/web-1"], undefined])
    expect(await survival({ report: { doubts: [{ message: "whether", nodes: ["a"], affects }] } })).toEqual({
      state: "doubtful",
      why: "not known: whether",
    });
});

test("no app survives the only machine", async () => {
  expect(await survival({ report: { nodes: ["a"], risks: [accepted] } })).toMatchObject({ state: "at-risk" });
});

test.for<readonly [string, Cluster]>([
  ["there is no answer", { report: { state: "unknown", nodes: [] } }],
  ["the app is down already", { app: { state: "down" } }],
])("survival is not known if %s", async ([, cluster]) => {
  expect(await survival(cluster)).toMatchObject({ state: "unknown" });
});

test("an app's backup is as old as its least recently saved claim", async () => {
  expect(await backup({ savedMs: 9 }, { savedMs: 7 })).toEqual({ state: "saved", atMs: 7 });
});

test("a claim that is newer than the last backup, or left out, is not saved", async () => {
  expect(await backup({ savedMs: 9 }, {})).toEqual({ state: "partial", atMs: 9, why: "no backup has the claim media" });
  expect(await backup({ savedMs: 9 }, { excluded: "an NFS volume" })).toMatchObject({ state: "partial" });
  expect(await backup({}, {})).toMatchObject({ state: "never" });
});

test("a path counts like a claim: for a project all those of its namespace, and for another app those of its programs", async () => {
  const dumps = { name: "a:/srv/dumps", path: "/srv/dumps", namespaces: ["shop"] };
  expect(await backup({ savedMs: 9 }, { savedMs: 9 }, { paths: [dumps] })).toMatchObject({
    state: "partial",
    why: "no backup has a:/srv/dumps",
  });
  const saved = { app: { isProject: false }, paths: [{ ...dumps, savedMs: 7 }] };
  const stored = [dumpingTo("/srv/dumps")];
  expect((await protection({ ...saved, stored }))?.backup).toEqual({ state: "saved", atMs: 7 });
  expect((await protection({ ...saved, stored: [dumpingTo("/etc/localtime")] }))?.backup).toEqual({ state: "no-data" });
  expect((await protection({ paths: [{ ...dumps, namespaces: ["blog"] }] }))?.backup).toEqual({ state: "no-data" });
});

test("backups that cannot be read, or not in time, are not known", async () => {
  const failing = () => Promise.reject(new Error("no replica"));
  for (const claimBackups of [failing, () => Promise.withResolvers<never>().promise])
    expect(await protection({ claimBackups })).toMatchObject({ backup: { state: "unknown" } });
});
