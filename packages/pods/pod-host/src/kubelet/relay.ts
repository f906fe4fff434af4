/**
 * A node with a worker token gets no server certificate, with which it could pose as the API, and reads no roles. So it passes the
 * connections to its port on, still encrypted, to a node that has both.
 */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { pipeline } from "node:stream/promises";
import { callbackify } from "node:util";
import { type Duplex as PeerStream, FabricError, InvalidValueError, type NodeId } from "@revoada/fabric";
import { ignore, waitAtMost } from "@revoada/utils";
import type { PodHostNeeds } from "../needs.ts";
import { isTrusted } from "../volumes/context.ts";
import { kubeletProtocol } from "./protocol.ts";
import type { KubeletServer } from "./server.ts";

const openTimeoutMs = 5_000;
const maxAttempts = 8;

type RelayContext = Pick<PodHostNeeds, "nodes" | "transport" | "clock" | "random">;

function byteStream(peer: PeerStream, messages: AsyncIterator<Uint8Array>): Duplex {
  const send = callbackify((bytes: Uint8Array) => peer.send(new Uint8Array(bytes)));
  return new Duplex({
    read() {
      messages.next().then(
        (next) => this.push(next.done === true ? null : next.value),
        (error: Error) => this.destroy(error),
      );
    },
    write: (bytes: Uint8Array, _encoding, done) => (bytes.length === 0 ? done() : send(bytes, done)),
    final: callbackify(() => peer.close()),
    destroy(error, done) {
      // Breaking off would discard the end of a response.
      if (error !== null || !this.writableFinished) peer.abort();
      done(null);
    },
  });
}

async function connect(node: NodeId, address: string, { transport, clock }: RelayContext): Promise<Duplex | undefined> {
  const late = new AbortController();
  const cancel = clock.schedule(openTimeoutMs, () => late.abort());
  try {
    const peer = await transport.open(node, kubeletProtocol, { signal: late.signal });
    late.signal.addEventListener("abort", () => peer.abort());
    const messages = peer.receive()[Symbol.asyncIterator]();
    await peer.send(Buffer.from(address));
    if ((await messages.next()).done !== true) return byteStream(peer, messages);
  } catch {
    // The node is gone, or does not offer the protocol.
  } finally {
    cancel();
  }
  late.abort();
  return undefined;
}

/** The worker's side. Prefers nodes with a replica, which need nobody else to answer. */
export async function relay(socket: Socket, address: string, context: RelayContext): Promise<void> {
  const { nodes, random } = context;
  const candidates = nodes
    .list()
    .filter(({ id, isAlive }) => isAlive && isTrusted(context, id))
    .map(({ id }) => ({
      id,
      rank: (nodes.formation().nodes.get(id)?.replica === "none" ? 256 : 0) + (random.bytes(1)[0] ?? 0),
    }))
    .toSorted((one, other) => one.rank - other.rank);
  for (const { id } of candidates.slice(0, maxAttempts)) {
    const remote = await connect(id, address, context);
    if (remote === undefined) continue;
    socket.once("finish", () => socket.destroy());
    return pipeline(socket, remote, socket)
      .catch(ignore("either side may close the connection"))
      .finally(() => [socket, remote].forEach((side) => side.destroy()));
  }
  throw new FabricError("AGENT_UNREACHABLE", "no node without a worker token took the connection", { retryable: true });
}

/** The other side. Whatever address the worker names, the connection leads to its own pages only. */
export async function acceptRelayed(peer: PeerStream, server: KubeletServer, context: RelayContext): Promise<void> {
  const messages = peer.receive()[Symbol.asyncIterator]();
  const first = await waitAtMost(openTimeoutMs, messages.next(), context);
  const address =
    first === undefined || first.done === true ? "" : Buffer.from(first.value.subarray(0, 256)).toString();
  if (!/^[\w.:-]{1,253}$/.test(address)) throw new InvalidValueError("address", address, "a host");
  const serve = await server.prepare(peer.peer, address);
  await peer.send(Uint8Array.of(1));
  const connection = byteStream(peer, messages);
  serve(connection);
  await new Promise((resolve) => connection.once("close", resolve));
}
