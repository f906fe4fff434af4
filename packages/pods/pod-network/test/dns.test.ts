import { createSocket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { DnsRules } from "@revoada/fabric";
import { DnsServer, type NetworkObject, readServices, type SocketAddress } from "@revoada/pod-network";
import dns from "dns-packet";
import { expect, onTestFinished, test, vi } from "vitest";
import { readResolvConf, readUpstreams } from "../src/resolv-conf.ts";
import { service } from "./objects.ts";

const host = "127.0.0.1";
const web = "web.shop.svc.cluster.local";

async function serve(
  objects: readonly NetworkObject[],
  upstreams: readonly SocketAddress[] = [],
  rules: Partial<DnsRules> = {},
) {
  const server = await DnsServer.listen({ host, port: 0 });
  onTestFinished(() => server[Symbol.asyncDispose]());
  server.update(readServices(objects), upstreams, { hosts: [], rewrites: [], forwards: [], ...rules });
  const resolver = new Resolver({ tries: 1, timeout: 10_000 });
  resolver.setServers([`${host}:${server.port}`]);
  return { server, resolver };
}

/** Resolves every name to `data`. `codeOf` gives the response code, or undefined for no response. */
async function upstream(data = "192.0.2.7", codeOf = (_name: string): number | undefined => 0) {
  const asked: string[] = [];
  const socket = createSocket("udp4", (message, from) => {
    const { id, questions } = dns.decode(message);
    const name = questions?.[0]?.name ?? "";
    asked.push(name);
    const flags = codeOf(name);
    if (flags === undefined) return;
    socket.send(
      dns.encode({ type: "response", id, flags, questions, answers: [{ type: "A", name, data }] }),
      from.port,
      host,
    );
  });
  await once(socket.bind(0, host), "listening");
  onTestFinished(() => socket[Symbol.asyncDispose]());
  return { host, port: socket.address().port, asked, socket };
}

test("a port that is taken for UDP is refused if it was asked for, and passed over if the kernel has picked it", async () => {
  const { port } = await upstream();
  await expect(DnsServer.listen({ host, port })).rejects.toMatchObject({ code: "EADDRINUSE" });
  const listen = vi.spyOn(Server.prototype, "listen").mockImplementationOnce(function (this: Server) {
    listen.mockRestore();
    return this.listen(port, host);
  });
  const { resolver } = await serve(service("web", {}));
  expect(await resolver.resolve4(web)).toEqual(["10.96.0.20"]);
});

test("a Service has A, SRV and PTR records, in any letter case, and no AAAA data", async () => {
  const { resolver } = await serve(service("web", {}));
  expect(await resolver.resolve4(web.toUpperCase())).toEqual(["10.96.0.20"]);
  expect(await resolver.resolveSrv(`_http._tcp.${web}`)).toMatchObject([{ name: web, port: 80 }]);
  expect(await resolver.resolvePtr("20.0.96.10.in-addr.arpa")).toEqual([web]);
  await expect(resolver.resolve6(web)).rejects.toMatchObject({ code: "ENODATA" });
});

test("a headless Service resolves to its ready pods, each under its host name", async () => {
  const endpoints = [
    { addresses: ["10.244.0.2"], hostname: "web-0" },
    { addresses: ["10.244.0.3"], conditions: { ready: false } },
  ];
  const { resolver } = await serve(service("web", { clusterIP: "None" }, endpoints));
  for (const name of [web, `web-0.${web}`, "10-244-0-2.shop.pod.cluster.local"])
    expect(await resolver.resolve4(name)).toEqual(["10.244.0.2"]);
  expect(await resolver.resolveSrv(web)).toMatchObject([{ name: `web-0.${web}`, port: 8080 }]);
});

test("a reverse lookup finds a Service or its pods before any other query", async () => {
  const headless = (name: string) =>
    service(name, { clusterIP: "None" }, [{ addresses: ["10.244.0.2"], hostname: "p" }]);
  const { resolver } = await serve([...service("web", {}), ...headless("a"), ...headless("b")]);
  expect(await resolver.resolvePtr("20.0.96.10.in-addr.arpa")).toEqual([web]);
  expect((await resolver.resolvePtr("2.0.244.10.in-addr.arpa")).toSorted()).toEqual([
    "p.a.shop.svc.cluster.local",
    "p.b.shop.svc.cluster.local",
  ]);
});

test("an answer too large for UDP arrives whole over TCP", async () => {
  const addresses = Array.from({ length: 200 }, (_, index) => `10.244.0.${index}`);
  const { resolver } = await serve(service("web", { clusterIP: "None" }, addresses));
  expect(new Set(await resolver.resolve4(web))).toEqual(new Set(addresses));
});

test("other names and external aliases go to the first upstream that answers, and cluster names never do", async () => {
  const closed = await upstream();
  const open = await upstream();
  const { resolver } = await serve(service("web", { type: "ExternalName", externalName: "db.example.test." }), [
    closed,
    open,
  ]);
  closed.socket.close();
  expect(await resolver.resolve4("example.test")).toEqual(["192.0.2.7"]);
  expect(await resolver.resolve4(web)).toEqual(["192.0.2.7"]);
  await expect(resolver.resolve4(`no${web}`)).rejects.toMatchObject({ code: "ENOTFOUND" });
  expect(open.asked).toEqual(["example.test", "db.example.test"]);
});

test("after a query that the first upstream left unanswered, the next one goes to it again", async () => {
  const router = await upstream("192.0.2.1", (name) => (name === "slow.test" ? undefined : 0));
  const { resolver } = await serve([], [router, await upstream()]);
  expect(await resolver.resolve4("slow.test")).toEqual(["192.0.2.7"]);
  expect(await resolver.resolve4("nas.test")).toEqual(["192.0.2.1"]);
});

test("SERVFAIL and REFUSED lead to the next upstream, and NXDOMAIN does not", async () => {
  const first = await upstream("192.0.2.1", (name) => Number.parseInt(name));
  const second = await upstream();
  const { resolver } = await serve([], [first, second]);
  for (const name of ["2.test", "5.test"]) expect(await resolver.resolve4(name)).toEqual(["192.0.2.7"]);
  await expect(resolver.resolve4("3.test")).rejects.toMatchObject({ code: "ENOTFOUND" });
  expect(second.asked).toEqual(["2.test", "5.test"]);
});

test("an alias loop and a missing upstream are server failures", async () => {
  const { resolver } = await serve(service("web", { type: "ExternalName", externalName: web }));
  for (const name of [web, "example.test"])
    await expect(resolver.resolve4(name)).rejects.toMatchObject({ code: "ESERVFAIL" });
});

const renaming = (from: string, to: string, continues = false) => ({
  apply: (name: string) => (name === from ? to : undefined),
  continues,
});

test("an operator's host has its records and no others, until the rules change", async () => {
  const outside = await upstream();
  const nas = { name: "nas.home.test", address: "192.0.2.20", hasReverse: true };
  const hosts = [nas, nas, { ...nas, address: "2001:db8::20", ttlSeconds: 60 }];
  const { server, resolver } = await serve([], [outside], { hosts });
  expect(await resolver.resolve4("NAS.home.test")).toEqual(["192.0.2.20"]);
  expect(await resolver.resolve6(nas.name, { ttl: true })).toEqual([{ address: "2001:db8::20", ttl: 60 }]);
  expect(await resolver.resolvePtr("20.2.0.192.in-addr.arpa")).toEqual([nas.name]);
  await expect(resolver.resolveMx(nas.name)).rejects.toMatchObject({ code: "ENODATA" });
  expect(outside.asked).toEqual([]);
  server.update([], [outside]);
  expect(await resolver.resolve4(nas.name)).toEqual(["192.0.2.7"]);
});

test("a rewritten name is answered under the name that was asked, from the cluster or from upstream", async () => {
  const outside = await upstream();
  const rewrites = [
    renaming("old.test", "shop.test", true),
    renaming("shop.test", web),
    renaming(web, "other.test"),
    renaming("gone.test", `no${web}`),
  ];
  const { server, resolver } = await serve(service("web", {}), [outside], { rewrites });
  await using socket = createSocket("udp4");
  const answersFor = async (name: string) => {
    socket.send(dns.encode({ type: "query", id: 1, questions: [{ type: "A", name }] }), server.port, host);
    return dns.decode((await once(socket, "message"))[0]).answers;
  };
  expect(await answersFor("Old.test")).toMatchObject([{ name: "Old.test", data: "10.96.0.20" }]);
  expect(await answersFor(web)).toMatchObject([{ name: web, data: "192.0.2.7" }]);
  await expect(resolver.resolve4("gone.test")).rejects.toMatchObject({ code: "ENOTFOUND" });
  expect(outside.asked).toEqual(["other.test"]);
});

test("a name goes to the servers of its longest stub domain, and nowhere else while those are down", async () => {
  const outside = await upstream();
  const home = await upstream();
  const dead = await upstream();
  const at = ({ port }: SocketAddress) => [{ host, port }];
  const forwards = [
    { domain: "home.test", servers: at(home) },
    { domain: "public.home.test", servers: [] },
    { domain: "dead.test", servers: at(dead) },
  ];
  const { resolver } = await serve([], at(outside), { forwards, rewrites: [renaming("a.home.test", "a.lan.test")] });
  dead.socket.close();
  for (const name of ["nas.home.test", "a.home.test", "x.public.home.test", "myhome.test"])
    await resolver.resolve4(name);
  await expect(resolver.resolve4("x.dead.test")).rejects.toMatchObject({ code: "ESERVFAIL" });
  expect(home.asked).toEqual(["nas.home.test", "a.lan.test"]);
  expect(outside.asked).toEqual(["x.public.home.test", "myhome.test"]);
});

test("a malformed query does not stop the server", async () => {
  const { server, resolver } = await serve(service("web", {}));
  await using socket = createSocket("udp4");
  await new Promise((resolve) => socket.send("not a DNS message", server.port, host, resolve));
  expect(await resolver.resolve4(web)).toEqual(["10.96.0.20"]);
});

test.for(["utf8", "utf16le"] as const)("a resolv.conf in %s with a BOM and CRLF is read", (encoding) => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-dns-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "resolv.conf");
  writeFileSync(
    path,
    "\ufeffnameserver 192.0.2.1 # main\r\n;nameserver 192.0.2.2\r\ndomain old\r\nsearch lan .\r\noptions edns0",
    encoding,
  );
  expect(readResolvConf(path)).toEqual({ servers: ["192.0.2.1"], searches: ["lan"], options: ["edns0"] });
});

