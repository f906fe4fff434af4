import { identityFromSeed } from "@revoada/attest-blake3";
import { memoryStore } from "@revoada/catalog";
import { Cluster, prescribedSolo, solo, type ClusterLayers } from "@revoada/cluster";
import { silentLogger, silentMetrics } from "@revoada/fabric";
import { memoryDisk, memoryNetwork } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { defaultLayers } from "../src/default-layers.ts";

const builder = () => Cluster.builder().strategy(prescribedSolo()).facePureRaft("raw").topology(solo());

/** A founder without files or sockets. */
async function memoryLayers(): Promise<ClusterLayers> {
  const real = defaultLayers();
  const { clock, random, formats } = real;
  const attestor = real.attestor(identityFromSeed(random.bytes(32)));
  const shared = {
    clock,
    random,
    logger: silentLogger,
    metrics: silentMetrics,
    disk: memoryDisk(),
    groupId: random.bytes(32),
  };
  const log = real.log(shared);
  const self = { storeId: (await log.open()).storeId, zone: "default", version: "1.0.0" };
  await log.close();
  const declaration = builder().declaration().encode();
  const genesis = attestor.createGenesis({
    ...self,
    declaration,
    nonce: random.bytes(32),
    createdMs: 1,
    operators: [],
  });
  return {
    attestor,
    clock,
    random,
    formats,
    faces: [real.face],
    origin: () => ({ ...self, genesis, generation: 1, founding: true }),
    store: () => memoryStore(),
    transport: () => memoryNetwork({ clock, random }).transport(attestor.identity.id),
    membership: (parts) =>
      real.membership({ ...parts, ...shared, attestor, generation: 1, addresses: () => [], addressesOf: () => [] }),
    consensus: (parts) => real.consensus({ ...parts, ...shared, leaseReads: false, logStore: () => real.log(shared) }),
    catalog: () => real.catalog({ ...shared, clusterId: genesis.clusterId }),
  };
}

test.for([
  ["the builder", (layers: ClusterLayers) => builder().layers(layers).start()],
  ["startWith", (layers: ClusterLayers) => Cluster.startWith(builder().declaration(), layers)],
] as const)("%s runs one member over given layers, and no nodes", async ([, start]) => {
  const layers = await memoryLayers();
  await using cluster = await start(layers);
  await expect.poll(() => cluster.health()).toMatchObject({ condition: "healthy", node: layers.attestor.identity.id });
  const body = Buffer.from("{ apiVersion: v1, kind: Lamp, metadata: { name: desk } }");
  expect(await cluster.apply({ format: "yaml", body })).toMatchObject([{ outcome: "created" }]);
  expect(cluster.nodes).toEqual([]);
  await cluster.shutdown();
  expect(cluster.isRunning()).toBe(false);
});

test("options for nodes are refused beside given layers", async () => {
  const both = builder()
    .nodes(2)
    .layers(await memoryLayers());
  expect(() => both.build()).toThrow("either layers or options");
});
