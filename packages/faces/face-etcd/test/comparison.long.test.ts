import { seededRandom } from "@revoada/fabric/memory";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Sequence } from "./comparison/sequence.ts";
import { hasEtcd, type Servers, startServers } from "./comparison/servers.ts";
import { everything, Twins, type Protocol } from "./comparison/twins.ts";
import { bodyOf, Choice, type Message } from "./comparison/wire.ts";

const seeds = Array.from({ length: Number(process.env["ETCD_SEEDS"] ?? 4) }, (_, index) => index + 1);
const steps = 300;
const protocols = ["gRPC", "JSON"] as const;

const key = Buffer.from("k");
const put = (name: string): Message => ({ request_put: { key: Buffer.from(name) } });
const puts = (count: number): readonly Message[] => Array.from({ length: count }, (_, index) => put(`k${index}`));
const nested = (...success: readonly Message[]): Message => ({ request_txn: { success } });
const deletion = { request_delete_range: { key, range_end: Buffer.from("l") } };

const edgeCases: readonly (readonly [name: string, path: string, request: Message])[] = [
  ["an empty transaction", "kv/txn", {}],
  ["an empty operation", "kv/txn", { failure: [{}] }],
  ["128 operations", "kv/txn", { success: puts(128), failure: puts(128) }],
  ["129 operations", "kv/txn", { failure: puts(129) }],
  ["129 comparisons", "kv/txn", { compare: Array.from({ length: 129 }, () => ({ key })) }],
  ["128 operations in a nested transaction", "kv/txn", { success: [nested(...puts(128))] }],
  ["a put into a deleted range", "kv/txn", { success: [put("k1"), deletion] }],
  ["a nested put into a deleted range", "kv/txn", { failure: [deletion, nested(put("k1"))] }],
  ["a put after the deletion of all keys", "kv/txn", { success: [{ request_delete_range: everything }, put("k")] }],
  ["a value just below 1.5 MiB", "kv/put", { key, value: Buffer.alloc(1.5 * 2 ** 20 - 100, 1) }],
  ["a value above 1.5 MiB", "kv/put", { key, value: Buffer.alloc(1.5 * 2 ** 20 + 100) }],
  ["a message above 2 MiB", "kv/put", { key, value: Buffer.alloc(2 * 2 ** 20) }],
  ["the largest limit", "kv/range", { ...everything, limit: "9223372036854775807" }],
  ["the largest revision", "kv/range", { key, revision: "9223372036854775807" }],
  ["a lease without a TTL", "lease/grant", { ID: 101 }],
  ["a negative TTL", "lease/grant", { ID: 102, TTL: -5 }],
  ["the largest TTL", "lease/grant", { ID: 103, TTL: 9_000_000_000 }],
  ["a TTL that is too large", "lease/grant", { ID: 104, TTL: 9_000_000_001 }],
  ["a revocation without an id", "lease/revoke", {}],
  ["a renewal without an id", "lease/keepalive", {}],
];

const looseRequests: readonly (readonly [method: string, path: string, body?: string])[] = [
  ["POST", "/v3/kv/range", '{"key":"AA==","rangeEnd":"AA==","countOnly":true,"sortOrder":2,"limit":"1"}'],
  ["POST", "/v3/kv/range", '{"key":"AA==","unknown":1,"range_end":null}'],
  ["POST", "/v3/kv/range", '{"key":"not base64"}'],
  ["POST", "/v3/kv/range", '{"key":"AA==","limit":"many"}'],
  ["POST", "/v3/kv/range", '{"key":"AA==","limit":1.5}'],
  ["POST", "/v3/kv/range", '{"key":'],
  ["POST", "/v3/kv/range", "[]"],
  ["POST", "/v3/kv/range", ""],
  ["POST", "/v3beta/kv/range", '{"key":"AA=="}'],
  ["POST", "/v3/kv/lease/timetolive", '{"ID":9007199254740993}'],
  ["POST", "/v3/kv/lease/leases", ""],
  ["POST", "/v3/maintenance/alarm", "{}"],
  ["POST", "/v3/cluster/member/list", "{}"],
  ["POST", "/v3/kv/unknown", "{}"],
  ["GET", "/version"],
  ["GET", "/health"],
];

