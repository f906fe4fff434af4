/**
 * Nodes get a pinned image from each other when its registry fails. Restricted workers take no part: only the others may read every pull secret anyway.
 *
 * A stream carries one blob: the request, then its type and size or `null`, then its bytes.
 */
import type { Duplex, NodeId } from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import type { CriRuntime } from "@revoada/runtime-cri";
import type { BlobSource, PinnedImage } from "@revoada/runtime-cri/internal";
import { type Schema, validate } from "@revoada/service-kit";
import { jsonCodec, textField } from "@revoada/service-kit/internal";
import { whenAborted } from "@revoada/utils";
import { architectureOf, hasPinnedImages, type Node } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { isTrusted, type VolumeNode } from "../volumes/context.ts";
import { imageProtocol } from "./image-protocol.ts";

type Context = Pick<VolumeNode, "node" | "nodes" | "objects" | "transport" | "clock" | "signal">;

const answerMs = 30_000;
const maxPeers = 3;
const maxTextLength = 1_024;
const maxMessageBytes = 256 * 1024;

const requestSchema: Schema<unknown, PinnedImage & { readonly digest: string }> = (v) => {
  const text = textField(v, maxTextLength);
  return v.object({ namespace: text, image: text, pinnedDigest: text, digest: text });
};

const blobSchema: Schema<unknown, { readonly mediaType: string; readonly size: number }> = (v) =>
  v.object({ mediaType: textField(v, maxTextLength), size: v.number() });

/** The first message of a stream. */
async function header({ clock }: Context, stream: Duplex, messages: AsyncIterator<Uint8Array>): Promise<unknown> {
  const cancel = clock.schedule(answerMs, () => stream.abort());
  const first = await messages.next().finally(cancel);
  return first.done === true ? null : jsonCodec.decode(first.value);
}

function sourceOn(context: Context, peer: NodeId, image: PinnedImage): BlobSource {
  return async (digest, signal) => {
    const stream = await context.transport.open(peer, imageProtocol, { signal });
    whenAborted(signal, () => stream.abort());
    await stream.send(jsonCodec.encode({ ...image, digest }));
    const messages = stream.receive()[Symbol.asyncIterator]();
    const answer = await header(context, stream, messages);
    if (answer === null) return undefined;
    const chunks = { [Symbol.asyncIterator]: () => messages };
    return { ...(await validate(blobSchema, answer, "blob")), chunks };
  };
}

/** The live nodes of this architecture that report to have the image. */
export async function peersWith(context: Context, wanted: PinnedImage): Promise<readonly BlobSource[]> {
  const { node, nodes, objects, signal } = context;
  if (!isTrusted(context, node.id)) return [];
  const { items } = await objects.list({ group: "", kind: "Node" }, { signal });
  const byName = new Map(items.map((item) => [item.ref.name, objectOf<Node>(item)]));
  const pins = { containers: { wanted: { image: wanted.image, digest: wanted.pinnedDigest } } };
  const hasImage = (other: Node | undefined): boolean =>
    other !== undefined &&
    architectureOf(other) === architectureOf(byName.get(node.name)) &&
    hasPinnedImages(other, wanted.namespace, pins);
  return nodes
    .list()
    .filter(
      ({ id, name, isAlive }) => isAlive && id !== node.id && isTrusted(context, id) && hasImage(byName.get(name)),
    )
    .slice(0, maxPeers)
    .map(({ id }) => sourceOn(context, id, wanted));
}

/** Answers one request of another node. */
export async function serveBlob(
  context: Context,
  runtime: Pick<CriRuntime, "readImage">,
  stream: Duplex,
  signal: AbortSignal,
): Promise<void> {
  if (!isTrusted(context, stream.peer)) throw new NodeRestrictedError("get images from other nodes");
  const request = await header(context, stream, stream.receive()[Symbol.asyncIterator]());
  const { digest, ...image } = await validate(requestSchema, request, "request");
  const blob = await runtime.readImage?.(image, digest, signal);
  await stream.send(jsonCodec.encode(blob === undefined ? null : { mediaType: blob.mediaType, size: blob.size }));
  for await (const chunk of blob?.chunks ?? [])
    for (let at = 0; at < chunk.length; at += maxMessageBytes)
      await stream.send(chunk.subarray(at, at + maxMessageBytes));
  await stream.close();
}
