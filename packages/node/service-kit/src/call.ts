/** Typed requests between nodes. */
import {
  FabricError,
  isFabricError,
  type NodeId,
  type Protocol,
  type ServiceHost,
  type WaitOptions,
} from "@revoada/fabric";
import { sleepOrThrow, unlessAborted } from "@revoada/utils";
import { type Codec, jsonCodec } from "./codec.ts";
import { checkOptions, requireFirst, requireValue, type Rules } from "./options.ts";
import { type CallHandler, localAnswerer } from "./protocols.ts";
import { isLeader, refuseLimited, type Rights } from "./roles.ts";
import { type Schema, validate } from "./schema.ts";

const defaultTimeoutMs = 10_000;
const leaderRetryMs = 100;
/** After these the handler has not run, so another attempt repeats nothing. */
const undeliveredCodes = ["SERVICE_NOT_LEADER", "TRANSPORT_UNREACHABLE", "TRANSPORT_NO_ADDRESS"];

/** Options of {@link defineCall}. */
export interface CallDefinition<Input, Output, Parsed = Input> extends Rights {
  /** Unique in the cluster, such as `door.count`. */
  readonly name: string;
  /** Checked by the node that answers. Without it, the handler gets undefined. */
  readonly input?: Schema<Input, Parsed> | Schema<unknown, Parsed>;
  /** Checked by the node that asks. Without it, the answer is taken on trust. */
  readonly output?: Schema<unknown, Output>;
  /** If true, any other node refuses with `SERVICE_NOT_LEADER`. */
  readonly isLeaderOnly?: boolean;
  /** If true, errors of validation quote no value. */
  readonly hidesValues?: boolean;
  /** Default: 10 s. */
  readonly timeoutMs?: number;
  /** Default: `/revoada/service/NAME/1` on the channel `bulk`. */
  readonly protocol?: Protocol;
  /** For calls that share a protocol and a codec. It is sent as the first field of the input, `verb`. */
  readonly verb?: string;
  /** Default: JSON. */
  readonly codec?: Codec;
}

/** What the handler of a call gets beside the input. */
export interface CallContext {
  readonly host: ServiceHost;
  /** The node that asks, which may be this one. */
  readonly peer: NodeId;
  /** Aborts when the connection ends. */
  readonly signal: AbortSignal;
}

/** What a node needs to ask another. */
export interface CallerHost extends Pick<ServiceHost, "clock" | "signal"> {
  readonly node: Pick<ServiceHost["node"], "id">;
  readonly nodes: Pick<ServiceHost["nodes"], "leader"> & Partial<Pick<ServiceHost["nodes"], "list">>;
  readonly transport: Pick<ServiceHost["transport"], "request">;
}

/** A request that one node asks and another answers. A `FabricError` of the handler reaches the caller with its code. */
export interface Call<Input, Output, Parsed = Input> {
  /** Makes an entry for a service's `calls`. */
  handle(handler: (input: Parsed, context: CallContext) => Output | Promise<Output>): CallHandler;
  /** Asks a node, which may be this one. After `TRANSPORT_TIMEOUT` or `TRANSPORT_CLOSED` the handler may have run. */
  ask(host: CallerHost, node: NodeId, input: Input, options?: WaitOptions): Promise<Output>;
  /** Asks the leader, and waits through an election. The handler runs at most once. Rejects with `SERVICE_NO_LEADER` if it has not run in time. */
  askLeader(host: CallerHost, input: Input, options?: WaitOptions): Promise<Output>;
}

const definitionRules: Rules<CallDefinition<unknown, unknown>> = {
  name: "string",
  input: "function",
  output: "function",
  isLeaderOnly: "boolean",
  hidesValues: "boolean",
  timeoutMs: "number",
  restricted: ["allow", "refuse"],
  action: "string",
  protocol: "object",
  verb: "string",
  codec: "object",
};
const waitRules: Rules<WaitOptions> = { timeoutMs: "number", signal: "object" };

type Deadline = { readonly timeoutMs: number; readonly signal: AbortSignal };

/** A transport has no connection to its own node. */
async function askSelf(
  { node, transport, clock }: CallerHost,
  protocol: Protocol,
  payload: Uint8Array,
  { timeoutMs, signal: given }: Deadline,
): Promise<Uint8Array> {
  const late = new AbortController();
  const signal = AbortSignal.any([given, late.signal]);
  const cancel = clock.schedule(timeoutMs, () =>
    late.abort(new FabricError("TRANSPORT_TIMEOUT", `no answer after ${timeoutMs} ms`, { retryable: true })),
  );
  try {
    signal.throwIfAborted();
    return await unlessAborted(
      localAnswerer(transport, protocol)(payload, { peer: node.id, protocol, signal }),
      signal,
    );
  } finally {
    cancel();
  }
}