describe.skipIf(!hasEtcd)("the face answers as etcd 3.5 does", { timeout: 240_000 }, () => {
  const cleanup = new AsyncDisposableStack();
  let servers: Servers;
  const open = (protocol: Protocol, face = servers.follower): Promise<Twins> =>
    Twins.open(servers.etcd, face, protocol);

  beforeAll(async () => {
    servers = await startServers(cleanup);
  }, 180_000);
  afterAll(() => cleanup.disposeAsync());

  test.for(seeds)("to the requests of seed %i, through a restart", async (seed) => {
    using twins = await open(seed % 2 === 1 ? "gRPC" : "JSON", seed % 4 < 2 ? servers.follower : servers.leader);
    const sequence = new Sequence(seed, twins);
    for (let step = 0; step < steps; step += 1) {
      if (step === steps / 2) await twins.restart();
      await sequence.step();
    }
    await twins.drain();
    await twins.call("kv/range", everything);
    expect(twins.totals.errors).toBeGreaterThan(0);
    expect(twins.totals.answers).toBeGreaterThan(steps / 2);
  });

  test.for([
    ["gRPC", 17_000, 8],
    ["JSON", 1_000, 8_000],
  ] as const)("over %s, to reads and deletions of %i keys with %i bytes", async ([protocol, count, bytes]) => {
    using twins = await open(protocol);
    const random = seededRandom(count);
    const name = (index: number): Buffer => Buffer.from(`large/${String(index).padStart(5, "0")}`);
    const lease = await twins.grant(1000);
    await twins.watch({ ...everything, filters: [new Choice("NOPUT", 0)] });
    await twins.cancel("0");
    for (let first = 0; first < count; first += 125) {
      const success = Array.from({ length: 125 }, (_, index) => ({
        request_put: { key: name(first + index), value: Buffer.from(random.bytes(bytes)), lease },
      }));
      await twins.call("kv/txn", { success });
    }
    const { revision } = twins;
    const all = { key: name(0), range_end: name(count) };
    const part = { key: name(random.below(count / 4)), range_end: name(count / 2) };
    const counting = { request_range: { ...all, count_only: true } };
    const byValue = { ...all, sort_order: new Choice("DESCEND", 2), sort_target: new Choice("VALUE", 4) };
    await twins.call("kv/txn", { success: [{ request_range: all }, { request_range: { ...byValue, limit: 700 } }] });
    await twins.call("kv/txn", {
      compare: [{ ...all, version: 1 }],
      success: [counting, nested({ request_delete_range: { ...part, prev_kv: true } }), put("k"), counting],
    });
    await twins.call("kv/put", { key: name(count / 2 - 1), prev_kv: true });
    await twins.call("lease/revoke", { ID: lease });
    await twins.call("kv/range", everything);
    await twins.call("kv/range", { ...part, revision, keys_only: true });
    await twins.compact(twins.revision);
    await twins.call("kv/range", { ...all, revision });
  });

  describe.for(protocols)("over %s", (protocol) => {
    test.for(edgeCases)("to %s", async ([, path, request]) => {
      using twins = await open(protocol);
      await twins.call(path, request);
      await twins.call("kv/range", everything);
      await twins.drain();
    });
  });

  test("to a watch whose events need fragments", async () => {
    using twins = await open("gRPC");
    await twins.watch({ ...everything, prev_kv: true, fragment: true });
    for (let index = 0; index < 7; index += 1) {
      await twins.call("kv/put", { key: Buffer.from(`k${index}`), value: Buffer.alloc(800_000, index) });
    }
    await twins.call("kv/deleterange", everything);
    await twins.drain();
    expect(twins.fragments).not.toContain(0);
  });

  test("to locks and elections", async () => {
    using twins = await open("JSON");
    const lease = await twins.grant(1000);
    const name = Buffer.from("name");
    const lock = await twins.call("lock/lock", { name, lease });
    await twins.call("lock/lock", { name, lease });
    await twins.call("lock/unlock", { key: lock["key"] });
    await twins.call("lock/lock", { name, lease: 404 });
    await twins.call("election/leader", { name });
    const { leader: elected } = await twins.call("election/campaign", { name, lease, value: Buffer.from("a") });
    await twins.call("election/proclaim", { leader: elected, value: Buffer.from("b") });
    await twins.call("election/leader", { name });
    await twins.call("election/resign", { leader: elected });
    await twins.call("election/proclaim", { leader: elected, value: Buffer.from("c") });
    await twins.call("election/proclaim", {});
    await twins.call("election/resign", {});
    await twins.drain();
  });

  test.for(looseRequests)("with the status, code and fields for %s %s %s", async ([method, path, body = null]) => {
    const outline = async (endpoint: string): Promise<object> => {
      const response = await fetch(`http://${endpoint}${path}`, { method, body });
      // The text of a syntax error is that of Go's parser. An unknown path may get plain text.
      const json = response.status === 404 ? {} : await bodyOf(response);
      return { status: response.status, code: json["code"], id: json["ID"], fields: Object.keys(json).sort() };
    };
    expect(await outline(servers.follower.endpoint)).toEqual(await outline(servers.etcd.endpoint));
  });
});
