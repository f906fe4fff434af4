import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, type Socket } from "node:net";
import type { DnsRules } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { ignore, unlessCode, waitAtMost } from "@revoada/utils";
import dns, { type Answer, type Packet, type Question } from "dns-packet";
import { DnsRoutes, type HostRecord, noDnsRules } from "./core/dns-routes.ts";
import { addressOfReverseName, clusterDomain, DnsZone, isClusterName, podNameOf } from "./core/dns-zone.ts";
import { type DnsClient, ScopedNames } from "./core/scoped-names.ts";
import { dnsServiceAddress } from "./core/service-rules.ts";
import type { Service } from "./core/services.ts";
import { DnsForwarder, framed, messagesOf, type SocketAddress, type Transport } from "./dns-forwarder.ts";

const ttl = 5;
const rcode = { ok: 0, formatError: 1, serverFailure: 2, nameError: 3, notImplemented: 4 } as const;
const rcodeMask = 0x000f;
const opcodeMask = 0x7800;
/** Without EDNS (RFC 1035), and the largest size that avoids fragmentation with it. */
const udpBytes = { plain: 512, edns: 1232 } as const;
const maxTcpBytes = 65_535;
const idleTimeoutMs = 10_000;
const maxConnections = 512;
const maxPortRetries = 10;
const maxAliases = 8;
/** What a scoped name hides of an outside name, as under Docker. A mail server with its domain as an alias still finds that domain's TXT records. */
const shadowedTypes: ReadonlySet<string> = new Set(["A", "AAAA", "MX"]);
const addressTypes: ReadonlySet<string> = new Set(["A", "AAAA"]);
/** A dead upstream server must not keep a client from the rest of its search list. */
const plainNameMs = 1_000;

/** Tells resolvers how long they may cache a negative answer (RFC 2308). */
const authority: Answer = {
  type: "SOA",
  name: clusterDomain,
  ttl,
  data: { mname: `ns.dns.${clusterDomain}`, rname: `hostmaster.${clusterDomain}`, serial: 1, minimum: ttl },
};

type Result = { readonly code: number; readonly answers: readonly Answer[] };

/** Finds the pod that has an address, if it gets names of its own. */
export type DnsClientLookup = (address: string) => DnsClient | undefined;

/** Whether a client's queries may leave the cluster. They do not while that is `unknown`, and the client asks again. */
export type OutsideAccess = "open" | "closed" | "unknown";

/** The answer in place of that of another server. A closed client is told that the name does not exist, so that it goes on with its search list. */
const withheld: Readonly<Record<Exclude<OutsideAccess, "open">, Result>> = {
  closed: { code: rcode.nameError, answers: [] },
  unknown: { code: rcode.serverFailure, answers: [] },
};

/** The first domain of a pod's search list. */
function domainOf({ namespace }: DnsClient): string {
  return `${namespace}.svc.${clusterDomain}`;
}

/** Most clients use the first record. */
function rotated<Item>(items: readonly Item[]): readonly Item[] {
  const start = randomInt(Math.max(1, items.length));
  return [...items.slice(start), ...items.slice(0, start)];
}

function encodeReply(query: Packet, { code, answers }: Result, transport: Transport): Buffer {
  const edns = query.additionals?.find((record) => record.type === "OPT");
  const udpLimit = Math.min(udpBytes.edns, Math.max(udpBytes.plain, edns?.udpPayloadSize ?? 0));
  const isAuthoritative = code === rcode.ok || code === rcode.nameError;
  const isOfCluster = isClusterName(query.questions?.[0]?.name ?? "");
  const echoed = (query.flags ?? 0) & (opcodeMask | dns.RECURSION_DESIRED);
  const reply = {
    type: "response" as const,
    id: query.id,
    flags: echoed | dns.RECURSION_AVAILABLE | (isAuthoritative ? dns.AUTHORITATIVE_ANSWER : 0) | code,
    questions: query.questions?.slice(0, 1),
    answers: [...answers],
    authorities: isAuthoritative && isOfCluster && answers.length === 0 ? [authority] : [],
    additionals: edns === undefined ? [] : [{ ...edns, udpPayloadSize: udpBytes.edns, options: [] }],
  };
  // Resolvers that never retry over TCP still get some of the records.
  while (reply.answers.length > 0 && dns.encodingLength(reply) > (transport === "udp" ? udpLimit : maxTcpBytes)) {
    reply.answers.length = Math.floor(reply.answers.length * 0.75);
    reply.flags |= dns.TRUNCATED_RESPONSE;
  }
  return dns.encode(reply);
}

