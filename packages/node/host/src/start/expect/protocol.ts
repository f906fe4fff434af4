import {
  type Address,
  type BlockAttestor,
  type Clock,
  type Duplex,
  type Genesis,
  isFabricError,
  type Logger,
  type NodeId,
  type Protocol,
  type Transport,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { sleep } from "@revoada/utils";
import { ExpectRefusedError, ExpectTimeoutError } from "../../errors.ts";
import type { Expectation } from "./expectation.ts";

/** The protocol by which the founder proposes its genesis, on the join channel. */
const expectProtocol: Protocol = { name: "/revoada/expect/1", channel: "join" };

/** The timeout of one request and response. */
const conversationMs = 10_000;
/** The delay before retrying an unreachable node. */
const retryMs = 500;
const tellEveryMs = 10_000;

export interface ExpectDependencies {
  readonly expectation: Expectation;
  readonly attestor: BlockAttestor;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  /** Discovered addresses of a node, in addition to the configured ones. */
  readonly addressesOf: (id: NodeId) => readonly Address[];
}

/** Stores the accepted genesis. It is durable before the founder is answered. */
export interface Promises {
  /** The genesis that this node has accepted, if any. */
  promised(): Uint8Array | undefined;
  promise(genesis: Uint8Array): Promise<void>;
}

/**
 * Serves the founder's proposals: accepts the first genesis and refuses any other. Unauthenticated requests are logged
 * and ignored. Returns a function that stops serving.
 */
export function answerFounder(around: ExpectDependencies, promises: Promises): () => void {
  const { transport, logger } = around;
  // Serialized, so that two proposals cannot both be accepted.
  let turn: Promise<void> = Promise.resolve();
  return transport.handle(expectProtocol, {
    onStream: (stream) => {
      turn = turn
        .then(() => converse(around, stream, async (word) => followerAnswer(around, promises, stream, word)))
        .catch((error: unknown) => {
          logger.warn("failed to answer a bootstrap request", { peer: stream.peer, error });
          stream.abort();
        });
      return turn;
    },
  });
}

async function followerAnswer(
  { expectation, attestor, logger }: ExpectDependencies,
  promises: Promises,
  stream: Duplex,
  word: Uint8Array,
): Promise<Uint8Array> {
  const refuse = (why: string): never => {
    throw new ExpectRefusedError(stream.peer, why);
  };
  const fields = expectation.open("founder", stream.channelBinding, word);
  if (fields === undefined) return refuse("it holds another secret or other keys");
  if (stream.peer !== expectation.founder) return refuse(`the founder is ${shortId(expectation.founder)}`);
  const genesis = fields.take("genesis");
  if (!(genesis instanceof Uint8Array)) return refuse("it showed no genesis");
  const opened = attestor.openGenesis(genesis);
  if (opened.founder !== stream.peer) return refuse("it sent another node's genesis");
  const before = promises.promised();
  const accepted = before === undefined || Buffer.compare(before, genesis) === 0;
  if (accepted) await promises.promise(genesis);
  logger.info(
    accepted ? "the founder's genesis is accepted" : "refused a genesis that differs from the founder's previous one",
    {
      founder: shortId(stream.peer),
      cluster: shortId(opened.clusterId),
    },
  );
  return expectation.seal("follower", stream.channelBinding, { accepted });
}

/** Handles one request. */
async function converse(
  { clock }: ExpectDependencies,
  stream: Duplex,
  answer: (word: Uint8Array) => Promise<Uint8Array>,
): Promise<void> {
  const cancel = clock.schedule(conversationMs, () => stream.abort());
  try {
    for await (const word of stream.receive()) {
      await stream.send(await answer(word));
      break;
    }
    await stream.close();
  } finally {
    cancel();
  }
}

/**
 * Proposes a genesis to all other nodes and waits until they accept. Rejects with `NODE_EXPECT_REFUSED` if one has
 * accepted another, or `NODE_EXPECT_TIMEOUT`.
 */
export async function agreeOnGenesis(around: ExpectDependencies, genesis: Genesis, timeoutMs: number): Promise<void> {
  const { expectation, clock, logger, signal } = around;
  const waiting = new Set<NodeId>(expectation.others.map(({ id }) => id));
  const controller = new AbortController();
  const deadline = clock.schedule(timeoutMs, () => controller.abort(new ExpectTimeoutError([...waiting], timeoutMs)));
  const tell = (): void => {
    logger.info("waiting for the other nodes", { nodes: [...waiting].map(shortId) });
    cancelTell = clock.schedule(tellEveryMs, tell);
  };
  let cancelTell = clock.schedule(tellEveryMs, tell);
  const both = AbortSignal.any([signal, controller.signal]);
  try {
    await Promise.all(
      expectation.others.map(async ({ id, addresses }) => {
        around.transport.setAddresses(id, [...around.addressesOf(id), ...addresses]);
        await askUntilAnswered({ ...around, signal: both }, id, genesis.bytes);
        waiting.delete(id);
        expectation.present += 1;
        logger.info("a node accepted the genesis", { node: shortId(id), missing: waiting.size });
      }),
    );
  } finally {
    deadline();
    cancelTell();
    controller.abort();
  }
}

async function askUntilAnswered(around: ExpectDependencies, id: NodeId, genesis: Uint8Array): Promise<void> {
  const { clock, logger, signal } = around;
  for (;;) {
    signal.throwIfAborted();
    try {
      return await ask(around, id, genesis);
    } catch (error) {
      if (error instanceof ExpectRefusedError) throw error;
      // The node is running but already has a cluster.
      if (isFabricError(error, "TRANSPORT_UNSUPPORTED"))
        throw new ExpectRefusedError(id, "it runs without --bootstrap-expect");
      signal.throwIfAborted();
      logger.debug("failed to reach a bootstrap node", { node: shortId(id), error });
    }
    await sleep(retryMs, { clock, signal });
  }
}

async function ask(
  { expectation, transport, clock, signal }: ExpectDependencies,
  id: NodeId,
  genesis: Uint8Array,
): Promise<void> {
  const stream = await transport.open(id, expectProtocol, { signal });
  const giveUp = (): void => stream.abort();
  signal.addEventListener("abort", giveUp, { once: true });
  const cancel = clock.schedule(conversationMs, giveUp);
  try {
    await stream.send(expectation.seal("founder", stream.channelBinding, { genesis }));
    for await (const word of stream.receive()) {
      const fields = expectation.open("follower", stream.channelBinding, word);
      if (fields === undefined) throw new ExpectRefusedError(id, "it holds another secret or other keys");
      if (fields.take("accepted") !== true)
        throw new ExpectRefusedError(id, "it has promised, or belongs to, another cluster");
      return;
    }
    // A node with another secret or other ids does not answer.
    throw new ExpectRefusedError(id, "it does not answer to this secret and these keys");
  } finally {
    cancel();
    signal.removeEventListener("abort", giveUp);
    stream.abort();
  }
}
