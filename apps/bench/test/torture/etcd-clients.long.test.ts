import { chmodSync } from "node:fs";
import { json } from "node:stream/consumers";
import { closely, stablePort, until } from "@revoada/harness";
import { afterAll, beforeAll, describe, expect, onTestFailed, test } from "vitest";
import { missing } from "../../src/chaos/host.ts";
import { EtcdCluster, etcdVersion } from "../../src/etcd/cluster.ts";
import { FaceCluster } from "../../src/etcd/face-cluster.ts";
import { deletedKeys, deleteLargePrefix } from "../../src/etcd/large-deletion.ts";
import type { Server, Servers } from "../../src/etcd/servers.ts";
import { ApiClient } from "../../src/k8s/api-client.ts";
import { KubeApiServer, kubernetesVersion } from "../../src/k8s/kube-apiserver.ts";
import { TemporaryDirectory } from "../../src/leftovers.ts";
import { versionOf } from "../../src/peer-process.ts";
import { Patroni, patroniTtlSeconds } from "../etcd/patroni.ts";
import { Background, etcdctlFlags, output } from "../etcd/programs.ts";
import { Vault } from "../etcd/vault.ts";

const hasEtcdctl = versionOf("etcdctl", "version", /version: (3\.5)/) !== undefined;
const hasPatroni = versionOf("patroni", "--version", /(\d+)/) !== undefined && missing("postgres") === undefined;
const hasVault = versionOf("vault", "version", /v(\d+)/) !== undefined;
const patiently = { timeout: 60_000, interval: 250 };

let face: Servers;

const etcdctl = (line: string, input?: string): Promise<string> =>
  output("etcdctl", [...etcdctlFlags(face), ...line.split(" ")], input);
const start = (line: string): Background => new Background("etcdctl", [...etcdctlFlags(face), ...line.split(" ")]);
const valuesOf = (prefix: string): Promise<string> => etcdctl(`get --prefix --print-value-only ${prefix}`);
const countOf = async (prefix: string): Promise<unknown> =>
  JSON.parse(await etcdctl(`get --prefix -w json ${prefix}`)).count;

async function whileKilled(member: Server, work: () => Promise<unknown>): Promise<void> {
  await member.kill();
  try {
    // As on etcd, a write that was sent to the dead leader fails, and clients do not repeat it.
    await until("a leader", () => etcdctl("put probe 1"), closely(30_000));
    await work();
  } finally {
    await member.start();
    await face.whole();
  }
}

/** Kills the leader, then each other node, so that every client loses the one that it is connected to. */
async function throughKills(work: (round: number) => Promise<unknown>): Promise<void> {
  const { leader, followers } = await face.whole();
  for (const [round, member] of [leader, ...followers].entries()) await whileKilled(member, () => work(round));
}

/** Waits for the expiry of a lease that nobody renews. Older leases of that TTL are gone by then, unless renewed. */
async function outlast(ttlSeconds: number): Promise<void> {
  const [, lease] = (await etcdctl(`lease grant ${ttlSeconds}`)).split(" ");
  await etcdctl(`put --lease=${lease} expiring 1`);
  await expect.poll(() => valuesOf("expiring"), { ...patiently, interval: 1000 }).toBe("");
}

