/** Messages between the nodes of a test cluster. They take no time, so that a test need not move the clock for a call. */
import {
  type Clock,
  type Duplex,
  FabricError,
  isFabricError,
  type Messenger,
  type NodeId,
  type PeerContext,
  type Protocol,
  type ProtocolHandler,
} from "@revoada/fabric";
import { ignore, Notifier, unlessAborted, waitAtMost, whenAborted } from "@revoada/utils";

/** One run of a node. */
export interface Endpoint {
  readonly id: NodeId;
  readonly clock: Clock;
  readonly handlers: Map<string, ProtocolHandler>;
  /** Aborts when the run ends. */
  readonly signal: AbortSignal;
}

/** What a test does to the messages. */
export interface Links {
  /** The peer, unless it is down or cut off. */
  reach(peer: NodeId): Endpoint | undefined;
  losesAnswer(protocol: Protocol): boolean;
}

const closed = (): FabricError => new FabricError("TRANSPORT_CLOSED", "the connection has ended", { retryable: true });

/** What is left of an error after a socket: no class, cause or other field, and nothing of a bug. */
export function acrossWire(error: unknown, defectCode: string, handler = "the handler"): FabricError {
  if (isFabricError(error)) return new FabricError(error.code, error.message, { retryable: error.retryable });
  return new FabricError(defectCode, `${handler} has failed`, { cause: error });
}

function duplexPair(one: Endpoint, other: Endpoint): readonly [Duplex, Duplex] {
  const changed = new Notifier();
  const broken = new AbortController();
  const signal = AbortSignal.any([broken.signal, one.signal, other.signal]);
  whenAborted(signal, () => changed.notify());
  // Undefined is the end of a direction.
  const endOf = (peer: NodeId, inbox: (Uint8Array | undefined)[], outbox: typeof inbox): Duplex => {
    const send = async (message?: Uint8Array): Promise<void> => {
      if (signal.aborted) throw closed();
      outbox.push(message && Uint8Array.from(message));
      changed.notify();
    };
    return {
      peer,
      channelBinding: new Uint8Array(32),
      send,
      close: () => send(),
      abort: () => broken.abort(),
      async *receive() {
        for (;;) {
          await changed.until(() => inbox.length > 0 || signal.aborted);
          if (inbox.length === 0) throw closed();
          const message = inbox.shift();
          if (message === undefined) return;
          yield message;
        }
      },
    };
  };
  const forth: (Uint8Array | undefined)[] = [];
  const back: typeof forth = [];
  return [endOf(other.id, back, forth), endOf(one.id, forth, back)];
}

export function testMessenger(own: Endpoint, links: Links): Messenger {
  const connect = <Kind extends keyof ProtocolHandler>(peer: NodeId, protocol: Protocol, kind: Kind) => {
    const other = own.signal.aborted ? undefined : links.reach(peer);
    if (other === undefined)
      throw new FabricError("TRANSPORT_UNREACHABLE", `${peer} is unreachable`, { retryable: true });
    const handler = other.handlers.get(protocol.name)?.[kind];
    if (handler === undefined)
      throw new FabricError("TRANSPORT_UNSUPPORTED", `${peer} does not answer ${protocol.name}`);
    const context: PeerContext = { peer: own.id, protocol, signal: AbortSignal.any([own.signal, other.signal]) };
    return { other, handler, context };
  };
  return {
    localId: own.id,
    async request(peer, protocol, payload, { timeoutMs = 10_000, signal } = {}) {
      const { handler, context } = connect(peer, protocol, "onRequest");
      const answering = unlessAborted(Promise.try(handler, payload, context), context.signal).catch(
        (error: unknown) => {
          throw context.signal.aborted
            ? closed()
            : acrossWire(error, "TRANSPORT_HANDLER_FAILED", `the handler of ${protocol.name}`);
        },
      );
      const answer = await waitAtMost(timeoutMs, answering, { clock: own.clock, signal });
      signal?.throwIfAborted();
      if (answer === undefined)
        throw new FabricError("TRANSPORT_TIMEOUT", `no answer after ${timeoutMs} ms`, { retryable: true });
      if (links.losesAnswer(protocol)) throw closed();
      return answer;
    },
    send(peer, protocol, payload) {
      const deliver = async (): Promise<void> => {
        const { handler, context } = connect(peer, protocol, "onMessage");
        handler(payload, context);
      };
      queueMicrotask(() => void deliver().catch(ignore("messages may be lost")));
      return true;
    },
    async open(peer, protocol) {
      const { other, handler, context } = connect(peer, protocol, "onStream");
      const [near, far] = duplexPair(own, other);
      void handler(far, context)
        .then(() => far.close())
        .catch((error: unknown) => far.abort(error));
      return near;
    },
    handle({ name }, handler) {
      if (own.handlers.has(name)) throw new FabricError("TRANSPORT_DUPLICATE_PROTOCOL", `${name} has a handler`);
      own.handlers.set(name, handler);
      return () => void own.handlers.delete(name);
    },
    onEvent: () => () => {},
  };
}
