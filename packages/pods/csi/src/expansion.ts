import type { VolumeRequest } from "@revoada/fabric";
import { messageOf, parseQuantity } from "@revoada/utils";
import { type CsiContext, timestamp } from "./context.ts";
import { type Claim, contentOf, type Strings } from "./core/objects.ts";
import { awaitsNode, resized, withResizeError } from "./core/resize.ts";

/**
 * Calls `expand` if the claim waits for its node, and writes the outcome to its status. Resolves with the size that this node has seen to,
 * which is the `knownSize` of the next call.
 */
export async function finishResize(
  { objects, clock, signal }: CsiContext,
  { pod, persistent }: VolumeRequest,
  knownSize: string | undefined,
  expand: (bytes: number) => Promise<void>,
): Promise<string | undefined> {
  if (persistent === undefined) return undefined;
  const ref = { kind: "PersistentVolumeClaim", namespace: pod.namespace, name: persistent.claimName };
  const stored = await objects.get(ref, { consistency: "stale", signal });
  const claim = contentOf<Claim>(stored);
  if (stored === undefined || claim === undefined) return knownSize;
  if (!awaitsNode(claim)) {
    // The first node of a shared volume completes the claim, but each one must expand its own mount.
    const size = claim.status?.capacity?.["storage"];
    const isWanted =
      persistent.accessModes.includes("ReadWriteMany") &&
      claim.metadata.annotations?.["volume.kubernetes.io/node-expansion-not-required"] === undefined;
    if (isWanted && knownSize !== undefined && size !== knownSize) await expand(bytesOf(size));
    return size;
  }
  const volume = await objects.get({ kind: "PersistentVolume", name: persistent.name }, { signal });
  const size = contentOf<{ spec?: { capacity?: Strings } }>(volume)?.spec?.capacity?.["storage"];
  if (size === undefined) return knownSize;
  const failure = await expand(bytesOf(size)).then(() => undefined, messageOf);
  const value =
    failure === undefined ? resized(claim, size) : withResizeError(claim, failure, timestamp(clock.wallMs()));
  // After a conflict, as with a second resize, the next call starts over.
  if (value !== undefined)
    await objects.write(
      { expect: [{ ref, revision: stored.revision }], writes: [{ type: "put", ref, value }] },
      { signal },
    );
  return failure === undefined ? size : knownSize;
}

function bytesOf(size: string | undefined): number {
  return Math.ceil(parseQuantity(size) ?? 0);
}
