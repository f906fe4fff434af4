import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect } from "node:net";
import { DnsClients, type DnsClientsOptions, DnsServer, readServices } from "@revoada/pod-network";
import dns, { type RecordType } from "dns-packet";
import { expect, onTestFinished, test } from "vitest";
import type { StoredPolicy } from "../src/core/policies/policy.ts";
import { framed, messagesOf } from "../src/dns-forwarder.ts";
import { service } from "./objects.ts";

const back = "network.compose.revoada.dev/back";
const nodes = ["a", "b"].map((name, index) => ({
  ref: { kind: "Node", name },
  value: {
    metadata: { annotations: { "revoada.dev/underlay": `192.0.2.1${index}/24` } },
    spec: { podCIDR: `10.244.${index}.0/24` },
  },
}));
const pod = (name: string, address: string) => ({
  ...{ namespace: "shop", name, uid: name, node: "b", address },
  labels: { name, [back]: "true" },
});
const policy = (name: string, ...egress: object[]): StoredPolicy => ({
  namespace: "shop",
  name,
  spec: { podSelector: { matchLabels: { name } }, policyTypes: ["Egress"], egress },
});
const toNeighbours = { to: [{ podSelector: { matchLabels: { [back]: "true" } } }] };

function clientsWith(options: Partial<DnsClientsOptions>): DnsClients {
  const pods = [pod("db", "10.244.1.5"), pod("web", "10.244.1.6")];
  return new DnsClients({
    ...{ node: { name: "a" }, directory: "unread", nodes: () => nodes, pods: () => pods },
    policies: () => [policy("db", toNeighbours)],
    otherAddresses: () => new Set(["10.244.1.7"]),
    ...options,
  });
}

test.for([
  ["a pod that may connect only to pods", "10.244.1.5", "closed"],
  ["its neighbour", "10.244.1.6", "open"],
  ["a pod on no network", "10.244.1.7", "open"],
  ["another machine", "10.244.1.0", "open"],
  ["a pod of this node that is on no network", "10.244.0.9", "open"],
  ["a pod that its node has not reported yet", "10.244.1.8", "unknown"],
] as const)("outside names for %s", ([, address, expected]) => {
  expect(clientsWith({}).outsideAccess(address)).toBe(expected);
});

test.for([{ to: [{ ipBlock: { cidr: "192.0.2.0/24" } }] }, { ports: [{ port: 443 }] }])(
  "a further policy with the rule %j opens the pod",
  (rule) => {
    const policies = [policy("db", toNeighbours)];
    const clients = clientsWith({ policies: () => policies });
    expect(clients.outsideAccess("10.244.1.5")).toBe("closed");
    policies.push(policy("db", rule));
    clients.invalidate();
    expect(clients.outsideAccess("10.244.1.5")).toBe("open");
  },
);

test("a node that has not learnt the policies or the pods yet forwards for no pod that may be enclosed", () => {
  expect(clientsWith({ policies: () => undefined }).outsideAccess("10.244.1.5")).toBe("unknown");
  expect(clientsWith({ otherAddresses: () => undefined }).outsideAccess("10.244.0.9")).toBe("unknown");
  expect(clientsWith({ policies: () => [], otherAddresses: () => undefined }).outsideAccess("10.244.1.8")).toBe("open");
});

async function listen(): Promise<DnsServer> {
  const server = await DnsServer.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

async function ask(port: number, transport: "udp" | "tcp", name: string, type: RecordType) {
  const query = dns.encode({ type: "query", id: 1, questions: [{ name, type }] });
  if (transport === "tcp") {
    const socket = connect(port, "127.0.0.1");
    socket.write(framed(query));
    for await (const reply of messagesOf(socket)) return dns.decode(reply);
  }
  await using socket = createSocket("udp4");
  socket.send(query, port, "127.0.0.1");
  return dns.decode((await once(socket, "message"))[0]);
}

test.for(["udp", "tcp"] as const)("no query of a closed client leaves over %s, and it finds Services", async (via) => {
  const upstream = await listen();
  let forwarded = 0;
  upstream.update([], [], undefined, () => void (forwarded += 1));
  const servers = [{ host: "127.0.0.1", port: upstream.port }];
  const apply = (name: string) => (name === "old.test" ? "new.example.com" : undefined);
  const rules = { hosts: [], rewrites: [{ apply, continues: false }], forwards: [{ domain: "lan", servers }] };
  const services = [service("web", {}), service("away", { type: "ExternalName", externalName: "far.example.com" })];
  const server = await listen();
  const update = (access: "open" | "closed") =>
    server.update(
      readServices(services.flat()),
      servers,
      rules,
      (address) => (address === "127.0.0.1" ? pod("db", address) : undefined),
      () => access,
    );
  const questions = [
    ["rows.example.com", "A"],
    ["rows.example.com", "TXT"],
    ["rows.lan", "A"],
    ["rows.shop.svc.cluster.local", "A"],
    ["away.shop.svc.cluster.local", "A"],
    ["away.shop", "A"],
    ["old.test", "A"],
    ["7.100.51.198.in-addr.arpa", "PTR"],
  ] as const;

  update("closed");
  for (const [name, type] of questions)
    expect(await ask(server.port, via, name, type), name).toMatchObject({ rcode: "NXDOMAIN" });
  expect((await ask(server.port, via, "web.shop", "A")).answers).toHaveLength(1);
  expect(forwarded).toBe(0);

  update("open");
  for (const [name, type] of questions) {
    forwarded = 0;
    await ask(server.port, via, name, type);
    expect(forwarded, name).toBeGreaterThan(0);
  }
});
