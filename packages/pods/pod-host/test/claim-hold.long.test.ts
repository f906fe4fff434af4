import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import {
  FabricError,
  type Formation,
  type Lease,
  type LeaseId,
  type NodeId,
  noLeases,
  type ObjectCatalog,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, memoryNetwork } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { objectCatalog } from "@revoada/fabric/objects";
import { holdRef, selectedNodeAnnotation } from "@revoada/workload/internal/objects";
import { expect, onTestFinished, test, vi } from "vitest";
import { callNode } from "../src/volumes/answers.ts";
import { holdClaims } from "../src/volumes/claim-hold.ts";
import { volumeDirectory, type VolumeNode } from "../src/volumes/context.ts";
import { newCopy } from "../src/volumes/copies.ts";
import { serveVolumes } from "../src/volumes/serve.ts";
import { claimDirectory } from "../src/pods/local-volumes.ts";
import { temporaryDirectory } from "./helpers.ts";

const claim = { namespace: "default", name: "data" };
const members = ["master", "source", "target", "other"].map((name, index) => ({
  name,
  id: String(index).repeat(64) as NodeId,
  isAlive: true,
  addresses: [],
  facts: new Map(),
}));
const records = members.map(({ id, name }) => [id, name === "master" ? {} : { limitedTo: "worker" }] as const);
const nodes = { list: () => members, formation: () => ({ nodes: new Map(records) }) as unknown as Formation };

/** The memory catalog has no leases. This adds one, for the claim's hold. */
function withOneLease() {
  const inner = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const id = 1 as LeaseId;
  let leasedAt = -1;
  const objects: ObjectCatalog = {
    revision: () => inner.revision(),
    list: (...call) => inner.list(...call),
    watch: (...call) => inner.watch(...call),
    async get(ref) {
      const found = await inner.get(ref);
      if (found?.revision !== leasedAt || ref.kind !== "VolumeHold") return found;
      return { ref, revision: found.revision, createRevision: found.createRevision, value: found.value, lease: id };
    },
    async write(transaction) {
      const writes = transaction.writes.map((one) =>
        one.type === "put" ? { type: one.type, ref: one.ref, value: one.value } : one,
      );
      const result = await inner.write({ ...transaction, writes });
      if (transaction.writes.some((one) => "lease" in one)) leasedAt = result.revision;
      return result;
    },
  };
  const revoke = () => inner.write({ writes: [{ type: "delete", ref: holdRef(claim) }] });
  const leases = { ...noLeases, grant: async () => ({ id }) as Lease, keepAlive: async () => ({ ttlMs: 1 }), revoke };
  return { objects, catalog: { leases } };
}

function started(context: Omit<VolumeNode, "signal">) {
  const abort = new AbortController();
  const node = { ...context, signal: abort.signal, stop: () => abort.abort() };
  onTestFinished(node.stop);
  serveVolumes(node);
  return node;
}

const mount = (node: VolumeNode) =>
  claimDirectory({ ...node, node: node.node.name, directory: volumeDirectory(node, "claims") }, "default", "data");
const settled = (...all: readonly VolumeNode[]) =>
  expect
    .poll(() => all.flatMap((node) => readdirSync(volumeDirectory(node, "unsettled"))), { timeout: 10_000 })
    .toEqual([]);

/** A master holds a claim of one worker, and another worker has made a copy. */
async function copied() {
  const clock = systemClock();
  const random = systemRandom();
  const network = memoryNetwork({ clock });
  const { objects, catalog } = withOneLease();
  const shared = {
    clock,
    random,
    catalog,
    objects,
    nodes,
    logger: silentLogger,
    metrics: silentMetrics,
    service: () => undefined,
  };
  const start = async (index: number) => {
    const node = members[index] as (typeof members)[number];
    const transport = network.transport(node.id);
    await transport.start();
    onTestFinished(() => transport.shutdown());
    return started({ ...shared, node, transport, directory: temporaryDirectory() });
  };
  const [master, source, target, other] = await Promise.all([start(0), start(1), start(2), start(3)]);
  const value = { metadata: { ...claim, uid: "1", annotations: { [selectedNodeAnnotation]: "source" } } };
  const apply = () =>
    objects.write({ writes: [{ type: "put", ref: { kind: "PersistentVolumeClaim", ...claim }, value }] });
  await apply();
  const old = (await mount(source)) as string;
  const hold = await holdClaims(master, [claim], { reason: "moving", target: "target", signal: master.signal });
  await hold.stopPods();
  await using copy = await newCopy(target, claim, hold.id);
  const left = () => ({ old: existsSync(old), copy: existsSync(copy.path) });
  return { master, source, target, other, objects, hold, old, path: copy.path, left, apply };
}

