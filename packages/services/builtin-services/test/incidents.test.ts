import type { ExcerptBlock } from "@revoada/attest-blake3";
import {
  type ClusterId,
  type ClusterNode,
  FabricError,
  type Formation,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { describeIncident } from "@revoada/fabric/formation";
import { memoryCatalog } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { describeLoss, ifGone, timestamp, toAcceptLoss, toRestore, valueOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { expect, test, vi } from "vitest";
import { type Absence, withAbsence } from "../src/incidents/core/absence.ts";
import { type Sighting, withBlocks, withVote } from "../src/incidents/core/blocks.ts";
import { bounded, type Entry, incidentOf } from "../src/incidents/core/entry.ts";
import { withNeeds } from "../src/incidents/core/needs.ts";
import { type SeenPod, withLostPods, withPods } from "../src/incidents/core/programs.ts";
import { RevisionTimes } from "../src/incidents/core/revision-times.ts";
import type { IncidentContext, Observer } from "../src/incidents/observer.ts";
import { podsAt, podsOfWaiting } from "../src/incidents/pod-history.ts";
import { IncidentReader } from "../src/incidents/reader.ts";
import { Recorder } from "../src/incidents/recorder.ts";
import { IncidentStore } from "../src/incidents/store.ts";

const { signal } = new AbortController();
const master = { role: "master", replica: "voter" } as const;
const summaryOf = (entry: Entry) => describeIncident(incidentOf(entry), String).summary;
const evict = (node: string, reason = `${node} is dead (silent evidence)`) => [{ verb: "evict", node, reason }];
const swap = (from: string, to: string) => [
  { verb: "promote", node: to, ...master },
  { verb: "seat", node: from, replica: "none" },
];

/** Commands a second apart, from 2,000 ms on. */
function fold(
  commands: readonly (readonly object[])[],
  seen: Partial<Sighting> | "unseen" = {},
  before: readonly Entry[] = [],
) {
  const blocks = commands
    .flatMap((command, index) => command.map((one) => ({ commandHash: index, timeMs: 2000 + 1000 * index, ...one })))
    .map((one, index) => ({ height: index + 1, sealHeight: index + 1, ...one }) as unknown as ExcerptBlock);
  const usual = { ...master, lostMs: 1000, noticedMs: 1300, revision: 10, isPlanned: false, isUnheard: false };
  return withBlocks(before, blocks, {
    nameOf: (node) => node,
    sightingOf: ({ node }) => (seen === "unseen" ? undefined : { ...usual, name: node, ...seen }),
  });
}

function pod(name: string, nodeName: string, kind = "ReplicaSet", labels: object = { "pod-template-hash": "x" }): Pod {
  const ownerReferences = [
    { apiVersion: "apps/v1", uid: "owner", kind, name: kind === "Allocation" ? name : "web-x", controller: true },
  ];
  const metadata = { name, uid: name, namespace: "shop", labels, ownerReferences };
  return {
    ...{ apiVersion: "v1", kind: "Pod", metadata },
    spec: { nodeName, containers: [{ name: "main", command: ["true"] }] },
    status: { conditions: [{ type: "Ready", status: "True" }] },
  } as unknown as Pod;
}

const losing = (...pods: Pod[]) =>
  fold(pods.map(({ spec }) => evict(spec.nodeName!))).map((entry) => withLostPods(entry, pods, []));
const ready = (one: Pod, revision: number): SeenPod => ({
  pod: one,
  createRevision: revision,
  ready: { revision, atMs: 2100 },
});
const statesOf = (entries: readonly Entry[]) => entries.flatMap(({ pods }) => pods.map(({ program }) => program.state));

test("two voters that are lost at once each get the node that took their seat", () => {
  expect(fold([evict("a"), evict("b"), swap("b", "y"), swap("a", "x")]).map(summaryOf)).toEqual([
    "a lost at 1000, noticed after 0.3 s, x became master and voter after 4.0 s",
    "b lost at 1000, noticed after 0.3 s, y became master and voter after 3.0 s",
  ]);
});

test("a standby succeeds a lost worker, and a node that joins or steps back does not", () => {
  const promote = [{ verb: "promote", node: "x", role: "worker" }];
  const blocksAfter = (...commands: object[][]) =>
    fold([evict("a"), ...commands], { role: "worker" })[0]?.blocks.length;
  expect(blocksAfter(promote)).toBe(2);
  for (const verb of ["admit", "settle"]) expect(blocksAfter([{ verb, node: "x" }], promote)).toBe(1);
});

test.for([
  ["unseen", "a lost, evicted at 2000"],
  [{ noticedMs: 9000 }, "a lost, evicted at 2000"],
  [{ noticedMs: 2500 }, "a lost at 1000, noticed after 1.0 s"],
  [{ lostMs: undefined }, "a lost, noticed at 1300"],
  [{ isPlanned: true }, "a stopped at 1000, not back in time"],
] as const)("only what was observed is told: %j", ([seen, summary]) => {
  expect(fold([evict("a")], seen).map(summaryOf)).toEqual([summary]);
});

test("a voter that an operator forces out is no incident", () => {
  expect(fold([evict("a", "a is relieved of its role; no node can take its vote")])).toEqual([]);
});

test("only the present absence of a voter that nobody replaced is under repair", () => {
  const formation = { nodes: new Map([["a", { state: "failed", replica: "voter" }]]) } as unknown as Formation;
  const entries = fold([evict("a"), [{ verb: "admit", node: "a" }], evict("a")]);
  expect(entries.map((entry) => incidentOf(withVote(entry, formation)).state)).toEqual(["over", "repairing"]);
});

const needsOf = (entry: Entry, now: object) =>
  incidentOf(
    withNeeds(entry, { formation: { nodes: new Map() }, nodes: [], pods: [], wallMs: 0, ...now }),
  ).needs?.join() ?? "nobody";

test.for([
  ["a standby can take it", "standby", [{ id: "a", name: "a" }], "nobody"],
  ["no node can take it", "failed", [{ id: "a", name: "a" }], "revoada node remove a --gone"],
  ["its node is removed", "failed", [], "Join another machine"],
] as const)("who must act on a lost vote if %s", ([, state, nodes, need]) => {
  const records = { a: { state: "failed", replica: "voter" }, d: { state, replica: "learner", flags: [] } };
  const formation = { nodes: new Map(Object.entries(records)) } as unknown as Formation;
  expect(needsOf(withVote(fold([evict("a")])[0]!, formation), { formation, nodes })).toContain(need);
});

test.for([
  ["a", "node a does not answer; the pod tolerates that for 900 s", 600, "nobody"],
  ["a", `waiting for node a. ${ifGone("a")}`, 0, "revoada node remove a --gone"],
  ["", `no data. ${toRestore({ namespace: "shop", name: "db" })}`, 0, "--claim db --namespace shop"],
  ["", "0/2 nodes are available", 0, "revoada describe pod one"],
  ["", '0/2 nodes are available: persistentvolumeclaim "db" is being restored.', 600, "nobody"],
  ["b", `a tenant's words. ${ifGone("b")}`, 0, "nobody"],
  ["b", "containers are not ready", 600, "revoada describe pod one"],
] as const)("a pod on node '%s' that says '%s' for %i s needs %s", ([node, message, seconds, need]) => {
  const condition = {
    type: node ? "Ready" : "PodScheduled",
    status: "False",
    message,
    lastTransitionTime: timestamp(0),
  };
  const pods = [{ pod: { ...pod("one", node), status: { conditions: [condition] } } }];
  const now = { pods, nodes: [{ name: "b", isAlive: true }], wallMs: seconds * 1000 };
  expect(needsOf(losing(pod("one", "a"))[0]!, now)).toContain(need);
});

test("a pod whose data is missing on a new machine of the old name needs a person at once", () => {
  const waiting = { message: `its directory is lost. ${toRestore({ name: "db" })}` };
  const pods = [{ pod: { ...pod("one", "a"), status: { containerStatuses: [{ state: { waiting } }] } } }];
  expect(needsOf(losing(pod("one", "a"))[0]!, { pods, nodes: [{ name: "a", isAlive: true }] })).toContain(
    "describe pod",
  );
});

test("a pod that a shutdown has stopped is followed, unlike one that was broken before a crash", () => {
  const conditions = [{ type: "Ready", status: "False", lastTransitionTime: timestamp(0) }] as const;
  const { metadata, ...rest } = pod("one", "a");
  const stopped = {
    ...rest,
    metadata: { ...metadata, creationTimestamp: timestamp(-600_000) },
    status: { conditions },
  };
  const followed = (isPlanned: boolean) =>
    withLostPods(fold([evict("a")], { isPlanned })[0]!, [stopped], []).pods.length;
  expect([followed(true), followed(false)]).toEqual([1, 0]);
});

test("a node that announced its stop needs nobody for the time of a reboot", async () => {
  const catalog = memoryCatalog();
  const store = new IncidentStore(catalog, "own" as ClusterId);
  const before = await store.read({});
  const entries = [{ ...fold([evict("a")], { isPlanned: true })[0]!, awaits: "a vote", needs: ["a person"] }];
  await store.write(before, { ...before, entries }, new Map(), signal);
  const needsAt = async (wallMs: number) => {
    const cluster = { catalog: () => catalog, origin: () => ({ genesis: { clusterId: "own" } }) };
    const context = { cluster, clock: { wallMs: () => wallMs }, nodes: { list: () => [{ id: "a" }] } };
    const reader = new IncidentReader(context as unknown as IncidentContext, { outages: [] } as unknown as Observer);
    return (await reader.list({}))[0]?.needs;
  };
  expect([await needsAt(60_000), await needsAt(200_000)]).toEqual([undefined, ["a person"]]);
});

test("a new pod replaces one lost pod, and an older sibling none", () => {
  const now = { pods: [ready(pod("old", "c"), 5), ready(pod("new", "d"), 11)], nodes: [], wallMs: 0 };
  const entries = withPods(withPods(losing(pod("one", "a"), pod("two", "b")), now), now);
  expect(entries.map(summaryOf)).toEqual([
    "a lost at 1000, noticed after 0.3 s, web answering on d after 1.1 s",
    "b lost at 1000, noticed after 0.3 s, web waiting",
  ]);
  expect(statesOf(withPods(entries, { ...now, wallMs: 300_000 }))).toEqual(["answering", "ended"]);
});

test("an allocation is replaced by another of its job and group", () => {
  const of = (name: string, node: string, group: string) =>
    pod(name, node, "Allocation", { "nomad.revoada.dev/job": "shop", "nomad.revoada.dev/group": group });
  const pods = [ready(of("other", "b", "db"), 11), ready(of("next", "c", "web"), 12)];
  const [entry] = withPods(losing(of("first", "a", "web")), { pods, nodes: [], wallMs: 0 });
  expect(entry?.pods[0]?.program).toMatchObject({ name: "shop", replacement: "next", node: "c" });
});

/** The lost pod as it is at a time, with the revision since which it is ready. */
const inPlace = (own: Pod, revision: number, isAlive: boolean, wallMs: number) => ({
  pods: [ready(own, revision)],
  nodes: [{ name: "a", isAlive } as ClusterNode],
  formation: { nodes: new Map() },
  wallMs,
});

test("a pod that stays ready waits while its node is down, and was kept once that has had time to report", () => {
  const own = pod("one", "a");
  const down = withPods(losing(own), inPlace(own, 5, false, 0));
  const back = withPods(down, inPlace(own, 5, true, 60_000));
  const later = withPods(back, inPlace(own, 5, true, 64_000));
  const reported = withPods(later, inPlace(own, 5, true, 65_000));
  expect([down, back, later, reported].flatMap(statesOf)).toEqual(["waiting", "waiting", "waiting", "kept"]);
});

test("a pod that its node restarts just after returning is not called kept, and needs no person", () => {
  const conditions = [{ type: "Ready", status: "True", lastTransitionTime: timestamp(0) }] as const;
  const own = { ...pod("one", "a"), status: { conditions } };
  const now = inPlace(own, 5, true, 3_600_000);
  const back = withPods(losing(own), now);
  expect(withNeeds(back[0]!, now).needs).toBeUndefined();
  expect(statesOf(withPods(back, inPlace(own, 11, true, 3_601_000)))).toEqual(["answering"]);
});

test("a revision from before the first note, or that was applied late, has no time", () => {
  const times = new RevisionTimes();
  times.note(5, 100);
  times.note(8, 200);
  expect([4, 5, 6, 8, 9].map((one) => times.timeOf(one))).toEqual([undefined, undefined, 200, 200, undefined]);
  expect(times.revisionAt(199)).toBe(5);
  times.forget();
  expect(times.timeOf(8)).toBeUndefined();
});

test("beyond 100 incidents the oldest that is over goes, with its blocks", async () => {
  const store = new IncidentStore(memoryCatalog(), "own" as ClusterId);
  const [first, ...rest] = fold(Array.from({ length: 101 }, (_, index) => evict(`n${index}`)));
  const all = [{ ...first!, awaits: "a vote" }, ...rest];
  for (const entries of [all.slice(0, 100), bounded(all, 100)]) {
    const before = await store.read({});
    await store.write(before, { ...before, entries }, new Map([1, 2].map((one) => [one, Uint8Array.of(one)])), signal);
  }
  expect((await store.read({})).entries.map(({ id }) => id)).toEqual(all.toSpliced(1, 1).map(({ id }) => id));
  expect([await store.run(1, {}), await store.run(2, {})]).toEqual([Uint8Array.of(1), undefined]);
});

test("a recorder that is behind writes nothing, and incidents from another cluster's snapshot are not shown", async () => {
  const catalog = memoryCatalog();
  const store = new IncidentStore(catalog, "own" as ClusterId);
  const before = await store.read({});
  const write = () => store.write(before, { ...before, entries: fold([evict("a")]) }, new Map(), signal);
  expect([await write(), await write()]).toEqual([true, false]);
  expect((await new IncidentStore(catalog, "other" as ClusterId).read({})).entries).toEqual([]);
});

test("the summary says when it covers only some of the lost pods", () => {
  const pods = Array.from({ length: 200 }, (_, index) => pod(`web-${index}`, "a"));
  const entry = withLostPods(fold([evict("a")])[0]!, pods, []);
  expect(summaryOf(entry)).toContain(`${200 - entry.pods.length} of its pods not followed`);
});

/** One revision for each pod, from 2 on. */
async function catalogOf(...pods: Pod[]) {
  const catalog = memoryCatalog();
  const objects = objectCatalog(catalog, storedObjectCodec(defaultFormats()));
  for (const one of pods) {
    const ref = { kind: "Pod", namespace: "shop", name: one.metadata.name };
    await objects.write({ expect: [], writes: [{ type: "put", ref, value: valueOf(one) }] });
  }
  return catalog;
}

test("the older siblings of a lost pod are not read", async () => {
  const lost = pod("lost", "a");
  const siblings = Array.from({ length: 8 }, (_, index) => pod(`old-${index}`, "b"));
  const catalog = await catalogOf(lost, ...siblings, pod("new", "c"));
  const seen = await podsOfWaiting(catalog, new RevisionTimes(), losing(lost));
  expect(seen.map((one) => one.pod.metadata.name).toSorted()).toEqual(["lost", "new"]);
});

test.for([
  [0, 2],
  [1, 3],
] as const)(
  "a pod that was always reported ready, and has restarted %i times, is ready since revision %i",
  async (row) => {
    const [restartCount, revision] = row;
    const after = (count: number, message: string): Pod => {
      const { status, ...one } = pod("one", "a");
      const main = { name: "main", image: "", imageID: "", ready: true, restartCount: count };
      return { ...one, status: { ...status, message, containerStatuses: [main] } };
    };
    const catalog = await catalogOf(after(0, "before"), after(restartCount, "back"), after(restartCount, "later"));
    const entries = losing(pod("one", "a")).map((entry) => ({ ...entry, revision: 2 }));
    expect(await podsOfWaiting(catalog, new RevisionTimes(), entries)).toMatchObject([{ ready: { revision } }]);
  },
);

test("a node's present pods do not count as lost when the history is gone", async () => {
  const catalog = await catalogOf(pod("one", "node-a"));
  expect(await podsAt(catalog, ["node-a"], 2)).toHaveLength(1);
  vi.spyOn(catalog, "range").mockRejectedValueOnce(new FabricError("CATALOG_COMPACTED", "restored"));
  expect(await podsAt(catalog, ["node-a"], 2)).toEqual([]);
});

test("a node that was cut off stores no lost quorum while the leader does not answer", async () => {
  const catalog = memoryCatalog();
  const request = vi.fn<() => Promise<Uint8Array>>().mockRejectedValueOnce(new Error("timeout"));
  const context = {
    ...{ signal, logger: silentLogger, metrics: silentMetrics, clock: { wallMs: () => 10_000 } },
    node: { addresses: [] },
    transport: { localId: "a", request, listening: () => [] },
    nodes: { membership: () => ({ members: new Map([["b", { keys: new Map([["incidents", "1"]]) }]]) }) },
    cluster: {
      catalog: () => catalog,
      origin: () => ({ genesis: { clusterId: "own" } }),
      replica: () => ({ consensus: { status: () => ({ leader: "b", term: 2 }) } }),
      shiftsAbove: () => [],
    },
  } as unknown as IncidentContext;
  const outages = [{ id: "q1", nodes: [], term: 1, lostMs: 5000, graceUntilMs: 8000, restoredMs: 9000 }];
  const observer = { outages, times: new RevisionTimes() } as unknown as Observer;
  const recorder = new Recorder(context, observer, () => undefined, 100);
  const reader = new IncidentReader(context, observer);
  await expect(recorder.record(() => false)).rejects.toMatchObject({ retryable: true });
  expect(await reader.list({})).toMatchObject([{ isLocal: true, state: "over", restoredMs: 9000 }]);
  request.mockResolvedValue(Buffer.from(JSON.stringify({ quorumMs: 4500 })));
  await recorder.record(() => false);
  expect(await reader.list({})).toEqual([]);
});

const absence = { node: { id: "a", name: "a" }, revision: 10, noticedMs: 1000 } as Absence;

test("a node that stays off after a power cut is one incident, whichever leaders see it, and none without pods", () => {
  const pods = [pod("web-1", "a")];
  const opened = withAbsence([], absence, pods);
  const repaired = withPods(opened, { pods: [ready(pod("web-2", "b"), 11)], nodes: [], wallMs: 0 });
  expect(repaired.map(summaryOf)).toEqual(["a lost, noticed at 1000, web answering on b after 1.1 s"]);
  for (const entries of [opened, repaired]) expect(withAbsence(entries, absence, pods)).toBe(entries);
  expect(withAbsence([], absence, [pod("web-1", "b")])).toEqual([]);
});

test("the eviction of a node that has been off since a power cut continues its incident", () => {
  const opened = withAbsence([], absence, [pod("web-1", "a")]);
  for (const seen of [{ isUnheard: true }, "unseen"] as const)
    expect(fold([evict("a"), swap("a", "x")], seen, opened)).toMatchObject([
      {
        id: "p1",
        noticedMs: 1000,
        pods: [{ uid: "web-1" }],
        blocks: [{ verb: "evict" }, { node: "x" }, { node: "a" }],
      },
    ]);
});

test("a node that came back after a power cut and is lost again gets a new incident", () => {
  const opened = withAbsence([], absence, [pod("web-1", "a")]);
  expect(fold([evict("a")], {}, opened)).toHaveLength(2);
  const repaired = withPods(opened, { pods: [ready(pod("web-2", "b"), 11)], nodes: [], wallMs: 0 });
  const nextDay = evict("a").map((block) => ({ ...block, timeMs: 86_400_000 }));
  expect(fold([nextDay], { isUnheard: true }, repaired)).toHaveLength(2);
});

test.for([
  ["the age of the newest copy is unknown", 1],
  ["a standby takes over by itself once the node has been missing for 3 minutes", 0],
] as const)("a wait for a standby volume because %s has %i needs", ([cause, count]) => {
  const message = `${cause}. ${toAcceptLoss({ namespace: "shop", name: "db" })}`;
  const pending = { ...pod("web-2", ""), status: { conditions: [{ type: "PodScheduled", status: "False", message }] } };
  const now = {
    formation: { nodes: new Map() },
    pods: [{ pod: pending as Pod, createRevision: 11 }],
    nodes: [],
    wallMs: 0,
  };
  const [entry] = withPods(withAbsence([], absence, [pod("web-1", "a")]), now);
  expect(withNeeds(entry!, now).needs ?? []).toHaveLength(count);
});

test("the need of a pod that stays with its volume gives the loss before the command", () => {
  const remedy = toAcceptLoss({ namespace: "shop", name: "db" });
  const message = `waiting for node a; ${describeLoss(17_200, true)}, and the volume has no maxLoss. ${remedy}`;
  const kept = { ...pod("web-1", "a"), status: { conditions: [{ type: "Ready", status: "False", message }] } };
  const now = {
    formation: { nodes: new Map() },
    pods: [{ pod: kept as Pod, createRevision: 1 }],
    nodes: [],
    wallMs: 0,
  };
  const [entry] = withPods(withAbsence([], absence, [pod("web-1", "a")]), now);
  expect(withNeeds(entry!, now).needs).toEqual([
    `The newest copy lacks up to 18 s of writes (more if that machine is only cut off, and still runs its pod). ${remedy}`,
  ]);
});
