import { createSocket } from "node:dgram";
import { on } from "node:events";
import { connect, isIPv6, type Socket } from "node:net";
import { firstSuccess } from "@revoada/utils/node";

const upstreamTimeoutMs = 2_000;
/** How long a query waits for a silent server before the next is asked too. Enough for a router to answer for the LAN. */
const silentHeadStartMs = 100;
/** The open queries to one server. */
const maxQueries = 512;
const headerBytes = 12;
/** SERVFAIL, NOTIMP and REFUSED, after which the host's resolver asks the next server too. */
const failureCodes: ReadonlySet<number> = new Set([2, 4, 5]);

/** An IP address and a port. */
export interface SocketAddress {
  readonly host: string;
  readonly port: number;
}

export type Transport = "udp" | "tcp";

export function framed(message: Buffer): Buffer {
  return Buffer.concat([Buffer.from([message.length >> 8, message.length & 255]), message]);
}

export async function* messagesOf(socket: Socket): AsyncGenerator<Buffer> {
  let pending = Buffer.alloc(0);
  for await (const chunk of socket) {
    pending = Buffer.concat([pending, chunk as Buffer]);
    while (pending.length >= 2 && pending.length >= 2 + pending.readUInt16BE(0)) {
      const end = 2 + pending.readUInt16BE(0);
      yield pending.subarray(2, end);
      pending = pending.subarray(end);
    }
  }
}

/** Each query has its own connected socket, and so a random source port. */
async function exchange(
  query: Buffer,
  { host, port }: SocketAddress,
  transport: Transport,
): Promise<Buffer | undefined> {
  const signal = AbortSignal.timeout(upstreamTimeoutMs);
  if (transport === "tcp") {
    const socket = connect({ host, port, signal });
    socket.write(framed(query));
    for await (const reply of messagesOf(socket)) return reply;
    return undefined;
  }
  await using socket = createSocket(isIPv6(host) ? "udp6" : "udp4");
  socket.once("connect", () => socket.send(query)).connect(port, host);
  for await (const [reply] of on(socket, "message", { signal }) as AsyncIterable<[Buffer]>)
    if (reply.subarray(0, 2).equals(query.subarray(0, 2))) return reply;
  return undefined;
}

class Upstream {
  /** True from a query during which the server answered nothing at all, until its next answer. */
  isSilent = false;
  readonly #address: SocketAddress;
  #queries = 0;
  #answers = 0;

  constructor(address: SocketAddress) {
    this.#address = address;
  }

  async ask(query: Buffer, transport: Transport): Promise<Buffer> {
    if (this.#queries >= maxQueries) throw new Error("too many open queries");
    const answersBefore = this.#answers;
    this.#queries += 1;
    try {
      const reply = await exchange(query, this.#address, transport);
      if (reply === undefined || reply.length < headerBytes) throw new Error("the reply is incomplete");
      this.#answers += 1;
      return reply;
    } finally {
      this.#queries -= 1;
      this.isSilent = this.#answers === answersBefore;
    }
  }
}

/**
 * Passes queries on to the first of some name servers that answers. Each has its own limit, so that a dead stub domain delays no other name.
 *
 * Every query starts at the first server, even a silent one: it may be the only one that knows the name, and a later one would deny that it exists.
 */
export class DnsForwarder {
  readonly #servers: readonly Upstream[];

  constructor(servers: readonly SocketAddress[]) {
    this.#servers = servers.map((address) => new Upstream(address));
  }

  /** Resolves with undefined if none answers. */
  forward(query: Buffer, transport: Transport): Promise<Buffer | undefined> {
    let failure: Buffer | undefined;
    // A query that has been overtaken stays open, because its answer shows that the server is back.
    return firstSuccess(this.#servers, { staggerMs: upstreamTimeoutMs }, async (server, { postponeNext }) => {
      if (server.isSilent) postponeNext(silentHeadStartMs);
      const reply = await server.ask(query, transport);
      if (!failureCodes.has(reply.readUInt8(3) & 0x0f)) return reply;
      failure ??= reply;
      throw new Error("the server cannot answer");
    }).catch(() => failure);
  }
}
