import { copy, type Json, type KubeObject, listAt, mapAt } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";

/** Applies the fields that a subresource may change. */
type Part = (given: KubeObject, previous: KubeObject) => KubeObject;

/** The metadata that a status update may change as well. */
function statusMetadata({ custom, group }: Kind): readonly ("labels" | "annotations" | "finalizers")[] {
  if (custom !== undefined) return [];
  if (group === "") return ["labels", "annotations", "finalizers"];
  return /^(apps|autoscaling|batch|policy|(certificates|networking)\.k8s\.io)$/.test(group) ? ["annotations"] : [];
}

function statusOf(kind: Kind, given: KubeObject, previous: KubeObject): KubeObject {
  const next = copy(previous);
  if (given["status"] === undefined) delete next["status"];
  else next["status"] = given["status"];
  for (const field of statusMetadata(kind)) {
    if (given.metadata[field] === undefined) delete next.metadata[field];
    else Object.assign(next.metadata, { [field]: given.metadata[field] });
  }
  next.metadata.managedFields = given.metadata.managedFields ?? [];
  return next;
}

const specPart =
  (...fields: readonly string[]): Part =>
  (given, previous) => {
    const spec: Json = copy(mapAt(previous, "spec"));
    for (const field of fields) spec[field] = mapAt(given, "spec")[field];
    return { ...copy(previous), spec };
  };

/** A resize changes only the containers' resources. */
const resources: Part = (given, previous) => {
  const next = copy(previous);
  for (const list of ["containers", "initContainers"])
    for (const [index, container] of listAt(next, "spec", list).entries())
      (container as Json)["resources"] = mapAt(given, "spec", list, index, "resources");
  return next;
};

const parts: Readonly<Record<string, Part>> = {
  finalize: specPart("finalizers"),
  ephemeralcontainers: specPart("ephemeralContainers"),
  resize: resources,
};

/** True for the subresources that write the status. */
export function isStatus(subresource: string): boolean {
  return subresource === "status" || subresource === "approval";
}

/** Keeps only the changes that the subresource allows. May mutate `given`. */
export function restrictToSubresource(
  kind: Kind,
  subresource: string,
  given: KubeObject,
  previous: KubeObject,
): KubeObject {
  if (isStatus(subresource)) return statusOf(kind, given, previous);
  const part = parts[subresource];
  if (part !== undefined) return part(given, previous);
  if (subresource !== "" || !kind.subresources.some(({ name }) => name === "status")) return given;
  if (previous["status"] === undefined) delete given["status"];
  else given["status"] = copy(previous["status"]);
  return given;
}
