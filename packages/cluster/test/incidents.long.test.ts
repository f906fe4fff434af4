import { ed25519Verifier, identityFromSeed } from "@revoada/attest-blake3";
import { verifyIncident } from "@revoada/attest-blake3/verify";
import { Cluster, type Node, prescribedHomelab } from "@revoada/cluster";
import type { ArchiveSink } from "@revoada/fabric";
import { memoryNetwork } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import type { NodeLayers } from "@revoada/host/internal";
import { cluster3mnw } from "@revoada/topology";
import { expect, onTestFinished, test, vi } from "vitest";

vi.setConfig({ testTimeout: 120_000 });

const patiently = { timeout: 30_000, interval: 100 };
const order = { timeoutMs: 20_000 };
const idOf = (node: Node) => node.status().id;

async function start(count: number) {
  const network = memoryNetwork({ clock: systemClock(), random: systemRandom() });
  const transport: NodeLayers["transport"] = ({ privateKey }) => network.transport(identityFromSeed(privateKey).id);
  const cluster = await Cluster.builder()
    .facePureRaft("raw")
    .strategy(prescribedHomelab())
    .topology(cluster3mnw())
    .nodes(count)
    .nodeOptions({ layers: { transport } })
    .start();
  onTestFinished(() => cluster.shutdown());
  const { nodes } = cluster;
  const isSettled = (node: Node) =>
    node.status().members.filter(({ state, status }) => state === "active" && status === "alive").length === count &&
    node.status().members.filter(({ replica }) => replica !== "none").length === Math.min(count, 5) &&
    node.status().condition === "healthy";
  const settled = () => expect.poll(() => nodes.every(isSettled), patiently).toBe(true);
  await settled();
  const cut = (...lost: Node[]) =>
    network.partition(nodes.filter((node) => !lost.includes(node)).map(idOf), ...lost.map((node) => [idOf(node)]));
  const having = (replica: string) => nodes.filter((node) => node.status().replica === replica) as [Node, Node, Node];
  return { network, nodes, cut, having, settled };
}

async function told({ overview }: Node) {
  const { clusterId } = await overview.health();
  return Promise.all(
    (await overview.incidents()).map(async (incident) => {
      const { state } = verifyIncident(incident, (await overview.evidence(incident.id))!, clusterId, ed25519Verifier());
      return { ...incident, proof: state, verbs: incident.blocks.map(({ verb }) => verb).join() };
    }),
  );
}

test("a leader that is cut off is one incident, and its own lack of a quorum is none; a lost majority is one", async () => {
  const { network, nodes, cut, having, settled } = await start(4);
  const leader = nodes.find((node) => node.status().consensus.role === "leader")!;
  const [heir] = having("learner");
  cut(leader);
  const loss = { kind: "node", cause: "silent", state: "over", proof: "verified" };
  await expect.poll(() => told(heir), patiently).toMatchObject([{ ...loss, verbs: "evict,reassign,seat" }]);
  await expect.poll(() => told(leader), patiently).toMatchObject([{ kind: "quorum", isLocal: true }]);
  network.heal();
  for (const node of nodes)
    await expect.poll(() => told(node), patiently).toMatchObject([{ ...loss, verbs: "evict,reassign,seat,admit" }]);
  await settled();

  const [survivor, ...majority] = having("voter");
  const names = majority.map(({ name }) => name);
  cut(...majority);
  const seen = { kind: "quorum", isLocal: true, nodes: names.map((name) => ({ name })) };
  await expect.poll(() => told(survivor), patiently).toMatchObject([seen, loss]);
  const { overview } = survivor;
  expect((await overview.health()).stale?.remedy).toContain(`start 1 of these voters: ${names.join(", ")}`);
  expect([await overview.backup(), await overview.addresses(), await overview.volumes()]).toEqual([undefined, [], []]);
  network.heal();
  const outage = { kind: "quorum", state: "over", proof: "unsigned", restoredMs: expect.any(Number) };
  for (const node of nodes) await expect.poll(() => told(node), patiently).toMatchObject([outage, loss]);
});

test("lost writes are the first incident of a cluster in which no node counts as lost", async () => {
  const { nodes, having } = await start(3);
  const [from, to] = having("voter");
  const failovers = [{ from: from.name, to: to.name, atMs: 1_000, lostWritesMs: 12_936 }];
  const annotations = { "revoada.dev/failovers": JSON.stringify({ id: "pvc-1", failovers }) };
  const spec = {
    ...{ capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"] },
    claimRef: { namespace: "notes", name: "data" },
    flexVolume: { driver: "revoada.dev/standby", options: { id: "pvc-1" } },
  };
  const value = { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "pvc-1", annotations }, spec };
  const objects = objectCatalog(to.cluster.catalog(), storedObjectCodec(defaultFormats()));
  await objects.write({
    expect: [],
    writes: [{ type: "put", ref: { kind: "PersistentVolume", name: "pvc-1" }, value }],
  });
  const volumes = [{ namespace: "notes", name: "data", node: to.name, lostWritesMs: 12_936 }];
  const incident = { kind: "volume", state: "over", proof: "unsigned", nodes: [{ id: idOf(from) }], volumes };
  for (const node of nodes) await expect.poll(() => told(node), patiently).toMatchObject([incident]);
});

test("losses at once are timed by their observers and verify once archived; a leave and a restart are none", async () => {
  const { nodes, cut, having } = await start(14);
  const leader = nodes.find((node) => node.status().consensus.role === "leader")!;
  const isHeard = (node: Node) => Number(leader.cluster.gossip().silence?.(idOf(node)).silentMs !== undefined);
  const [first, second, leaver, restarter, reader] = having("none").toSorted((a, b) => isHeard(a) - isHeard(b));
  const lost = [first!, second!, having("voter").find((node) => node !== leader)!];
  await expect
    .poll(
      () =>
        lost.every(
          (one) =>
            nodes.filter((node) => node.cluster.gossip().silence?.(idOf(one)).silentMs !== undefined).length >= 8,
        ),
      patiently,
    )
    .toBe(true);
  cut(...lost);
  const loss = { state: "over", proof: "verified", lostMs: expect.any(Number) };
  await expect.poll(() => told(leader), patiently).toMatchObject([loss, loss, loss]);
  const before = await told(leader);
  const verbs = lost.map(({ name }) => before.find((one) => one.nodes[0]?.name === name)?.verbs);
  expect(verbs).toEqual(["evict", "evict", "evict,reassign,seat"]);

  // The partition does not cover the next key, through which the lost nodes would come back.
  await Promise.all(lost.map((node) => node.stop()));
  await leaver!.leave(order);
  const next = await restarter!.rotateKey(order);
  await expect.poll(() => leader.cluster.formation().nodes.get(next)?.state, patiently).toBe("active");
  for (let round = 0; round < 10; round += 1)
    for (const verb of ["cordon", "restore"] as const)
      await leader.cluster.shift({ verb, node: idOf(reader!), dryRun: false }, order);
  const files = new Map<string, Uint8Array>();
  const sink: ArchiveSink = {
    place: "memory",
    put: async (name, bytes) => void files.set(name, bytes),
    get: async (name) => files.get(name)!,
  };
  const archive = async () => {
    await leader.cluster.archive({ sink, keepBlocks: 16, partial: true }, { signal: AbortSignal.timeout(20_000) });
    return leader.cluster.health().chain.firstKeptHeight;
  };
  await expect.poll(archive, patiently).toBeGreaterThan(Math.max(...before.map(({ blocks }) => blocks.at(-1)!.height)));
  for (const node of [leader, reader!]) expect(await told(node)).toEqual(before);
});
