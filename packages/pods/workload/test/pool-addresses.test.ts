import type { NodeId } from "@revoada/fabric";
import type { KubernetesObject } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { addressOfferKey } from "../src/contract/address-offer.ts";
import { addressPoolRef, apiAddressReason } from "../src/contract/address-pool.ts";
import { ingressOf } from "../src/core/controllers/load-balancer.ts";
import { floatingAddressRule } from "../src/node-rights/address-rule.ts";
import type { Node } from "../src/types/core.ts";
import type { Service } from "../src/types/service.ts";
import { TestCluster } from "./support.ts";

const own = "192.0.2.11";
const api = "192.0.2.100";
const first = "192.0.2.101";
const second = "192.0.2.102";
const apiVersion = `${addressPoolRef.group}/v1`;
const serviceRef = (name: string) => ({ kind: "Service", namespace: "default", name });

class PoolCluster extends TestCluster {
  static async start(...addresses: string[]): Promise<PoolCluster> {
    const cluster = new PoolCluster([{ name: "a" }]);
    await cluster.takeDuty();
    await cluster.register();
    await cluster.setPool({ addresses });
    return cluster;
  }

  async setPool(spec: object): Promise<void> {
    await this.apply({ apiVersion, kind: "AddressPool", metadata: { name: "default" }, spec } as KubernetesObject);
  }

  async expose(name: string, port: number, more = {}): Promise<void> {
    const spec = { type: "LoadBalancer", ports: [{ port }], ...more };
    await this.apply({ apiVersion: "v1", kind: "Service", metadata: { name, namespace: "default" }, spec } as Service);
  }

  /** Also makes the node one that forwards Services. */
  async offer(text: string): Promise<void> {
    this.nodes.set("a", { facts: { [addressOfferKey]: text } });
    await this.change<Node>({ kind: "Node", name: "a" }, (node) => ({
      ...node,
      metadata: {
        ...node.metadata,
        annotations: { ...node.metadata.annotations, "revoada.dev/pod-network": "direct" },
      },
      status: { ...node.status, addresses: [{ type: "InternalIP", address: own }] },
    }));
  }

  /** By Service: its address, or why it has none. */
  async outcomes(): Promise<Record<string, string | undefined>> {
    await this.clock.advanceAsync(100);
    const services = await this.list<Service>("Service");
    return Object.fromEntries(
      services.map((one) => [one.metadata.name, ingressOf(one)[0] ?? one.status?.conditions?.[0]?.reason]),
    );
  }
}

test("load balancers get the free addresses, then share that of the APIs, then wait for one", async () => {
  await using cluster = await PoolCluster.start(api, first, second);
  for (const name of ["a", "b", "c", "d"]) await cluster.expose(name, 80);
  await cluster.expose("foreign", 80, { loadBalancerClass: "other" });
  expect(await cluster.outcomes()).toEqual({ a: first, b: second, c: api, d: "PoolExhausted" });
  const reasons = (await cluster.list<Service>("Service")).map(({ status }) => status?.conditions?.[0]?.reason);
  expect(reasons.slice(0, 3)).toEqual(["AddressAssigned", "AddressAssigned", apiAddressReason]);
  await cluster.expose("a", 81);
  expect(await cluster.outcomes()).toEqual({ a: first, b: second, c: api, d: "PoolExhausted" });
  await cluster.expose("b", 80, { type: "ClusterIP" });
  expect(await cluster.outcomes()).toEqual({ a: first, c: api, d: second });
  expect(await cluster.list("Event")).toContainEqual(expect.objectContaining({ reason: "PoolExhausted" }));
});

test("a requested address is shared only on other ports, and follows the pods of one Service", async () => {
  await using cluster = await PoolCluster.start(api, first, second);
  const local = { loadBalancerIP: second, externalTrafficPolicy: "Local" };
  await cluster.expose("a", 80, local);
  await cluster.expose("b", 80, { loadBalancerIP: second });
  await cluster.expose("c", 81, { loadBalancerIP: second });
  await cluster.expose("d", 82, local);
  await cluster.expose("e", 80, { loadBalancerIP: "192.0.2.9" });
  expect(await cluster.outcomes()).toEqual({
    a: second,
    b: "AddressInUse",
    c: second,
    d: "AddressInUse",
    e: "AddressNotInPool",
  });
  await cluster.setPool({});
  expect(new Set(Object.values(await cluster.outcomes()))).toEqual(new Set(["NoPool"]));
});

test("Services with the policy Local share an address while they have the same selector", async () => {
  await using cluster = await PoolCluster.start(api, first);
  const local = { loadBalancerIP: first, externalTrafficPolicy: "Local", selector: { app: "dns", release: "one" } };
  const udp = { ...local, ports: [{ port: 53, protocol: "UDP" }], selector: { release: "one", app: "dns" } };
  await cluster.expose("tcp", 53, local);
  await cluster.expose("udp", 53, udp);
  await cluster.expose("web", 80, { ...local, selector: { app: "web" } });
  expect(await cluster.outcomes()).toEqual({ tcp: first, udp: first, web: "AddressInUse" });
  await cluster.expose("web", 80, local);
  expect(await cluster.outcomes()).toEqual({ tcp: first, udp: first, web: first });
});

