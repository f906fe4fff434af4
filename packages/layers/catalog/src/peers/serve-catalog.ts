import {
  type Catalog,
  type Clock,
  type Duplex,
  isFabricError,
  type Logger,
  type Messenger,
  type NodeId,
  type PeerContext,
  type Revision,
  silentLogger,
} from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { handleWithUrgent, ignore, refuseAsync, refuseUnknownToLayer, waitAtMost, whenAborted } from "@revoada/utils";
import { decodeCanonical } from "../core/cbor.ts";
import { CatalogNoReplicaError, CatalogProtocolError } from "../errors.ts";
import { ReadPacer } from "../read-pacer.ts";
import { sizeOf } from "../recent-revisions.ts";
import {
  batchItems,
  bytesOf,
  type CatalogCounters,
  catalogProtocol,
  counterOf,
  dutyFields,
  encodeFailure,
  encodeReply,
  listOf,
  messageBytes,
  optional,
} from "./messages.ts";
import { verbs } from "./verbs.ts";

export interface ServeCatalogOptions {
  readonly transport: Messenger;
  readonly catalog: Catalog;
  /** Chooses the catalog that a peer is served, for each call. Default: `catalog` for every peer. */
  readonly catalogFor?: ((peer: NodeId) => Catalog) | undefined;
  /** While false, callers are sent to another replica. Default: always true. */
  readonly holdsReplica?: () => boolean;
  /** Calls the listener when `holdsReplica` may have changed, until the returned function is called. */
  readonly onReplicaChange?: (listener: () => void) => () => void;
  /** The system's by default. */
  readonly clock?: Clock;
  readonly logger?: Logger;
}

/** Interval of revision updates on a `follow` stream. */
const countersIntervalMs = 1_000;
/** Concurrent watches, snapshots and restores per peer. */
const maxStreamsPerPeer = 256;

/**
 * Serves a replica's catalog to other nodes, under the protocol `/revoada/catalog/1`. The returned function withdraws it.
 *
 * Only peers that the transport admits get through: its admission policy decides who is a member.
 */
export function serveCatalog(options: ServeCatalogOptions): () => void {
  refuseUnknownToLayer("serveCatalog", options, [
    "transport",
    "catalog",
    "catalogFor",
    "holdsReplica",
    "onReplicaChange",
    "clock",
    "logger",
  ]);
  refuseAsync("serveCatalog", options, ["holdsReplica"]);
  const server = new CatalogServer(options);
  return handleWithUrgent(options.transport, catalogProtocol, {
    onRequest: (payload, context) => server.answer(payload, context),
    onStream: (stream, context) => server.serve(stream, context),
  });
}

function openRequest(bytes: Uint8Array): { readonly verb: string; readonly parameters: readonly unknown[] } {
  const [verb, ...parameters] = listOf(decodeCanonical(bytes));
  if (typeof verb !== "string") throw new CatalogProtocolError("a request without a verb");
  return { verb, parameters };
}

class CatalogServer {
  readonly #catalog: Catalog;
  readonly #options: ServeCatalogOptions;
  readonly #logger: Logger;
  readonly #pacer: ReadPacer;
  readonly #streams = new Map<NodeId, number>();

  constructor(options: ServeCatalogOptions) {
    this.#options = options;
    this.#catalog = options.catalog;
    this.#pacer = new ReadPacer(options.clock ?? systemClock());
    this.#logger = options.logger ?? silentLogger;
  }