test("a name without records exists if there are names below it", async () => {
  const { resolver } = await serve(service("web", {}));
  for (const name of ["", "svc.", "shop.svc.", "_tcp.web.shop.svc.", "pod.", "shop.pod."])
    await expect(resolver.resolve4(`${name}cluster.local`), name).rejects.toMatchObject({ code: "ENODATA" });
  for (const name of ["other.svc", "_udp.web.shop.svc", "other"])
    await expect(resolver.resolve4(`${name}.cluster.local`), name).rejects.toMatchObject({ code: "ENOTFOUND" });
});

test.for([
  { upstream: "nameserver 192.0.2.1", pods: ["192.0.2.1"], daemon: ["127.0.0.53"] },
  { upstream: "# No DNS servers known.", pods: ["127.0.0.53"], daemon: ["127.0.0.53"] },
  { upstream: "nameserver 10.244.0.1", pods: ["10.244.0.1"], daemon: ["10.244.0.1"] },
])("with $upstream behind a stub, pods get $pods and the daemon asks $daemon", ({ upstream: text, pods, daemon }) => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-resolv-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const files = [join(directory, "upstream"), join(directory, "stub")] as const;
  writeFileSync(files[0], text);
  writeFileSync(files[1], "nameserver 127.0.0.53");
  expect([readResolvConf(undefined, files).servers, readUpstreams("10.244.0.1", undefined, files)]).toEqual([
    pods,
    daemon,
  ]);
});

test("aliases of a Service resolve in its namespace, and hide neither a Service nor a domain", async () => {
  const [db, slice] = service("db", { clusterIP: "None" }, ["10.244.0.5"]) as [NetworkObject, NetworkObject];
  const metadata = { annotations: { "revoada.dev/dns-aliases": "My_DB, db.example.org,web" } };
  const { resolver } = await serve([{ ...db, value: { ...db.value, metadata } }, slice, ...service("web", {})]);
  const resolve = (name: string) => resolver.resolve4(`${name}.svc.cluster.local`).catch(({ code }) => code);
  const names = ["my_db.shop", "db.example.org.shop", "web.shop", "example.org.shop", "my_db.other"];
  expect(await Promise.all(names.map(resolve))).toEqual([
    ["10.244.0.5"],
    ["10.244.0.5"],
    ["10.96.0.20"],
    "ENOTFOUND",
    "ENOTFOUND",
  ]);
});
