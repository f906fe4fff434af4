import { type ContentHash, type Duplex, type NodeId, parseContentHash, type PeerContext } from "@revoada/fabric";
import { type FieldReader, sleepOrThrow } from "@revoada/utils";
import { ContentError } from "../errors.ts";
import { groupBytes } from "../hash/blake3.ts";
import type { BlobFile } from "../store/blob-file.ts";
import type { FetchContext } from "./context.ts";
import {
  decode,
  encode,
  encodePieces,
  maxNamedPeers,
  MessageStream,
  pieceGroups,
  readInteger,
  readPeers,
} from "./wire.ts";

/** Serves one type of stream. */
export type StreamHandler = (request: FieldReader, stream: MessageStream, signal: AbortSignal) => Promise<void>;

export interface ServerOptions extends Pick<FetchContext, "store" | "clock" | "metrics"> {
  readonly uploadBytesPerSecond: number;
  readonly isFetching: (hash: ContentHash) => boolean;
  /** Called when a peer reports that this node served wrong bytes. */
  readonly onCorruptionReport: (hash: ContentHash) => void;
  readonly signal: AbortSignal;
}

/** The nodes that are fetching one blob from this node. */
interface Swarm {
  /** The latest fetchers. */
  peers: readonly NodeId[];
  /** The latest recipients of each piece. */
  readonly recipients: Map<number, readonly NodeId[]>;
  activeMs: number;
}

/** A complete holder sends each piece once per swarm, unless forced. It refers other nodes to this many of the latest recipients. */
const namedRecipients = 3;
const swarmIdleMs = 30_000;
/** Each upload holds a buffer of one piece. */
const maxUploads = 24;
const maxSpareBuffers = 8;
/** Unused upload allowance accumulates for this long. */
const burstMs = 50;

/**
 * A forced request gets the piece, unless it lists the peers that it has tried and another one has received the piece since. Otherwise one slow
 * recipient would bring the whole swarm back to the holder.
 */
function shouldRefer(request: FieldReader, recipients: readonly NodeId[]): boolean {
  if (!request.boolean("force", false)) return recipients.length > 0;
  const tried = readPeers(request);
  return tried.length > 0 && recipients.some((peer) => !tried.includes(peer));
}

/** Answers the requests of fetching peers. It does not verify what it sends: the receiver has to, and reports corruption back. */
export class Server {
  readonly #options: ServerOptions;
  readonly #handlers = new Map<string, StreamHandler>();
  /** Least recently active first. */
  readonly #swarms = new Map<ContentHash, Swarm>();
  readonly #spareBuffers: Buffer[] = [];
  #uploads = 0;
  #nextSendMs = -Infinity;

  constructor(options: ServerOptions) {
    this.#options = options;
    this.handle("tree", (request, stream) => this.#upload(request, stream, (file) => this.#sendTree(file, stream)));
    this.handle("groups", (request, stream) =>
      this.#upload(request, stream, (file) => this.#sendGroups(file, request, stream)),
    );
  }

  handle(type: string, handler: StreamHandler): void {
    this.#handlers.set(type, handler);
  }

  async onRequest(payload: Uint8Array, { peer }: PeerContext): Promise<Uint8Array> {
    const request = decode(payload);
    const hash = parseContentHash(request.take("hash"));
    if (request.oneOf("type", ["status", "corrupt"]) === "status")
      return encode(await this.#status(hash, request.boolean("fetching", false) ? peer : undefined));
    this.#options.onCorruptionReport(hash);
    return encode({});
  }

  async onStream(duplex: Duplex): Promise<void> {
    const { clock, signal } = this.#options;
    const stream = new MessageStream(duplex, clock, signal);
    try {
      const request = decode(await stream.receive());
      const type = request.string("type", { maxLength: 32 });
      const handler = this.#handlers.get(type);
      if (handler === undefined)
        throw new ContentError("CONTENT_PROTOCOL", `unsupported request ${JSON.stringify(type)}`);
      await handler(request, stream, signal);
      await stream.finish();
      stream.destroy();
    } catch (error) {
      stream.destroy(error);
    }
  }

  async #status(hash: ContentHash, fetcher: NodeId | undefined): Promise<object> {
    const { store, isFetching } = this.#options;
    const info = store.stat(hash);
    if (info === undefined) return { state: "missing" };
    const peers = fetcher === undefined ? [] : this.#join(hash, fetcher);
    if (info.complete) return { state: "complete", peers };
    const unpin = store.pin(hash);
    const file = await store.file(hash).finally(unpin);
    if (file === undefined) return { state: "missing" };
    return { state: "partial", pieces: encodePieces(file), fetching: isFetching(hash), peers };
  }

  /** Adds a fetcher to a blob's swarm and returns the others. */
  #join(hash: ContentHash, fetcher: NodeId): readonly NodeId[] {
    const swarm = this.#swarm(hash);
    const others = swarm.peers.filter((peer) => peer !== fetcher);
    swarm.peers = [...others, fetcher].slice(-maxNamedPeers);
    return others;
  }

