/**
 * One copy between two nodes. The standby sends a request. The primary answers with a header, then the changes unless the standby has the
 * snapshot, then an end mark. The first byte of each answer is its type.
 */
import type { Duplex } from "@revoada/fabric";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { ignore, messageOf, unlessAborted, whenAborted } from "@revoada/utils";
import { amount, fieldsOf, listOf, type Parser, volumeId } from "../core/parsers.ts";
import { parseSnapshotName } from "../core/snapshot-name.ts";
import { copyProtocol, decode, encode, pointProtocol } from "../protocol.ts";
import type { NodeContext } from "./context.ts";

const types = { header: 0, data: 1, end: 2, error: 3 } as const;
/** A snapshot may have to flush gigabytes first. The transport notices a dead peer much sooner. */
const silenceMs = 300_000;

export interface CopyRequest {
  readonly id: string;
  readonly since: number;
  /** The snapshots that the standby has. */
  readonly snapshots: readonly string[];
  /** Asks for a stream that needs none of them. */
  readonly isFull: boolean;
  /** A snapshot that had all writes this long ago will do. */
  readonly maxAgeMs: number;
  /** Asks for this snapshot of the history instead, which any holder may do. */
  readonly point?: string | undefined;
}

export interface Offer {
  readonly snapshot: string;
  /** When it had all writes, on this node's monotonic clock. */
  readonly currentAtMs: number;
  readonly chunks: AsyncIterable<Uint8Array> | undefined;
  /** The size of the volume's files when they were last measured, and all that the primary's pool holds now. */
  readonly fileBytes?: number | undefined;
  readonly usedBytes?: number | undefined;
}

/** Makes an offer, and keeps its snapshots until `send` has settled. */
export type Offerer = (
  request: CopyRequest,
  send: (offer: Offer, signal: AbortSignal) => Promise<void>,
  signal: AbortSignal,
) => Promise<void>;

const parseRequest: Parser<CopyRequest> = fieldsOf((fields) => ({
  id: fields.read("id", volumeId),
  since: fields.read("since", amount),
  snapshots: fields.read("snapshots", listOf(parseSnapshotName)),
  isFull: fields.boolean("isFull"),
  maxAgeMs: fields.read("maxAgeMs", amount),
  point: fields.optional("point", parseSnapshotName),
}));

const parseHeader = fieldsOf((fields) => ({
  snapshot: fields.read("snapshot", parseSnapshotName),
  afterRequestMs: fields.number("afterRequestMs"),
  fileBytes: fields.optional("fileBytes", amount),
  usedBytes: fields.optional("usedBytes", amount),
}));

/** Breaks a stream off when its owner gives up, or when it has not moved for too long. */
class Watchdog implements Disposable {
  readonly #abort = new AbortController();
  readonly #unsubscribe: () => void;
  #cancel: () => void;
  hasMoved = false;

  constructor({ clock }: NodeContext, stream: Duplex, signal: AbortSignal) {
    const check = (): void => {
      if (!this.hasMoved) return this.#abort.abort(new VolumeError("VOLUME_INTERRUPTED", "the copy has stalled"));
      this.hasMoved = false;
      this.#cancel = clock.schedule(silenceMs, check);
    };
    this.#cancel = clock.schedule(silenceMs, check);
    whenAborted(this.signal, () => stream.abort());
    this.#unsubscribe = whenAborted(signal, () => this.#abort.abort(signal.reason));
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  [Symbol.dispose](): void {
    this.#cancel();
    this.#unsubscribe();
  }
}

/** The primary's side. */
export async function serveCopy(context: NodeContext, stream: Duplex, offerer: Offerer): Promise<void> {
  using watchdog = new Watchdog(context, stream, context.signal);
  const put = (type: number, ...body: readonly Uint8Array[]): Promise<void> =>
    stream.send(Buffer.concat([Uint8Array.of(type), ...body]));
  const first = await stream.receive()[Symbol.asyncIterator]().next();
  if (first.done === true) return;
  const requestedMs = context.clock.monotonicMs();
  const send = async ({ currentAtMs, chunks, ...header }: Offer, signal: AbortSignal): Promise<void> => {
    await put(types.header, encode({ ...header, afterRequestMs: currentAtMs - requestedMs }));
    for await (const chunk of chunks ?? []) {
      await context.sending.take(chunk.length, signal);
      await unlessAborted(put(types.data, chunk), signal);
      watchdog.hasMoved = true;
    }
    await put(types.end);
  };
  try {
    await offerer(parseRequest(decode(first.value), "request"), send, watchdog.signal);
  } catch (error) {
    await put(types.error, Buffer.from(messageOf(error))).catch(ignore("the standby has gone"));
  }
}

/** The standby's side. `take` gets an offer whose chunks throw unless the primary has sent them all. */
export async function fetchCopy(
  context: NodeContext,
  {
    primary,
    request,
    signal,
  }: { readonly primary: string; readonly request: CopyRequest; readonly signal: AbortSignal },
  take: (offer: Offer, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { clock, nodes, transport } = context;
  const peer = nodes.list().find(({ name, isAlive }) => name === primary && isAlive);
  if (peer === undefined) throw new VolumeError("VOLUME_INTERRUPTED", `node ${primary} does not answer`);
  const stream = await transport.open(peer.id, request.point === undefined ? copyProtocol : pointProtocol, { signal });
  using watchdog = new Watchdog(context, stream, signal);
  const messages = stream.receive()[Symbol.asyncIterator]();
  const next = async (wanted: number): Promise<Uint8Array | undefined> => {
    const message = await messages.next();
    if (message.done === true) throw new VolumeError("VOLUME_INTERRUPTED", `node ${primary} broke the copy off`);
    watchdog.hasMoved = true;
    const body = message.value.subarray(1);
    if (message.value[0] === wanted) return body;
    if (message.value[0] === types.end) return undefined;
    throw new VolumeError("VOLUME_INTERRUPTED", `node ${primary}: ${Buffer.from(body.subarray(0, 400)).toString()}`);
  };
  async function* chunks(): AsyncGenerator<Uint8Array, void> {
    for (let chunk = await next(types.data); chunk !== undefined; chunk = await next(types.data)) {
      await context.receiving.take(chunk.length, watchdog.signal);
      yield chunk;
    }
  }
  try {
    // The request arrives later than this, so the copy counts as older than it is, and the two clocks need not agree.
    const requestedMs = clock.monotonicMs();
    await stream.send(encode(request));
    const header = await next(types.header);
    const { snapshot, afterRequestMs, ...sizes } = parseHeader(header && decode(header), "header");
    const currentAtMs = Math.min(requestedMs + afterRequestMs, clock.monotonicMs());
    const isKnown = request.snapshots.includes(snapshot);
    await take({ ...sizes, snapshot, currentAtMs, chunks: isKnown ? undefined : chunks() }, watchdog.signal);
  } finally {
    stream.abort();
  }
}
