import { Resolver } from "node:dns/promises";
import { type DnsClient, DnsServer, type NetworkObject, readServices } from "@revoada/pod-network";
import { expect, onTestFinished, test } from "vitest";

const back = "network.compose.revoada.dev/back";
const front = "network.compose.revoada.dev/front";
const proxy = "shared-network.compose.revoada.dev/proxy";
const outside = "192.0.2.7";

const on = (label: string, ...names: string[]) => ({ pods: `${label}=true`, network: label.split("/")[1], names });

/** `NAMESPACE/NAME`, with stable addresses and ready pods. */
function service(key: string, scopes: unknown, addresses: string[], pods = ["10.244.0.9"]): NetworkObject[] {
  const [namespace = "", name = ""] = key.split("/");
  const annotations = scopes === undefined ? {} : { "revoada.dev/dns-scopes": JSON.stringify(scopes) };
  return [
    {
      ref: { kind: "Service", namespace, name },
      value: { metadata: { annotations }, spec: { clusterIP: "None", selector: { service: name } } },
    },
    ...addresses.map((clusterIP, index) => ({
      ref: { kind: "Service", namespace, name: `${name}-ip${index}` },
      value: { metadata: { annotations: { "revoada.dev/address-of": name } }, spec: { clusterIP } },
    })),
    {
      ref: { kind: "EndpointSlice", namespace, name },
      value: {
        metadata: { labels: { "kubernetes.io/service-name": name } },
        endpoints: pods.map((address) => ({ addresses: [address] })),
      },
    },
  ];
}