test("a load balancer that is turned off takes its addresses back and leaves those of others", async () => {
  await using cluster = await PoolCluster.start(api, first);
  await cluster.expose("web", 80);
  expect(await cluster.outcomes()).toEqual({ web: first });
  await cluster.setPool({ addresses: [api, first], loadBalancer: false });
  expect(await cluster.outcomes()).toEqual({});
  await cluster.change<Service>(serviceRef("web"), (web) => ({
    ...web,
    status: { loadBalancer: { ingress: [{ ip: second }] } },
  }));
  expect(await cluster.outcomes()).toEqual({ web: second });
});

test("load balancers follow a pool that has moved, also when their files are applied again", async () => {
  await using cluster = await PoolCluster.start(api, first, second, "192.0.2.103");
  await cluster.expose("pinned", 80, { loadBalancerIP: api });
  for (const name of ["gone", "kept"]) await cluster.expose(name, 80);
  expect(await cluster.outcomes()).toEqual({ pinned: api, gone: first, kept: second });
  await cluster.expose("gone", 80, { type: "ClusterIP" });
  const addresses = [100, 101, 102].map((host) => `198.51.100.${host}`);
  await cluster.setPool({ addresses, moved: { [api]: addresses[0], [first]: addresses[1], [second]: addresses[2] } });
  expect(await cluster.outcomes()).toEqual({ pinned: addresses[0], kept: addresses[2] });
  await cluster.expose("pinned", 80, { loadBalancerIP: api });
  await cluster.expose("late", 80, { loadBalancerIP: first });
  expect(await cluster.outcomes()).toEqual({ pinned: addresses[0], kept: addresses[2], late: addresses[1] });
});

test("load balancers stay at the nodes' addresses until a node can hold the pool", async () => {
  await using cluster = await PoolCluster.start();
  await cluster.offer("unchecked");
  await cluster.expose("web", 80);
  expect(await cluster.outcomes()).toEqual({ web: own });
  await cluster.setPool({ addresses: ["203.0.113.100"] });
  expect(await cluster.outcomes()).toEqual({ web: own });
  for (const offer of [`subnets ${own}/24`, "none"]) {
    await cluster.offer(offer);
    expect(await cluster.outcomes()).toEqual({ web: own });
  }
  expect(await cluster.list("Event")).toContainEqual(expect.objectContaining({ reason: "NoHolder" }));
  cluster.nodes.set("a", { facts: { [addressOfferKey]: `subnets ${own}/24 203.0.113.11/24` } });
  expect(await cluster.outcomes()).toEqual({ web: "203.0.113.100" });
});

test("a load balancer keeps its address while the nodes are in another subnet, and gets it back once they can hold any", async () => {
  await using cluster = await PoolCluster.start(api, first, second);
  await cluster.expose("gone", 80, { loadBalancerIP: first });
  await cluster.outcomes();
  await cluster.expose("web", 80);
  expect(await cluster.outcomes()).toEqual({ gone: first, web: second });
  await cluster.expose("gone", 80, { type: "ClusterIP" });
  await cluster.offer("subnets 198.51.100.11/24");
  expect(await cluster.outcomes()).toEqual({ web: second });
  await cluster.offer("none");
  expect(await cluster.outcomes()).toEqual({ web: own });
  await cluster.offer(`subnets ${own}/24`);
  expect(await cluster.outcomes()).toEqual({ web: second });
});

test("a restricted node may claim only an address that follows its own pod", async () => {
  await using cluster = await PoolCluster.start(api, first, second);
  await cluster.expose("web", 80, { externalTrafficPolicy: "Local" });
  await cluster.apply({
    ...{ apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice" },
    metadata: { name: "own", namespace: "default", labels: { "kubernetes.io/service-name": "web" } },
    endpoints: [{ addresses: ["10.244.0.2"], nodeName: "a" }],
  } as KubernetesObject);
  await cluster.outcomes();
  const claim = (node: string, name: string, holder = node) => {
    const after = { apiVersion, kind: "FloatingAddress", metadata: { name }, spec: { holder, nodeId: node } };
    const context = { node: { id: node as NodeId, name: node }, objects: cluster.objects, podRange: "", all: [] };
    return floatingAddressRule({ ref: { kind: after.kind, name }, before: undefined, after }, context as never);
  };
  expect(await claim("a", first)).toBeUndefined();
  expect(await claim("a", first, "b")).toBe("it names another holder");
  expect(await claim("b", first)).toBe("it follows no pod of this node");
  expect(await claim("a", second)).toBe("it follows no pod of this node");
  expect(await claim("a", api)).toBe("it is the address of the APIs");
});

test("an address of the pool that a node has got as its own goes to no load balancer", async () => {
  await using cluster = await PoolCluster.start(api, first, second);
  await cluster.offer(`subnets ${first}/24`);
  await cluster.expose("a", 80);
  expect(await cluster.outcomes()).toEqual({ a: second });
});
