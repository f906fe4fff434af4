import {
  type Address,
  type Attestor,
  type Duplex,
  type Genesis,
  type Hash,
  InvalidValueError,
  isFabricError,
  type JoinToken,
  type NodeId,
  type Protocol,
  type StoreId,
  type Transport,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { ignore, oldestPeerVersion } from "@revoada/utils";
import { decodeAnswer } from "../chain/formation-view.ts";
import { JoinRefusedError, JoinUnreachableError, NameTakenError, ReleaseTooOldError } from "../errors.ts";
import { protocols } from "../protocols.ts";
import { dialBackError } from "./dial-back.ts";
import { decodeJoinAnswer, encodeJoinRequest, encodeNamedRequest, type JoinAnswer } from "./messages.ts";

export interface JoinOptions {
  readonly attestor: Attestor;
  /** Started, and allowed to speak to the token's voters on the join channel. */
  readonly transport: Transport;
  readonly token: JoinToken;
  readonly storeId: StoreId;
  readonly generation: number;
  /** The name to commit for this node: a DNS label. */
  readonly name?: string;
  readonly zone: string;
  readonly version: string;
  readonly addresses: readonly Address[];
  /**
   * Has the leader connect to one of `addresses` before it admits this node: `always`, or only with an `unlimited` token, which is not one for
   * workers or observers. Needs `name`.
   */
  readonly dialBack?: "always" | "unlimited";
  /** Further addresses of voters, beside those in the token. Called at each attempt. */
  readonly addressesOf?: (voter: NodeId) => readonly Address[];
  /** Makes the signal that ends the wait for one voter, after which the next is asked. */
  readonly voterDeadline?: () => AbortSignal;
  readonly signal?: AbortSignal;
}

/** The result of a successful join. */
export interface Joined {
  readonly genesis: Genesis;
  /** The active declaration at the time of the admission, as canonical bytes. */
  readonly declaration: Uint8Array;
  /** The sealed chain that covers the admission. */
  readonly chain: Uint8Array;
  readonly peers: readonly { readonly id: NodeId; readonly addresses: readonly Address[] }[];
  /** The recoveries that the token names as trusted, for later verification of the chain. */
  readonly recoveries: readonly Hash[];
  /** True if the cluster has accepted the name. */
  readonly isNamed?: boolean;
}

/**
 * Joins a cluster with a token, and verifies the answer: the genesis must hash to the token's cluster id, and the chain above it must be sealed and
 * admit this node. Recoveries in the chain are accepted only if the token names them.
 *
 * Tries every address of every voter in the token until one admits this node or refuses it for good. Rejects with `JOIN_REFUSED`, retryable where the
 * cluster could not decide, with `CLUSTER_NAME_TAKEN`, retryable where the holder may be dead, with `JOIN_DIAL_BACK_FAILED`, with
 * `CLUSTER_RELEASE_TOO_OLD`, or with `JOIN_UNREACHABLE`.
 */
export async function joinCluster(options: JoinOptions): Promise<Joined> {
  const { token, transport, signal, name, dialBack } = options;
  if (dialBack !== undefined && name === undefined) throw new InvalidValueError("name", name, "a name, with dialBack");
  let cause: unknown;
  let undecided: JoinRefusedError | undefined;
  for (const voter of token.voters) {
    signal?.throwIfAborted();
    transport.setAddresses(voter, [...(options.addressesOf?.(voter) ?? []), ...token.addresses]);
    try {
      const signals = [signal, options.voterDeadline?.()].filter((one) => one !== undefined);
      return await askVoter(voter, { ...options, signal: AbortSignal.any(signals) });
    } catch (error) {
      if (isFabricError(error, "CLUSTER_NAME_TAKEN", "CLUSTER_RELEASE_TOO_OLD", "JOIN_DIAL_BACK_FAILED")) throw error;
      if (error instanceof JoinRefusedError && !error.retryable) throw error;
      if (error instanceof JoinRefusedError) undecided = error;
      cause = error;
    }
  }
  signal?.throwIfAborted();
  throw undecided ?? new JoinUnreachableError(token.addresses, cause);
}

/** A voter that offers only the first protocol runs an old release. One that offers none is still starting. */
async function askVoter(voter: NodeId, options: JoinOptions): Promise<Joined> {
  const { transport, signal } = options;
  for (let offersFirst = false; ; offersFirst = true) {
    try {
      return await openAndAsk(voter, options);
    } catch (error) {
      if (!isFabricError(error, "TRANSPORT_UNSUPPORTED")) throw error;
      if (offersFirst) throw new ReleaseTooOldError(`node ${shortId(voter)}`, oldestPeerVersion);
      const probe = await transport.open(voter, protocols.join, signal === undefined ? {} : { signal });
      await probe.close().catch(ignore("nothing was sent"));
    }
  }
}

function protocolOf({ name }: JoinOptions): Protocol {
  return name === undefined ? protocols.join : protocols.dialledJoin;
}

async function openAndAsk(voter: NodeId, options: JoinOptions): Promise<Joined> {
  const { transport, signal } = options;
  const stream = await transport.open(voter, protocolOf(options), signal === undefined ? {} : { signal });
  const giveUp = (): void => stream.abort();
  signal?.addEventListener("abort", giveUp, { once: true });
  try {
    const joined = await ask(stream, options);
    await stream.close();
    return joined;
  } catch (error) {
    stream.abort();
    throw error;
  } finally {
    signal?.removeEventListener("abort", giveUp);
  }
}

async function ask(stream: Duplex, options: JoinOptions): Promise<Joined> {
  const { attestor, token, storeId, generation, zone, version, addresses, name, dialBack } = options;
  const node = attestor.identity.id;
  const proof = attestor.proveToken(token, stream.channelBinding, node);
  const { clusterId, tokenId } = token;
  const request = encodeJoinRequest({ clusterId, node, tokenId, proof, storeId, generation, zone, version, addresses });
  const wish = dialBack === undefined ? {} : { dialBack };
  await stream.send(name === undefined ? request : encodeNamedRequest({ message: request, name, ...wish }));
  for await (const message of stream.receive()) {
    const answer = decodeJoinAnswer(message);
    if ("refused" in answer)
      throw new JoinRefusedError(
        `the cluster refused this node; the log of node ${shortId(stream.peer)} has the reason`,
      );
    if ("unavailable" in answer)
      throw new JoinRefusedError("the cluster cannot admit this node now", { retryable: true });
    if ("notReached" in answer) throw dialBackError(answer.notReached);
    if ("nameTaken" in answer) throw new NameTakenError(answer.nameTaken, answer.retryable);
    return { ...checkAnswer(answer, options), isNamed: answer.isNamed === true };
  }
  throw new JoinRefusedError("the connection to the cluster broke off", { retryable: true });
}

/** The answer must be proven by the cluster id alone, and its formation must contain this node. */
function checkAnswer({ genesis, chain, peers }: JoinAnswer, { attestor, token }: JoinOptions): Joined {
  const recoveries = token.recoveries ?? [];
  const believes = ({ hash }: { readonly hash: Hash }): boolean => recoveries.includes(hash);
  const follower = attestor.follow(genesis, token.clusterId, { believes });
  follower.advance(decodeAnswer(chain));
  const { nodes, declared } = follower.sealedFormation();
  if (!nodes.has(attestor.identity.id)) {
    throw new JoinRefusedError("the chain in the answer does not admit this node", { retryable: true });
  }
  const opened = attestor.openGenesis(genesis);
  return { genesis: opened, declaration: declared?.declaration ?? opened.declaration, chain, peers, recoveries };
}
