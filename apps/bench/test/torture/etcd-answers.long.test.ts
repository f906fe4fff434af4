import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { EtcdCluster, etcdVersion } from "../../src/etcd/cluster.ts";
import { FaceCluster } from "../../src/etcd/face-cluster.ts";
import { Sequence } from "../etcd/sequence.ts";
import { everything, Twins, type Protocol } from "../etcd/twins.ts";
import { bodyOf, type Message } from "../etcd/wire.ts";

const seeds = Array.from({ length: Number(process.env["ETCD_SEEDS"] ?? 6) }, (_, index) => index + 1);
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

describe.skipIf(etcdVersion()?.startsWith("3.5.") !== true)("the face answers as etcd 3.5 does", () => {
  const cleanup = new AsyncDisposableStack();
  let face: FaceCluster;
  let [etcd, leader, follower] = ["", "", ""];
  const open = (protocol: Protocol, endpoint = follower): Promise<Twins> => Twins.open(etcd, endpoint, protocol);

  beforeAll(async () => {
    face = cleanup.use(await FaceCluster.open({ fromSources: true }));
    etcd = (await cleanup.use(await EtcdCluster.open()).whole()).leader.endpoint;
    const roles = await face.whole();
    [leader, follower] = [roles.leader.endpoint, roles.followers[0]?.endpoint ?? ""];
  });
  afterAll(() => cleanup.disposeAsync());

  /** Uses up a revision of the cluster. No client of the face may notice. */
  async function writeNatively(name: string): Promise<void> {
    const body = Buffer.from(JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name } }));
    await face.fleet.founder.ask((client) => client.face.apply({ format: "json", body }));
  }

  test.for(seeds)("to the requests of seed %i", async (seed) => {
    using twins = await open(seed % 2 === 1 ? "gRPC" : "JSON", seed % 3 === 0 ? leader : follower);
    const sequence = new Sequence(seed, twins);
    for (let step = 0; step < steps; step += 1) {
      if (step % 10 === 0) await writeNatively(`seed-${seed}-${step}`);
      await sequence.step();
    }
    await twins.drain();
    await twins.call("kv/range", everything);
    expect(twins.totals.errors).toBeGreaterThan(0);
    expect(twins.totals.answers).toBeGreaterThan(steps / 2);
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
    // The first watch would get more than the 4 MiB that a client accepts at once.
    await twins.cancel("0");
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
    expect(await outline(follower)).toEqual(await outline(etcd));
  });
});
