/**
 * The digests of a primary's files. The standby sends a request. The primary answers with an empty batch once it has cloned the files, then
 * with batches of digests, of which it marks the last.
 */
import { type Duplex, isFabricError } from "@revoada/fabric";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { ignore, messageOf, unlessAborted, waitAtMost, whenAborted } from "@revoada/utils";
import { amount, fieldsOf, listOf, type Parser, shortText, text, volumeId } from "../core/parsers.ts";
import { parseSnapshotName } from "../core/snapshot-name.ts";
import { decode, digestProtocol, encode } from "../protocol.ts";
import type { NodeContext } from "./context.ts";
import type { FileDigest } from "./inspector.ts";
import type { RoleContext } from "./role.ts";

const batchLength = 200;
const batchMs = 500;
/** The standby's copies wait for the first answer. */
const startMs = 15_000;
/** A name below the longest path that the kernel accepts. */
const maxPathLength = 4_096 + 256;

export interface DigestRequest {
  readonly id: string;
  readonly since: number;
  /** Absent for the present files. */
  readonly snapshot?: string | undefined;
}

/** Keeps its files until `send` has settled. */
export type DigestSource = (
  request: DigestRequest,
  send: (digests: AsyncIterable<FileDigest>, signal: AbortSignal) => Promise<void>,
  signal: AbortSignal,
) => Promise<void>;

const parseRequest: Parser<DigestRequest> = fieldsOf((fields) => ({
  id: fields.read("id", volumeId),
  since: fields.read("since", amount),
  snapshot: fields.optional("snapshot", parseSnapshotName),
}));

const parseDigest: Parser<FileDigest> = fieldsOf((fields) => ({
  path: fields.read("path", (value, path) => text(value, path, maxPathLength)),
  digest: fields.read("digest", text),
  attributes: fields.optional("attributes", amount),
}));

const parseBatch = fieldsOf((fields) => ({
  files: fields.read("files", listOf(parseDigest)),
  isLast: fields.boolean("isLast", false),
  error: fields.optional("error", shortText),
}));

/** The primary's side. */
export async function serveDigests(context: NodeContext, stream: Duplex, source: DigestSource): Promise<void> {
  const { clock } = context;
  const messages = stream.receive()[Symbol.asyncIterator]();
  const first = await waitAtMost(startMs, messages.next(), context);
  if (first === undefined || first.done === true) return stream.abort();
  // The standby sends nothing more, so this settles when it has gone.
  const gone = new AbortController();
  const onGone = (): void => gone.abort();
  void messages.next().then(onGone, onGone);
  const send = async (digests: AsyncIterable<FileDigest>, signal: AbortSignal): Promise<void> => {
    const put = (batch: object): Promise<void> => unlessAborted(stream.send(encode(batch)), signal);
    const files: FileDigest[] = [];
    let sentMs = clock.monotonicMs();
    await put({ files });
    for await (const file of digests) {
      files.push(file);
      if (files.length < batchLength && clock.monotonicMs() - sentMs < batchMs) continue;
      await put({ files: files.splice(0) });
      sentMs = clock.monotonicMs();
    }
    await put({ files, isLast: true });
  };
  try {
    await source(parseRequest(decode(first.value), "request"), send, gone.signal);
  } catch (error) {
    await stream.send(encode({ files: [], error: messageOf(error) })).catch(ignore("the standby has gone"));
  }
}

/** The standby's side. The stream stays open until the signal aborts. Undefined while the primary runs without the service. */
export async function fetchDigests(
  { node, record, signal }: RoleContext,
  snapshot: string | undefined,
): Promise<AsyncIterable<FileDigest> | undefined> {
  const { id, since, primary } = record();
  const silence = new VolumeError("VOLUME_INTERRUPTED", `node ${primary} does not answer`);
  const peer = node.nodes.list().find(({ name, isAlive }) => name === primary && isAlive);
  if (peer === undefined) throw silence;
  const nextBatch = async (messages: AsyncIterator<Uint8Array>): Promise<ReturnType<typeof parseBatch>> => {
    const message = await messages.next();
    if (message.done === true) throw silence;
    const batch = parseBatch(decode(message.value), "digests");
    if (batch.error !== undefined) throw new VolumeError("VOLUME_INTERRUPTED", `node ${primary}: ${batch.error}`);
    return batch;
  };
  async function* digests(messages: AsyncIterator<Uint8Array>): AsyncGenerator<FileDigest, void> {
    for (;;) {
      const { files, isLast } = await nextBatch(messages);
      yield* files;
      if (isLast) return;
    }
  }
  try {
    const stream = await node.transport.open(peer.id, digestProtocol, { signal });
    whenAborted(signal, () => stream.abort());
    const messages = stream.receive()[Symbol.asyncIterator]();
    await stream.send(encode({ id, since, snapshot }));
    if ((await waitAtMost(startMs, nextBatch(messages), node)) === undefined) throw silence;
    return digests(messages);
  } catch (error) {
    if (isFabricError(error, "TRANSPORT_UNSUPPORTED")) return undefined;
    throw error;
  }
}