  async answer(payload: Uint8Array, { peer, signal }: PeerContext): Promise<Uint8Array> {
    try {
      this.#requireReplica();
      const { verb, parameters } = openRequest(payload);
      const run = Object.hasOwn(verbs, verb) ? verbs[verb] : undefined;
      if (run === undefined) throw new CatalogProtocolError(`unknown verb ${JSON.stringify(verb.slice(0, 40))}`);
      const value = await run(this.#catalogFor(peer), parameters, signal);
      return encodeReply("answer", this.#figures(), value);
    } catch (error) {
      return this.#failure(error);
    }
  }

  async serve(stream: Duplex, context: PeerContext): Promise<void> {
    const open = (this.#streams.get(context.peer) ?? 0) + 1;
    this.#streams.set(context.peer, open);
    try {
      if (open > maxStreamsPerPeer)
        throw new CatalogNoReplicaError(`more than ${maxStreamsPerPeer} streams of one node at a time`);
      await this.#run(this.#catalogFor(context.peer), stream, context.signal);
    } catch (error) {
      // A peer that has gone needs no answer.
      await stream.send(this.#failure(error)).catch(ignore("the peer has gone"));
    } finally {
      const left = (this.#streams.get(context.peer) ?? 1) - 1;
      if (left === 0) this.#streams.delete(context.peer);
      else this.#streams.set(context.peer, left);
      await stream.close().catch(() => stream.abort());
    }
  }

  async #run(catalog: Catalog, stream: Duplex, connection: AbortSignal): Promise<void> {
    const messages = stream.receive()[Symbol.asyncIterator]();
    const first = await messages.next();
    if (first.done === true) return;
    this.#requireReplica();
    const { verb, parameters } = openRequest(first.value);
    if (verb === "restore") {
      const revision = await catalog.restore(uploadedChunks(messages), { signal: connection });
      return stream.send(encodeReply("end", this.#figures(), revision));
    }
    const ended = new AbortController();
    const stop = (reason: unknown): void => ended.abort(reason);
    const onClosed = (): void => stop(new CatalogProtocolError("the stream was closed"));
    const stopListening = whenAborted(connection, onClosed);
    // The peer sends nothing more: a message or an end means that it has left.
    messages.next().then(onClosed, onClosed);
    const release = this.#options.onReplicaChange?.(() => {
      if (!this.#holdsReplica()) stop(replicaIsGone());
    });
    try {
      for await (const item of this.#items(catalog, verb, parameters, ended.signal)) {
        ended.signal.throwIfAborted();
        await stream.send(encodeReply("item", this.#figures(), item));
      }
      ended.signal.throwIfAborted();
      await stream.send(encodeReply("end", this.#figures(), null));
    } finally {
      stopListening();
      release?.();
    }
  }

  #items(catalog: Catalog, verb: string, parameters: readonly unknown[], signal: AbortSignal): AsyncIterable<unknown> {
    if (verb === "watch") return watchItems(catalog, parameters, this.#pacer, signal);
    if (verb === "snapshot") return inPieces(catalog.snapshot({ signal }));
    if (verb === "follow") return followItems(catalog, this.#options.clock ?? systemClock(), signal);
    throw new CatalogProtocolError(`unknown verb ${JSON.stringify(verb.slice(0, 40))}`);
  }

  #catalogFor(peer: NodeId): Catalog {
    return this.#options.catalogFor?.(peer) ?? this.#catalog;
  }

  #holdsReplica(): boolean {
    return this.#options.holdsReplica?.() ?? true;
  }

  #requireReplica(): void {
    if (!this.#holdsReplica()) throw replicaIsGone();
  }

  #failure(error: unknown): Uint8Array {
    if (!isFabricError(error)) this.#logger.error("failed to serve a peer's catalog request", { error });
    return encodeFailure(error);
  }

  #figures(): CatalogCounters {
    const catalog = this.#catalog;
    const { keys, history } = catalog.counts();
    return { revision: catalog.revision(), compactedRevision: catalog.compactedRevision(), keys, history };
  }
}

function replicaIsGone(): CatalogNoReplicaError {
  return new CatalogNoReplicaError("this node holds no replica");
}

async function* watchItems(
  catalog: Catalog,
  [start, end, fromRevision, resetEntries, within, progressMs = null, previous]: readonly unknown[],
  pacer: ReadPacer,
  signal: AbortSignal,
): AsyncGenerator<unknown, void, undefined> {
  const last = optional(end, bytesOf);
  const parts = optional(within, listOf)?.map(listOf);
  const request = {
    start: bytesOf(start),
    ...(parts && { within: parts.map(([from, to]) => ({ start: bytesOf(from), end: bytesOf(to) })) }),
    ...(last === undefined ? {} : { end: last }),
    ...(progressMs !== null && { progressMs: counterOf(progressMs) }),
    fromRevision: counterOf(fromRevision) as Revision,
    resetEntries: resetEntries !== false,
    signal,
  };
  // The catalog is asked for previous values in any case, because a restricted view decides by them.
  for await (const batch of catalog.watch(request)) {
    // One large change wakes the watches of all nodes. Sending it to them in one turn would delay heartbeats.
    if (batch.type === "events") await pacer.admit(batch.events.reduce((bytes, event) => bytes + sizeOf(event), 0));
    yield* batchItems(batch, previous !== false);
  }
}

/** Yields the duty holders now and after each change, and `null` if only the revision changed. */
async function* followItems(
  catalog: Catalog,
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<unknown, void, undefined> {
  const { leases } = catalog;
  let wake = (): void => undefined;
  let dutiesChanged = true;
  const release = leases.onDutiesChange(() => {
    dutiesChanged = true;
    wake();
  });
  let told = 0;
  try {
    while (!signal.aborted) {
      if (dutiesChanged || catalog.revision() !== told) {
        const duties = dutiesChanged ? leases.duties().map(dutyFields) : null;
        dutiesChanged = false;
        told = catalog.revision();
        yield duties;
      }
      if (dutiesChanged || signal.aborted) continue;
      await waitAtMost(countersIntervalMs, new Promise<void>((resolve) => (wake = resolve)), { clock, signal });
    }
  } finally {
    release();
  }
}

/** Splits chunks to fit into messages. */
export async function* inPieces(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += messageBytes) yield chunk.subarray(at, at + messageBytes);
  }
}

/** The chunks of a snapshot that a peer sends: byte strings, then `null`. */
async function* uploadedChunks(messages: AsyncIterator<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  for (;;) {
    const step = await messages.next();
    if (step.done === true) throw new CatalogProtocolError("the snapshot ends early");
    const [chunk] = listOf(decodeCanonical(step.value));
    if (chunk === null) return;
    yield bytesOf(chunk);
  }
}
