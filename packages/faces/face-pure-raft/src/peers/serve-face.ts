import {
  encodeWire,
  FaceProtocolError,
  type Failure,
  failureOf,
  inPieces,
  isUnaryVerb,
  runUnary,
  runWatch,
} from "@revoada/control/internal";
import {
  type Duplex,
  type Face,
  type Logger,
  type Messenger,
  type NodeId,
  type PeerContext,
  silentLogger,
} from "@revoada/fabric";
import { handleWithUrgent, ignore } from "@revoada/utils";
import { FaceBusyError, FaceInternalError } from "../errors.ts";
import { linkSignals } from "../link-signals.ts";
import { faceProtocol, openMessage } from "./messages.ts";

export interface ServeFaceOptions {
  readonly transport: Messenger;
  readonly face: Face;
  /** Chooses the face that a peer is served. Defaults to `face` for every peer. */
  readonly faceFor?: (peer: NodeId) => Face;
  readonly logger?: Logger;
}

/** Concurrent watches, snapshots and restores per peer. */
const maxStreamsPerPeer = 256;

/**
 * Serves a face to admitted peers under `/revoada/face/1`, until the returned function is called.
 *
 * The face's errors are sent as responses, so that callers can tell a refusal from a transport failure.
 */
export function serveFace(options: ServeFaceOptions): () => void {
  const { transport, faceFor = () => options.face, logger = silentLogger } = options;
  const streams = new Map<NodeId, number>();
  const failure = (error: unknown): Failure => failureOf(error) ?? internal(error, logger);
  return handleWithUrgent(transport, faceProtocol, {
    async onRequest(payload, { peer, signal }) {
      try {
        const face = faceFor(peer);
        const { type, rest } = openMessage(payload);
        if (!isUnaryVerb(type)) throw new FaceProtocolError("an unknown verb");
        const answer = await runUnary(face, type, rest[0], signal);
        return encodeWire(["answer", face.counts().resources, answer]);
      } catch (error) {
        return encodeWire(["error", ...failure(error)]);
      }
    },
    async onStream(stream, context) {
      const open = (streams.get(context.peer) ?? 0) + 1;
      streams.set(context.peer, open);
      try {
        if (open > maxStreamsPerPeer) throw new FaceBusyError(maxStreamsPerPeer);
        await serveStream(faceFor(context.peer), stream, context);
      } catch (error) {
        // If the peer is gone, nobody reads the error.
        await stream.send(encodeWire(["error", ...failure(error)])).catch(ignore("the peer has gone"));
      } finally {
        const left = (streams.get(context.peer) ?? 1) - 1;
        if (left === 0) streams.delete(context.peer);
        else streams.set(context.peer, left);
        await stream.close().catch(() => stream.abort());
      }
    },
  });
}

function internal(error: unknown, logger: Logger): Failure {
  logger.error("failed to serve a peer's request", { error });
  const { code, message, retryable } = new FaceInternalError();
  return [code, message, retryable];
}

async function serveStream(face: Face, stream: Duplex, context: PeerContext): Promise<void> {
  const messages = stream.receive()[Symbol.asyncIterator]();
  const first = await messages.next();
  if (first.done === true) return;
  const { type, rest } = openMessage(first.value);
  if (type === "restore") {
    const revision = await face.restore(uploaded(messages), { signal: context.signal });
    return stream.send(encodeWire(["end", face.counts().resources, revision]));
  }
  const gone = new AbortController();
  const { signal, release } = linkSignals(context.signal, gone.signal);
  // Any further message, or the end of the stream, cancels the call.
  const leave = (): void => gone.abort(new FaceProtocolError("the stream was cancelled"));
  messages.next().then(leave, leave);
  try {
    for await (const item of answers(face, type, rest[0], signal)) {
      signal.throwIfAborted();
      await stream.send(encodeWire(["item", face.counts().resources, item]));
    }
    signal.throwIfAborted();
    await stream.send(encodeWire(["end", face.counts().resources]));
  } finally {
    release();
  }
}

function answers(face: Face, verb: string, parameters: unknown, signal: AbortSignal): AsyncIterable<unknown> {
  if (verb === "watch") return runWatch(face, parameters, signal);
  if (verb === "snapshot") return inPieces(face.snapshot({ signal }));
  throw new FaceProtocolError("an unknown verb");
}

async function* uploaded(messages: AsyncIterator<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  for (;;) {
    const step = await messages.next();
    if (step.done === true) throw new FaceProtocolError("the snapshot upload ended early");
    const { type, rest } = openMessage(step.value);
    if (type === "end") return;
    const [chunk] = rest;
    if (type !== "chunk" || !(chunk instanceof Uint8Array)) throw new FaceProtocolError("malformed snapshot chunk");
    yield chunk;
  }
}
