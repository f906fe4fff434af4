/**
 * The content protocol. Control messages are JSON; leaves and groups are raw messages of at most 64 KiB.
 *
 * | kind    | request                                | response                                                      |
 * |---------|----------------------------------------|---------------------------------------------------------------|
 * | request | `status {hash, fetching}`              | `{state, pieces, fetching, peers}`                            |
 * | request | `corrupt {hash}`                       | `{}`; the holder verifies its copy                            |
 * | stream  | `tree {hash}`                          | `{type: "data", size}`, the leaves, the last group            |
 * | stream  | `groups {hash, first, count, force}`   | `{type: "data"}` and the groups, or `{type: "refer", peers}`  |
 *
 * A forced request may list the `peers` that it has tried, and is then referred again if another node has received the piece since.
 * Both streams may also be answered with `{type: "busy"}` or `{type: "missing"}`. Unknown fields are ignored.
 */
import {
  type Clock,
  type ContentHash,
  type Duplex,
  InvalidValueError,
  isFabricError,
  type NodeId,
  parseNodeId,
  type Transport,
} from "@revoada/fabric";
import { contentProtocol } from "@revoada/fabric/internal";
import { FieldReader, whenAborted } from "@revoada/utils";
import { Watchdog } from "../async.ts";
import { ContentError } from "../errors.ts";
import type { BlobFile } from "../store/blob-file.ts";

/** The part of a transport that the exchange uses. */
export type ContentTransport = Pick<Transport, "localId" | "request" | "open" | "handle">;

/** The number of groups in a piece, the unit in which blobs are advertised and requested. */
export const pieceGroups = 16;
/** The most peers that one response names. */
export const maxNamedPeers = 4;
const maxControlBytes = 65_536;
const statusTimeoutMs = 5_000;
/** A stream on which no message was sent or received for this long is aborted. */
const streamTimeoutMs = 15_000;

export function encode(message: object): Uint8Array {
  return Buffer.from(JSON.stringify(message));
}

export function decode(bytes: Uint8Array): FieldReader {
  if (bytes.length > maxControlBytes)
    throw new ContentError("CONTENT_PROTOCOL", `a control message has ${bytes.length} bytes`);
  try {
    return new FieldReader(JSON.parse(Buffer.from(bytes).toString()), "message");
  } catch (error) {
    throw new ContentError("CONTENT_PROTOCOL", "a control message is not a JSON object", error);
  }
}

export function readInteger(fields: FieldReader, name: string, min: number, max: number): number {
  const value = fields.number(name);
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw new InvalidValueError(fields.at(name), value, `an integer from ${min} to ${max}`);
}

export function readPeers(fields: FieldReader): NodeId[] {
  const peers = fields.take("peers");
  return Array.isArray(peers) ? peers.slice(0, maxNamedPeers).map((peer) => parseNodeId(peer)) : [];
}

/** The groups `[from, to)` of a piece. */
export function groupsOf(file: BlobFile, piece: number): [from: number, to: number] {
  return [piece * pieceGroups, Math.min((piece + 1) * pieceGroups, file.tree.groups)];
}

export function hasPiece(file: BlobFile, piece: number): boolean {
  const [from, to] = groupsOf(file, piece);
  return file.firstMissing(from, to) === to;
}

export function pieceCount(file: BlobFile): number {
  return Math.ceil(file.tree.groups / pieceGroups);
}

/** A bitmap of the complete pieces, in base64. */
export function encodePieces(file: BlobFile): string {
  const bitmap = Buffer.alloc(Math.ceil(pieceCount(file) / 8));
  for (let piece = 0; piece < pieceCount(file); piece++)
    if (hasPiece(file, piece)) bitmap[piece >> 3] = (bitmap[piece >> 3] ?? 0) | (1 << (piece & 7));
  return bitmap.toString("base64");
}