  #swarm(hash: ContentHash): Swarm {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [other, { activeMs }] of this.#swarms) {
      if (nowMs - activeMs < swarmIdleMs) break;
      this.#swarms.delete(other);
    }
    const swarm = this.#swarms.get(hash) ?? { peers: [], recipients: new Map(), activeMs: nowMs };
    swarm.activeMs = nowMs;
    this.#swarms.delete(hash);
    this.#swarms.set(hash, swarm);
    return swarm;
  }

  async #upload(request: FieldReader, stream: MessageStream, send: (file: BlobFile) => Promise<void>): Promise<void> {
    const { store } = this.#options;
    const hash = parseContentHash(request.take("hash"));
    if (this.#uploads >= maxUploads) return stream.send(encode({ type: "busy" }));
    const unpin = store.pin(hash);
    this.#uploads++;
    try {
      const file = await store.file(hash);
      store.touch(hash);
      await (file === undefined ? stream.send(encode({ type: "missing" })) : send(file));
    } finally {
      this.#uploads--;
      unpin();
    }
  }

  async #sendTree(file: BlobFile, stream: MessageStream): Promise<void> {
    const { size, groups, leaves } = file.tree;
    if (!file.has(groups - 1)) return stream.send(encode({ type: "missing" }));
    await stream.send(encode({ type: "data", size }));
    await this.#sendData(stream, leaves);
    await this.#sendData(stream, await file.read(groups - 1, 1));
  }

  async #sendGroups(file: BlobFile, request: FieldReader, stream: MessageStream): Promise<void> {
    const first = readInteger(request, "first", 0, file.tree.groups - 1);
    const count = readInteger(request, "count", 1, Math.min(pieceGroups, file.tree.groups - first));
    if (file.firstMissing(first, first + count) < first + count) return stream.send(encode({ type: "missing" }));
    if (file.missingGroups === 0) {
      const { recipients } = this.#swarm(file.tree.hash);
      const piece = Math.floor(first / pieceGroups);
      const peers = recipients.get(piece)?.filter((peer) => peer !== stream.peer) ?? [];
      if (shouldRefer(request, peers)) return stream.send(encode({ type: "refer", peers }));
      recipients.set(piece, [...peers, stream.peer].slice(-namedRecipients));
    }
    const buffer = this.#spareBuffers.pop() ?? Buffer.allocUnsafeSlow(pieceGroups * groupBytes);
    const bytes = await file.read(first, count, buffer);
    await stream.send(encode({ type: "data" }));
    await this.#sendData(stream, bytes);
    // The transport may refer to the buffer until the peer has received all of it.
    await stream.finish();
    if (this.#spareBuffers.length < maxSpareBuffers) this.#spareBuffers.push(buffer);
  }

  /** Sends bytes in messages of one group, paced by the upload limit. */
  async #sendData(stream: MessageStream, bytes: Uint8Array): Promise<void> {
    const { clock, uploadBytesPerSecond, metrics, signal } = this.#options;
    for (let at = 0; at === 0 || at < bytes.length; at += groupBytes) {
      const message = bytes.subarray(at, at + groupBytes);
      const nowMs = clock.monotonicMs();
      this.#nextSendMs = Math.max(this.#nextSendMs, nowMs - burstMs) + (1000 * message.length) / uploadBytesPerSecond;
      if (this.#nextSendMs > nowMs) await sleepOrThrow(this.#nextSendMs - nowMs, { clock, signal });
      await stream.send(message);
      metrics.count("revoada_content_sent_bytes_total", message.length);
    }
  }
}
