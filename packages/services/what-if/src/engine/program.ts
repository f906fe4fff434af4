import type { ObjectIndex } from "@revoada/workload/internal";
import { faceOfPod } from "@revoada/workload/internal/controller";
import { controllerOf, groupOf, mirrorAnnotation } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { rehearsedFaces } from "../rehearsed-faces.ts";

/** What a pod is an instance of. Its replacement has the same. */
export interface Program {
  readonly id: string;
  readonly subject: string;
  readonly face: string;
  /** True if its controller is not part of a dry run. */
  readonly hasOutsideController: boolean;
}

/** True for a pod that serves its own machine, and is not missed without it. */
export function belongsToMachine(pod: Pod): boolean {
  return controllerOf(pod)?.kind === "DaemonSet" || pod.metadata.annotations?.[mirrorAnnotation] !== undefined;
}

/** The ids under which a risk or a doubt names a pod. */
export function idsOf({ pod, program }: { readonly pod: Pod; readonly program: Program }): readonly string[] {
  return [program.id, `pod/${pod.metadata.namespace ?? "default"}/${pod.metadata.name}`];
}

export function namedProgram(kind: string, path: string, face: string): Program {
  return { id: `program/${kind.toLowerCase()}/${path}`, subject: `${kind} ${path}`, face, hasOutsideController: false };
}

function topOwnerOf(pod: Pod, index: ObjectIndex): { readonly kind: string; readonly name: string } {
  const { labels = {}, name } = pod.metadata;
  const owner = controllerOf(pod);
  if (owner === undefined) return { kind: "Pod", name };
  if (owner.kind === "NomadAllocation") {
    // Each launch of a periodic job is a job of its own.
    const job = labels["nomad.revoada.dev/job"]?.replace(/-periodic-\d+-[\da-f]{20}$/, "");
    return { kind: "NomadJob", name: `${job}/${labels["nomad.revoada.dev/group"]}` };
  }
  // These two get a new name with each rollout or run.
  const generated = ["ReplicaSet", "Job"].includes(owner.kind) ? index.withUid(owner.uid)?.object : undefined;
  return (generated && controllerOf(generated)) ?? owner;
}

export function programOf(pod: Pod, index: ObjectIndex): Program {
  const { kind, name } = topOwnerOf(pod, index);
  const path = `${pod.metadata.namespace ?? "default"}/${name}`;
  const face = faceOfPod(pod) ?? "kubernetes";
  const isBuiltIn = [undefined, "apps", "batch"].includes(groupOf(controllerOf(pod)?.apiVersion ?? "v1"));
  return {
    ...namedProgram(kind, path, face),
    hasOutsideController: !isBuiltIn && !rehearsedFaces.has(face),
  };
}