async function resolveUpstream(
  question: Question,
  forwarder: DnsForwarder,
  transport: Transport = "udp",
): Promise<Result> {
  const query = dns.encode({
    type: "query",
    id: randomInt(2 ** 16),
    flags: dns.RECURSION_DESIRED,
    questions: [question],
  });
  const reply = await forwarder.forward(query, transport);
  if (reply === undefined) return { code: rcode.serverFailure, answers: [] };
  const { flags = 0, answers = [] } = dns.decode(reply);
  if (transport === "udp" && (flags & dns.TRUNCATED_RESPONSE) !== 0) return resolveUpstream(question, forwarder, "tcp");
  return { code: flags & rcodeMask, answers };
}

/** Answers for `cluster.local`, an operator's hosts and scoped names over UDP and TCP, and forwards other queries. */
export class DnsServer implements AsyncDisposable {
  readonly #udp = createSocket("udp4");
  readonly #tcp = createServer({ allowHalfOpen: true }, (socket) => void this.#serve(socket));
  readonly #connections = new Set<Socket>();
  readonly #host: string;
  #services: readonly Service[] = [];
  #zone: DnsZone | undefined;
  #scopedNames: ScopedNames | undefined;
  #clientAt: DnsClientLookup | undefined;
  #outsideAccess: ((address: string) => OutsideAccess) | undefined;
  #serviceAddress: string | undefined;
  #upstreams: readonly SocketAddress[] = [];
  #routes = new DnsRoutes(noDnsRules);
  /** By their servers. */
  readonly #forwarders = new Map<string, DnsForwarder>();

