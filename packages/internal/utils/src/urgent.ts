/**
 * Small requests that must not wait behind the streams of a bulk protocol, such as renewals. They use its twin on the channel `gossip`.
 *
 * @packageDocumentation
 */
import { FabricError, isFabricError, type Messenger, type Protocol, type ProtocolHandler } from "@revoada/fabric";
import { whenAborted } from "@revoada/fabric/internal/util";

/** A larger answer would itself delay renewals and gossip. */
const maxAnswerBytes = 16 * 1024;

function urgentTwin({ name }: Protocol): Protocol {
  return { name: `${name}/urgent`, channel: "gossip" };
}

/** Offers a protocol, and answers the requests of an {@link urgentMessenger} too. The returned function withdraws both. */
export function handleWithUrgent(
  transport: Messenger,
  protocol: Protocol,
  handler: ProtocolHandler & Required<Pick<ProtocolHandler, "onRequest">>,
): () => void {
  const withdraw = transport.handle(protocol, handler);
  const withdrawTwin = transport.handle(urgentTwin(protocol), {
    async onRequest(payload, context) {
      const answer = await handler.onRequest(payload, context);
      if (answer.length <= maxAnswerBytes) return answer;
      throw new FabricError("TRANSPORT_UNSUPPORTED", `an answer of ${answer.length} bytes to an urgent request`);
    },
  });
  return () => {
    withdraw();
    withdrawTwin();
  };
}

/**
 * A messenger whose requests are urgent. They must be safe to repeat: if the answer is large, they are sent
 * again on the protocol's own channel.
 */
export function urgentMessenger(transport: Messenger): Messenger {
  return {
    localId: transport.localId,
    send: (...input) => transport.send(...input),
    open: (...input) => transport.open(...input),
    handle: (...input) => transport.handle(...input),
    onEvent: (listener) => transport.onEvent(listener),
    async request(peer, protocol, payload, options = {}) {
      const { signal } = options;
      const call = new AbortController();
      const release = signal && whenAborted(signal, () => call.abort(signal.reason));
      // A node closes the protocol's own connection to a dead peer to make its calls fail over.
      const unsubscribe = transport.onEvent((event) => {
        if (event.type !== "disconnected" || event.reason !== "local") return;
        if (event.peer === peer && event.channel === protocol.channel)
          call.abort(new FabricError("TRANSPORT_CLOSED", "this node closed the connection", { retryable: true }));
      });
      try {
        return await transport.request(peer, urgentTwin(protocol), payload, { ...options, signal: call.signal });
      } catch (error) {
        if (!isFabricError(error, "TRANSPORT_UNSUPPORTED")) throw error;
        return await transport.request(peer, protocol, payload, options);
      } finally {
        release?.();
        unsubscribe();
      }
    },
  };
}
