import {
  type AgentAccess,
  type AgentCall,
  type AgentFrame,
  type AgentStream,
  type Clock,
  type Duplex,
  type FaceUser,
  isFabricError,
  type Messenger,
  type NodeId,
} from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { encodeMessage, encodeOpening, parseMessage } from "../../core/agent/call-messages.ts";
import { AgentError } from "./call-errors.ts";
import { agentProtocol, type ServedAgentCalls } from "./serve-calls.ts";

/** The time an agent has to accept or refuse a call. */
const answerTimeoutMs = 15_000;

/** Options of {@link agentAccess}. */
export interface AgentAccessOptions {
  readonly transport: Messenger;
  /** This node's own agent; undefined while it has none. */
  readonly local?: () => ServedAgentCalls | undefined;
  readonly clock?: Clock;
}

/** The agents of all nodes: this node's own is called directly, others over the transport. */
export function agentAccess(options: AgentAccessOptions): AgentAccess {
  const { transport, local, clock = systemClock() } = options;
  return {
    async open(node, call, { user, signal }) {
      signal?.throwIfAborted();
      const stream =
        node === transport.localId
          ? await openLocal(local?.(), call, user)
          : await openRemote(transport, clock, node, call, user, signal);
      return signal === undefined ? stream : endingWith(signal, stream);
    },
  };
}

function openLocal(local: ServedAgentCalls | undefined, call: AgentCall, user: FaceUser): Promise<AgentStream> {
  if (local === undefined) throw new AgentError("AGENT_NOT_RUNNING", "this node runs no pods");
  return local.open(call, user);
}

/** Closes the stream when `signal` aborts. */
function endingWith(signal: AbortSignal, stream: AgentStream): AgentStream {
  const end = async (): Promise<void> => {
    signal.removeEventListener("abort", onAbort);
    await stream[Symbol.asyncDispose]();
  };
  const onAbort = (): void => void end();
  if (signal.aborted) onAbort();
  else signal.addEventListener("abort", onAbort);
  return { send: (frame) => stream.send(frame), receive: () => stream.receive(), [Symbol.asyncDispose]: end };
}

async function openRemote(
  transport: Messenger,
  clock: Clock,
  node: NodeId,
  call: AgentCall,
  user: FaceUser,
  signal: AbortSignal | undefined,
): Promise<AgentStream> {
  const remote = await connect(transport, node, signal);
  const late = new AgentError(
    "AGENT_UNREACHABLE",
    `the agent of node ${node} did not answer within ${answerTimeoutMs} ms`,
  );
  let isLate = false;
  const cancel = clock.schedule(answerTimeoutMs, () => {
    isLate = true;
    remote.abort(late);
  });
  const stop = (): void => remote.abort();
  signal?.addEventListener("abort", stop);
  try {
    await remote.send(encodeOpening({ user, call }));
    const messages = remote.receive()[Symbol.asyncIterator]();
    const answer = await messages.next();
    if (answer.done === true)
      throw new AgentError("AGENT_UNREACHABLE", `node ${node} ended the call without an answer`);
    const message = parseMessage(answer.value);
    if (message.type === "error") throw message.error;
    return remoteStream(remote, messages);
  } catch (error) {
    remote.abort();
    throw isLate ? late : error;
  } finally {
    cancel();
    signal?.removeEventListener("abort", stop);
  }
}

async function connect(transport: Messenger, node: NodeId, signal: AbortSignal | undefined): Promise<Duplex> {
  try {
    return await transport.open(node, agentProtocol, signal === undefined ? {} : { signal });
  } catch (error) {
    if (!isFabricError(error, "TRANSPORT_UNSUPPORTED")) throw error;
    throw new AgentError("AGENT_NOT_RUNNING", `node ${node} runs no pods`, { cause: error });
  }
}

function remoteStream(remote: Duplex, messages: AsyncIterator<Uint8Array>): AgentStream {
  const frames = async function* (): AsyncGenerator<AgentFrame> {
    for (let next = await messages.next(); next.done !== true; next = await messages.next()) {
      const message = parseMessage(next.value);
      if (message.type === "error") throw message.error;
      if (message.type === "frame") yield message.frame;
    }
    await remote.close();
  };
  return {
    receive: frames,
    send: (frame) => remote.send(encodeMessage({ type: "frame", frame })),
    async [Symbol.asyncDispose]() {
      remote.abort();
    },
  };
}