async function listen(): Promise<DnsServer> {
  const server = await DnsServer.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

/** The upstream server knows `dev` and `chat.app.test`. Each pod asks from an address of its own on loopback. */
async function serve(...objects: NetworkObject[][]) {
  const upstream = await listen();
  const hosts = ["dev", "chat.app.test"].map((name) => ({ name, address: outside, hasReverse: false }));
  upstream.update([], [], { hosts, rewrites: [], forwards: [] });
  const server = await listen();
  const clients = new Map<string, DnsClient>();
  const upstreams = [{ host: "127.0.0.1", port: upstream.port }];
  server.update(readServices(objects.flat()), upstreams, undefined, (address) => clients.get(address));
  let count = 1;
  return (namespace?: string, networks: readonly string[] = [], name = "asker") => {
    const address = `127.0.0.${(count += 1)}`;
    const labels = { ...Object.fromEntries(networks.map((label) => [label, "true"])), service: name };
    if (namespace !== undefined) clients.set(address, { namespace, labels, address });
    const resolver = new Resolver({ tries: 1, timeout: 10_000 });
    resolver.setServers([`127.0.0.1:${server.port}`]);
    resolver.setLocalAddress(address);
    // The upstream server fails for the names that it does not know.
    const ask = (asked: string): Promise<unknown> =>
      resolver.resolve4(`${asked}.`).catch(({ code }) => (code === "ESERVFAIL" ? "forwarded" : code));
    return { address, resolver, ask };
  };
}

test("a pod on the network resolves a name plain, below the network and by its search list, without IPv6", async () => {
  const pod = await serve(service("shop/db", [on(back, "db", "my_db")], ["10.96.0.5"]));
  const { ask, resolver } = pod("shop", [back]);
  for (const name of ["db", "MY_DB", "db.back", "my_db.shop.svc.cluster.local"])
    expect(await ask(name), name).toEqual(["10.96.0.5"]);
  await expect(resolver.resolve6("db.")).rejects.toMatchObject({ code: "ENODATA" });
});

test("a name hides the outside one only on its network, whoever has asked before", async () => {
  const pod = await serve(service("shop/dev", [on(back, "dev", "chat.app.test")], ["10.96.0.5"]));
  const member = pod("shop", [back]);
  for (const name of ["dev", "chat.app.test"])
    for (const other of [pod("shop", [front]), pod("blog", [back]), pod()]) {
      expect(await member.ask(name)).toEqual(["10.96.0.5"]);
      expect(await other.ask(name)).toEqual([outside]);
    }
  expect(await pod("shop", [front]).ask("dev.shop.svc.cluster.local")).toBe("ENOTFOUND");
  expect(await pod().ask("dev.shop.svc.cluster.local")).toEqual(["10.96.0.5"]);
});

test("an alias leaves the TXT records of its domain to the upstream server", async () => {
  const pod = await serve(service("shop/mail", [on(back, "example.org")], ["10.96.0.5"]));
  const { resolver } = pod("shop", [back]);
  await expect(resolver.resolveTxt("example.org")).rejects.toMatchObject({ code: "ESERVFAIL" });
  await expect(resolver.resolveMx("example.org")).rejects.toMatchObject({ code: "ENODATA" });
});

test("on a shared network the own project wins, even if stopped, and others get all projects that run", async () => {
  const pod = await serve(
    service("blog/web", [on(proxy, "web")], ["10.96.0.1"]),
    service("shop/web", [on(proxy, "web")], ["10.96.0.2"]),
    service("idle/web", [on(proxy, "web")], ["10.96.0.3"], []),
    service("wiki/web", [on(back, "web")], ["10.96.0.4"]),
    service("plain/web", undefined, ["10.96.0.5"]),
  );
  for (const name of ["web", "web.edge.svc.cluster.local"])
    expect(new Set((await pod("edge", [proxy]).ask(name)) as string[])).toEqual(new Set(["10.96.0.1", "10.96.0.2"]));
  expect(await pod("idle", [proxy]).ask("web")).toEqual(["10.96.0.3"]);
  expect(await pod("wiki", [proxy, back]).ask("web")).toEqual(["10.96.0.4"]);
  expect(await pod("plain", [proxy]).ask("web.plain.svc.cluster.local")).toEqual(["10.96.0.5"]);
  expect(await pod("plain", [proxy]).ask("web")).toEqual(["10.96.0.5"]);
});

test("another namespace can give names only on a shared network, and none of the cluster", async () => {
  const scopes = [{ pods: "service=asker", names: ["dev"] }, on(proxy, "db.shop.svc.cluster.local")];
  const pod = await serve(service("blog/web", scopes, ["10.96.0.1"]), service("shop/db", undefined, ["10.96.0.5"]));
  const { ask } = pod("edge", [proxy]);
  expect(await ask("dev")).toEqual([outside]);
  expect(await ask("db.shop.svc.cluster.local")).toEqual(["10.96.0.5"]);
  expect(await ask("db.shop.svc.cluster.local.edge.svc.cluster.local")).toBe("ENOTFOUND");
});

test("a pod's own names give its own address, and then those of the other replicas", async () => {
  const pod = await serve(
    service("shop/db", [on(back, "db", "sql")], ["10.96.0.5"]),
    service("shop/web", [on(back, "web")], ["10.96.0.6", "10.96.0.7"]),
  );
  const db = pod("shop", [back], "db");
  for (const name of ["db", "sql", "db.shop.svc.cluster.local"]) expect(await db.ask(name)).toEqual([db.address]);
  const web = pod("shop", [back], "web");
  expect(await web.ask("web")).toEqual([web.address, "10.244.0.9"]);
});

test("a link goes before the names of networks, for its service only", async () => {
  const pod = await serve(
    service("shop/db", [on(back, "db")], ["10.96.0.5"]),
    service("shop/test", [on(back, "test"), { pods: "service=web", names: ["db"] }], ["10.96.0.6"]),
  );
  expect(await pod("shop", [back], "web").ask("db")).toEqual(["10.96.0.6"]);
  expect(await pod("shop", [back]).ask("db")).toEqual(["10.96.0.5"]);
});

test("the address of a pod has a name that leads back to it, also if it is no endpoint", async () => {
  const pod = await serve(service("shop/db", [on(back, "db")], ["10.96.0.5"]));
  const { ask, resolver } = pod("shop", [back]);
  for (const address of ["10.96.0.5", "10.244.0.9", pod("shop", [back]).address]) {
    const [name = ""] = await resolver.resolvePtr(`${address.split(".").toReversed().join(".")}.in-addr.arpa`);
    expect(await ask(name)).toEqual([address]);
  }
});

test("malformed scopes give no name, and leave the others alone", async () => {
  const pod = await serve(
    service("shop/a", { pods: 1 }, ["10.96.0.1"]),
    service("shop/b", [null, { names: ["dev"] }, { ...on(back), names: [7, "no name", "b"] }], ["10.96.0.2"]),
  );
  expect(await pod("shop", [back]).ask("b")).toEqual(["10.96.0.2"]);
  expect(await pod("shop", [back]).ask("dev")).toEqual([outside]);
});

test("a pod on a network gets the cluster's short names without a search list, before outside ones", async () => {
  const pod = await serve(
    service("app/db", [on(back, "db")], ["10.96.0.5"]),
    service("test/plain", undefined, ["10.96.0.6"]),
    service("shop/dev", [on(front, "dev")], ["10.96.0.7"]),
  );
  const { ask, resolver } = pod("shop", [back]);
  for (const name of ["db.app", "DB.app.svc"]) expect(await ask(name), name).toEqual(["10.96.0.5"]);
  expect(await ask("plain.test")).toEqual(["10.96.0.6"]);
  await expect(resolver.resolve6("db.app.")).rejects.toMatchObject({ code: "ENODATA" });
  expect(await ask("chat.app.test")).toEqual([outside]);
  for (const name of ["app", "web.app", "dev.shop"]) expect(await ask(name), name).toBe("forwarded");
  expect(await pod().ask("db.app")).toBe("forwarded");
});

test("an outside name without a dot is answered at the first search domain, so no later wildcard catches it", async () => {
  const pod = await serve(service("shop/db", [on(back, "db")], ["10.96.0.5"]));
  const { ask, resolver } = pod("shop", [back]);
  expect(await ask("dev.shop.svc.cluster.local")).toEqual([outside]);
  expect(await resolver.resolve6("dev.shop.svc.cluster.local.")).toEqual([]);
  for (const name of ["nas.shop", "dev.blog", "chat.app.test.shop"])
    expect(await ask(`${name}.svc.cluster.local`), name).toBe("ENOTFOUND");
  expect(await pod().ask("dev.shop.svc.cluster.local")).toBe("ENOTFOUND");
});
