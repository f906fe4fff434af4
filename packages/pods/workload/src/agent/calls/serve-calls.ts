import {
  type AgentCall,
  type AgentStream,
  type Clock,
  type Duplex,
  FabricError,
  type FaceUser,
  isFabricError,
  type Logger,
  type Messenger,
  type NodeId,
  type Protocol,
  silentLogger,
} from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { ignore, messageOf } from "@revoada/utils";
import { encodeMessage, parseMessage, parseOpening } from "../../core/agent/call-messages.ts";
import { AgentError } from "./call-errors.ts";
import type { NodeAgent } from "../node-agent.ts";

/** The protocol of calls between nodes. */
export const agentProtocol: Protocol = { name: "/revoada/agent/1", channel: "bulk" };

/** The limit of concurrent calls from other nodes. */
const maxCalls = 1_000;

/** The time a caller has to send its opening message. */
const openingTimeoutMs = 10_000;

/** A call to be authorized. */
export interface AgentRequest {
  readonly call: AgentCall;
  readonly user: FaceUser;
  /** The node whose face authenticated the user. */
  readonly from: NodeId;
}

/** Options of {@link serveAgentCalls}. */
export interface ServeAgentCallsOptions {
  readonly agent: Pick<NodeAgent, "open">;
  readonly transport: Messenger;
  /** Called for every call, including those of this node's own faces. */
  readonly authorize: (request: AgentRequest) => Promise<boolean>;
  readonly clock?: Clock;
  readonly logger?: Logger;
}

/** The entry point for this node's own faces. Disposing of it closes all calls. */
export interface ServedAgentCalls extends AsyncDisposable {
  /** Rejects with `AGENT_FORBIDDEN`, or as the agent does. */
  open(call: AgentCall, user: FaceUser): Promise<AgentStream>;
}

/**
 * Lets other nodes call the agent of this one, and authorizes each call.
 *
 * @example
 * ```ts
 * await using calls = serveAgentCalls({ agent, transport, authorize: async ({ user }) => user.groups.includes("admins") });
 * const agents = agentAccess({ transport, local: () => calls });
 * ```
 */
export function serveAgentCalls(options: ServeAgentCallsOptions): ServedAgentCalls {
  return new CallServer(options);
}

class CallServer implements ServedAgentCalls {
  readonly #options: ServeAgentCallsOptions;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #open = new Set<AgentStream>();
  readonly #withdraw: () => void;
  #served = 0;

  constructor(options: ServeAgentCallsOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock();
    this.#logger = options.logger ?? silentLogger;
    this.#withdraw = options.transport.handle(agentProtocol, { onStream: (stream) => this.#serve(stream) });
  }

  open(call: AgentCall, user: FaceUser): Promise<AgentStream> {
    return this.#authorized({ call, user, from: this.#options.transport.localId });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#withdraw();
    await Promise.all([...this.#open].map((stream) => stream[Symbol.asyncDispose]()));
  }

  async #authorized(request: AgentRequest): Promise<AgentStream> {
    const { call, user } = request;
    if (!(await this.#options.authorize(request)))
      throw new AgentError(
        "AGENT_FORBIDDEN",
        `user ${JSON.stringify(user.name)} may not use ${call.verb} on this node`,
      );
    const stream = await this.#options.agent.open(call);
    this.#open.add(stream);
    return {
      send: (frame) => stream.send(frame),
      receive: () => stream.receive(),
      [Symbol.asyncDispose]: async () => {
        this.#open.delete(stream);
        await stream[Symbol.asyncDispose]();
      },
    };
  }

  async #serve(remote: Duplex): Promise<void> {
    this.#served += 1;
    const cancel = this.#clock.schedule(openingTimeoutMs, () => remote.abort());
    try {
      const messages = remote.receive()[Symbol.asyncIterator]();
      const opening = await messages.next();
      cancel();
      if (opening.done === true) return;
      await this.#answer(remote, messages, opening.value);
    } catch (error) {
      // The caller disconnected or violated the protocol.
      this.#logger.debug("agent call aborted", { peer: remote.peer, error });
      remote.abort(error);
    } finally {
      cancel();
      this.#served -= 1;
    }
  }

  async #answer(remote: Duplex, messages: AsyncIterator<Uint8Array>, opening: Uint8Array): Promise<void> {
    const refuse = (error: unknown): Promise<void> =>
      remote.send(encodeMessage({ type: "error", error: asFabricError(error) }));
    if (this.#served > maxCalls)
      return refuse(new AgentError("AGENT_BUSY", `this node serves ${maxCalls} calls already`));
    let local: AgentStream;
    try {
      local = await this.#authorized({ ...parseOpening(opening), from: remote.peer });
    } catch (error) {
      return refuse(error);
    }
    const input = forwardInput(messages, local);
    input.catch(ignore("the receiving side reports a broken stream"));
    try {
      await remote.send(encodeMessage({ type: "accepted" }));
      for await (const frame of local.receive()) await remote.send(encodeMessage({ type: "frame", frame }));
    } catch (error) {
      await refuse(error);
    } finally {
      await local[Symbol.asyncDispose]();
    }
    await remote.close();
    await input;
  }
}

/** Forwards the caller's frames, and closes the call when the caller disconnects. */
async function forwardInput(messages: AsyncIterator<Uint8Array>, local: AgentStream): Promise<void> {
  try {
    for (let next = await messages.next(); next.done !== true; next = await messages.next()) {
      const message = parseMessage(next.value);
      if (message.type === "frame") await local.send(message.frame);
    }
  } finally {
    await local[Symbol.asyncDispose]();
  }
}

function asFabricError(error: unknown): FabricError {
  if (isFabricError(error)) return error;
  return new FabricError("AGENT_FAILED", messageOf(error), { cause: error });
}
