import { encodePathReport, type PathOutcome, podPathsKey } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { app, downIn, idOf, TestCluster } from "./cluster.ts";

const address = "192.0.2.100";
const apiVersion = "addresses.revoada.dev/v1";
const names = ["a", "b", "c"];
const responderOf = (name: string) => `10.244.${names.indexOf(name)}.254`;
const container = { image: "shop" };

/** `failing` has paths such as `ab`, as `a` reports them. `aa` is its own forwarding. */
function report(cluster: TestCluster, failing: string, holders = names): void {
  for (const from of names) {
    const outcomes = names.map((to): [string, PathOutcome] => {
      const lost = from === to ? "local" : "direct";
      return [responderOf(to), failing.split(" ").includes(from + to) ? lost : "works"];
    });
    const value = encodePathReport({
      responder: { address: responderOf(from), mtu: 1450 },
      outcomes: new Map(outcomes),
    });
    cluster.facts.set(from, { [podPathsKey]: value, "addresses.scores": holders.includes(from) ? "9" : "0" });
  }
}

test("a program does not survive if the remaining machines do not forward", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply(app("shop", { container }), app("tool"));
  report(cluster, "");
  expect(downIn(await cluster.lose("a"))).toEqual([]);
  report(cluster, "bb cc ab ba ac ca bc cb");
  expect(downIn(await cluster.lose("a"))).toEqual([expect.stringMatching(/shop network$/)]);
});

test("an address does not survive if its next holder does not reach the pod", async () => {
  const cluster = await TestCluster.of();
  const metadata = { name: "shop", namespace: "default" };
  await cluster.apply(app("shop", { container, on: "b" }));
  await cluster.put(
    { apiVersion, kind: "AddressPool", metadata: { name: "default" }, spec: { addresses: [address], api: "none" } },
    {
      apiVersion,
      kind: "FloatingAddress",
      metadata: { name: address },
      spec: { holder: "a", nodeId: idOf("a"), lease: 1, witnesses: [] },
    },
    {
      ...{ apiVersion: "v1", kind: "Service", metadata },
      spec: { type: "LoadBalancer", selector: { app: "shop" }, ports: [{ port: 80 }] },
      status: { loadBalancer: { ingress: [{ ip: address }] } },
    },
  );
  report(cluster, "", ["a", "c"]);
  expect((await cluster.lose("a")).addresses).toMatchObject([{ outcome: "moves", to: "c" }]);

  report(cluster, "bc cb", ["a", "c"]);
  const prediction = await cluster.lose("a");
  expect(downIn(prediction)).toEqual([`address/${address} network`]);
  expect(prediction.unknowns).toContainEqual(expect.stringContaining("whether programs on b, c need each other"));
});
