import { choosesVolume, isDefaultClass, localClass, statedClassOf } from "@revoada/workload/internal/objects";
import { type KubeObject, mapAt, typed } from "../api/object.ts";
import { builtinKind } from "../kinds/builtin.ts";
import type { Kind } from "../kinds/kind.ts";

const defaultClasses: Readonly<Record<string, readonly [group: string, kind: string, field: string]>> = {
  "core.v1.PersistentVolumeClaim": ["storage.k8s.io", "StorageClass", "storageClassName"],
  "networking.v1.Ingress": ["networking.k8s.io", "IngressClass", "ingressClassName"],
};

/** A class without a creation time is about to be stored, or was applied by an earlier release. As for the controllers, it is the newest. */
const createdAt = ({ metadata }: KubeObject): string => metadata.creationTimestamp ?? "9999";
const isBuiltIn = ({ metadata }: KubeObject): number => Number(metadata.name === localClass);

/** Gives a new claim or Ingress without a class the newest default class. */
export async function setDefaultClass(
  { type }: Kind,
  object: KubeObject,
  list: (classes: Kind) => Promise<readonly KubeObject[]>,
): Promise<void> {
  const entry = defaultClasses[type];
  if (entry === undefined) return;
  const [group, kind, field] = entry;
  const spec = mapAt(object, "spec");
  if (spec[field] !== undefined || object.metadata.annotations?.["kubernetes.io/ingress.class"] !== undefined) return;
  const isClaim = kind === "StorageClass";
  if (isClaim && statedClassOf(typed(object)) !== undefined) return;
  const [newest] = (await list(builtinKind(group, kind)))
    .filter((one) =>
      isClaim
        ? isDefaultClass(typed(one))
        : one.metadata.annotations?.[`${kind.toLowerCase()}.kubernetes.io/is-default-class`] === "true",
    )
    .toSorted((a, b) => createdAt(b).localeCompare(createdAt(a)) || isBuiltIn(a) - isBuiltIn(b));
  // The built-in class is of no use to a claim that chooses its volume.
  if (isClaim && newest?.metadata.name === localClass && choosesVolume(typed(object))) return;
  if (newest !== undefined) spec[field] = newest.metadata.name;
}
