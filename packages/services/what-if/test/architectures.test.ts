import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { app, TestCluster } from "./cluster.ts";

const image = "registry.test/web:1";
const digest = `@sha256:${"1".repeat(64)}`;
const refusal = { state: "failed", message: "the image is not built for this machine", isForeign: true };

/** The program runs on a, which is amd64. The other nodes have these architectures, and answers about its image. */
async function clusterWith(others: Record<"b" | "c", readonly [string, object?]>): Promise<TestCluster> {
  const cluster = await TestCluster.of();
  const nodes = Object.entries({ a: ["amd64"] as const, ...others });
  for (const [name] of nodes)
    await cluster.changeNode(name, (node) => ({
      ...node,
      status: { ...node.status, runtimeHandlers: [{ name: "cri" }] },
    }));
  await cluster.apply(app("web", { container: { image } }));
  const [pod] = await cluster.list<Pod>("Pod");
  const containerStatuses = [{ name: "main", image, imageID: `registry.test/web${digest}`, ready: true }];
  await cluster.put({ ...pod, status: { ...pod!.status, containerStatuses } });
  for (const [name, [architecture, answer]] of nodes) {
    const request = { namespace: "default", image, digest, checksPlatform: true };
    const annotations = {
      "revoada.dev/wanted-images": JSON.stringify(answer ? [request] : []),
      "revoada.dev/pulled-images": JSON.stringify({ [`default ${image} ${digest}`]: answer }),
    };
    await cluster.changeNode(name, (node) => ({
      ...node,
      metadata: { ...node.metadata, annotations },
      status: { ...node.status, nodeInfo: { architecture } },
    }));
  }
  return cluster;
}

test("a program stays down if only machines of the wrong architecture remain", async () => {
  const cluster = await clusterWith({ b: ["arm64", refusal], c: ["arm64", refusal] });
  expect((await cluster.lose("a")).outages).toMatchObject([
    {
      id: "program/deployment/default/web",
      reason: "image",
      cause: `no remaining machine (b, c) can run the architecture of image ${image}`,
    },
  ]);
});

test("a program moves past a machine of the wrong architecture, to one that has not been asked", async () => {
  const cluster = await clusterWith({ b: ["arm64", refusal], c: ["amd64"] });
  const prediction = await cluster.lose("a");
  expect(prediction).toMatchObject({ survives: true, programs: [{ to: "c" }] });
  expect(prediction.unknowns.join()).not.toContain("architecture");
});

test.for([
  [undefined, true],
  [{ state: "present" }, false],
] as const)("a move to another architecture with the answer %j is doubted: %s", async ([answer, isDoubted]) => {
  const other = answer ? (["arm64", answer] as const) : (["arm64"] as const);
  const { unknowns } = await (await clusterWith({ b: other, c: other })).lose("a");
  expect(unknowns.join().includes(`whether the image ${image} exists for the architecture of`)).toBe(isDoubted);
});
