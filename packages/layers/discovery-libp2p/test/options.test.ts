import { libp2pDiscovery } from "@revoada/discovery-libp2p";
import { expect, test } from "vitest";

test.for([
  [{ isWellcome: () => false }, "isWellcome"],
  [{ mdns: { adress: "127.0.0.1" } }, "adress"],
  [{ mdns: "false" }, "libp2pDiscovery.mdns"],
] as const)("the options %j are refused, with the name %s", ([options, name]) => {
  expect(() => libp2pDiscovery(options as never)).toThrow(name);
});
