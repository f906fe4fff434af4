/** The fields that a write sets whatever the client has sent. */
import { restoredImagesAnnotation } from "@revoada/workload/internal/objects";
import { counterOf } from "@revoada/workload/objects";
import { equal, type KubeObject } from "../api/object.ts";
import { behaviourOf } from "../kinds/behaviours.ts";
import { hasSubresource, type Kind } from "../kinds/kind.ts";
import { isStatus } from "./subresources.ts";
import type { WriteTarget } from "./target.ts";

/**
 * The pins of a restore select bytes that admission has not seen, so a client can only remove or empty them. Another value is dropped instead of
 * refused, because `kubectl rollout undo` and exported manifests carry old ones.
 */
function keepRestoredImages(next: KubeObject, previous: KubeObject | undefined): void {
  const { [restoredImagesAnnotation]: given, ...others } = next.metadata.annotations ?? {};
  if (!given) return;
  const stored = previous?.metadata.annotations?.[restoredImagesAnnotation];
  next.metadata = {
    ...next.metadata,
    annotations: stored ? { ...others, [restoredImagesAnnotation]: stored } : others,
  };
}

/** Gives a new object its first status and generation, and what else its kind starts with. */
export function initialize(kind: Kind, next: KubeObject): void {
  const behaviour = behaviourOf(kind);
  if (hasSubresource(kind, "status") && behaviour.prepare === undefined) delete next["status"];
  behaviour.prepare?.(next);
  keepRestoredImages(next, undefined);
  if (behaviour.hasGeneration === true) next.metadata.generation = 1;
}

/** Restores the metadata that only the server sets. */
export function keepSystemFields(next: KubeObject, previous: KubeObject): void {
  const { uid, creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds, generation, namespace } =
    previous.metadata;
  const { selfLink: _, ...own } = next.metadata;
  next.metadata = {
    ...own,
    ...(namespace === undefined ? {} : { namespace }),
    ...(uid === undefined ? {} : { uid }),
    ...(creationTimestamp === undefined ? {} : { creationTimestamp }),
    ...(deletionTimestamp === undefined ? {} : { deletionTimestamp }),
    ...(deletionGracePeriodSeconds === undefined ? {} : { deletionGracePeriodSeconds }),
    ...(generation === undefined ? {} : { generation }),
  };
  for (const field of ["deletionTimestamp", "deletionGracePeriodSeconds", "generation"] as const)
    if (previous.metadata[field] === undefined) delete next.metadata[field];
  keepRestoredImages(next, previous);
}

/** Any change outside of metadata and the status subresource increments the generation. */
export function generationOf(
  { kind, subresource }: Pick<WriteTarget, "kind" | "subresource">,
  next: KubeObject,
  previous: KubeObject,
): number {
  const { generation = 1 } = previous.metadata;
  if (isStatus(subresource) || subresource === "binding") return generation;
  const counted = (object: KubeObject): object => ({
    ...object,
    metadata: behaviourOf(kind).countsAnnotations && object.metadata.annotations,
    ...(hasSubresource(kind, "status") && { status: undefined }),
  });
  return equal(counted(next), counted(previous)) ? generation : counterOf(generation) + 1;
}