  private constructor(host: string) {
    this.#host = host;
    this.#tcp.maxConnections = maxConnections;
    // Errors after the start concern a single client, which retries.
    this.#tcp.on("error", () => undefined);
    this.#udp.on("error", () => undefined);
    this.#udp.on("message", (query, { port, address }) => {
      this.#reply(query, "udp", address)
        .then((reply) => this.#udp.send(reply, port, address))
        .catch(ignore("the client asks again"));
    });
  }

  /** Port 0 picks a free one. */
  static async listen({ host, port }: SocketAddress): Promise<DnsServer> {
    // The kernel picks a port that is free for TCP, but it may be taken for UDP.
    const retries = port === 0 ? maxPortRetries : 0;
    for (let retry = 0; retry < retries; retry += 1) {
      const server = await DnsServer.#bind(host, port).catch(unlessCode("EADDRINUSE"));
      if (server !== undefined) return server;
    }
    return DnsServer.#bind(host, port);
  }

  static async #bind(host: string, port: number): Promise<DnsServer> {
    const server = new DnsServer(host);
    try {
      await once(server.#tcp.listen(port, host), "listening");
      const bound = once(server.#udp, "listening");
      server.#udp.bind(server.port, host);
      await bound;
      return server;
    } catch (error) {
      await server[Symbol.asyncDispose]();
      throw error;
    }
  }

  get port(): number {
    return (this.#tcp.address() as { port: number }).port;
  }

  update(
    services: readonly Service[],
    upstreams: readonly SocketAddress[] = [],
    rules: DnsRules = noDnsRules,
    clientAt?: DnsClientLookup,
    outsideAccess?: (address: string) => OutsideAccess,
  ): void {
    if (rules !== this.#routes.rules) {
      this.#routes = new DnsRoutes(rules);
      this.#forwarders.clear();
    }
    this.#services = services;
    this.#serviceAddress = dnsServiceAddress(services);
    this.#upstreams = upstreams;
    this.#clientAt = clientAt;
    this.#outsideAccess = outsideAccess;
    this.#zone = undefined;
    this.#scopedNames = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#connections) socket.destroy();
    await Promise.all([this.#tcp[Symbol.asyncDispose](), this.#udp[Symbol.asyncDispose]()]);
  }

  async #serve(socket: Socket): Promise<void> {
    this.#connections.add(socket.setTimeout(idleTimeoutMs, () => socket.destroy()));
    try {
      for await (const query of messagesOf(socket)) {
        const reply = framed(await this.#reply(query, "tcp", socket.remoteAddress ?? ""));
        await new Promise((resolve) => void socket.write(reply, resolve));
      }
    } catch {
      // A malformed query ends the connection.
    }
    this.#connections.delete(socket.destroy());
  }

  /** Rejects for messages that get no reply. */
  async #reply(message: Buffer, transport: Transport, source: string): Promise<Buffer> {
    const query = dns.decode(message);
    if (query.type !== "query") throw new Error("not a query");
    const fail = (code: number): Buffer => encodeReply(query, { code, answers: [] }, transport);
    const [question, ...others] = query.questions ?? [];
    if (((query.flags ?? 0) & opcodeMask) !== 0) return fail(rcode.notImplemented);
    if (question === undefined || others.length > 0) return fail(rcode.formatError);
    const client = this.#clientAt?.(source);
    const access = this.#outsideAccess?.(source) ?? "open";
    const scoped = client && (await this.#resolveFor(client, question, access));
    if (scoped !== undefined) return encodeReply(query, scoped, transport);
    if (this.#isLocal(question.name) || this.#routes.rewritten(question.name) !== undefined)
      return encodeReply(query, await this.#resolve(question, access), transport);
    if (access !== "open") return encodeReply(query, withheld[access], transport);
    return (await this.#forwarderOf(question.name).forward(message, transport)) ?? fail(rcode.serverFailure);
  }

  /** Undefined if the client gets the usual answer. */
  async #resolveFor(client: DnsClient, question: Question, access: OutsideAccess): Promise<Result | undefined> {
    const own = this.#resolveScoped(question, client) ?? this.#resolvePeer(question);
    if (own !== undefined) return own;
    return isClusterName(question.name)
      ? this.#resolvePlain(question, client, access)
      : this.#search(question, client, access);
  }

  /** Applies the cluster's search domains. The client asks for `db.shop` as it is, and musl tries nothing else. */
  async #search({ name, type }: Question, client: DnsClient, access: OutsideAccess): Promise<Result | undefined> {
    for (const domain of [domainOf(client), `svc.${clusterDomain}`, clusterDomain]) {
      const full = { name: `${name}.${domain}`, type };
      if (!this.#lookup(full.name)?.length) continue;
      const { code, answers } = this.#resolveScoped(full, client) ?? (await this.#resolve(full, access));
      if (answers.length === 0 && (code === rcode.nameError || !addressTypes.has(type))) continue;
      return { code, answers: answers.map((record) => (record.name === full.name ? { ...record, name } : record)) };
    }
    return undefined;
  }

  /**
   * Under Docker, a name without a dot is asked for as it is before any search domain, whose wildcard would catch it. The client begins with
   * its namespace instead, so that query stands in for the plain one.
   */
  async #resolvePlain({ name, type }: Question, client: DnsClient, access: OutsideAccess): Promise<Result | undefined> {
    const [label = "", ...rest] = name.toLowerCase().split(".");
    if (!addressTypes.has(type) || rest.join(".") !== domainOf(client)) return undefined;
    if (this.#lookup(name) !== undefined || this.#routes.rewritten(name) !== undefined) return undefined;
    // Both types get the same verdict: musl moves on to the next domain if either is denied.
    const both = Promise.all((["A", "AAAA"] as const).map((one) => this.#resolve({ name: label, type: one }, access)));
    const records =
      (await waitAtMost(plainNameMs, both, { clock: systemClock() }))?.map(({ answers }) => answers) ?? [];
    if (records.flat().length === 0) return undefined;
    const alias: Answer = { type: "CNAME", name, ttl, data: label };
    return { code: rcode.ok, answers: [alias, ...(records[type === "A" ? 0 : 1] ?? [])] };
  }

  #resolveScoped({ name, type }: Question, client: DnsClient): Result | undefined {
    if (!shadowedTypes.has(type) && name.includes(".")) return undefined;
    this.#scopedNames ??= new ScopedNames(this.#services);
    const addresses = this.#scopedNames.lookup(name, client);
    if (addresses === undefined) return undefined;
    if (addresses.length === 0) return { code: rcode.nameError, answers: [] };
    if (type !== "A") return { code: rcode.ok, answers: [] };
    const ordered = addresses[0] === client.address ? addresses : rotated(addresses);
    return { code: rcode.ok, answers: ordered.map((data) => ({ type, name, ttl, data })) };
  }

  /** Servers look up their clients, which may be no endpoints. Upstream servers know nothing of them, and may be slow to say so. */
  #resolvePeer({ name, type }: Question): Result | undefined {
    const peer = type === "PTR" ? this.#clientAt?.(addressOfReverseName(name) ?? "") : undefined;
    if (peer === undefined || this.#isLocal(name)) return undefined;
    return { code: rcode.ok, answers: [{ type: "PTR", name, ttl, data: podNameOf(peer) }] };
  }

  #lookup(name: string): readonly HostRecord[] | undefined {
    this.#zone ??= new DnsZone(this.#services, this.#host);
    return this.#routes.records(name) ?? this.#zone.lookup(name);
  }

  #isLocal(name: string): boolean {
    return isClusterName(name) || this.#lookup(name) !== undefined;
  }

  async #resolve({ name: asked, type }: Question, access: OutsideAccess, aliases = 0): Promise<Result> {
    if (aliases > maxAliases) return { code: rcode.serverFailure, answers: [] };
    const name = this.#routes.rewritten(asked) ?? asked;
    const isLocal = this.#isLocal(name);
    if (!isLocal && access !== "open") return withheld[access];
    const { code, answers } = isLocal
      ? await this.#resolveLocal({ name, type }, access, aliases)
      : await resolveUpstream({ name, type }, this.#forwarderOf(name, asked));
    // Resolvers drop the records of a name that they have not asked for.
    const restore = (record: Answer): Answer =>
      record.name.toLowerCase() === name ? { ...record, name: asked } : record;
    return { code, answers: name === asked ? answers : answers.map(restore) };
  }

  async #resolveLocal({ name, type }: Question, access: OutsideAccess, aliases: number): Promise<Result> {
    if (type === "SOA" && name.toLowerCase() === clusterDomain) return { code: rcode.ok, answers: [authority] };
    const records = this.#lookup(name)?.map((record) => ({ ttl, ...record, name }));
    if (records === undefined) return { code: rcode.nameError, answers: [] };
    const [first] = records;
    // Stub resolvers do not follow an alias themselves.
    if (first?.type === "CNAME" && type !== "CNAME") {
      const target = await this.#resolve({ name: first.data, type }, access, aliases + 1);
      return { code: target.code, answers: [first, ...target.answers] };
    }
    return { code: rcode.ok, answers: rotated(records.filter((record) => record.type === type)) };
  }

  #forwarderOf(...names: readonly string[]): DnsForwarder {
    const named = this.#routes.serversOf(...names);
    // The host, or a stub domain, may be configured to ask this server.
    const servers = (named.length > 0 ? named : this.#upstreams).filter(
      ({ host, port }) => port !== 53 || (host !== this.#host && host !== this.#serviceAddress),
    );
    const key = servers.map(({ host, port }) => `${host} ${port}`).join();
    const forwarder = this.#forwarders.getOrInsertComputed(key, () => new DnsForwarder(servers));
    return forwarder;
  }
}
