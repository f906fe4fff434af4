import type { FaceEndpoint } from "@revoada/fabric";
import { realTime, servedFaceContract, type ServedFaceFixture } from "@revoada/fabric/contract/served-face";
import { systemClock } from "@revoada/fabric/node";
import { servedFace } from "@revoada/face-etcd";
import { expect, test, vi } from "vitest";
import { type Json, startFace, testCluster } from "./support/face.ts";

const urlOf = (endpoint?: FaceEndpoint): string => (endpoint?.type === "tcp" ? endpoint.url : "http://127.0.0.1:0");

async function fixture(): Promise<ServedFaceFixture> {
  return {
    time: realTime(systemClock()),
    context: testCluster().context,
    create: (endpoint) => servedFace({ listen: new URL(urlOf(endpoint)).host, tls: false }),
    askAnonymously: (endpoint) =>
      fetch(`${urlOf(endpoint)}/v3/kv/range`, { method: "POST", body: '{"key":"YQ=="}' }).then(
        ({ ok }) => (ok ? "answered" : "refused"),
        () => "silent",
      ),
    async [Symbol.asyncDispose]() {},
  };
}

for (const { name, run } of servedFaceContract(fixture)) test(name, run);

test.for([
  { auth: "off", listen: "0.0.0.0:2379" },
  { tls: false, listen: "127.example.com:2379" },
  { listen: "2379" },
  { quota: "much" },
  { advertise: "http://a:2379" },
  { progressInterval: 5 },
  { qouta: "1Gi" },
])("the settings %o are refused by name", (settings) => {
  expect(() => servedFace(settings)).toThrow(Object.keys(settings)[0]);
});

test("the member list follows the nodes that serve the face in the same way", async () => {
  const cluster = testCluster();
  const { context } = cluster;
  const nodes = context.nodes.list().map((node) => ({ ...node, facts: new Map([["face.etcd", "serving"]]) }));
  vi.spyOn(context.nodes, "list").mockReturnValue(nodes);
  const [a, b] = await Promise.all(
    nodes.map(({ id, name }) =>
      startFace({ auth: name === "c" }, { ...cluster, context: { ...context, node: { ...context.node, id } } }),
    ),
  );
  const urls = async () => (await a?.call("cluster/member/list"))?.members.flatMap((member: Json) => member.clientURLs);
  expect(await urls()).toEqual([a?.url, b?.url]);
  nodes[1]?.facts.clear();
  expect(await urls()).toEqual([a?.url]);
});

test("the hash of a revision stays the same after later writes", async () => {
  const { call, put } = await startFace();
  const revision = await put("a");
  const { hash } = await call("maintenance/hashkv");
  await put("a");
  expect(await call("maintenance/hashkv")).not.toMatchObject({ hash });
  expect(await call("maintenance/hashkv", { revision })).toMatchObject({ hash });
});

test("a call that is not offered says what to use instead", async () => {
  const { call } = await startFace();
  expect(await call("cluster/member/remove", { ID: 1 })).toMatchObject({
    code: 12,
    message: expect.stringContaining("revoada node remove"),
  });
});
