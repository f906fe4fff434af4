import { FabricError } from "@revoada/fabric";
import { expect, test, vi } from "vitest";
import { everything, startFace } from "./support/face.ts";

const name = btoa("n");

test.for(["9223372036854775807", "-9007199254740993"])(
  "the lease %s keeps its id, and its keys end with it",
  async (ID) => {
    const { call, put, keys, clock } = await startFace();
    expect(await call("lease/grant", `{"ID": ${ID}, "TTL": 1}`)).toMatchObject({ ID, TTL: "2" });
    expect((await call("lease/grant", { ID })).message).toBe("etcdserver: lease already exists");
    await put("a", "", { lease: ID });
    await clock.advanceAsync(1_500);
    expect((await call("lease/keepalive", { ID })).result).toMatchObject({ ID, TTL: "2" });
    await clock.advanceAsync(1_500);
    expect((await call("kv/range", { key: "a" })).kvs).toMatchObject([{ lease: ID }]);
    expect(await call("lease/timetolive", { ID, keys: true })).toMatchObject({ grantedTTL: "2", keys: [btoa("a")] });
    await clock.advanceAsync(1_000);
    expect(await keys()).toBe("");
    expect(await call("lease/timetolive", { ID })).toMatchObject({ TTL: "-1" });
    expect((await call("lease/keepalive", { ID })).result).not.toHaveProperty("TTL");
  },
);

test("a lock passes over waiters that hung up or lost their lease", async () => {
  const { call, stream, keys } = await startFace();
  for (const ID of [1, 2, 3, 4]) await call("lease/grant", { ID, TTL: 60 });
  const { key } = await call("lock/lock", { name, lease: 1 });
  const changes = stream("watch", { create_request: everything });
  await changes.next();
  const join = async (lease: number) => {
    const waiter = stream("lock/lock", { name, lease });
    await changes.next();
    return waiter;
  };
  const gone = await join(2);
  const expired = await join(3);
  const patient = await join(4);
  gone.close();
  await changes.next();
  await call("lease/revoke", { ID: 3 });
  const { header } = await call("lock/unlock", { key });
  expect((await expired.next()).message).toBe("mutex: session is expired");
  expect(await patient.next()).toEqual({ key: "n/4", header });
  expect(await keys()).toBe("n/4");
});

test("an observer sees each leader and what it proclaims", async () => {
  const { call, stream } = await startFace();
  expect((await call("election/leader", { name })).message).toBe("election: no leader");
  const observer = stream("election/observe", { name });
  const { leader } = await call("election/campaign", { name, value: "first" });
  expect((await observer.next()).kv.value).toBe("first");
  const second = call("election/campaign", { name, value: "second" });
  await call("election/proclaim", { leader, value: "still first" });
  expect((await observer.next()).kv.value).toBe("still first");
  await call("election/resign", { leader });
  expect((await observer.next()).kv).toMatchObject({ key: (await second).leader.key, value: "second" });
  expect((await call("election/proclaim", { leader })).message).toBe("election: not leader");
});

test("a lock call that loses the quorum after it has queued reports an unknown outcome", async () => {
  const { call, space } = await startFace();
  const lost = new FabricError("RAFT_NO_QUORUM", "no quorum");
  vi.spyOn(space, "range").mockImplementation(() => {
    vi.spyOn(space, "txn").mockRejectedValue(lost);
    return Promise.reject(lost);
  });
  expect((await call("lock/lock", { name })).message).toBe("etcdserver: request timed out");
});
