import { expect, test } from "vitest";
import { refOf } from "../src/helpers/objects.ts";
import type { Endpoints, EndpointSlice, Service } from "../src/types/service.ts";
import { deployment, startedCluster, type TestCluster } from "./support.ts";

const metadata = { name: "web", namespace: "default" };
const selector = { app: "web" };
const service = (spec = {}, labels = {}): Service => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { ...metadata, labels },
  spec: { clusterIP: "None", ports: [{ port: 80 }], ...spec },
});
const endpoints = (ips: string[], labels = {}): Endpoints => ({
  apiVersion: "v1",
  kind: "Endpoints",
  metadata: { ...metadata, labels },
  subsets: ips.map((ip) => ({ addresses: [{ ip }], ports: [{ port: 81 }] })),
});

async function slices(cluster: TestCluster) {
  await cluster.clock.advanceAsync(100);
  return (await cluster.list<EndpointSlice>("EndpointSlice"))
    .map((slice) => `${slice.addressType} ${slice.endpoints?.flatMap(({ addresses }) => addresses).join()}`)
    .toSorted();
}

test("slices follow the labels of their Service", async () => {
  await using cluster = await startedCluster(deployment("web", 1), service({ selector }, { tier: "old" }));
  await cluster.apply(service({ selector }, { tier: "new" }));
  await cluster.clock.advanceAsync(100);
  expect(await cluster.list("EndpointSlice")).toMatchObject([
    { metadata: { labels: { tier: "new", "service.kubernetes.io/headless": "" } } },
  ]);
});

test("a user's Endpoints are mirrored by address family until they are deleted", async () => {
  await using cluster = await startedCluster(endpoints(["192.0.2.1", "2001:db8::1", "192.0.2.2"]), service());
  expect(await slices(cluster)).toEqual(["IPv4 192.0.2.1,192.0.2.2", "IPv6 2001:db8::1"]);
  await cluster.change(refOf(endpoints([])), () => undefined);
  expect(await slices(cluster)).toEqual([]);
});

test("Endpoints that opt out are not mirrored", async () => {
  const labels = { "endpointslice.kubernetes.io/skip-mirror": "true" };
  await using cluster = await startedCluster(service(), endpoints(["192.0.2.1"], labels));
  expect(await slices(cluster)).toEqual([]);
});

test("once the selector is removed, a user's Endpoints replace the pods", async () => {
  await using cluster = await startedCluster(deployment("web", 1), service({ selector }));
  await cluster.apply(service());
  expect(await slices(cluster)).toEqual(["IPv4 10.0.0.1"]);
  await cluster.apply(endpoints(["192.0.2.1"]));
  expect(await slices(cluster)).toEqual(["IPv4 192.0.2.1"]);
});
