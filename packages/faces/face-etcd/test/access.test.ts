import { expect, test, vi } from "vitest";
import { everything, startFace } from "./support/face.ts";

const all = ["etcd:readwrite"];

test.for([
  ["an administrator", ["system:masters"], {}, undefined],
  ["this API", all, { aud: ["etcd"] }, undefined],
  ["another API", all, { aud: ["revoada-registry"] }, 16],
  ["a pod", all, { sub: "system:serviceaccount:default:default", aud: ["etcd"] }, 16],
  ["a user without a group", [], {}, 7],
  ["a reader", ["etcd:read"], {}, 7],
  ["an empty prefix", ["etcd:readwrite:"], {}, 7],
] as const)("a put with the token for %s is judged by audience and groups", async ([, groups, claims, code]) => {
  const { call, issue } = await startFace({ auth: true });
  expect((await call("kv/put", { key: "a" }, issue(groups, claims))).code).toBe(code);
});

test("a user with a prefix reaches no other key by any call", async () => {
  const { call, stream, issue } = await startFace({ auth: true });
  const root = issue(all);
  const user = issue(["etcd:readwrite:a/"]);
  await call("lease/grant", { ID: 1, TTL: 60 }, root);
  await call("kv/put", { key: "b", lease: 1 }, root);
  expect(await call("kv/deleterange", { key: "a/", range_end: "a0" }, user)).toHaveProperty("header");
  for (const [path, body] of [
    ["kv/range", { key: "a/", range_end: "\0" }],
    ["kv/deleterange", { key: "a/", range_end: "a0\0" }],
    ["kv/txn", { compare: [{ key: "b" }] }],
    ["kv/txn", { failure: [{ request_txn: { success: [{ request_put: { key: "b" } }] } }] }],
    ["kv/compaction", { revision: 1 }],
    ["lease/revoke", { ID: 1 }],
    ["lease/timetolive", { ID: 1, keys: true }],
    ["lock/lock", { name: btoa("b") }],
    ["lock/unlock", { key: "b" }],
    ["election/observe", { name: btoa("b") }],
    ["election/resign", { leader: { name: btoa("a"), key: "b", rev: 2 } }],
    ["maintenance/hashkv", {}],
  ] as const)
    expect([path, (await call(path, body, user)).code]).toEqual([path, 7]);
  expect((await stream("watch", { create_request: everything }, user).next()).cancel_reason).toContain(
    "permission denied",
  );
});

test("a user with a prefix can use its own leases, and neither find nor use those of others", async () => {
  const { call, issue } = await startFace({ auth: true });
  const owner = issue(["etcd:readwrite:a/"]);
  const other = issue(["etcd:readwrite:b/"]);
  await call("lease/grant", { ID: 1, TTL: 60 }, owner);
  for (const [user, key, code] of [
    [owner, "a/k", undefined],
    [other, "b/k", 7],
  ] as const)
    for (const [path, body] of [
      ["kv/put", { key, lease: 1 }],
      ["kv/txn", { success: [{ request_txn: { success: [{ request_put: { key, lease: 1 } }] } }] }],
      ["lock/lock", { name: btoa(key), lease: 1 }],
      ["lease/keepalive", { ID: 1 }],
    ] as const)
      expect([path, (await call(path, body, user)).code]).toEqual([path, code]);
  expect((await call("lease/leases", {}, other)).code).toBe(7);
  expect(await call("lease/revoke", { ID: 1 }, owner)).toHaveProperty("header");
  expect((await call("lease/keepalive", { ID: 1 }, other)).result).not.toHaveProperty("TTL");
});

test("a token is its user's password, and calls are audited without it and without values", async () => {
  const { call, issue, audit } = await startFace({ auth: true });
  const { authorization: password } = issue(all);
  expect((await call("kv/put", { key: "a" })).message).toBe("etcdserver: user name is empty");
  expect((await call("auth/authenticate", { name: "root", password })).message).toContain("authentication failed");
  const { token } = await call("auth/authenticate", { name: "anna", password });
  await call("kv/put", { key: "a\n", value: "secret" }, { authorization: token });
  expect(audit.map(({ verb, outcome }) => `${verb} ${outcome}`)).toEqual([
    "Put unauthenticated",
    "Authenticate unauthenticated",
    "Authenticate ok",
    "Put ok",
  ]);
  expect(audit[3]).toEqual({
    caller: "anna",
    from: "127.0.0.1",
    verb: "Put",
    resource: "a%0a",
    outcome: "ok",
    revision: 2,
    bytes: 33,
  });
  expect(JSON.stringify(audit)).not.toContain(password);
});

test("calls without a credential are audited as unauthenticated, or not at all", async () => {
  const { call, audit } = await startFace({ auth: true });
  await call("cluster/member/list");
  await call("unknown");
  await call("auth/authenticate", "{");
  expect(audit.map(({ outcome }) => outcome)).toEqual(["unauthenticated", "unauthenticated"]);
});

test.for(["is revoked", "expires"])(
  "a token that %s ends its calls, and a write under way has an unknown outcome",
  async (how) => {
    const face = await startFace({ auth: true });
    const user = face.issue(all);
    const watch = face.stream("watch", { create_request: everything }, user);
    await watch.next();
    const proposed = Promise.withResolvers<void>();
    vi.spyOn(face.space, "txn").mockImplementation(() => new Promise(() => proposed.resolve()));
    const write = face.call("kv/put", { key: "a" }, user);
    await proposed.promise;
    if (how === "expires") await face.clock.advanceAsync(61_000);
    else face.revokeAll();
    expect((await watch.next()).error.grpc_code).toBe(16);
    expect((await write).message).toBe("etcdserver: request timed out");
    expect((await face.call("kv/range", everything, user)).code).toBe(16);
  },
);

test.for([{ origin: "null" }, { host: "127.0.0.1.example.com:2379" }])(
  "open access refuses a browser's request with %o",
  async (headers) => {
    const { call, keys } = await startFace();
    expect((await call("kv/put", { key: "a" }, headers)).code).toBe(7);
    expect(await keys()).toBe("");
  },
);
