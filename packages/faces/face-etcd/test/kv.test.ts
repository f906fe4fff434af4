import { FabricError, type SpaceEntry } from "@revoada/fabric";
import { expect, test, vi } from "vitest";
import { everything, type Json, startFace, testCluster } from "./support/face.ts";

const putA = { request_put: { key: "a" } };
const compacted = { code: 11, error: "etcdserver: mvcc: required revision has been compacted" };

test("ranges are filtered, sorted and limited, and count all their keys", async () => {
  const { call, put, keys } = await startFace();
  for (const [key, value] of ["b3", "c1", "a2"]) await put(key as string, value);
  expect(await keys()).toBe("a b c");
  expect(await keys({ sort_order: "DESCEND", limit: 2 })).toBe("c b");
  expect(await keys({ sort_target: "VALUE", keys_only: true })).toBe("c a b");
  expect(await keys({ sort_order: "DESCEND", sort_target: "CREATE", max_create_revision: 3, limit: 1 })).toBe("c");
  expect(await keys({ revision: 3 })).toBe("b c");
  expect(await call("kv/range", { ...everything, limit: 1 })).toMatchObject({ more: true, count: "3" });
  expect(await call("kv/range", { ...everything, count_only: true, limit: 1 })).toEqual({
    header: expect.anything(),
    count: "3",
  });
});

test("a range of several pages is read at one revision", async () => {
  const { put, keys, space } = await startFace();
  for (const key of "abcd") await put(key, "x".repeat(1_100_000));
  const range = space.range.bind(space);
  vi.spyOn(space, "range").mockImplementationOnce(async (query) => {
    const first = await range(query);
    await put("e");
    return first;
  });
  expect(await keys()).toBe("a b c d");
  expect(await keys({ limit: 3 })).toBe("a b c");
  expect(await keys({ sort_order: "DESCEND", limit: 2 })).toBe("e d");
});

test("a range that a compaction overtakes begins again, unless it names its revision", async () => {
  const { call, put, keys, space } = await startFace();
  for (const key of "ab") await put(key, "x".repeat(600_000));
  const range = space.range.bind(space);
  const overtake = () =>
    vi.spyOn(space, "range").mockImplementationOnce(async (query) => {
      const first = await range(query);
      await space.dropHistory?.(await put("c"));
      return first;
    });
  overtake();
  expect(await keys()).toBe("a b c");
  overtake();
  expect(await call("kv/range", { ...everything, revision: 4 })).toMatchObject(compacted);
});

test("a range that is too long to hold is streamed", async () => {
  const { put, keys, space } = await startFace();
  for (const key of "abc") await put(key, "x".repeat(600_000));
  const range = space.range.bind(space);
  vi.spyOn(space, "range").mockImplementationOnce(async (query) => ({ ...(await range(query)), count: 3_000 }));
  expect(await keys()).toBe("a b c");
});

test("a nested transaction compares the state before, and reads the writes so far", async () => {
  const { call, put } = await startFace();
  await put("a", "old");
  const nested = { compare: [{ key: "a", target: "VALUE", value: "old" }], success: [{ request_range: { key: "a" } }] };
  const success = [
    { request_put: { key: "a", value: "new", prev_kv: true } },
    { request_txn: nested },
    { request_range: { key: "a", revision: 2 } },
  ];
  expect((await call("kv/txn", { success })).responses).toMatchObject([
    { response_put: { prev_kv: { value: "old" } } },
    { response_txn: { succeeded: true, responses: [{ response_range: { kvs: [{ value: "new" }] } }] } },
    { response_range: { kvs: [{ value: "old" }] } },
  ]);
});

test("a revision that cannot be read fails a transaction only if its branch runs, and nothing is written", async () => {
  const { call, put, keys } = await startFace();
  await call("kv/compaction", { revision: await put("b") });
  const [old, future] = [1, 99].map((revision) => ({ request_range: { key: "b", revision } }));
  expect(await call("kv/txn", { compare: [{ key: "b" }], success: [future], failure: [putA, old] })).toMatchObject(
    compacted,
  );
  expect(await keys()).toBe("b");
  expect(await call("kv/txn", { success: [putA], failure: [old] })).toMatchObject({ succeeded: true });
  expect(await keys()).toBe("a b");
});

test.for([
  ["key is not provided", "put", {}],
  ["value is provided", "put", { key: "a", value: "1", ignore_value: true }],
  ["key not found", "put", { key: "a", ignore_lease: true }],
  ["requested lease not found", "put", { key: "a", lease: 7 }],
  ["request is too large", "put", { key: "a", value: "x".repeat(1_572_865) }],
  ["duplicate key given", "txn", { failure: [putA, { request_txn: { failure: [putA] } }] }],
  ["duplicate key given", "txn", { success: [putA, { request_delete_range: everything }] }],
  ["too many operations", "txn", { compare: Array.from({ length: 129 }, () => ({ key: "a" })) }],
  ["more than one request", "txn", { success: [{ ...putA, request_range: { key: "a" } }] }],
  ["future revision", "compaction", { revision: "9223372036854775807" }],
  ["field lease", "put", { key: "a", lease: "seven" }],
  ["field key", "put", '{"key": "*"}'],
  ["field target", "txn", { compare: [{ key: "a", target: "constructor" }] }],
  ["invalid JSON", "put", '{"key":'],
] as const)("%s: the %s is refused and changes nothing", async ([message, verb, body]) => {
  const { call, keys } = await startFace();
  expect((await call(`kv/${verb}`, body)).message).toContain(message);
  expect(await keys()).toBe("");
});

