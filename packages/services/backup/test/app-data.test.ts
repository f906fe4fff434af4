import { dayMs } from "@revoada/utils";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { listAppData } from "../src/app-data.ts";
import { changedChoices } from "../src/core/choices.ts";
import { withRenamedNodes } from "../src/core/compose-project.ts";
import { entriesOf, type PathEntry, type VolumeEntry } from "../src/core/manifest.ts";
import { holdsPath, planPathRestore } from "../src/core/paths/restore-plan.ts";
import { relocated } from "../src/core/relocation.ts";
import { expiringSooner } from "../src/core/retention.ts";
import type { BackupSettings, BackupState, ListedBackup } from "../src/core/types.ts";
import { BackupError } from "../src/errors.ts";
import type { Job } from "../src/job.ts";
import { surveyPaths } from "../src/paths/survey.ts";
import { fakeHost, signal } from "./fake-host.ts";
import { object } from "./objects.ts";

function specOf(source: object, mount: object = {}, rest: object = {}): object {
  const containers = [{ name: "main", image: "web", volumeMounts: [{ name: "v", mountPath: "/v", ...mount }] }];
  return { containers, volumes: [{ name: "v", ...source }], ...rest };
}

const at = (path: string) => ({ hostPath: { path } });
const pod = (namespace: string, source: object, mount?: object, annotations?: object) =>
  object("Pod", `${namespace}/web`, { spec: specOf(source, mount, { nodeName: "a" }) }, annotations && { annotations });

function stopped(namespace: string, source: object, rest?: object): KubernetesObject {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: specOf(source, {}, rest) };
  return object("apps/Deployment", `${namespace}/web`, {
    spec: { replicas: 0, selector: { matchLabels: labels }, template },
  });
}

function record(namespace: string, keys: Record<string, object>): KubernetesObject {
  const data = Object.fromEntries(Object.entries(keys).map(([key, value]) => [key, JSON.stringify(value)]));
  return object("ConfigMap", `${namespace}/revoada-compose`, { data });
}

function claim(source: object, annotations: object = {}): KubernetesObject[] {
  const spec = { claimRef: { namespace: "app", name: "data", uid: "data" }, ...source };
  const marks = { annotations: { "volume.kubernetes.io/selected-node": "a", ...annotations } };
  return [object("PersistentVolume", "pv", { spec }), object("PersistentVolumeClaim", "app/data", {}, marks)];
}

function verdictOf({ name, excluded, isUnchosen, without }: VolumeEntry): string {
  if (excluded !== undefined) return `${name} ${isUnchosen ? "gap" : "out"}`;
  return without === undefined ? name : `${name} without ${without.join()}`;
}

async function listed(objects: readonly KubernetesObject[], settings: Partial<BackupSettings> = {}) {
  const host = fakeHost();
  const namespaces = [
    object("Namespace", "app"),
    object("Namespace", "guest", {}, { labels: { "pod-security.kubernetes.io/enforce": "baseline" } }),
    object("Namespace", "copy", {}, { labels: { "revoada.dev/copy-of": "app" } }),
  ];
  const nodes = ["a", "b"].map((name) => object("Node", name, { spec: { providerID: `revoada://${name}` } }));
  for (const one of [...nodes, ...namespaces, ...objects])
    await host.objects.write({ writes: [{ type: "put", ref: refOf(one), value: valueOf(one) }] });
  return entriesOf(await listAppData(host, { settings } as BackupState));
}

const written = { backups: { "node a:/srv/x": "write" } };
const share = { nfs: { server: "nas", path: "/media" } };
const leavingOut = (text: string) => ({ "revoada.dev/backup-exclude": text });
const stateful = "[Service]\nStateDirectory = web\n";
const unitFile = (path: string, text: string) =>
  object("systemd.revoada.dev/UnitFile", path.replaceAll(/\W/g, "-"), { spec: { path, text } });
const policy = object("admissionregistration.k8s.io/ValidatingAdmissionPolicy", "paths", {
  spec: { matchConstraints: { resourceRules: [{ resources: ["pods"] }] } },
});

