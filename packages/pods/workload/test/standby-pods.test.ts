import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { encodePatience, offeredPatienceMs, patienceKey } from "../src/contract/patience.ts";
import { asStandbyVolume, type StandbyPlacement } from "../src/contract/standby-volume.ts";
import { withFailover } from "../src/contract/volume-failovers.ts";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { PersistentVolume } from "../src/types/storage.ts";
import { statefulSet } from "./support.ts";
import { claim, pod, StorageCluster, volume } from "./support/storage.ts";

const database = statefulSet(1, { template: { metadata: { labels: { app: "db" } }, spec: pod("").spec } });
const podRef = refOf(pod("db-0"));
const disk = volume("disk", { csi: undefined });
const home = { id: "disk", primary: "one", nodes: ["one", "two"] };
const wait =
  "waiting for node one. To go on with the newest copy, run: revoada volume failover default/data --accept-loss";

const podOf = (cluster: StorageCluster) => cluster.get<Pod>(podRef) as Promise<Pod>;

/** Writes what the controller of standby volumes has decided. */
async function decide(cluster: StorageCluster, placement: Partial<StandbyPlacement>): Promise<void> {
  await cluster.change<PersistentVolume>(refOf(disk), (now) => {
    const placed = asStandbyVolume(now, { ...home, ...placement });
    if (placement.primary === undefined) return placed;
    return withFailover(placed, { from: "one", to: placement.primary, atMs: 0, lostWritesMs: 1 });
  });
  await cluster.settle();
}

/** Node one has taken the patience that the pod is offered, and is lost. */
async function lost(placement: Partial<StandbyPlacement>): Promise<StorageCluster> {
  const cluster = await StorageCluster.start(asStandbyVolume(disk, { ...home, ...placement }), claim(), database);
  const running = await podOf(cluster);
  const value = encodePatience(new Map([[running.metadata.uid ?? "", offeredPatienceMs(running)]]));
  await cluster.keys.txn({ compare: [], then: [{ type: "put", key: patienceKey("one"), value }], else: [] });
  await cluster.lose("one");
  return cluster;
}

test("a running pod gains and loses its patience with the rule of its volume", async () => {
  await using cluster = await StorageCluster.start(asStandbyVolume(disk, home), claim(), database);
  const { uid } = (await podOf(cluster)).metadata;
  for (const [failoverRule, patienceMs] of [
    ["manual", Infinity],
    ["refused", 0],
    [undefined, 0],
  ] as const) {
    await decide(cluster, { failoverRule });
    expect(offeredPatienceMs(await podOf(cluster))).toBe(patienceMs);
  }
  expect((await podOf(cluster)).metadata.uid).toBe(uid);
});

test.each(["manual", "refused"] as const)("under the rule %s, a pod stays and shows the wait", async (failoverRule) => {
  await using cluster = await lost({ failoverRule });
  expect(await cluster.conditions()).not.toContain("--gone");
  await decide(cluster, { failoverRule, wait });
  expect((await podOf(cluster)).spec.nodeName).toBe("one");
  expect(await cluster.conditions()).toContain(wait);
});

test("a pod is not replaced under a maxLoss of which its node has not heard", async () => {
  await using cluster = await lost({ failoverRule: "manual" });
  await decide(cluster, {});
  await cluster.clock.advanceAsync(600_000);
  expect((await podOf(cluster)).spec.nodeName).toBe("one");
});

test("a pod whose volume is closed moves in spite of its patience", async () => {
  await using cluster = await lost({ failoverRule: "manual" });
  await decide(cluster, { failoverRule: "manual", isClosed: true });
  expect((await podOf(cluster)).spec.nodeName).toBe("two");
});

test.each([
  [
    "gracefully",
    (cluster: StorageCluster) => cluster.change(podRef, (now) => afterDeletion(now, cluster.clock.wallMs())),
  ],
  ["by force", (cluster: StorageCluster) => cluster.change(podRef, () => undefined)],
])("a pod that was deleted %s is replaced only once its volume has failed over", async (_, remove) => {
  await using cluster = await lost({ failoverRule: "manual", wait });
  await remove(cluster);
  await cluster.settle();
  expect((await podOf(cluster)).spec.nodeName).not.toBe("two");
  expect(await cluster.conditions()).toContain(wait);
  await decide(cluster, { failoverRule: "manual", primary: "two", nodes: ["two"] });
  expect((await podOf(cluster)).spec.nodeName).toBe("two");
});
