import type { ObjectValue } from "@revoada/fabric";
import { type NetworkObject, readServices } from "@revoada/pod-network";
import { expect, test } from "vitest";
import type { Listener } from "../src/core/listener.ts";
import { returnPorts } from "../src/core/own-addresses.ts";
import { RuleCache } from "../src/core/port-rules.ts";
import { type RuleInput, serviceRules } from "../src/core/service-rules.ts";
import { reviewPorts, withheldFrontends } from "../src/core/used-ports.ts";
import { service } from "./objects.ts";
import { input, self } from "./rules.ts";

const outer = "203.0.113.11";
const inner = self.address;
const arrivals = new Map([[outer, inner]]);
const advertised = { self: { ...self, address: outer }, arrivals, reserved: [`${outer}:6443`] };
const declared = { publicAddress: outer, arrivals, reserved: [`${inner}:6443`] };
const listener = (port: number, address = ""): Listener => ({ address, protocol: "tcp", port, uid: 0 });

function balancer(
  spec: ObjectValue = {},
  endpoint: string | ObjectValue = "10.244.1.2",
  metadata: ObjectValue = {},
): NetworkObject[] {
  const status = { loadBalancer: { ingress: [{ ip: outer }] } };
  return service("web", { type: "LoadBalancer", ...spec }, [endpoint]).map((object) =>
    object.ref.kind === "Service" ? { ...object, value: { ...object.value, metadata, status } } : object,
  );
}

function rules(objects: readonly NetworkObject[], more: Partial<RuleInput>) {
  const whole = { ...input, ...more };
  const { table, flows } = serviceRules(new RuleCache().rulesOf(readServices(objects), whole), whole);
  const verdictAt = (address: string, port: number) =>
    table.sets.get("addresses")?.elements?.get(`${address} . tcp . ${port}`);
  return { flows, verdictAt, chain: (name: string) => table.chains.get(name)?.rules.join("; ") };
}

test.for([
  ["advertised", advertised],
  ["public", declared],
] as const)(
  "a load balancer at an %s address behind NAT is served where its packets arrive, except on the API's port",
  ([, node]) => {
    const ports = [80, 6443].map((port) => ({ name: "http", port }));
    const { verdictAt } = rules(balancer({ ports }), node);
    for (const address of [outer, inner]) {
      expect(verdictAt(address, 80)).toBe("goto external/shop/web/tcp/80");
      expect(verdictAt(address, 6443)).toBe("accept");
    }
  },
);

test("the UDP flows behind the NAT are forgotten with their pod", () => {
  const { flows } = rules(balancer({ ports: [{ name: "http", port: 53, protocol: "UDP" }] }), declared);
  expect(flows.has(`-p udp --orig-dst ${inner} --orig-port-dst 53`)).toBe(true);
});

test("a program that listens behind the NAT keeps its port, and that of another machine with the same inner address takes none", () => {
  const facts = { ...input, address: inner, publicAddress: outer, arrivals, localAddresses: [inner, outer] };
  const { used } = reviewPorts({
    ...facts,
    services: readServices(balancer()),
    listeners: [listener(80, inner)],
    forwarded: new Set(),
  });
  expect(used).toContain(`${outer}:80/tcp`);
  const verdictWith = (own: readonly string[], others: readonly string[]) =>
    rules(balancer(), { ...declared, withheld: withheldFrontends(own, others) }).verdictAt(inner, 80);
  expect(verdictWith(used, [])).toBeUndefined();
  expect(verdictWith([], [`${inner}:80/tcp`])).toBeDefined();
});

test("the machine's own programs are reached without the provider, but no port of another node behind the same router is taken", () => {
  const objects = balancer({}, { addresses: [outer], nodeName: self.name });
  const own = returnPorts(arrivals, [listener(6443), listener(7400)], readServices(objects), self.name);
  const { verdictAt, chain } = rules(objects, { ...advertised, returnPorts: own, peerEndpoints: [`${outer}:7400`] });
  expect(chain("any/shop/web/tcp/80")).toContain(`dnat to ${inner}:8080`);
  expect([6443, 8080, 7400, 25].map((port) => verdictAt(outer, port))).toEqual([
    `goto return/${outer}`,
    `goto return/${outer}`,
    undefined,
    undefined,
  ]);
  expect(chain(`return/${outer}`)).toBe(`dnat to ${inner}`);
});

test("with the policy Local, only a Service that allows it is forwarded to a pod elsewhere, and only where it is shown", () => {
  const local = { externalTrafficPolicy: "Local" };
  const lenient = balancer(local, "10.244.1.2", { annotations: { "revoada.dev/forward-without-local-pod": "true" } });
  const staysLocal = (objects: readonly NetworkObject[], node: Partial<RuleInput>) =>
    rules(objects, node).chain("external/shop/web/tcp/80")?.includes("goto local/");
  expect([staysLocal(balancer(local), declared), staysLocal(lenient, declared), staysLocal(lenient, {})]).toEqual([
    true,
    false,
    true,
  ]);
});

test("pods reach the API of their own node without the provider", () => {
  const objects = service("kubernetes", {}, [outer], 6443).map(({ ref, value }) => ({
    ref: { ...ref, namespace: "default" },
    value,
  }));
  expect(rules(objects, advertised).chain("any/default/kubernetes/tcp/80")).toContain(`dnat to ${inner}:6443`);
});
