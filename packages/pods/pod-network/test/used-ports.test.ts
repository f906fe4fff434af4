import { createSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import type { ObjectValue } from "@revoada/fabric";
import { type NetworkObject, readServices } from "@revoada/pod-network";
import { expect, test } from "vitest";
import { type Cidr, parseCidr } from "../src/core/ipv4.ts";
import { RuleCache } from "../src/core/port-rules.ts";
import { serviceRules } from "../src/core/service-rules.ts";
import type { Listener } from "../src/core/listener.ts";
import { reviewPorts, withheldFrontends } from "../src/core/used-ports.ts";
import { readListeners } from "../src/host-listeners.ts";
import { service } from "./objects.ts";

const cidr = (text: string) => parseCidr(text) as Cidr;
const address = "192.0.2.1";
const range = cidr("10.244.0.0/16");
const self = { name: "a", address, link: cidr("192.0.2.0/24"), pods: cidr("10.244.0.0/24"), mode: "auto" };
const listener = (fields: Partial<Listener> = {}): Listener => ({
  address: "",
  protocol: "tcp",
  port: 80,
  uid: 0,
  ...fields,
});
const balancer = (endpoints: readonly string[], port = 8080, spec: ObjectValue = {}) =>
  service("web", { type: "LoadBalancer", ...spec }, endpoints, port);

function review(objects: readonly NetworkObject[], listeners: readonly Listener[], forwarded = new Set<string>()) {
  const localAddresses = [address, "198.51.100.1"];
  return reviewPorts({ listeners, services: readServices(objects), address, localAddresses, range, forwarded });
}

function frontends(objects: readonly NetworkObject[], withheld = new Set<string>() as ReadonlySet<string>) {
  const input = { self, range, hostPorts: [], deadNodes: new Set<string>(), reserved: [], withheld };
  const { sets } = serviceRules(new RuleCache().rulesOf(readServices(objects), input), input).table;
  return Object.fromEntries(["addresses", "node-ports"].flatMap((name) => [...(sets.get(name)?.elements ?? [])]));
}

const used = `${address}:80/tcp`;
const direct = `=${address}:80/tcp`;
const container = { address: "10.244.0.2", port: 8080 };

test.for<[string, NetworkObject[], Partial<Listener>, string[]]>([
  ["a stranger", balancer(["10.244.0.2"]), {}, [used]],
  ["a stranger that no Service competes with", [], {}, [used]],
  ["a stranger at another address", balancer(["10.244.0.2"]), { address: "198.51.100.1" }, []],
  ["the Service's own process", balancer([address, "192.0.2.2"], 80), { uid: 65_534 }, []],
  ["root, named as the target", balancer([address], 80), {}, [direct]],
  [
    "root, which source ranges would cut off",
    balancer([address], 80, { loadBalancerSourceRanges: ["10.0.0.0/8"] }),
    {},
    [used],
  ],
  [
    "an endpoint that would share its traffic with a container",
    balancer([address, "10.244.0.2"], 80),
    { uid: 105 },
    [direct],
  ],
  ["the host port of the Service's own container", balancer([container.address]), { target: container }, []],
  ["the host port of another container", balancer(["10.244.0.3"]), { target: container }, [used]],
])("a port is reported as it should be if its listener is %s", ([, objects, fields, expected]) => {
  expect(review(objects, [listener(fields)]).used).toEqual(expected);
});

test("only a system service gets back a port that a Service already has", () => {
  const objects = balancer(["10.244.0.2"]);
  const { forwarded } = review(objects, []);
  expect([0, 1000].map((uid) => review(objects, [listener({ uid })], forwarded).used)).toEqual([[used], []]);
});

test("used ports get no rule as node ports or external IPs, on this node or another", () => {
  const spec = {
    type: "NodePort",
    externalIPs: ["198.51.100.1", "192.0.2.2", "192.0.2.3"],
    ports: [{ port: 80, nodePort: 30_080 }],
  };
  const objects = service("web", spec);
  const own = review(objects, [listener(), listener({ port: 30_080 }), listener({ port: 40_000 })]).used;
  expect(own).toEqual([`${address}:30080/tcp`, used, "198.51.100.1:80/tcp"]);
  expect(Object.keys(frontends(objects, withheldFrontends(own, ["192.0.2.2:80/tcp"])))).toEqual([
    "10.96.0.20 . tcp . 80",
    "192.0.2.3 . tcp . 80",
  ]);
});

test("an external IP takes neither another Service's cluster IP nor a pod's address", () => {
  const taker = service("a", { clusterIP: "10.96.0.21", externalIPs: ["10.96.0.20", "10.244.0.2"] });
  expect(frontends([...taker, ...service("b", {})])).toEqual({
    "10.96.0.20 . tcp . 80": "goto cluster/shop/b/tcp/80",
    "10.96.0.21 . tcp . 80": "goto cluster/shop/a/tcp/80",
  });
});

test.skipIf(process.platform !== "linux")("sockets on loopback are not among the host's listeners", async () => {
  await using server = createServer().listen(0, "127.0.0.1");
  await using socket = createSocket("udp4").bind(0, "127.0.0.1");
  await Promise.all([once(server, "listening"), once(socket, "listening")]);
  const own = [`${(server.address() as AddressInfo).port}/tcp`, `${socket.address().port}/udp`];
  expect((await readListeners()).reachable.filter(({ port, protocol }) => own.includes(`${port}/${protocol}`))).toEqual(
    [],
  );
});
