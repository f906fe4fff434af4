import { readServices } from "@revoada/pod-network";
import { expect, test } from "vitest";
import { updateScript } from "../src/core/nft-table.ts";
import { RuleCache } from "../src/core/port-rules.ts";
import { serviceEnvironment } from "../src/core/service-environment.ts";
import { serviceRules, shadowedHostPorts, staleFlows } from "../src/core/service-rules.ts";
import { backendsOf } from "../src/core/services.ts";
import { service } from "./objects.ts";
import { cidr, input, rulesOf, self } from "./rules.ts";

test("ready endpoints are preferred, then draining ones, then those on dead nodes", () => {
  const ranked = [
    { addresses: ["10.0.0.1"] },
    { addresses: ["10.0.0.2"], conditions: { ready: false, serving: true, terminating: true } },
    { addresses: ["10.0.0.3"], nodeName: "dead" },
    { addresses: ["10.0.0.4"], conditions: { ready: false } },
  ];
  const endpoints = readServices(service("web", {}, ranked))[0]?.endpoints ?? [];
  const chosen = ranked.map((_, skip) =>
    backendsOf(endpoints.slice(skip), "http", new Set(["dead"])).map(({ address }) => address),
  );
  expect(chosen).toEqual([["10.0.0.1"], ["10.0.0.2"], ["10.0.0.3"], []]);
});

test("a Service without slices uses its Endpoints", () => {
  const subsets = [{ addresses: [{ ip: "192.0.2.9" }], ports: [{ name: "http", port: 81 }] }];
  const { table } = rulesOf(service("web", {}).slice(0, 1), [
    { ref: { kind: "Endpoints", namespace: "shop", name: "web" }, value: { subsets } },
  ]);
  expect(updateScript(undefined, table)).toContain("dnat to 192.0.2.9:81");
});

test("malformed names, addresses and ports never reach the script", () => {
  const ports = [null, { port: "80; bad" }, { port: 81, protocol: "bad" }, { name: "http", port: 80, nodePort: "bad" }];
  const spec = { type: "LoadBalancer", ports, externalIPs: ["1.2.3.4\nbad"], loadBalancerSourceRanges: ["bad"] };
  const { table } = rulesOf(
    service("bad name", {}),
    service("ip", { clusterIP: "bad" }),
    service("web", spec, ["bad", "10.244.0.2"]),
  );
  expect(updateScript(undefined, table)).toContain("dnat to 10.244.0.2:8080");
  expect(updateScript(undefined, table)).not.toContain("bad");
});

test("a Service cannot take over the port of a daemon", () => {
  const { table } = rulesOf(service("web", { externalIPs: [self.address], ports: [{ port: 7400 }] }));
  expect(table.sets.get("addresses")?.elements?.get("192.0.2.1 . tcp . 7400")).toBe("accept");
});

test("adding or deleting a Service leaves the map entries of the others alone", () => {
  const db = service("db", { clusterIP: "10.96.0.21" });
  const one = rulesOf(db).table;
  const both = rulesOf(db, service("web", {})).table;
  expect((updateScript(one, both) + updateScript(both, one)).match(/^.* addresses.*$/gm)).toEqual([
    "add element ip revoada addresses { 10.96.0.20 . tcp . 80 : goto cluster/shop/web/tcp/80 }",
    "delete element ip revoada addresses { 10.96.0.20 . tcp . 80 }",
  ]);
});

test("cached rules are derived again only for a new pod range, or when a node of their Service dies or returns", () => {
  const endpoints = ["10.244.1.2", { addresses: ["10.244.2.2"], nodeName: "b" }];
  const services = readServices([...service("db", {}), ...service("web", {}, endpoints)]);
  const cache = new RuleCache();
  let before = cache.rulesOf(services, input);
  const reused = [{}, { deadNodes: new Set(["b"]) }, {}, { self: { ...self, pods: cidr("10.244.1.0/24") } }].map(
    (change) => {
      const context = { ...input, ...change };
      const parts = cache.rulesOf(services, context);
      expect(parts).toEqual(new RuleCache().rulesOf(services, context));
      const count = parts.filter((part) => before.includes(part)).length;
      before = parts;
      return count;
    },
  );
  expect(reused).toEqual([2, 1, 1, 0]);
});

test("a changed endpoint rewrites only its own chain", () => {
  const tableWith = (address: string) =>
    rulesOf(service("db", { clusterIP: "10.96.0.21" }), service("web", {}, [address])).table;
  expect(updateScript(tableWith("10.244.1.2"), tableWith("10.244.1.2"))).toBe("");
  expect(updateScript(tableWith("10.244.1.2"), tableWith("10.244.1.3")).trim().split("\n")).toEqual([
    "flush chain ip revoada any/shop/web/tcp/80",
    "add rule ip revoada any/shop/web/tcp/80 meta l4proto tcp dnat to 10.244.1.3:8080",
  ]);
});

test("only the UDP flows of a removed endpoint are forgotten", () => {
  const flows = (...endpoints: string[]) =>
    rulesOf(service("web", { ports: [{ name: "http", port: 53, protocol: "UDP" }] }, endpoints)).flows;
  expect(staleFlows(flows("10.244.1.2", "10.244.1.3"), flows("10.244.1.3"))).toEqual([
    "-p udp --orig-dst 10.96.0.20 --orig-port-dst 53 --reply-src 10.244.1.2 --reply-port-src 8080",
  ]);
});

test("a pod gets variables for the Services of its own namespace only", () => {
  const services = readServices(service("my-web", {}));
  expect(serviceEnvironment(services, "other")).toEqual({});
  expect(serviceEnvironment(services, "shop")).toMatchObject({
    MY_WEB_SERVICE_HOST: "10.96.0.20",
    MY_WEB_SERVICE_PORT_HTTP: "80",
    MY_WEB_PORT_80_TCP: "tcp://10.96.0.20:80",
  });
});

test("host ports answer on loopback, unless a program of the host does, and Services never", () => {
  const port = (hostIp: string, hostPort: number) =>
    ({ protocol: "TCP", hostIp, hostPort, address: "10.244.0.2", containerPort: 80 }) as const;
  const hostPorts = [port("127.0.0.2", 81), port("", 82), port("192.0.2.1", 83), port("", 7400)];
  const services = readServices(service("web", { externalIPs: ["127.0.0.1"] }));
  const { table } = serviceRules(new RuleCache().rulesOf(services, input), {
    ...input,
    hostPorts,
    loopbackListeners: [{ address: "127.0.0.1", protocol: "tcp", port: 7400 }],
  });
  expect([...(table.sets.get("loopback")?.elements?.keys() ?? [])]).toEqual([
    "127.0.0.2 . tcp . 81",
    "127.0.0.1 . tcp . 82",
  ]);
});

test("a host port is reported if it asks for a loopback address at which a program of the host listens", () => {
  const port = (hostIp: string, hostPort: number) =>
    ({ protocol: "TCP", hostIp, hostPort, address: "10.244.0.2", containerPort: 80 }) as const;
  const hostPorts = [port("127.0.0.1", 22), port("127.0.0.1", 53), port("127.0.0.1", 5432), port("", 7400)];
  const loopbackListeners = [
    { address: "", protocol: "tcp", port: 22 },
    { address: "127.0.0.53", protocol: "tcp", port: 53 },
    { address: "127.0.0.1", protocol: "tcp", port: 5432 },
    { address: "127.0.0.1", protocol: "tcp", port: 7400 },
  ];
  expect(shadowedHostPorts({ ...input, hostPorts, loopbackListeners })).toEqual(["127.0.0.1:22", "127.0.0.1:5432"]);
});
