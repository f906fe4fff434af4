import type { ObjectCatalog } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { type ImageHold, imageHoldKind } from "../contract/image-hold.ts";
import { type ImageRequest, requestKey } from "../contract/image-requests.ts";
import type { WorkloadImages } from "../core/images/workload-images.ts";
import { isSame } from "../helpers/canonical.ts";
import { objectOf, valueOf } from "../helpers/objects.ts";

/** As many as a node takes. */
const maxImages = 200;
const name = "history";

/**
 * Has every node with a copy of the claim's standby volume pull and keep these images, the most important first. Without a claim, some of the nodes
 * that have them keep them. Only disk pressure deletes them. Each call replaces the namespace's list, and writes only if that has changed.
 * An empty list releases the images, and so does the deletion of the claim.
 */
export async function keepImages(
  objects: Pick<ObjectCatalog, "get" | "write">,
  { namespace, claim }: { readonly namespace: string; readonly claim?: string | undefined },
  workloads: readonly WorkloadImages[],
  signal: AbortSignal,
): Promise<void> {
  const requests = workloads.flatMap(({ containers, secrets }) =>
    containers.flatMap(({ image, digest, pullPolicy }): ImageRequest[] => {
      if (digest === undefined) return [];
      return [{ namespace, image, digest, ...(pullPolicy && { pullPolicy }), ...(secrets.length > 0 && { secrets }) }];
    }),
  );
  const images = Array.from(Map.groupBy(requests, requestKey).values(), ([first]) => first as ImageRequest);
  const spec = { ...(claim !== undefined && { claim }), images: images.slice(0, maxImages) };
  const change: Parameters<typeof updateObject>[2] = (stored) => {
    if (images.length === 0) return "delete";
    const before = stored && objectOf<ImageHold>(stored);
    if (isSame(before?.spec, spec)) return "keep";
    const metadata = before?.metadata ?? { namespace, name };
    return valueOf({ apiVersion: `${imageHoldKind.group}/v1`, kind: imageHoldKind.kind, metadata, spec } as ImageHold);
  };
  await updateObject(objects, { ...imageHoldKind, namespace, name }, change, { signal });
}