async function atLeader<Output>(
  { nodes, clock }: CallerHost,
  name: string,
  { timeoutMs, signal }: Deadline,
  ask: (leader: NodeId, deadline: Deadline) => Promise<Output>,
): Promise<Output> {
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  let cause: unknown;
  for (let leftMs = timeoutMs; leftMs > 0; leftMs = deadlineMs - clock.monotonicMs()) {
    const leader = nodes.leader();
    try {
      if (leader !== undefined) return await ask(leader, { timeoutMs: Math.ceil(leftMs), signal });
    } catch (error) {
      if (!isFabricError(error, ...undeliveredCodes)) throw error;
      cause = error;
    }
    await sleepOrThrow(leaderRetryMs, { clock, signal });
  }
  throw new FabricError("SERVICE_NO_LEADER", `no leader took ${name} within ${timeoutMs} ms`, {
    retryable: true,
    cause,
  });
}

/** Keeps the failure of a handler's own call from passing for a request that was never delivered. */
function rethrowAsDelivered(error: unknown): never {
  if (!isFabricError(error, ...undeliveredCodes, "SERVICE_NO_LEADER")) throw error;
  throw new FabricError("SERVICE_CALL_FAILED", error.message, { retryable: true, cause: error });
}

/** Adds the node and the remedy to two errors of the transport, which knows neither names nor services. */
function explain(error: unknown, { nodes }: CallerHost, node: NodeId, name: string, protocol: Protocol): unknown {
  if (!isFabricError(error, "TRANSPORT_UNSUPPORTED", "TRANSPORT_HANDLER_FAILED")) return error;
  // A handler may pass on the same code from a request of its own, which concerns another node.
  if (!error.message.includes(protocol.name)) return error;
  const nodeName = nodes.list?.().find(({ id }) => id === node)?.name ?? node;
  const message =
    error.code === "TRANSPORT_UNSUPPORTED"
      ? `node ${nodeName} does not offer ${name}. Install or upgrade its service there, or wait until that has started`
      : `the handler of ${name} failed on node ${nodeName}. The log of that node says why`;
  return new FabricError(error.code, message, { retryable: error.retryable, cause: error });
}

/** Defines a request between nodes, for both the caller and the handler. */
export function defineCall<Input = void, Output = void, Parsed = Input>(
  definition: CallDefinition<Input, Output, Parsed>,
): Call<Input, Output, Parsed> {
  checkOptions("defineCall", definition, definitionRules, ["name"]);
  const { name, verb, codec = jsonCodec, restricted = "refuse", action = `call ${name}` } = definition;
  const { protocol = { name: `/revoada/service/${name}/1`, channel: "bulk" } } = definition;
  const deadlineOf = (path: string, host: CallerHost, options: WaitOptions = {}): Deadline => {
    requireFirst(path, "host", host, "transport");
    checkOptions(path, options, waitRules);
    return {
      timeoutMs: options.timeoutMs ?? definition.timeoutMs ?? defaultTimeoutMs,
      signal: options.signal ?? host.signal,
    };
  };
  const { hidesValues } = definition;
  const parseInput = async (payload: Uint8Array): Promise<Parsed> => {
    if (definition.input === undefined) return undefined as Parsed;
    const decoded = codec.decode(payload);
    if (verb === undefined) return validate(definition.input, decoded, name, { hidesValues });
    const { verb: _verb, ...fields } = decoded as { readonly verb: string };
    return validate(definition.input, fields, name, { hidesValues });
  };
  const ask: Call<Input, Output>["ask"] = async (host, node, input, options) => {
    const deadline = deadlineOf(`${name}.ask`, host, options);
    requireValue(`${name}.ask.node`, node, "string");
    const payload = codec.encode(verb === undefined ? input : { verb, ...input });
    const asking =
      node === host.node.id
        ? askSelf(host, protocol, payload, deadline)
        : host.transport.request(node, protocol, payload, deadline);
    const bytes = await asking.catch((error: unknown) => {
      throw explain(error, host, node, name, protocol);
    });
    const answer = codec.decode(bytes);
    if (definition.output === undefined) return answer as Output;
    return validate(definition.output, answer, `${name}.answer`, { hidesValues });
  };
  return {
    ask,
    askLeader: async (host, input, options) =>
      atLeader(host, name, deadlineOf(`${name}.askLeader`, host, options), (leader, deadline) =>
        ask(host, leader, input, deadline),
      ),
    handle: (handler) => ({
      protocol,
      ...(verb === undefined ? {} : { route: { verb, codec } }),
      bind: (host) => ({
        async onRequest(payload, { peer, signal }) {
          if (restricted === "refuse" && peer !== host.node.id) refuseLimited(host, peer, action);
          const input = await parseInput(payload);
          if (definition.isLeaderOnly === true && !isLeader(host))
            throw new FabricError("SERVICE_NOT_LEADER", `${host.node.name} is not the leader`, { retryable: true });
          return codec.encode(await Promise.try(handler, input, { host, peer, signal }).catch(rethrowAsDelivered));
        },
      }),
    }),
  };
}