test("a compaction hides history on every node", async () => {
  const one = await startFace();
  const other = await startFace({}, one);
  await one.put("a");
  await one.call("kv/compaction", { revision: await one.put("b") });
  expect(await other.call("kv/range", { key: "a", revision: 2 })).toMatchObject(compacted);
  expect(await other.call("kv/compaction", { revision: 3 })).toMatchObject(compacted);
  expect(await other.keys({ revision: 3 })).toBe("a b");
});

test("a full store refuses puts and raises an alarm until keys are deleted", async () => {
  const { call, put, url } = await startFace({ quota: "2Mi" });
  const value = "x".repeat(1_572_864);
  await put("a", value);
  expect(await call("kv/put", { key: "b", value })).toMatchObject({
    code: 8,
    message: "etcdserver: mvcc: database space exceeded",
  });
  expect((await call("maintenance/alarm")).alarms).toMatchObject([{ alarm: "NOSPACE" }]);
  expect(await (await fetch(`${url}/health`)).json()).toEqual({ health: "false", reason: "ALARM NOSPACE" });
  await call("kv/deleterange", everything);
  expect((await fetch(`${url}/health`)).status).toBe(200);
});

test("dbSize counts history until it is compacted", async () => {
  const { call, put } = await startFace();
  const dbSize = async () => Number((await call("maintenance/status")).dbSize);
  for (const value of "123") await put("a", value.repeat(935));
  expect(await dbSize()).toBe(3_000);
  await call("kv/compaction", { revision: 4, physical: true });
  expect(await dbSize()).toBe(1_000);
});

test("a client that never compacts stays within the quota, and may compact what is gone already", async () => {
  const { call, put } = await startFace({ quota: "1Mi" });
  for (let round = 0; round < 20; round++) await put("a", "x".repeat(100_000));
  expect(Number((await call("maintenance/status")).dbSize)).toBeLessThan(2 ** 20);
  expect((await call("maintenance/alarm")).alarms).toBeUndefined();
  expect(await call("kv/range", { key: "a", revision: 3 })).toMatchObject(compacted);
  expect(await call("kv/compaction", { revision: 3 })).toEqual({ header: expect.anything() });
});

test("full disks raise the alarm, and a compaction still drops history", async () => {
  const { call, put, space, context } = await startFace();
  for (const value of "12") await put("a", value);
  const status = space.status.bind(space);
  vi.spyOn(space, "status").mockImplementation(async () => ({ ...(await status()), isDiskFull: true }));
  vi.spyOn(context.keys, "txn").mockRejectedValue(new FabricError("CATALOG_NO_SPACE", "the disks are full"));
  expect((await call("maintenance/alarm")).alarms).toMatchObject([{ alarm: "NOSPACE" }]);
  expect(await call("kv/compaction", { revision: 3 })).toEqual({ header: expect.anything() });
  expect(await status()).toMatchObject({ historyBytes: 0 });
});

test("a transaction needs no leader only if all its ranges are serializable", async () => {
  const { call, space } = await startFace();
  const txn = vi.spyOn(space, "txn");
  const local = { request_range: { key: "a", serializable: true } };
  for (const success of [[local], [local, { request_range: { key: "a" } }], [local, putA], []])
    await call("kv/txn", { success });
  expect(txn.mock.calls.map(([, options]) => options?.consistency === "stale")).toEqual([true, false, false, false]);
});

test("a sorted range beyond the face's memory is refused, and gives its memory back", async () => {
  const { call, space } = await startFace({}, testCluster(2 ** 28));
  const entry = { key: Buffer.from("a"), value: Buffer.alloc(2 ** 20), createRevision: 2, modRevision: 2, version: 1 };
  const sorted = { request_range: { ...everything, sort_order: "DESCEND", sort_target: "VALUE", keys_only: true } };
  const read = (count: number): Promise<Json> => {
    const pages = () => ReadableStream.from(Array.from({ length: count }, (): SpaceEntry[] => [entry]));
    const results = [{ type: "get", entries: [], count, pages } as const];
    vi.spyOn(space, "txn").mockResolvedValueOnce({ succeeded: true, revision: 2, results });
    return call("kv/txn", { success: [sorted] });
  };
  expect((await read(130)).message).toContain("raise --face-memory");
  expect((await read(40)).responses[0].response_range.kvs).toHaveLength(40);
});

test.for([
  ["RAFT_OUTCOME_UNKNOWN", "etcdserver: request timed out"],
  ["RAFT_NO_QUORUM", "etcdserver: no leader"],
] as const)("%s is reported as %s, and the write is not repeated", async ([code, message]) => {
  const { call, keys, space } = await startFace();
  vi.spyOn(space, "txn").mockRejectedValueOnce(new FabricError(code, "failed"));
  expect(await call("kv/put", { key: "a" })).toMatchObject({ code: 14, message });
  expect(await keys()).toBe("");
});
