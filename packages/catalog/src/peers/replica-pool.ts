import { type Duplex, type FabricError, isFabricError, type NodeId, type Transport } from "@revoada/fabric";
import { encodeCanonical } from "../core/cbor.ts";
import { CatalogNoReplicaError, CatalogOutcomeUnknownError, CatalogProtocolError } from "../errors.ts";
import { type CatalogCounters, catalogProtocol, decodeReply, type Reply } from "./messages.ts";

/** Transport errors that guarantee that the peer received nothing. */
const unsentCodes: readonly string[] = [
  "TRANSPORT_NO_ADDRESS",
  "TRANSPORT_UNREACHABLE",
  "TRANSPORT_WRONG_PEER",
  "TRANSPORT_NOT_ADMITTED",
  "TRANSPORT_UNSUPPORTED",
  "TRANSPORT_BACKPRESSURE",
  "TRANSPORT_SELF_DIAL",
];

/** Refusals without effect, after which a write can go to another replica. */
const refusedHereCodes: readonly string[] = ["CATALOG_NO_REPLICA", "RAFT_NO_QUORUM", "RAFT_NOT_LEADER"];

export interface ReplicaPoolOptions {
  readonly transport: Transport;
  readonly replicas: () => readonly NodeId[];
  /** Called with the counters of each response. */
  readonly onCounters: (figures: CatalogCounters) => void;
}

export interface Question {
  readonly verb: string;
  readonly parameters: readonly unknown[];
  readonly isWrite?: boolean;
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs: number;
}

/** Tries replicas in order, recently unreachable ones last. */
export class ReplicaPool {
  readonly #options: ReplicaPoolOptions;
  readonly #failing = new Set<NodeId>();

  constructor(options: ReplicaPoolOptions) {
    this.#options = options;
  }

  /**
   * Returns the first response. A read fails over after any transport or retryable error. A write fails over only if it
   * cannot have had an effect, and rejects with `RAFT_OUTCOME_UNKNOWN` if its response is lost.
   */
  async ask(question: Question): Promise<unknown> {
    const { verb, parameters, isWrite = false, signal, timeoutMs } = question;
    const message = encodeCanonical([verb, ...parameters]);
    const peers = this.#candidates();
    let cause: unknown;
    let refusal: FabricError | undefined;
    for (const peer of peers) {
      signal?.throwIfAborted();
      let reply: Reply;
      try {
        reply = await this.#request(peer, message, timeoutMs, signal);
      } catch (error) {
        if (signal?.aborted === true || !isLoss(error)) throw error;
        this.#failing.add(peer);
        if (isWrite && !isFabricError(error, ...unsentCodes))
          throw new CatalogOutcomeUnknownError(verb, { cause: error });
        cause = error;
        continue;
      }
      this.#failing.delete(peer);
      if (reply.type !== "error") {
        this.#options.onCounters(reply.figures);
        return reply.value;
      }
      const mayGoOn = isWrite ? isFabricError(reply.error, ...refusedHereCodes) : reply.error.retryable;
      if (!mayGoOn) throw reply.error;
      refusal = reply.error;
    }
    throw refusal ?? noReplica(peers.length, cause);
  }

  /** Opens a stream to the first replica that can be reached. */
  async open(verb: string, parameters: readonly unknown[], signal: AbortSignal | undefined): Promise<Duplex> {
    const peers = this.#candidates();
    let cause: unknown;
    for (const peer of peers) {
      signal?.throwIfAborted();
      try {
        const stream = await this.#options.transport.open(
          peer,
          catalogProtocol,
          signal === undefined ? {} : { signal },
        );
        await stream.send(encodeCanonical([verb, ...parameters]));
        return stream;
      } catch (error) {
        if (signal?.aborted === true || !isLoss(error)) throw error;
        this.#failing.add(peer);
        cause = error;
      }
    }
    throw noReplica(peers.length, cause);
  }

  /**
   * Yields the items of a stream and returns its final value. Aborts the stream if the consumer stops or the signal
   * aborts.
   */
  async *items(stream: Duplex, signal: AbortSignal | undefined): AsyncGenerator<unknown, unknown, undefined> {
    const onAbort = (): void => stream.abort(signal?.reason);
    if (signal?.aborted === true) onAbort();
    signal?.addEventListener("abort", onAbort, { once: true });
    try {
      for await (const message of stream.receive()) {
        const reply = decodeReply(message);
        if (reply.type === "error") throw reply.error;
        this.#failing.delete(stream.peer);
        this.#options.onCounters(reply.figures);
        if (reply.type === "end") return reply.value;
        yield reply.value;
      }
      throw new CatalogProtocolError("the stream ended without a last message");
    } catch (error) {
      if (signal?.aborted !== true) this.#failing.add(stream.peer);
      throw error;
    } finally {
      signal?.removeEventListener("abort", onAbort);
      stream.abort();
    }
  }

  async #request(
    peer: NodeId,
    message: Uint8Array,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Reply> {
    const { transport } = this.#options;
    const options = { timeoutMs, ...(signal === undefined ? {} : { signal }) };
    const reply = decodeReply(await transport.request(peer, catalogProtocol, message, options));
    if (reply.type === "answer" || reply.type === "error") return reply;
    throw new CatalogProtocolError("a stream item in place of a response");
  }

  #candidates(): readonly NodeId[] {
    const { transport, replicas } = this.#options;
    const all = replicas().filter((peer) => peer !== transport.localId);
    return [...all.filter((peer) => !this.#failing.has(peer)), ...all.filter((peer) => this.#failing.has(peer))];
  }
}

function noReplica(tried: number, cause: unknown): CatalogNoReplicaError {
  const what =
    tried === 0 ? "no node with a replica is known" : `none of ${tried} nodes with a replica could be reached`;
  return new CatalogNoReplicaError(what, { cause });
}

/** True for a transport failure, false for an error that the peer returned. */
export function isLoss(error: unknown): boolean {
  if (!isFabricError(error)) return false;
  return (
    error.code === "CATALOG_PROTOCOL" || (error.code.startsWith("TRANSPORT_") && error.code !== "TRANSPORT_TOO_LARGE")
  );
}
