import { buffer } from "node:stream/consumers";
import { Cluster, prescribedSolo, solo } from "@revoada/cluster";
import { expect, test } from "vitest";
import type { LocalNodeOptions } from "../src/local-nodes.ts";

const lamp = { kind: "Lamp", name: "desk" };
const body = "{ apiVersion: v1, kind: Lamp, metadata: { name: desk }, spec: hidden }";
const declaration = Cluster.builder().facePureRaft("raw").strategy(prescribedSolo()).topology(solo()).declaration();

async function start(audit: LocalNodeOptions["audit"]): Promise<Cluster> {
  const cluster = new Cluster(declaration, undefined, { each: { audit } });
  await cluster.start();
  return cluster;
}

test("each call through the library's handles leaves one record", async () => {
  await using cluster = await start({ sink: "ring" });
  const node = cluster.nodes[0]!;
  const [applied] = await cluster.apply({ format: "yaml", body });
  await node.cluster.face().get(lamp);
  for await (const _event of cluster.watch({ kind: "Lamp" }, { signal: new AbortController().signal })) break;
  const saved = await buffer(cluster.snapshot());
  const revision = await cluster.restore(ReadableStream.from([saved]));
  await expect(node.cluster.delete({ ...lamp, name: "none" })).rejects.toThrow("none");
  await node.joinToken({ label: "hidden" });
  await cluster.catalog().get(Buffer.from("hidden"));
  const { records } = await node.searchAudit();
  const bytes = saved.length;
  expect(records).toMatchObject([
    {
      face: "pure-raft",
      caller: "library",
      verb: "apply",
      resource: "Lamp desk",
      revision: applied?.revision,
      bytes: body.length,
    },
    { verb: "get", resource: "Lamp desk", outcome: "ok" },
    { verb: "watch", resource: "Lamp *" },
    { verb: "snapshot", bytes },
    { verb: "restore", bytes, revision },
    { verb: "delete", outcome: "failed", code: "FACE_RESOURCE_NOT_FOUND" },
    { face: "control", verb: "token.create" },
    { verb: "keys.get" },
  ]);
  expect(JSON.stringify(records)).not.toContain("hidden");
});

test("a cluster forwards every operation that its node audits", async () => {
  await using cluster = await start({ sink: "ring" });
  const handle: any = cluster.nodes[0]!.cluster;
  const operations = Object.getOwnPropertyNames(Object.getPrototypeOf(Cluster.prototype));
  // The handle binds the other methods anew at each access.
  const audited = operations.filter((name) => Object.is(handle[name], handle[name]));
  expect(audited).toContain("shift");
  expect(audited.filter((name) => !Object.hasOwn(Cluster.prototype, name))).toEqual([]);
});

test("a failed apply names its resources, unless its body cannot be read", async () => {
  await using cluster = await start({ sink: "ring" });
  await expect(cluster.apply({ format: "yaml", body, ifRevision: 99 as never })).rejects.toThrow("99");
  await expect(cluster.apply({ format: "yaml", body: "{ hidden" })).rejects.toMatchObject({
    code: expect.stringMatching(/^FORMAT_/),
  });
  const { records } = await cluster.nodes[0]!.searchAudit({ outcome: "failed" });
  expect(records.map(({ resource }) => resource)).toEqual(["Lamp desk", undefined]);
});

test("a user's sink that hangs delays no call, and gets the records later", async () => {
  const repair = Promise.withResolvers<void>();
  const lines = [] as string[];
  await using cluster = await start({
    sink: { append: (batch) => repair.promise.then(() => void lines.push(...batch.lines)) },
  });
  await cluster.apply({ format: "yaml", body });
  repair.resolve();
  await cluster.shutdown();
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([{ seal: "start" }, { verb: "apply" }, { seal: "stop" }]);
});

test.for(["file", { sink: "disk" }, { sink: {} }, { sink: "none", maxBytes: 2 ** 20 }, { maxBytes: 5 }, { size: 1 }])(
  "the option audit: %j is refused",
  (audit) => expect(start(audit as never)).rejects.toThrow("audit"),
);
