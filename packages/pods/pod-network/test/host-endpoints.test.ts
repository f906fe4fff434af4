import { expect, test } from "vitest";
import { hostEndpointsOf } from "../src/core/host-endpoints.ts";
import { type Cidr, parseCidr } from "../src/core/ipv4.ts";
import type { Service } from "../src/core/services.ts";
import { wireGuardConfig } from "../src/core/wireguard.ts";

const cidr = (text: string) => parseCidr(text) as Cidr;
const context = { range: cidr("10.244.0.0/16"), reserved: ["203.0.113.2:7400"] };

function peer(number: number, address = `203.0.113.${number}`) {
  const pods = cidr(`10.244.${number}.0/24`);
  return {
    name: `n${number}`,
    address,
    link: cidr(`${address}/32`),
    pods,
    mode: "wireguard",
    signedKey: `key${number}`,
  };
}

function serviceAt(node: string, address: string, port: number, protocol = "tcp"): Service {
  const endpoints = [{ node, address, state: "unready", ports: new Map([["", port]]) }];
  return { ports: [{ name: "", protocol, port: 80 }], endpoints } as unknown as Service;
}

test("an endpoint at its node's address takes the tunnel before it is ready, and other nodes keep their ranges only", () => {
  const peers = [peer(2), peer(3)];
  const services = [serviceAt("n2", "203.0.113.2", 20_001), serviceAt("n3", "10.244.3.5", 80)];
  const { keys, hosts } = hostEndpointsOf(services, peers, context);
  expect(keys).toEqual(["203.0.113.2 . tcp . 20001"]);
  expect(wireGuardConfig("key", peers, hosts).match(/^Allowed.*/gm)).toEqual([
    "AllowedIPs = 10.244.2.0/24, 203.0.113.2/32",
    "AllowedIPs = 10.244.3.0/24",
  ]);
});

test("no Service leads the daemons' traffic or the tunnel's own into the tunnel", () => {
  const services = [serviceAt("n2", "203.0.113.2", 7400, "udp"), serviceAt("n2", "203.0.113.2", 7398, "udp")];
  expect(hostEndpointsOf(services, [peer(2)], context)).toEqual({ keys: [], hosts: [] });
});

test("a node that claims the address of a pod or of another node gets none of their packets", () => {
  const peers = [peer(2), peer(3, "203.0.113.2"), peer(4, "10.244.2.5")];
  const services = peers.map(({ name, address }) => serviceAt(name, address, 8080));
  expect(hostEndpointsOf(services, peers, context)).toEqual({ keys: ["203.0.113.2 . tcp . 8080"], hosts: [] });
});
