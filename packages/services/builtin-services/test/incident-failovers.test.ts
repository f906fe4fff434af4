import type { ClusterId, IncidentBlock, NodeId } from "@revoada/fabric";
import { describeIncident } from "@revoada/fabric/formation";
import { memoryCatalog } from "@revoada/fabric/memory";
import {
  asStandbyVolume,
  failoversAnnotation,
  type PersistentVolume,
  withFailover,
} from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { type Entry, incidentOf } from "../src/incidents/core/entry.ts";
import { withFailovers } from "../src/incidents/core/failovers.ts";
import { IncidentStore } from "../src/incidents/store.ts";

const idOf = (name: string) => name as NodeId;
const block = (verb: string, timeMs: number) => ({ verb, timeMs, node: "a", name: "a" }) as IncidentBlock;
const summaries = (entries: readonly Entry[]) =>
  entries.map((one) => describeIncident(incidentOf(one), String).summary);
const loss = "volume notes/data moved to b (up to 13 s of writes lost)";
const lost: Entry = {
  ...{ id: "1", sequence: 1, lostMs: 1_000, pods: [] },
  kind: "node",
  nodes: [{ id: idOf("a"), name: "a" }],
  blocks: [block("evict", 2_000)],
};

function failedOver(timesMs: readonly number[], name = "data"): PersistentVolume {
  const volume = { metadata: { name }, spec: { claimRef: { namespace: "notes", name } } } as PersistentVolume;
  return timesMs.reduce(
    (before, atMs) => withFailover(before, { from: "a", to: "b", atMs, lostWritesMs: 12_936 }),
    asStandbyVolume(volume, { id: name, primary: "b" }),
  );
}

test.for([
  ["at once", lost, 14_000],
  ["days later, when its project is started", lost, 500_000_000],
  ["after the node's removal", { ...lost, blocks: [...lost.blocks, block("remove", 5_000)] }, 14_000],
  ["while the node has no session", { ...lost, cause: "session", blocks: [] }, 500_000_000],
] as const)("a volume without pods that fails over %s is in the incident of its node", ([, entry, atMs]) => {
  const { entries } = withFailovers({ entries: [entry] }, [failedOver([atMs])], idOf);
  expect(summaries(entries)).toEqual([expect.stringContaining(loss)]);
  expect(describeIncident(incidentOf(entries[0]!), String).steps).toContainEqual({ text: loss, atMs });
});

test.for<[string, readonly Entry[]]>([
  ["has no incident, as in an ordered reboot", []],
  ["is back from its last one", [{ ...lost, blocks: [...lost.blocks, block("admit", 5_000)] }]],
  ["was late after an earlier power cut", [{ ...lost, blocks: [] }]],
  ["has the name of a removed one", [{ ...lost, nodes: [{ id: idOf("former"), name: "a" }] }]],
])("a failover from a node that %s opens one", ([, before]) => {
  const { entries } = withFailovers({ entries: before }, [failedOver([9_000_000])], idOf);
  expect(summaries(entries)).toEqual([...summaries(before), `failover from a at 9000000, ${loss}`]);
});

test("a failover is recorded once, also if its incident or its mark is gone, and the next one is recorded too", () => {
  const first = withFailovers({ entries: [] }, [failedOver([14_000])], idOf);
  expect(withFailovers({ entries: first.entries }, [failedOver([14_000])], idOf)).toEqual(first);
  // By a leader whose clock is behind.
  const next = withFailovers({ ...first, entries: [] }, [failedOver([14_000, 9_000])], idOf);
  expect(next.entries).toMatchObject([{ volumes: [{ failedOverMs: 9_000 }] }]);
});

test("the failovers in another cluster's snapshot are no incidents of this one", async () => {
  const catalog = memoryCatalog();
  const record = async (cluster: string) => {
    const store = new IncidentStore(catalog, cluster as ClusterId);
    const before = await store.read({});
    const after = { ...before, ...withFailovers(before, [failedOver([14_000])], idOf) };
    const isWritten = await store.write(before, after, new Map(), new AbortController().signal);
    return [isWritten, (await store.read({})).entries.length];
  };
  expect(await record("former")).toEqual([true, 1]);
  expect(await record("own")).toEqual([false, 0]);
  expect(await record("own")).toEqual([true, 0]);
});

test("volumes that do not fit one incident are in another", () => {
  const volumes = Array.from({ length: 50 }, (_, index) => failedOver([14_000], `data-${index}`));
  const { entries } = withFailovers({ entries: [lost] }, volumes, idOf);
  expect(entries.map((entry) => entry.volumes?.length)).toEqual([40, 10]);
  expect(summaries(entries)[0]).toContain("32 more with lost writes");
});

test("a malformed note, or one about the data from before a restore, is no failover", () => {
  const volume = failedOver([14_000]);
  const malformed = ["{", "7", '{"id":"data","failovers":[null,{"from":"a"}]}'].map((text) => ({
    ...volume,
    metadata: { ...volume.metadata, annotations: { [failoversAnnotation]: text } },
  }));
  const restored = asStandbyVolume(volume, { id: "other", primary: "b" });
  expect(withFailovers({ entries: [] }, [...malformed, restored], idOf).entries).toEqual([]);
});
