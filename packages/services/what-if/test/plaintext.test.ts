import { expect, test } from "vitest";
import { plaintextWarnings, readPodRouters } from "../src/risks/plaintext.ts";

function warningsAt(mode: string, ...addresses: readonly string[]) {
  return plaintextWarnings(addresses.map((address, index) => ({ name: `n${index + 1}`, mode, address })));
}

test("public nodes that do not encrypt are one warning, with the steps", () => {
  expect(warningsAt("vxlan", "198.51.100.11", "203.0.113.12")).toMatchObject([
    { id: "network/plaintext", reasons: ["n1", "n2"], remedy: expect.stringContaining("podNetwork: wireguard") },
  ]);
});

test("a cluster on a LAN is warned once it gains a public node", () => {
  expect(warningsAt("auto", "192.168.1.11", "192.168.1.12")).toEqual([]);
  expect(warningsAt("auto", "192.168.1.11", "192.168.1.12", "203.0.113.13")).toMatchObject([
    { message: expect.stringMatching(/public address of n3$/) },
  ]);
});

test("an encrypted cluster, one in a VPN and a single server are not warned", () => {
  expect(warningsAt("wireguard", "198.51.100.11", "203.0.113.12")).toEqual([]);
  expect(warningsAt("auto", "100.64.0.11", "100.64.0.12")).toEqual([]);
  expect(warningsAt("auto", "198.51.100.11")).toEqual([]);
});

test("an encrypted cluster is warned of a public node that runs processes outside the pod network", async () => {
  const node = (name: string, address: string, handlers: readonly string[], annotations = {}) => {
    const status = {
      addresses: [{ type: "InternalIP", address }],
      runtimeHandlers: handlers.map((one) => ({ name: one })),
    };
    return { ref: { name }, value: { metadata: { annotations }, status } };
  };
  const encrypted = { "revoada.dev/pod-network": "wireguard", "revoada.dev/underlay": "198.51.100.11/32" };
  const items = [
    node("a", "198.51.100.11", ["cri", "process"], encrypted),
    node("b", "203.0.113.12", ["process"]),
    node("voter", "203.0.113.13", []),
  ];
  const routers = await readPodRouters({ objects: { list: async () => ({ items }) } } as any);
  expect(plaintextWarnings(routers)).toMatchObject([{ reasons: ["b"] }]);
  expect(plaintextWarnings(routers.slice(1))).toEqual([]);
});
