import { createSocket } from "node:dgram";
import { on } from "node:events";
import { connect, isIPv6, type Socket } from "node:net";

const upstreamTimeoutMs = 2_000;
const maxQueries = 512;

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

/** Passes queries on to the first of some name servers that answers. Each has its own limit, so that a dead stub domain delays no other name. */
export class DnsForwarder {
  readonly #servers: readonly SocketAddress[];
  /** The index of the server that answered last. */
  #preferred = 0;
  #queries = 0;

  constructor(servers: readonly SocketAddress[]) {
    this.#servers = servers;
  }

  /** Resolves with undefined if none answers. */
  async forward(query: Buffer, transport: Transport): Promise<Buffer | undefined> {
    if (this.#queries >= maxQueries) return undefined;
    const servers = [...this.#servers.entries()];
    for (const [index, server] of [...servers.slice(this.#preferred), ...servers.slice(0, this.#preferred)]) {
      this.#queries += 1;
      const reply = await exchange(query, server, transport).catch(() => undefined);
      this.#queries -= 1;
      if (reply === undefined) continue;
      this.#preferred = index;
      return reply;
    }
    return undefined;
  }
}