describe.skipIf(!hasEtcdctl)("three daemons that require client certificates", { timeout: 240_000 }, () => {
  beforeAll(async () => {
    face = await FaceCluster.open({ tls: true });
  });
  afterAll(() => face[Symbol.asyncDispose]());

  test("etcdctl finds all members healthy, and runs a transaction", async () => {
    const { members } = JSON.parse(await etcdctl("member list -w json")) as { members: { clientURLs: string[] }[] };
    const urls = face.members.map((member) => face.urlOf(member));
    expect(members.flatMap(({ clientURLs }) => clientURLs).sort()).toEqual(urls.sort());
    expect(JSON.parse(await etcdctl("endpoint health --cluster -w json"))).toMatchObject(
      urls.map(() => ({ health: true })),
    );
    expect(await etcdctl("alarm list")).toBe("");
    const createOnce = 'create("once") = "0"\n\nput once 1\n\nget once\n\n';
    expect(await etcdctl("txn", createOnce)).toBe("SUCCESS\n\nOK");
    expect(await etcdctl("txn", createOnce)).toBe("FAILURE\n\nonce\n1");
  });

  test("etcdctl keeps its lock, its leadership and its watch through kills", async () => {
    const lockTtlSeconds = 10;
    await using watch = start("watch --rev=1 watched");
    await using holder = start(`lock --ttl=${lockTtlSeconds} mutex`);
    await using elected = start("elect office first");
    await expect.poll(() => holder.stdout + elected.stdout).toMatch(/mutex\/.*first/s);
    await using waiter = start(`lock --ttl=${lockTtlSeconds} mutex echo acquired`);
    await using candidate = start("elect office second");
    await using observer = start("elect --listen office");
    await expect.poll(() => Promise.all(["mutex", "office"].map(countOf))).toEqual([2, 2]);

    await throughKills((round) => etcdctl(`put watched ${round}`));
    await outlast(lockTtlSeconds);
    expect(watch.stdout).toBe([0, 1, 2].map((round) => `PUT\nwatched\n${round}\n`).join(""));
    expect([waiter.stdout, candidate.stdout]).toEqual(["", ""]);

    holder.interrupt();
    elected.interrupt();
    await expect.poll(() => waiter.stdout).toBe("acquired\n");
    await expect.poll(() => candidate.stdout).toContain("second");
    await expect.poll(() => observer.stdout).toMatch(/^office\/\w+\nfirst\noffice\/\w+\nsecond\n$/);
  });

  test.skipIf(etcdVersion() === undefined)("make-mirror copies from etcd through the leader's kill", async () => {
    await using etcd = await EtcdCluster.open();
    const source = (...words: readonly string[]): Promise<string> =>
      output("etcdctl", [...etcdctlFlags(etcd), ...words]);
    await source("put", "mirror/a", "old");
    await source("put", "mirror/b", "kept");
    const { leader, followers } = await face.whole();
    await using mirror = new Background("etcdctl", [
      ...etcdctlFlags(etcd),
      ...["make-mirror", "--prefix=mirror/", face.urlOf(followers[0] as Server)],
      ...[`--dest-cacert=${face.tls?.ca}`, `--dest-cert=${face.tls?.cert}`, `--dest-key=${face.tls?.key}`],
    ]);
    onTestFailed(() => console.error(mirror.stderr));
    await expect.poll(() => valuesOf("mirror/")).toBe("old\nkept");
    await whileKilled(leader, async () => {
      await source("del", "mirror/a");
      await source("put", "mirror/c", "new");
      await expect.poll(() => valuesOf("mirror/")).toBe("kept\nnew");
    });
  });

  test.skipIf(kubernetesVersion("kube-apiserver") === undefined)(
    "kube-apiserver writes, lists and watches through kills",
    async () => {
      await using directory = new TemporaryDirectory("kube-apiserver");
      const urls = face.members.map((member) => face.urlOf(member));
      await using server = new KubeApiServer(directory.path, await stablePort(), urls, face.tls);
      using api = new ApiClient(await server.kubeconfig());
      const path = "/api/v1/namespaces/test/configmaps";
      const list = async (query: string) =>
        (await json(await api.open("GET", `${path}?${query}`))) as { items: object[]; metadata: { continue: string } };
      const named = (name: string): object => ({ metadata: { name } });
      await api.send("POST", "/api/v1/namespaces", named("test"));
      await api.send("POST", path, named("first"));
      const events = api.watch(`${path}?watch=1&timeoutSeconds=200`);
      const next = async (): Promise<unknown> => (await events.next()).value;
      expect(await next()).toMatchObject({ type: "ADDED", object: named("first") });

      await throughKills(async (round) => {
        const name = `round-${round}`;
        await api.send("POST", path, named(name));
        await expect(api.send("POST", path, named(name))).rejects.toThrow("409");
        await api.send("PATCH", `${path}/${name}`, { data: { patched: "yes" } });
        // With a write to another kind, the cache needs a report of progress to serve a consistent list.
        await api.send("POST", "/api/v1/namespaces", named(name));
        expect((await list("")).items).toMatchObject([named("first"), { data: { patched: "yes" } }]);
        const page = await list("limit=1");
        await api.call("DELETE", `${path}/${name}`);
        expect((await list(`continue=${page.metadata.continue}`)).items).toMatchObject([named(name)]);
        for (const type of ["ADDED", "MODIFIED", "DELETED"])
          expect(await next()).toMatchObject({ type, object: named(name) });
      });
      await api.call("GET", "/readyz");
      await events.return(undefined);
    },
  );

  test.skipIf(!hasVault)(
    "Vault keeps the versions of a secret with a long path through the leader's kill",
    async () => {
      await using directory = new TemporaryDirectory("vault");
      await using vault = await Vault.start(directory.path, face);
      onTestFailed(() => console.error(vault.stderr));
      // Vault encrypts each part of the path, which makes a key of several kilobytes.
      const folder = "department/".repeat(40);
      const path = `kv/data/${folder}database`;
      const store = (cas: number, password: string) => vault.call(path, { options: { cas }, data: { password } });
      await store(0, "before");
      await whileKilled((await face.whole()).leader, () => store(1, "during"));
      await store(2, "after");
      for (const [index, password] of ["before", "during", "after"].entries())
        expect(await vault.call(`${path}?version=${index + 1}`)).toMatchObject({ data: { data: { password } } });
      expect(await vault.call(`kv/metadata/${folder}?list=true`)).toMatchObject({ data: { keys: ["database"] } });
    },
  );

  test.skipIf(!hasPatroni)(
    "a Patroni pair keeps its primary through kills, and fails over when that stops",
    async () => {
      await using directory = new TemporaryDirectory("patroni");
      chmodSync(directory.path, 0o755);
      await using primary = await Patroni.start("one", directory.path, face);
      onTestFailed(() => console.error(primary.stderr));
      await expect.poll(() => valuesOf("/service/pair/leader"), patiently).toBe("one");
      await using replica = await Patroni.start("two", directory.path, face);
      onTestFailed(() => console.error(replica.stderr));
      await primary.sql("create table rounds (round int)");
      await expect.poll(() => replica.sql("select count(*) from rounds"), patiently).toBe("0");
      // A demotion restarts PostgreSQL, and a key that expired comes back with another revision.
      const tenure = async (): Promise<readonly unknown[]> => [
        await primary.sql("select pg_postmaster_start_time(), pg_is_in_recovery()"),
        JSON.parse(await etcdctl("get -w json /service/pair/leader")).kvs[0].create_revision,
      ];
      const before = await tenure();

      await throughKills((round) => primary.sql(`insert into rounds values (${round})`));
      await outlast(patroniTtlSeconds);
      expect(await tenure()).toEqual(before);
      const state = (): Promise<string> => replica.sql("select count(*), pg_is_in_recovery() from rounds");
      expect(await state()).toBe("3|t");

      await primary[Symbol.asyncDispose]();
      await expect.poll(state, patiently).toBe("3|f");
      expect(await valuesOf("/service/pair/leader")).toBe("two");
    },
  );

  test("deleting and compacting 100,000 keys causes no election, and fails no other write or watch", async () => {
    const { revision } = JSON.parse(await etcdctl("put -w json quiet before")).header;
    await using watch = start(`watch --rev=${revision} quiet`);
    await expect.poll(() => watch.stdout).toContain("before");
    expect(await deleteLargePrefix(face)).toMatchObject({ deleted: deletedKeys, elections: 0 });
    expect(await countOf("large/")).toBeUndefined();
    await etcdctl("put quiet after");
    // etcdctl says on standard error why a watch has ended.
    await expect.poll(() => watch.stderr + watch.stdout).toContain("quiet\nafter");
  });
});
