import { DnsClients } from "@revoada/pod-network";
import { expect, test } from "vitest";

const nodes = ["a", "b"].map((name, index) => ({
  ref: { kind: "Node", name },
  value: {
    metadata: { annotations: { "revoada.dev/underlay": `192.0.2.1${index}/24` } },
    spec: { podCIDR: `10.244.${index}.0/24` },
  },
}));

const pod = (name: string, node: string, address: string) => ({
  namespace: "shop",
  name,
  uid: name,
  node,
  labels: { name },
  address,
});

test("a pod of another node is known by its reported address, but one of this node only by the bridge", () => {
  let pods = [pod("far", "b", "10.244.1.5"), pod("astray", "b", "10.244.0.6"), pod("ended", "a", "10.244.0.7")];
  const clients = new DnsClients({ node: { name: "a" }, directory: "unread", nodes: () => nodes, pods: () => pods });
  expect(clients.at("10.244.1.5")).toMatchObject({ labels: { name: "far" } });
  for (const address of ["10.244.0.6", "10.244.0.7"]) expect(clients.at(address)).toBeUndefined();
  pods = [];
  clients.invalidate();
  expect(clients.at("10.244.1.5")).toBeUndefined();
});
