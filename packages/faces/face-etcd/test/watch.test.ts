import { type memorySpace, virtualClock } from "@revoada/fabric/memory";
import { expect, test, vi } from "vitest";
import { ProgressBarrier } from "../src/api/progress-barrier.ts";
import { everything, startFace } from "./support/face.ts";

test("a watch replays history, filters events and ends when it is cancelled", async () => {
  const { stream, put, call } = await startFace();
  await put("a", "1");
  await call("kv/deleterange", { key: "a" });
  const create = { create_request: { key: "a", start_revision: 1, filters: ["NOPUT"], prev_kv: true, watch_id: 7 } };
  const watch = stream("watch", create);
  expect(await watch.next()).toMatchObject({ watch_id: "7", created: true });
  expect((await watch.next()).events).toMatchObject([
    { type: "DELETE", kv: { mod_revision: "3" }, prev_kv: { value: "1" } },
  ]);
  watch.send(create);
  expect((await watch.next()).cancel_reason).toContain("duplicate watch ID");
  watch.send({ cancel_request: { watch_id: 7 } });
  expect(await watch.next()).toMatchObject({ watch_id: "7", canceled: true });
  await call("kv/compaction", { revision: 3 });
  watch.send(create);
  expect([await watch.next(), await watch.next()]).toMatchObject([
    { created: true },
    { canceled: true, compact_revision: "3" },
  ]);
});

test("a large revision is sent in fragments", async () => {
  const { stream, put, call } = await startFace();
  for (const key of "abc") await put(key, "x".repeat(900_000));
  const watch = stream("watch", { create_request: { ...everything, prev_kv: true, fragment: true } });
  await watch.next();
  await call("kv/deleterange", everything);
  const parts = [await watch.next(), await watch.next()];
  expect(parts.map(({ fragment, events }) => `${events.length} ${fragment}`)).toEqual(["2 true", "1 undefined"]);
});

test("an idle watch is told the revision on request, and at intervals if it asked for that", async () => {
  const { stream, put, clock } = await startFace();
  const watch = stream("watch", { create_request: { key: "a", progress_notify: true, watch_id: 1 } });
  await watch.next();
  await put("b");
  watch.send({ progress_request: {} });
  expect(await watch.next()).toMatchObject({ watch_id: "-1", header: { revision: "2" } });
  await put("b");
  await clock.advanceAsync(5_000);
  expect(await watch.next()).toMatchObject({ watch_id: "1", header: { revision: "3" } });
});

test.for([
  [{}, 2],
  [{ progressInterval: "1m" }, 10],
] as const)("with %j, a watch is told an unchanged revision %i times in ten minutes", async ([settings, times]) => {
  const { stream, put, clock } = await startFace(settings);
  const watch = stream("watch", { create_request: { key: "a", progress_notify: true } });
  await watch.next();
  await clock.advanceAsync(600_001);
  await put("a");
  let told = 0;
  while ((await watch.next()).events === undefined) told++;
  expect(told).toBe(times);
});

test("a key of 64 KiB can be watched", async () => {
  const { stream, put } = await startFace();
  const key = "k".repeat(65_536);
  const watch = stream("watch", { create_request: { key, range_end: `${key}\0` } });
  await watch.next();
  await put(key);
  expect((await watch.next()).events).toMatchObject([{ kv: { key } }]);
});

test.for([
  ["catches up", ["event 5", "progress 5", "event 6"]],
  ["stays behind", ["event 6"]],
] as const)("progress overtakes no event and follows no later one, while a watcher %s", async ([how, expected]) => {
  const clock = virtualClock();
  const barrier = new ProgressBarrier({ clock });
  const sent: string[] = [];
  const slow = { reached: 3, startRevision: 1, requestProgress() {} };
  void barrier.report([slow, { ...slow, reached: 5 }], 5, (revision) => sent.push(`progress ${revision}`));
  void barrier.pass(6, () => sent.push("event 6"));
  if (how === "catches up") {
    await barrier.pass(5, () => sent.push("event 5"));
    barrier.advanced(Object.assign(slow, { reached: 5 }));
  }
  await clock.advanceAsync(1_000);
  expect(sent).toEqual(expected);
});

test("without a leader, only calls that require one fail", async () => {
  const { stream, call, put, context, clock } = await startFace();
  const required = { "grpc-metadata-hasleader": "true" };
  const create = { create_request: everything };
  const strict = stream("watch", create, required);
  const lenient = stream("watch", create);
  await Promise.all([strict.next(), lenient.next()]);
  vi.spyOn(context.nodes, "leader").mockReturnValue(undefined);
  expect((await call("kv/range", everything, required)).message).toBe("etcdserver: no leader");
  await clock.advanceAsync(3_000);
  expect((await strict.next()).error).toMatchObject({ grpc_code: 14, message: "etcdserver: no leader" });
  await put("a");
  expect((await lenient.next()).events).toHaveLength(1);
});

test.for([
  [60, { created: true }],
  [121, { message: "etcdserver: no leader" }],
] as const)(
  "if the first leader comes %i s after the start, a watch that requires one gets %j",
  async ([seconds, expected]) => {
    const { stream, context, clock } = await startFace();
    const leader = vi.spyOn(context.nodes, "leader").mockReturnValue(undefined);
    const watch = stream("watch", { create_request: everything }, { "grpc-metadata-hasleader": "true" });
    await expect.poll(() => leader).toHaveBeenCalled();
    await clock.advanceAsync(seconds * 1_000);
    leader.mockRestore();
    await clock.advanceAsync(250);
    expect(await watch.next()).toMatchObject(expected);
  },
);

test("a watch that requires a leader ends if the node knows one and cannot reach it", async () => {
  const { stream, put, space, clock } = await startFace();
  const watch = stream("watch", { create_request: everything }, { "grpc-metadata-hasleader": "true" });
  await watch.next();
  await clock.advanceAsync(10_000);
  await put("a");
  expect((await watch.next()).events).toHaveLength(1);
  vi.spyOn(space, "status").mockReturnValue(new Promise(() => {}));
  await clock.advanceAsync(4_000);
  await put("a");
  expect((await watch.next()).error).toMatchObject({ message: "etcdserver: no leader" });
});

test("a watch from the revision that the cluster compacted to is served, unless it could miss a deletion", async () => {
  const { stream, put, call, space } = await startFace();
  for (const key of "ac") await put(key);
  await call("kv/txn", { success: [{ request_put: { key: "b" } }, { request_delete_range: { key: "c" } }] });
  (space as ReturnType<typeof memorySpace>).compact(4);
  await call("kv/deleterange", { key: "a" });
  const firstOf = async (range: object) => {
    const watch = stream("watch", { create_request: { start_revision: 4, ...range } });
    await watch.next();
    return watch.next();
  };
  expect((await firstOf({ key: "a" })).events).toMatchObject([{ type: "DELETE", kv: { mod_revision: "5" } }]);
  expect((await firstOf({ key: "b" })).events).toMatchObject([{ kv: { mod_revision: "4" } }]);
  for (const range of [{ key: "c" }, { key: "a", range_end: "d" }, { key: "a", start_revision: 3 }])
    expect(await firstOf(range)).toMatchObject({ canceled: true, compact_revision: "5" });
});
