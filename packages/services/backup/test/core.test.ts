import { dayMs } from "@revoada/utils";
import { localVolume, type Node } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { backupsOf, copyTags, manifestTags, partTags, type Snapshot } from "../src/core/listing.ts";
import { mapNodes } from "../src/core/node-map.ts";
import { configureOrder, restoreOrder, withoutCredentials } from "../src/core/orders.ts";
import { relocated } from "../src/core/relocation.ts";
import { expiredBackups, ofCluster } from "../src/core/retention.ts";
import { statusOf } from "../src/core/status.ts";
import type { BackupState, BackupSummary } from "../src/core/types.ts";
import { copiedTogether, mayFreeze, usesAny, volumeEntries } from "../src/core/volumes.ts";
import { parseOrder } from "../src/requests.ts";

const onlyLast = { last: 1, daily: 0, weekly: 0, monthly: 0 };
const made = (id: string, state: BackupSummary["state"] = "whole", cluster = "own"): BackupSummary => ({
  ...{ id, state, cluster, bytes: 1 },
  startedMs: Date.parse(id),
});

function snapshotsOf(summary: BackupSummary): Snapshot[] {
  const manifest = { id: "m", paths: ["/manifest.json"], tags: [...manifestTags(summary, 1), ...copyTags([])] };
  return [
    { id: "r", paths: ["/resources.rvds"], tags: partTags(summary) },
    ...(summary.state === "incomplete" ? [] : [manifest]),
  ];
}

function kept(all: readonly BackupSummary[], keep = onlyLast): readonly string[] {
  const policy = { keep, included: new Set<string>(), nowMs: all.at(-1)?.startedMs ?? 0 };
  const expired = expiredBackups(ofCluster(backupsOf(all.flatMap(snapshotsOf)), "own"), policy);
  return all.map(({ id }) => id).filter((id) => expired.every(({ summary }) => summary.id !== id));
}

test("a backup that lacks any of its files is incomplete, and other snapshots are no backups", () => {
  const all = snapshotsOf(made("2030"));
  const lists = [all, all.slice(1), all.slice(0, 1), [{ id: "x", paths: ["/home"], tags: ["revoada"] }]];
  expect(lists.map((one) => backupsOf(one)[0]?.summary.state)).toEqual([
    "whole",
    "incomplete",
    "incomplete",
    undefined,
  ]);
});

test("retention keeps the last backup of each day, week and month", () => {
  const days = [
    "2030-01-30",
    "2030-01-31",
    "2030-02-09",
    "2030-02-10",
    "2030-02-11",
    "2030-02-12",
    "2030-02-13T01:00Z",
    "2030-02-13T02:00Z",
  ];
  const all = days.map((day) => made(day));
  expect(kept(all, { last: 1, daily: 2, weekly: 2, monthly: 2 })).toEqual(days.filter((_, at) => at % 2 === 1));
});

test("retention spares other clusters, the last whole backup, and a new one with an early time", () => {
  const others = [made("2028", "whole", "other"), made("2029", "incomplete", "other")];
  const own = [made("2030"), made("2031", "incomplete"), made("2032", "partial"), made("2033", "partial")];
  expect(kept([...others, ...own])).toEqual(["2028", "2029", "2030", "2033"]);
  expect(kept([...own, made("1971")])).toEqual(["2030", "2033", "1971"]);
});

const attempt = { node: "a", count: 1, startedMs: dayMs };
test.for<[string, BackupState, number, object]>([
  ["that is due is no problem", {}, 1.5, { nextMs: dayMs, problem: undefined }],
  ["that was missed twice is stale", {}, 2, { isStale: true, isFailed: false }],
  ["that lost its node is repeated at once", { attempt }, 1, { nextMs: dayMs, isFailed: true }],
  ["that keeps losing its node waits", { attempt: { ...attempt, count: 2 } }, 1, { nextMs: dayMs + 240_000 }],
  [
    "that keeps failing waits for its next time at most",
    { attempt: { ...attempt, count: 999, failedMs: dayMs } },
    1,
    { nextMs: 2 * dayMs },
  ],
  [
    "from the future delays no other",
    { success: { id: "", bytes: 1, startedMs: 9e9, finishedMs: 9e9 } },
    1,
    { nextMs: dayMs },
  ],
])("a backup %s", ([, state, day, expected]) => {
  const settings = { location: "/r", schedule: "@daily", sinceMs: 0, keep: onlyLast, maxFreezeMs: 1 };
  const moment = { nowMs: day * dayMs, running: undefined, nextTime: (_: string, afterMs: number) => afterMs + dayMs };
  expect(statusOf({ settings, ...state }, moment)).toMatchObject(expected);
});

const object = <T = never>(kind: string, metadata: object, rest: object = {}) =>
  ({ apiVersion: "v1", kind, metadata, ...rest }) as T;
const pod = (volumes: object[], metadata = {}) =>
  object<Pod>(
    "Pod",
    { name: "p", namespace: "n", uid: "old", ...metadata },
    { spec: { nodeName: "a", containers: [], volumes } },
  );
const node = (name: string, runtime = "cri") =>
  object<Node>("Node", { name }, { status: { runtimeHandlers: [{ name: runtime }] } });
const volume = (name: string, on = "a") => ({
  name,
  volume: name,
  uid: name,
  node: on,
  copy: { bytes: 9, method: "" },
});

