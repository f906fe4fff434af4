import { setImmediate } from "node:timers/promises";
import { FabricError } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { defineRecord, holdLease, transact } from "@revoada/service-kit";
import { bareFormat, decodeRecord, encodeRecord, flatFormat } from "@revoada/service-kit/internal";
import { TestCluster } from "@revoada/service-kit/testing";
import { expect, onTestFinished, test } from "vitest";

const place = { service: "test", key: "n" };
const counter = defineRecord({ ...place, schema: (v) => v.number() });

async function start() {
  const cluster = await new TestCluster({ services: [] }).start();
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  return { cluster, a: cluster.node("a").host, b: cluster.node("b").host };
}

test("updates that overlap all count, and undefined deletes", async () => {
  const { cluster, a } = await start();
  await Promise.all(cluster.nodes.map(({ host }) => counter.update(host, (n = 0) => n + 1)));
  expect(await counter.get(a)).toBe(3);
  await counter.update(a, () => undefined);
  expect(await counter.read(a)).toBeUndefined();
});

test.for([
  [{}, '{"version":1,"value":{"x":1}}'],
  [{ format: flatFormat }, '{"version":1,"x":1}'],
  [{ format: bareFormat() }, '{"x":1}'],
] as const)("the stored bytes are those of the format", async ([format, bytes]) => {
  const { cluster, a } = await start();
  const record = defineRecord({ ...place, ...format });
  await record.update(a, () => ({ x: 1 }));
  expect(Buffer.from((await cluster.catalog.get(privateKey("test", Buffer.from("n"))))!.value).toString()).toBe(bytes);
  expect(await record.get(a)).toEqual({ x: 1 });
});

test("an older version is upgraded, and a newer one is neither read nor updated", async () => {
  const { a } = await start();
  const next = defineRecord({
    ...place,
    version: 2,
    schema: (v) => v.string(),
    upgrade: (old) => `was ${String(old)}`,
  });
  await counter.update(a, () => 1);
  expect(await next.update(a, (text) => text)).toBe("was 1");
  await expect(counter.get(a)).rejects.toMatchObject({ code: "CATALOG_NEWER_FORMAT" });
  await expect(counter.update(a, () => 2)).rejects.toMatchObject({ code: "CATALOG_NEWER_FORMAT" });
});

test("an invalid value is not written, and a secret one is not quoted", async () => {
  const { a } = await start();
  const secret = defineRecord({ service: "test", key: "secret/n", schema: (v) => v.number() });
  await expect(secret.update(a, () => "s3cret" as never)).rejects.toThrow(/^test\/secret\/n: expected number$/);
  expect(await secret.get(a)).toBeUndefined();
});

test("a record counts as restored from a restore until its next write", async () => {
  const { cluster, a } = await start();
  const record = defineRecord({ ...place, schema: (v) => v.number(), blank: 0 });
  await record.update(a, () => 5);
  expect(await record.read(a)).toMatchObject({ value: 5, isRestored: false });
  const restore = await cluster.backUp();
  await record.update(a, () => 6);
  await restore();
  expect(await record.read(a)).toMatchObject({ value: 5, isRestored: true });
  await record.update(a, (n) => n);
  expect(await record.read(a)).toMatchObject({ value: 5, isRestored: false });
});

test("a transaction that is always overtaken writes nothing", async () => {
  const { a, b } = await start();
  const writing = transact(a, async (records) => {
    records.set(counter.at("copy"), (await records.get(counter)) ?? 0);
    await counter.update(b, (n = 0) => n + 1);
  });
  await expect(writing).rejects.toMatchObject({ code: "CATALOG_CONFLICT", retryable: true });
  expect(await counter.list(a)).toEqual(new Map());
});

test("a list has all pages of its folder, and nothing beside it", async () => {
  const { a } = await start();
  await transact(a, (records) => {
    for (let n = 0; n < 501; n += 1) records.set(counter.at(String(n)), n);
    for (const key of ["n", "n0", "n.x"]) records.set(defineRecord({ ...place, key }), -1);
  });
  const all = await counter.list(a);
  expect([all.size, all.get("500")]).toEqual([501, 500]);
});

test("without a quorum only stale reads succeed", async () => {
  const { cluster, a } = await start();
  await counter.update(a, () => 1);
  cluster.setQuorum(false);
  expect(await counter.get(a, { consistency: "stale" })).toBe(1);
  await expect(counter.get(a)).rejects.toMatchObject({ code: "RAFT_NO_QUORUM" });
});

test("a holder that was cut off cannot write once another has the lease", async () => {
  const { cluster, a, b } = await start();
  await using old = await holdLease(b, { name: "work" });
  cluster.node("b").isCutOff = true;
  await cluster.pass(16_000);
  await using next = await holdLease(a, { name: "work" });
  cluster.node("b").isCutOff = false;
  await expect(counter.update(b, () => 1, { fence: old!.fence })).rejects.toMatchObject({ code: "CATALOG_FENCED" });
  await expect(old!.confirm()).rejects.toMatchObject({ code: "SERVICE_LEASE_LOST" });
  expect(old!.signal.aborted).toBe(true);
  expect(await counter.update(a, () => 2, { fence: next!.fence })).toBe(2);
});

test("an entry that is written or read past the kit has the bytes of its record", async () => {
  await using cluster = await new TestCluster({ services: [] }).start();
  const { host } = cluster.leader;
  const entry = encodeRecord(counter, 7);
  await host.catalog.txn({ compare: [], then: [{ type: "put", ...entry }], else: [] });
  expect([await counter.get(host), await decodeRecord(counter, entry.value)]).toEqual([7, 7]);
  await expect(decodeRecord(counter, Buffer.from('{"version":1,"value":"7"}'))).rejects.toThrow("expected number");
});

test("the updates of one node take turns, also after one that fails", async () => {
  const { a } = await start();
  const failing = counter.update(a, () => "text" as never);
  const adding = Array.from({ length: 100 }, () => counter.update({ ...a }, (n = 0) => n + 1));
  await expect(failing).rejects.toMatchObject({ code: "FABRIC_INVALID_VALUE" });
  expect((await Promise.all(adding)).at(-1)).toBe(100);
});

test("a waiting update ends with its signal, and an outage starts all that wait", async () => {
  const { a } = await start();
  const reads: PromiseWithResolvers<undefined>[] = [];
  const get = () => reads[reads.push(Promise.withResolvers()) - 1]!.promise;
  const catalog = { ...a.catalog, get };
  const end = new AbortController();
  const [first, aborted] = [a.signal, end.signal, a.signal, a.signal].map((signal) =>
    counter.update({ catalog, signal }, () => 1),
  );
  end.abort(new Error("given up"));
  await expect(aborted).rejects.toThrow("given up");
  await setImmediate();
  expect(reads).toHaveLength(1);
  reads[0]!.reject(new FabricError("RAFT_NO_QUORUM", "no quorum", { retryable: true }));
  await expect(first).rejects.toThrow("no quorum");
  await setImmediate();
  expect(reads).toHaveLength(3);
});