test("nodes that are down at the switch delete the old directory and keep the new one", async () => {
  const { source, target, hold, path, left } = await copied();
  expect(await mount(source)).toEqual({ problem: 'persistentvolumeclaim "data" is moving' });
  for (const node of [source, target]) node.stop();
  await hold.switchTo([path]);
  await settled(started(source), started(target));
  expect(left()).toEqual({ old: false, copy: true });
  expect(await mount(target)).toBe(path);
});

test("an old directory stays if another volume has a part of it", async () => {
  const { objects, source, target, hold, old, path, left } = await copied();
  const value = { metadata: { name: "shared" }, spec: { local: { path: `${old}/media` } } };
  await objects.write({ writes: [{ type: "put", ref: { kind: "PersistentVolume", name: "shared" }, value }] });
  await hold.switchTo([path]);
  await settled(source, target);
  expect(left()).toEqual({ old: true, copy: true });
});

test("a node gives up no directory for a claim whose volume is elsewhere", async () => {
  const { master, hold, path, apply } = await copied();
  await hold.switchTo([path]);
  await apply();
  await using next = await holdClaims(master, [claim], { reason: "moving", target: "other", signal: master.signal });
  await expect(next.stopPods()).rejects.toThrow("has its data on node target");
});

test("a volume whose disk is not mounted is not copied", async () => {
  const { objects, source, hold } = await copied();
  const path = temporaryDirectory();
  const value = { metadata: { uid: "disk" }, spec: { local: { path }, claimRef: { ...claim, uid: "1" } } };
  await objects.write({ writes: [{ type: "put", ref: { kind: "PersistentVolume", name: "pvc-1" }, value }] });
  mkdirSync(volumeDirectory(source, "disks"));
  writeFileSync(`${volumeDirectory(source, "disks")}/disk`, path);
  await expect(hold.stopPods()).rejects.toThrow(`nothing is mounted at ${path}`);
});

test("a switch whose answer was lost succeeds", async () => {
  const { objects, target, hold, path } = await copied();
  const write = objects.write.bind(objects);
  vi.spyOn(objects, "write").mockImplementationOnce(async (transaction) => {
    await write(transaction);
    throw new FabricError("RAFT_OUTCOME_UNKNOWN", "the leader was lost");
  });
  await hold.switchTo([path]);
  expect(await mount(target)).toBe(path);
});

test("a hold that expires just before the switch leaves the source in use", async () => {
  const { objects, source, target, hold, old, path, left } = await copied();
  const write = objects.write.bind(objects);
  vi.spyOn(objects, "write").mockImplementationOnce(async (transaction) => {
    await write({ writes: [{ type: "delete", ref: holdRef(claim) }] });
    return write(transaction);
  });
  await expect(hold.switchTo([path])).rejects.toMatchObject({ code: "VOLUME_INTERRUPTED" });
  await settled(source, target);
  expect(left()).toEqual({ old: true, copy: false });
  expect(await mount(source)).toBe(old);
});

test("a claim that was overwritten, and so open to pods, is not switched", async () => {
  const { hold, path, apply } = await copied();
  await apply();
  await expect(hold.switchTo([path])).rejects.toMatchObject({ code: "VOLUME_INTERRUPTED" });
});

test("after a restore, a hold has no effect and both directories stay", async () => {
  const { objects, source, target, old, left } = await copied();
  const refs = [holdRef(claim), { kind: "Node", name: "source" }, { kind: "Node", name: "target" }];
  const value = (await objects.get(holdRef(claim)))?.value ?? {};
  await objects.write({ writes: refs.map((ref) => ({ type: "put", ref, value })) });
  await settled(source, target);
  expect(left()).toEqual({ old: true, copy: true });
  expect(await mount(source)).toBe(old);
});

test("a worker reads a volume only as the target of a hold, from its source, and gives no orders", async () => {
  const { target, other, hold } = await copied();
  const call = (from: VolumeNode, to: string, verb: "send" | "fetch" | "release") =>
    callNode(from, to, { verb, claim, hold: hold.id }, from.signal).next();
  const refused = { code: "VOLUME_REFUSED" };
  await expect(call(other, "source", "send")).rejects.toMatchObject(refused);
  await expect(call(target, "master", "send")).rejects.toMatchObject(refused);
  await expect(call(other, "target", "fetch")).rejects.toMatchObject(refused);
  await expect(call(target, "source", "release")).rejects.toMatchObject(refused);
  await hold[Symbol.asyncDispose]();
  await expect(call(target, "source", "send")).rejects.toThrow("no longer held");
});
