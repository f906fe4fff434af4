import { expect, test } from "vitest";
import { app, downIn, idOf, TestCluster } from "./cluster.ts";

const address = "192.0.2.100";
const apiVersion = "addresses.revoada.dev/v1";

/** Node a holds the address, and b has 192.0.2.2. */
async function clusterWith(able: readonly string[], witnesses = ["192.0.2.254"]): Promise<TestCluster> {
  const cluster = await TestCluster.of();
  for (const name of able) cluster.facts.set(name, { "addresses.scores": "9" });
  await cluster.put(
    { apiVersion, kind: "AddressPool", metadata: { name: "default" }, spec: { addresses: [address] } },
    {
      apiVersion,
      kind: "FloatingAddress",
      metadata: { name: address },
      spec: { holder: "a", nodeId: idOf("a"), lease: 1, witnesses },
    },
  );
  return cluster;
}

test("an address moves only with its holder, to a node on its network", async () => {
  const cluster = await clusterWith(["a", "c"]);
  expect((await cluster.lose("a")).addresses).toMatchObject([{ outcome: "moves", from: "a", to: "c" }]);
  expect((await cluster.lose("c")).addresses).toEqual([]);
});

test("an address that no other node can hold stays down", async () => {
  expect(downIn(await (await clusterWith(["a"])).lose("a"))).toEqual([`address/${address} no-holder`]);
});

test("without a quorum, a holder keeps its address only while its witnesses answer", async () => {
  expect((await (await clusterWith(["a"])).lose("b c")).addresses).toEqual([]);
  expect((await (await clusterWith(["a"], ["192.0.2.2"])).lose("b c")).addresses).toMatchObject([{ outcome: "down" }]);
});

/** One Service, which follows its pods, selects both apps. Only `mail` has its port. */
async function clusterWithMail(replicas: number, able: readonly string[]): Promise<TestCluster> {
  const cluster = await clusterWith(able);
  const container = { ports: [{ name: "smtp", containerPort: 25 }] };
  const pod = { nodeSelector: { "kubernetes.io/hostname": "b" } };
  const apps = [app("mail", { replicas, container, pod }), app("worker", { on: "c" })];
  for (const { spec } of apps) Object.assign(spec.template.metadata.labels, { project: "post" });
  await cluster.apply(...apps);
  await cluster.put({
    ...{ apiVersion: "v1", kind: "Service", metadata: { name: "post", namespace: "default" } },
    spec: {
      type: "LoadBalancer",
      externalTrafficPolicy: "Local",
      selector: { project: "post" },
      ports: [{ port: 25, targetPort: "smtp" }],
    },
    status: { loadBalancer: { ingress: [{ ip: address }] } },
  });
  return cluster;
}

test("an address that follows its pods is not served by a node whose pod lacks the port", async () => {
  expect(downIn(await (await clusterWithMail(1, ["a", "c"])).lose("a"))).toEqual([`address/${address} no-holder`]);
  expect((await (await clusterWithMail(1, ["a", "b", "c"])).lose("a")).addresses).toMatchObject([{ to: "b" }]);
});

test("the address of a stopped app moves like any other", async () => {
  const prediction = await (await clusterWithMail(0, ["a", "b"])).lose("a");
  expect(prediction.addresses).toMatchObject([{ outcome: "moves", to: "b" }]);
});
