/** Offers a service's protocols on the transport. */
import { FabricError, InvalidValueError, type Protocol, type ProtocolHandler, type ServiceHost } from "@revoada/fabric";
import { fieldOf } from "@revoada/utils";
import type { Codec } from "./codec.ts";

/** An entry of a service's `calls`. A call's `handle` makes one; write your own for a stream or a one-way message. */
export interface CallHandler {
  readonly protocol: Protocol;
  /** Selects it among the requests of one protocol. */
  readonly route?: { readonly verb: string; readonly codec: Codec };
  bind(host: ServiceHost): ProtocolHandler;
}

type Answerer = NonNullable<ProtocolHandler["onRequest"]>;

/** By transport and name of the protocol, for the calls of a node to itself. */
const answerers = new WeakMap<object, Map<string, Answerer | undefined>>();

export function localAnswerer(transport: object, { name }: Protocol): Answerer {
  const answerer = answerers.get(transport)?.get(name);
  if (answerer === undefined) throw new FabricError("TRANSPORT_UNSUPPORTED", `this node does not answer ${name}`);
  return answerer;
}

/** Joins the handlers of one protocol. */
function merge(host: ServiceHost, name: string, handlers: readonly CallHandler[]): ProtocolHandler {
  const byVerb = new Map<unknown, Answerer>();
  const merged: ProtocolHandler = {};
  for (const handler of handlers) {
    const { onRequest, ...others } = handler.bind(host);
    Object.assign(merged, others);
    if (onRequest === undefined) continue;
    if (byVerb.has(handler.route?.verb))
      throw new FabricError("TRANSPORT_DUPLICATE_PROTOCOL", `two handlers answer the same request of ${name}`);
    byVerb.set(handler.route?.verb, onRequest);
  }
  if (byVerb.size === 0) return merged;
  const codec = handlers.find(({ route }) => route !== undefined)?.route?.codec;
  return {
    ...merged,
    async onRequest(payload, context) {
      const verb = codec && fieldOf(codec.decode(payload), "verb");
      const answerer = byVerb.get(verb) ?? byVerb.get(undefined);
      if (answerer === undefined) throw new InvalidValueError("verb", verb, `one of ${[...byVerb.keys()].join(", ")}`);
      return answerer(payload, context);
    },
  };
}

/** Answers other nodes, and this one, until the result is disposed of. */
export function serveCalls(host: ServiceHost, handlers: readonly CallHandler[]): Disposable {
  using served = new DisposableStack();
  for (const [name, shared] of Map.groupBy(handlers, ({ protocol }) => protocol.name)) {
    const handler = merge(host, name, shared);
    served.defer(host.transport.handle((shared[0] as CallHandler).protocol, handler));
    const local = answerers.get(host.transport) ?? new Map<string, Answerer | undefined>();
    answerers.set(host.transport, local.set(name, handler.onRequest));
    served.defer(() => void local.delete(name));
  }
  return served.move();
}
