/** The fields that a write sets whatever the client has sent. */
import { counterOf } from "@revoada/workload/objects";
import { equal, type KubeObject } from "../api/object.ts";
import { behaviourOf } from "../kinds/behaviours.ts";
import { hasSubresource, type Kind } from "../kinds/kind.ts";
import { isStatus } from "./subresources.ts";
import type { WriteTarget } from "./target.ts";

/** Gives a new object its first status and generation, and what else its kind starts with. */
export function initialize(kind: Kind, next: KubeObject): void {
  const behaviour = behaviourOf(kind);
  if (hasSubresource(kind, "status") && behaviour.prepare === undefined) delete next["status"];
  behaviour.prepare?.(next);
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
