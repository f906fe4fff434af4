import type { ObjectValue } from "@revoada/fabric";
import { readServices, type Service, ServiceIndex } from "@revoada/pod-network";
import { expect, test } from "vitest";
import { DnsZone } from "../src/core/dns-zone.ts";
import { updateScript } from "../src/core/nft-table.ts";
import { staleFlows } from "../src/core/service-rules.ts";
import { stableTargetsOf } from "../src/core/services.ts";
import { reservations, service } from "./objects.ts";
import { rulesOf } from "./rules.ts";

type Pods = readonly (string | ObjectValue)[];

const addresses = ["10.96.0.31", "10.96.0.32", "10.96.0.33"];
const unhealthy = (address: string) => ({ addresses: [address], conditions: { ready: true, serving: false } });

function api(count: number, pods: Pods) {
  return [
    ...service("api", { clusterIP: "None", ports: [] }, pods),
    ...reservations("api", ...addresses.slice(0, count)),
  ];
}

function targets(count: number, pods: Pods) {
  const [found] = readServices(api(count, pods));
  return [...stableTargetsOf(found as Service, new Set(["dead"])).values()].map((list) => list.join(" "));
}

test("each replica has an address, healthy or not, and no address is dead while a pod runs", () => {
  expect(targets(2, ["10.0.0.2", unhealthy("10.0.0.1")])).toEqual(["10.0.0.1", "10.0.0.2"]);
  const lost = { addresses: ["10.0.0.3"], nodeName: "dead" };
  expect(targets(3, ["10.0.0.1", "10.0.0.2", lost])).toEqual(["10.0.0.1", "10.0.0.2", "10.0.0.1"]);
  expect(targets(2, ["10.0.0.1", "10.0.0.2", "10.0.0.3"])).toEqual(["10.0.0.1 10.0.0.3", "10.0.0.2"]);
  expect(targets(2, [])).toEqual(["", ""]);
});

test("a pod that starts beside the old one gets the address only once it is healthy, or alone", () => {
  expect(targets(1, [unhealthy("10.0.0.1"), "10.0.0.2"])).toEqual(["10.0.0.2"]);
  expect(targets(1, [unhealthy("10.0.0.1")])).toEqual(["10.0.0.1"]);
});

test("the name gives the stable addresses, with or without a pod, and a reservation has no name", () => {
  for (const pods of [[], ["10.244.0.2"]]) {
    const zone = new DnsZone(readServices(api(2, pods)), "10.244.0.1");
    expect(zone.lookup("api.shop.svc.cluster.local")?.map(({ data }) => data)).toEqual(addresses.slice(0, 2));
    expect(zone.lookup("ip0-api.shop.svc.cluster.local")).toBeUndefined();
  }
});

test("a new pod changes one chain, and ends the UDP and ICMP flows to the old one", () => {
  const before = rulesOf(api(1, ["10.244.1.2"]));
  const after = rulesOf(api(1, ["10.244.1.3"]));
  expect(updateScript(before.table, after.table).match(/^flush.*|dnat.*/gm)).toEqual([
    "flush chain ip revoada whole/shop/api/10.96.0.31",
    "dnat to 10.244.1.3",
  ]);
  expect(staleFlows(before.flows, after.flows)).toEqual([
    "-p udp --orig-dst 10.96.0.31 --reply-src 10.244.1.2",
    "-p icmp --orig-dst 10.96.0.31 --reply-src 10.244.1.2",
  ]);
});

test("a malformed address, and one for a Service that is absent or not headless, get no rules", () => {
  const { table } = rulesOf(
    api(0, ["10.244.1.2"]),
    reservations("api", "bad"),
    reservations("absent", "10.96.0.32"),
    service("web", {}),
    reservations("web", "10.96.0.33"),
  );
  expect(table.sets.get("whole-addresses")?.elements?.size).toBe(0);
});

test("the index follows a reservation that comes and goes, and reads no Endpoints for it", () => {
  const index = new ServiceIndex();
  const [reservation] = reservations("api", "10.96.0.31");
  index.replace(undefined, reservation);
  expect(index.needsEndpoints).toBe(false);
  for (const object of api(0, [])) index.replace(undefined, object);
  expect(index.list().map(({ stableAddresses }) => stableAddresses)).toEqual([["10.96.0.31"]]);
  index.replace(reservation, undefined);
  expect(index.list().map(({ stableAddresses }) => stableAddresses)).toEqual([undefined]);
});
