import { expect, test } from "vitest";
import type { NodeConfig } from "../src/config/node-config.ts";
import { parsePublicAddress } from "../src/config/parsers.ts";
import { plainOptionsOf } from "../src/daemon/node-options.ts";
import { originsOf, ownAddress } from "../src/doctor/firewall/needs.ts";
import { checkPublicAddress, unusedAddressNote } from "../src/setup/visitors.ts";

const links = [
  { link: "wg0", address: "192.0.2.13", cidr: "192.0.2.13/24" },
  { link: "eth0", address: "203.0.113.13", cidr: "203.0.113.13/32" },
];
const config = (more: Partial<NodeConfig> = {}): NodeConfig => ({
  ...{ dataDir: "/data", listen: "192.0.2.13:7400", bootstrap: false, adminListen: "127.0.0.1:0", logLevel: "info" },
  ...more,
});

test.for([
  "203.0.113.11:80",
  "example.org",
  "2001:db8::1",
  "127.0.0.1",
  "0.0.0.0",
  "224.0.0.1",
  "203.0.113.256",
  "203.0.113.011",
  "",
])("%j is no public address", (value) => {
  expect(() => parsePublicAddress(value)).toThrow("IPv4");
});

test("a public address in the pod range, or that of the node which is joined, is refused", () => {
  expect(() => plainOptionsOf(config({ publicAddress: "10.244.0.1" }))).toThrow("is in the pod range");
  expect(() => checkPublicAddress(config({ publicAddress: "203.0.113.11" }), ["203.0.113.11"], links)).toThrow(
    "belongs to another node",
  );
});

test("a public address on a link is named, unless the settings have decided", () => {
  expect(unusedAddressNote(config(), links)).toContain("--public-address 203.0.113.13");
  for (const decided of [{ publicAddress: "none" }, { listen: "203.0.113.13:7400" }])
    expect(unusedAddressNote(config(decided), links)).toBeUndefined();
});

test("doctor follows visitors over the public link, and peers over the VPN", () => {
  const subject = {
    config: config({ publicAddress: "203.0.113.13" }),
    isRoot: true,
    isRunning: false,
    status: undefined,
    hasPool: false,
  };
  expect(originsOf(subject, ownAddress(subject, links)!)).toMatchObject({
    anywhere: { link: "eth0" },
    nodes: { link: "wg0" },
  });
});
