/** Answers of etcd 3.5.16 that its API reference does not predict. */
import { expect, test } from "vitest";
import { startFace } from "./support/face.ts";

test("a negative revision reads the newest value, except in a transaction after a compaction", async () => {
  const { call, put, keys } = await startFace();
  const read = { request_range: { key: "a", revision: -1 } };
  const revision = await put("a");
  expect((await call("kv/txn", { success: [read] })).responses).toMatchObject([{ response_range: { count: "1" } }]);
  await call("kv/compaction", { revision });
  expect((await call("kv/txn", { success: [{ request_put: { key: "b" } }, read] })).message).toContain("compacted");
  expect(await keys({ revision: -1 })).toBe("a");
});

test("a put reports a missing lease before a missing key, and a transaction the key", async () => {
  const { call } = await startFace();
  const request_put = { key: "a", ignore_value: true, lease: 7 };
  expect((await call("kv/put", request_put)).message).toBe("etcdserver: requested lease not found");
  expect((await call("kv/txn", { success: [{ request_put }] })).message).toBe("etcdserver: key not found");
  await call("lease/grant", { ID: 7, TTL: 60 });
  expect((await call("kv/put", request_put)).message).toBe("etcdserver: key not found");
});

test("the gateway refuses a request above 2 MiB as gRPC does", async () => {
  const { call } = await startFace();
  expect(await call("kv/put", { key: "a", value: "x".repeat(2_097_152) })).toMatchObject({
    code: 8,
    message: "grpc: received message larger than max (2097160 vs. 2097152)",
  });
});

test("the events of the compacted revision have no previous value", async () => {
  const { call, put, stream } = await startFace();
  for (const value of "123") await put("a", value);
  await call("kv/compaction", { revision: 3 });
  const watch = stream("watch", { create_request: { key: "a", start_revision: 3, prev_kv: true } });
  await watch.next();
  expect((await watch.next()).events).toEqual([{ kv: expect.objectContaining({ value: "2" }) }]);
  expect((await watch.next()).events).toMatchObject([{ prev_kv: { value: "2" } }]);
});

test("a watch id that the client chose and gave up is assigned in its turn", async () => {
  const { stream } = await startFace();
  const create = (watch_id: number) => ({ create_request: { key: "a", watch_id } });
  const watch = stream("watch", create(0));
  for (const request of [create(1), create(5), { cancel_request: { watch_id: 1 } }, create(0)]) {
    await watch.next();
    watch.send(request);
  }
  expect(await watch.next()).toMatchObject({ watch_id: "1", created: true });
});