/** What a peer has of a blob. */
export interface PeerStatus {
  readonly state: "complete" | "partial" | "missing";
  readonly has: (piece: number) => boolean;
  /** True while the peer is fetching the rest. */
  readonly fetching: boolean;
  /** Other nodes that recently fetched the blob from the peer. */
  readonly peers: readonly NodeId[];
}

export async function requestStatus(
  transport: ContentTransport,
  peer: NodeId,
  request: { readonly hash: ContentHash; readonly fetching?: boolean },
  signal: AbortSignal,
): Promise<PeerStatus> {
  const payload = encode({ type: "status", ...request });
  const fields = decode(
    await transport.request(peer, contentProtocol, payload, { signal, timeoutMs: statusTimeoutMs }),
  );
  const state = fields.oneOf("state", ["complete", "partial", "missing"]);
  const bitmap = Buffer.from(
    state === "partial" ? fields.string("pieces", { maxLength: maxControlBytes }) : "",
    "base64",
  );
  return {
    state,
    has: (piece) => state === "complete" || ((bitmap[piece >> 3] ?? 0) & (1 << (piece & 7))) !== 0,
    fetching: fields.boolean("fetching", false),
    peers: readPeers(fields),
  };
}

/** One stream of the protocol, with a deadline on each message. */
export class MessageStream {
  readonly peer: NodeId;
  readonly #duplex: Duplex;
  readonly #messages: AsyncIterator<Uint8Array>;
  readonly #watchdog: Watchdog;
  readonly #removeListener: () => void;
  #timeout: ContentError | undefined;

  constructor(duplex: Duplex, clock: Clock, signal: AbortSignal) {
    this.peer = duplex.peer;
    this.#duplex = duplex;
    this.#messages = duplex.receive({ reuse: true })[Symbol.asyncIterator]();
    this.#watchdog = new Watchdog(clock, streamTimeoutMs, (error) => duplex.abort((this.#timeout = error)));
    this.#removeListener = whenAborted(signal, () => duplex.abort(signal.reason));
  }

  async send(message: Uint8Array): Promise<void> {
    await this.#duplex.send(message).catch(this.#throwCause);
    this.#watchdog.feed();
  }

  /** The next message. Its memory is reused when another one is requested. */
  async receive(): Promise<Uint8Array> {
    const next = await this.#messages.next().catch(this.#throwCause);
    if (next.done === true) throw new ContentError("CONTENT_PROTOCOL", "the peer ended the stream early");
    this.#watchdog.feed();
    return next.value;
  }

  /** Removes the deadline, to wait for work that has its own. The transport still detects a dead peer. */
  clearDeadline(): void {
    this.#watchdog.stop();
  }

  /** Closes this side and waits until the peer has closed its side. */
  async finish(): Promise<void> {
    await this.#duplex.close();
    if ((await this.#messages.next().catch(this.#throwCause)).done !== true)
      throw new ContentError("CONTENT_PROTOCOL", "the peer sent more than was requested");
  }

  /** Releases the stream, and aborts it unless it has finished. */
  destroy(reason?: unknown): void {
    this.#watchdog.stop();
    this.#removeListener();
    this.#duplex.abort(reason);
  }

  /** Unwraps the reason for which either side aborted a stream. */
  readonly #throwCause = (error: unknown): never => {
    if (this.#timeout !== undefined) throw this.#timeout;
    throw isFabricError(error, "TRANSPORT_CLOSED") && isFabricError(error.cause) ? error.cause : error;
  };
}

/** Opens a stream, sends a request, and releases the stream when `use` has settled. */
export async function withStream<T>(
  { transport, clock }: { readonly transport: ContentTransport; readonly clock: Clock },
  { peer, request, signal }: { readonly peer: NodeId; readonly request: object; readonly signal: AbortSignal },
  use: (stream: MessageStream) => Promise<T>,
): Promise<T> {
  const stream = new MessageStream(await transport.open(peer, contentProtocol, { signal }), clock, signal);
  try {
    await stream.send(encode(request));
    const result = await use(stream);
    await stream.finish();
    return result;
  } finally {
    stream.destroy();
  }
}