test.for<[string, KubernetesObject[], string[], Partial<BackupSettings>?]>([
  ["a pod's path", [pod("app", at("/srv//x/"))], ["a:/srv/x"]],
  ["no read-only path", [pod("app", at("/srv/x"), { readOnly: true })], []],
  ["no socket", [pod("app", { hostPath: { path: "/srv/x", type: "Socket" } })], []],
  ["a stopped program's path on its node", [stopped("app", at("/srv/x"), { nodeName: "b" })], ["b:/srv/x"]],
  ["that path wherever it may have run", [stopped("app", at("/srv/x"))], ["a:/srv/x", "b:/srv/x"]],
  ["a running one's only where it runs", [stopped("app", at("/srv/x")), pod("app", at("/srv/x"))], ["a:/srv/x"]],
  ["the path of a project that is down", [record("app", written)], ["a:/srv/x"]],
  ["none that it only reads", [record("app", { backups: { "node a:/srv/x": "read" } })], []],
  [
    "the mounted paths in a record of an earlier release",
    [record("app", { places: { "/x": "node a:/x", "/old": "node a:/old" }, mounts: { "web:/v": "/x" } })],
    ["a:/x"],
  ],
  [
    "none of those that its pods only read",
    [record("app", { places: { "/x": "node a:/x" } }), pod("app", at("/x"), { readOnly: true })],
    [],
  ],
  ["no path that the namespace's pods may not have", [record("guest", written), stopped("guest", at("/etc/ssh"))], []],
  ["no path for a copy", [record("copy", written)], []],
  ["a gap for a path that a policy may forbid", [policy, record("app", written)], ["a:/srv/x gap"]],
  ["a path that a policy has allowed", [policy, pod("app", at("/srv/x"))], ["a:/srv/x"]],
  ["a gap for a share", [pod("app", share)], ["nas:/media gap"]],
  ["no gap for a share that is only read", [pod("app", share, { readOnly: true })], []],
  ["no gap for a share that is left out", [pod("app", share, {}, leavingOut("v"))], ["nas:/media out"]],
  ["a gap for a pod's CSI volume", [pod("app", { csi: { driver: "smb" } })], ["app/v gap"]],
  [
    "a gap for the state of a unit, also in a drop-in, a transient unit or a static pod",
    [
      unitFile("lib/plain.service", "[Service]\n#StateDirectory=a\nStateDirectory=\nCacheDirectory=a"),
      unitFile("etc/web.service.d/state.conf", stateful),
      object("systemd.revoada.dev/Unit", "run", {
        status: { record: { source: { files: [{ path: "transient/run.service", text: stateful }] } } },
      }),
      pod(
        "app",
        {},
        {},
        { "systemd.revoada.dev/units": JSON.stringify({ files: { "lib/dns.service": { text: stateful } } }) },
      ),
    ],
    ["default/dns.service gap", "default/run.service gap", "default/web.service gap"],
  ],
  [
    "no gap for a unit that is left out",
    [unitFile("lib/web.service", stateful)],
    ["default/web.service out"],
    { exclude: ["default/web.service"] },
  ],
  ["a gap for a CSI claim", claim({ csi: { driver: "disk", volumeHandle: "1" } }), ["app/data gap"]],
  ["a gap for an NFS claim", claim(share), ["app/data gap"]],
  ["no gap for an annotated one", claim(share, { "revoada.dev/backup": "false" }), ["app/data out"]],
  ["no gap for an excluded one", claim(share), ["app/data out"], { exclude: ["app/data"] }],
  [
    "no gap for one whose project wants none of it",
    [...claim(share), record("app", { backups: { "claim data": "exclude-all" } })],
    ["app/data out"],
  ],
  [
    "a claim without the volume that its project leaves out",
    [...claim({ local: { path: "/data" } }), record("app", { backups: { "claim data/volumes/cache": "exclude" } })],
    ["app/data without volumes/cache"],
  ],
  ["a path without a directory", [pod("app", at("/x"), {}, leavingOut("v/tmp"))], ["a:/x without tmp"]],
  [
    "all of a path of which another namespace wants all",
    [pod("app", at("/x"), {}, leavingOut("v,v/tmp")), pod("other", at("/x"))],
    ["a:/x"],
  ],
  ["no path below an excluded one", [pod("app", at("/srv/x"))], ["a:/srv/x out"], { exclude: ["/srv"] }],
  [
    "one that is included there",
    [pod("app", at("/srv/x"))],
    ["a:/srv/x"],
    { exclude: ["/srv"], include: ["a:/srv/x"] },
  ],
])("backups have %s", async ([, objects, expected, settings]) => {
  expect((await listed(objects, settings)).map(verdictOf)).toEqual(expected);
});

test("a choice must name data of an app, and undoes the opposite one", async () => {
  const known = await listed([pod("app", at("/srv/x")), ...claim(share)]);
  expect(changedChoices({ include: ["/srv/x"] }, { exclude: ["/srv/x/"] }, known)).toEqual({ exclude: ["/srv/x"] });
  expect(changedChoices({ exclude: ["app/data"] }, { include: ["app/data"] }, known)).toEqual({});
  for (const name of ["/srv/y", "b:/srv/x", "app", "app/date"])
    expect(() => changedChoices({}, { exclude: [name] }, known)).toThrow("a:/srv/x");
  expect(() => changedChoices({}, { include: ["app/data"] }, known)).toThrow("a path of a node");
  expect(() => changedChoices({ exclude: ["/srv/x/a"] }, { include: ["/srv/x/a/b"] }, known)).toThrow("was excluded");
});

