import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { identityFromSeed } from "@revoada/attest-blake3";
import { type Catalog, type Clock, type Formation, type NodeId, type NodeRecord, silentLogger } from "@revoada/fabric";
import { memoryCatalog, memoryNetwork, seededRandom, type VirtualClock, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { boundPods } from "@revoada/workload/rights";
import { onTestFinished } from "vitest";
import { ClusterKeys } from "../src/cluster-access.ts";

/** Nodes of one cluster that share a catalog; the first `masters` of them are masters. */
export async function cluster(count: number, masters: number, wallMs = Date.UTC(2026, 0, 1), givenCatalog?: Catalog) {
  const clock = virtualClock({ wallMs });
  const network = memoryNetwork({ clock });
  const catalog = givenCatalog ?? memoryCatalog();
  const seeds = Array.from({ length: count }, (_, index) => new Uint8Array(32).fill(index + 1));
  const ids = seeds.map((seed) => identityFromSeed(seed).id);
  const record = (index: number) => ({ state: "active", role: index < masters ? "master" : "worker" }) as NodeRecord;
  const nodes = new Map<NodeId, NodeRecord>(ids.map((id, index) => [id, record(index)]));
  const formation = { generation: 1, nodes, tombstones: new Set() } as unknown as Formation;
  const folder = mkdtempSync(join(tmpdir(), "revoada-access-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const members = ids.map((id, index) => ({
    id,
    name: `n${index}`,
    addresses: ["127.0.0.1:1"],
    isAlive: true,
    facts: new Map<string, string>(),
  }));
  const time = { offsetMs: 0 };
  const settable: Clock = {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs() + time.offsetMs,
    schedule: (delayMs, callback) => clock.schedule(delayMs, callback),
    nextTurn: (callback) => clock.nextTurn(callback),
  };
  /** Sets the nodes' wall clock without running their timers. */
  const setTime = (toMs: number) => void (time.offsetMs = toMs - clock.wallMs());
  const objects = objectCatalog(catalog, storedObjectCodec(defaultFormats()));
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const access = await Promise.all(
    ids.map(async (node, index) => {
      const transport = network.transport(node);
      await transport.start();
      return new ClusterKeys({
        node,
        seed: seeds[index]!,
        clusterName: "test",
        catalog,
        pods: boundPods({ objects, clock: settable, logger: silentLogger, signal: stop.signal }),
        keyFile: join(folder, `${index}.key`),
        nodes: { formation: () => formation, list: () => members, onChange: () => () => {} },
        transport,
        clock: settable,
        random: seededRandom(index + 1),
        logger: silentLogger,
      });
    }),
  );
  return { access, ids, nodes, record, clock, catalog, folder, members, settable, setTime };
}

/** Drives virtual time while the crypto library works in real time. */
export async function settled<T>(clock: VirtualClock, promise: Promise<T>): Promise<T> {
  const state = { isSettled: false };
  const mark = () => (state.isSettled = true);
  promise.then(mark, mark);
  while (!state.isSettled) {
    await new Promise((resolve) => setTimeout(resolve, 2));
    clock.advance(1);
  }
  return promise;
}
