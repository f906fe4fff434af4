import { FabricError } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import { expect, test, vi } from "vitest";
import { stale, Store } from "../src/store/store.ts";
import { startFace, testCluster } from "./support/face.ts";

/** A node that has acknowledged `a` at revision 2 and `b` at 3, and whose replica is at 2. */
async function startLagging(hasQuorum: boolean): ReturnType<typeof startFace> {
  const face = await startFace();
  for (const key of "ab") await face.put(key);
  const range = face.space.range.bind(face.space);
  vi.spyOn(face.space, "range").mockImplementation(async (query, options) => {
    if (options?.consistency !== "stale") {
      if (!hasQuorum) throw new FabricError("RAFT_NO_QUORUM", "no quorum");
      return range(query);
    }
    if ((query.revision ?? 0) > 2) throw new FabricError("CATALOG_FUTURE_REVISION", "not yet");
    return { ...(await range({ ...query, revision: 2 })), revision: 2 };
  });
  return face;
}

test.for([0, 3])("a serializable read at revision %i sees what its node has acknowledged", async (revision) => {
  const { keys } = await startLagging(true);
  expect(await keys({ serializable: true, revision })).toBe("a b");
});

test("without a quorum, a serializable read gets what the replica has", async () => {
  const { keys, call } = await startLagging(false);
  expect(await keys({ serializable: true })).toBe("a");
  expect((await call("kv/range", { key: "a", serializable: true, revision: 4 })).message).toContain("future revision");
});

test("a compaction holds on its node before the replica has it", async () => {
  const { call, put, context } = await startFace();
  await call("kv/compaction", { revision: await put("a") });
  vi.spyOn(context.keys, "get").mockResolvedValue(undefined);
  expect((await call("kv/range", { key: "a", serializable: true, revision: 1 })).message).toContain("compacted");
});

test("reads that wait for a quorum hold up no serializable one, and fail together", async () => {
  const { context, space, clock } = testCluster();
  const store = new Store(context, space, await space.status(), Infinity);
  const query = { key: Uint8Array.of(1) };
  const page = await space.range(query);
  store.header(page.revision + 1);
  vi.spyOn(space, "range").mockImplementation(async (_query, options) => {
    if (options?.consistency === "stale") return page;
    await sleep(5_000, { clock });
    throw new FabricError("RAFT_NO_QUORUM", "no quorum");
  });
  const failed = vi.fn<() => void>();
  const answered = vi.fn<() => void>();
  for (let read = 0; read < 300; read++) store.page(query).catch(failed);
  void store.page(query, stale).then(answered);
  await clock.advanceAsync(1_000);
  expect(answered).toHaveBeenCalledWith(page);
  await clock.advanceAsync(4_000);
  expect(failed).toHaveBeenCalledTimes(300);
});

test("a watch that requires a leader starts and goes on while its replica lags, and ends once that hears no leader", async () => {
  const { stream, put, space, clock } = await startFace();
  const log = { clusterId: "1", term: 1, commitIndex: 1, appliedIndex: 1, quorum: true };
  const status = { ...(await space.status()), log };
  vi.spyOn(space, "status").mockImplementation(async (options) =>
    options?.consistency === "stale" ? status : new Promise(() => {}),
  );
  const watch = stream("watch", { create_request: { key: "a" } }, { "grpc-metadata-hasleader": "true" });
  await watch.next();
  await clock.advanceAsync(30_000);
  await put("a");
  expect((await watch.next()).events).toHaveLength(1);
  log.quorum = false;
  await clock.advanceAsync(4_000);
  expect((await watch.next()).error).toMatchObject({ message: "etcdserver: no leader" });
});

test("a user with a prefix renews its lease while the replica lags", async () => {
  const { call, issue, space } = await startFace({ auth: true });
  const owner = issue(["etcd:readwrite:a/"]);
  await call("lease/grant", { ID: 1, TTL: 60 }, owner);
  await call("kv/put", { key: "a/k", lease: 1 }, owner);
  const keys = await space.leaseKeys(1n);
  vi.spyOn(space, "leaseKeys").mockImplementation(async (_id, options) =>
    options?.consistency === "stale" ? keys : new Promise(() => {}),
  );
  expect((await call("lease/keepalive", { ID: 1 }, owner)).result).toMatchObject({ TTL: "60" });
});

test.for([
  ["RAFT_LAGGING", undefined, "request timed out"],
  ["CATALOG_NO_REPLICA", "TRANSPORT_TIMEOUT", "request timed out"],
  ["CATALOG_NO_REPLICA", "TRANSPORT_UNREACHABLE", "no leader"],
] as const)("a read that fails with %s, caused by %s, gets '%s'", async ([code, cause, message]) => {
  const { call, space } = await startFace();
  vi.spyOn(space, "range").mockRejectedValue(new FabricError(code, "", { cause: cause && new FabricError(cause, "") }));
  expect((await call("kv/range", { key: "a" })).message).toBe(`etcdserver: ${message}`);
});

test("a user with a prefix cannot renew another's lease whose key has not reached the replica", async () => {
  const { call, issue, space } = await startFace({ auth: true });
  const owner = issue(["etcd:readwrite:a/"]);
  await call("lease/grant", { ID: 1, TTL: 60 }, owner);
  await call("kv/put", { key: "a/k", lease: 1 }, owner);
  const keys = await space.leaseKeys(1n);
  vi.spyOn(space, "leaseKeys").mockImplementation(async (_id, options) =>
    options?.consistency === "stale" ? [] : keys,
  );
  const answer = await call("lease/keepalive", { ID: 1 }, issue(["etcd:readwrite:b/"]));
  expect(JSON.stringify(answer)).toContain("permission denied");
});