const entry = (node: string, path: string, rest: Partial<PathEntry> = {}): PathEntry => ({
  ...{ volume: "", uid: "", name: `${node}:${path}`, node, path, resolved: path, namespaces: ["app"] },
  ...rest,
});

test("a node that cannot tell of its path leaves a gap", async () => {
  const error = new BackupError("BACKUP_FAILED", "node a is down");
  const host = fakeHost({ nodes: { list: () => [] } });
  const job = { host, signal, restic: { location: "" }, begin() {}, ask: () => Promise.reject(error) };
  const [found] = await surveyPaths(job as unknown as Job, [entry("a", "/x")], {}, 1_000);
  expect(found?.error).toContain("node a is down");
});

test("a node keeps its own path before that of a lost one, and gets none that a worker has sent", () => {
  const copy = { bytes: 1, method: "not in use" };
  const wanted = [
    entry("lost", "/x", { copy }),
    entry("a", "/x", { copy }),
    entry("a", "/x/inner", { copy }),
    entry("lost", "/x/other", { copy }),
    entry("worker", "/etc/cron.d", { copy, isRestricted: true }),
  ];
  const nodes = new Map(["lost", "worker", "a"].map((name) => [name, "a"]));
  const { entries, notes } = planPathRestore(wanted, { id: "1" }, { id: "1", nodes, present: [], volumes: [] });
  expect(entries.map(({ name }) => name)).toEqual(["a:/x"]);
  expect(notes).toEqual(
    ["lost:/x is not", "lost:/x/other is not", "restricted worker"].map((text) => expect.stringContaining(text)),
  );
});

test("a path is not restored over the claim of another namespace, or over what is skipped", () => {
  const outer = entry("a", "/srv", { copy: { bytes: 1, method: "not in use" } });
  const volumes = [{ volume: "pv", uid: "pv", name: "bank/db", node: "a", path: "/srv/db" }];
  const view = { id: "1", nodes: new Map(), present: [], volumes };
  expect(planPathRestore([outer], { id: "1", namespace: "app" }, view), "lost write").toEqual({
    entries: [],
    notes: [expect.stringContaining("namespace bank writes there too")],
  });
  const holder = pod("bank", { persistentVolumeClaim: { claimName: "db" } }) as Pod;
  expect([holdsPath(holder, outer, volumes), holdsPath(holder, outer, [])]).toEqual([true, false]);
  for (const name of ["bank/db", "a:/srv/films"])
    expect(() => planPathRestore([outer, entry("a", "/srv/films")], { id: "1", skip: [name] }, view)).toThrow(
      `${name} is skipped, but lies in a:/srv. Add --skip a:/srv`,
    );
});

test("the record of a project follows its paths to the node that takes them over", () => {
  const on = (node: string) => ({
    nodes: { web: node },
    places: { "/x": `node ${node}:/x` },
    backups: { [`node ${node}:/x`]: "write" },
    flags: { "services.web.node": node, "services.web.host": "a" },
  });
  const { data = {} } = withRenamedNodes(record("app", on("a")), new Map([["a", "b"]]));
  expect(Object.fromEntries(Object.entries(data).map(([key, text]) => [key, JSON.parse(text)]))).toEqual(on("b"));
});

test("the Job that removes deleted volumes waits another week after a restore", () => {
  const key = "revoada.dev/resume-after-seconds";
  const marks = { creationTimestamp: "1970-01-02T00:00:00Z", annotations: { [key]: String(7 * 86_400) } };
  const relocation = { nodes: new Map(), places: new Map(), newUid: () => "", wallMs: 31 * dayMs };
  const job = relocated(object("batch/Job", "app/deletion", {}, marks), relocation);
  expect(job?.metadata.annotations, "lost write").toEqual({ [key]: String(37 * 86_400) });
});

test("lower counts end only the backups that no other rule keeps", () => {
  const days = [1, 2, 3, 4].map((day) => ({ id: `${day}`, startedMs: day * dayMs, state: "whole" }) as ListedBackup);
  const before = { last: 3, daily: 4, weekly: 0, monthly: 0 };
  const ended = (after: object) => expiringSooner(days, before, { ...before, ...after }, 5 * dayMs).map(({ id }) => id);
  expect([ended({ last: 1 }), ended({ daily: 0 }), ended({ last: 1, daily: 2 })]).toEqual([[], ["2"], ["2", "3"]]);
});