test.for([
  [{ local: { path: "/v" } }, {}, /^included/],
  [{ local: { path: "/v" } }, { "revoada.dev/backup": "false" }, /annotated/],
  [{ csi: {} }, {}, /CSI/],
  [{ nfs: {} }, {}, /NFS/],
] as const)("a volume %j with a claim %j is %s", ([source, marks, why]) => {
  const annotations = { "volume.kubernetes.io/selected-node": "a", ...marks };
  const [entry] = volumeEntries(
    [object("PersistentVolume", { name: "v" }, { spec: { ...source, claimRef: { uid: "u" } } })],
    [object("PersistentVolumeClaim", { namespace: "n", name: "c", uid: "u", annotations })],
  );
  expect([entry?.name, entry?.excluded ?? "included"]).toEqual(["n/c", expect.stringMatching(why)]);
});

test("a bound volume is copied from its own node, also if its claim names another or cannot be read", () => {
  const annotations = { "volume.kubernetes.io/selected-node": "b" };
  const claim = object<Node>("PersistentVolumeClaim", { namespace: "n", name: "c", uid: "u", annotations }) as never;
  const bound = localVolume(claim, undefined, { node: "a", path: "/v" });
  for (const claims of [[claim], []])
    expect(volumeEntries([bound], claims)).toMatchObject([{ node: "a", excluded: undefined }]);
});

test("volumes that are linked by pods are copied together", () => {
  const using = (...names: string[]) => pod(names.map((claimName) => ({ persistentVolumeClaim: { claimName } })));
  const groups = copiedTogether(
    ["1", "2", "3", "4"].map((name) => volume(`n/${name}`)),
    [using("1", "2"), using("2", "4")],
  );
  expect(groups.map((group) => group.map(({ name }) => name).toSorted())).toEqual([["n/3"], ["n/1", "n/2", "n/4"]]);
});

test("volumes whose directories overlap are copied together", () => {
  const groups = copiedTogether(
    ["/db", "/db/log", "/db2"].map((path) => ({ ...volume(path), path })),
    [],
  );
  expect(groups.map((group) => group.map(({ path }) => path))).toEqual([["/db2"], ["/db", "/db/log"]]);
});

test("a pod with a hostPath in a volume is frozen with it, and one that mounts the whole machine is not", () => {
  const uses = (path: string) => usesAny(pod([{ hostPath: { path } }]), [{ name: "n/db", path: "/db" }]);
  expect(["/db", "/db/log", "/db2", "/"].filter(uses)).toEqual(["/db", "/db/log"]);
});

test("a misspelt value of backup-freeze is refused", () => {
  expect(() => mayFreeze(pod([], { annotations: { "revoada.dev/backup-freeze": "no" } }))).toThrow("pod n/p");
});

test("a node is replaced by the given one, its namesake, or a free one with its runtime", () => {
  const backup = { nodes: [node("a"), node("b"), node("c")], volumes: [volume("v", "c")] };
  const nodes = [node("a"), node("x", "process"), node("y"), node("z")];
  expect(Object.fromEntries(mapNodes(backup, nodes))).toEqual({ a: "a", b: "z", c: "y" });
  expect(Object.fromEntries(mapNodes(backup, nodes, { a: "y" }))).toEqual({ a: "y", b: "z", c: "a" });
  expect(() => mapNodes(backup, nodes, { a: "q" })).toThrow("a, x, y, z");
});

test("a node that only votes stands for none that had volumes, also as a namesake or on request", () => {
  const backup = { nodes: [node("pi")], volumes: [volume("v", "board"), volume("w", "gone")] };
  const nodes = [node("board"), node("y")];
  const map = (given = {}) => Object.fromEntries(mapNodes(backup, nodes, given, ["board"]));
  expect(map()).toEqual({ board: "y", gone: "y", pi: "board" });
  expect(() => map({ gone: "board" })).toThrow("only votes");
});

test("a node is replaced by a loaded one of its architecture rather than by a free one of another", () => {
  const on = (name: string, architecture: string) => ({ ...node(name), status: { nodeInfo: { architecture } } });
  const backup = { nodes: [on("a", "amd64"), on("b", "amd64")], volumes: [volume("v", "b")] };
  expect(mapNodes(backup, [on("a", "amd64"), on("pi", "arm64")]).get("b")).toBe("a");
});

test("a bare pod starts anew on the new node, and a controlled one is left to its controller", () => {
  const relocation = { nodes: new Map([["a", "x"]]), places: new Map(), newUid: () => "new" };
  expect(relocated(pod([{ name: "a" }]), relocation)).toMatchObject({
    metadata: { uid: "new" },
    spec: { nodeName: "x", volumes: [{ name: "a" }] },
  });
  expect(relocated(pod([], { ownerReferences: [{ controller: true }] }), relocation)).toBeUndefined();
});

test.for([
  { location: "https://me:hidden@host/", password: "p" },
  { location: "/r", password: "hidden\0" },
  { location: "/r", password: "p", environment: { RESTIC_PASSWORD: "hidden" } },
])("the repository %j is refused without quoting its secret", async (repository) => {
  await expect(parseOrder(configureOrder, { repository })).rejects.toThrow(/^(?!.*hidden).*backup\.repository/);
});

test("a count of the retention that is undefined is left out, so that the stored one stays", async () => {
  expect((await parseOrder(configureOrder, { keep: { last: undefined, daily: 0 } })).keep).toStrictEqual({ daily: 0 });
});

test("an order to restore has only fields that 0.6.0 knows, and keeps a node of any name", async () => {
  const order = await parseOrder(restoreOrder, { id: "latest", takeOver: false, nodes: { prototype: "a" } });
  expect(JSON.stringify(order)).toBe('{"id":"latest","nodes":{"prototype":"a"},"replace":false,"dryRun":false}');
});

test.for(["me", "me@example.org"])("a location with the user %s is shown without its password", (user) => {
  expect(withoutCredentials(`rest:https://${user}:p@ss@host:8000/r`)).toBe(`rest:https://${user}:***@host:8000/r`);
});
