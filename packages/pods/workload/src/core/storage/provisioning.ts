/** Hands claims to external provisioners, with the annotations that they know from Kubernetes. */
import {
  choosesVolume,
  externalClaimAnnotation,
  isDefaultClass,
  isLocalClass,
  localClass,
  selectedNodeAnnotation,
  statedClassOf,
  storageClassRef,
} from "../../contract/local-volume.ts";
import { createdMs } from "../../helpers/objects.ts";
import type { StorageClass } from "../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { storageGroup, type StorageView } from "./external-uses.ts";

/** The wall time of the last selection, then the nodes that were selected, separated by spaces. */
const attemptsAnnotation = "revoada.dev/provisioning-attempts";
export const attemptRetryMs = 10_000;

/** Sets annotations of a claim, and removes those that are undefined. */
export function withAnnotations(
  claim: PersistentVolumeClaim,
  changes: Readonly<Record<string, string | undefined>>,
): PersistentVolumeClaim {
  const entries = Object.entries({ ...claim.metadata.annotations, ...changes });
  const annotations = Object.fromEntries(entries.filter((entry): entry is [string, string] => entry[1] !== undefined));
  return { ...claim, metadata: { ...claim.metadata, annotations } };
}

/** A local claim is `Bound` as soon as it has a node. */
export function isUnbound({ spec, status }: PersistentVolumeClaim): boolean {
  return !spec?.volumeName && status?.phase !== "Bound";
}

/** The newest default class. Without any it is the built-in one, unless its object says otherwise. */
export function defaultClassOf({ index }: StorageView): string | undefined {
  const [newest] = [...index.ofKind<StorageClass>("StorageClass", storageGroup)]
    .map(({ object }) => object)
    .filter(isDefaultClass)
    // A class from `revoada apply` of release 0.5 or earlier has no creation time, and was made default on purpose.
    .map((one) => ({ name: one.metadata.name, atMs: createdMs(one) || Number.MAX_SAFE_INTEGER }))
    // Times are whole seconds, and the built-in class is there first.
    .toSorted(
      (a, b) =>
        b.atMs - a.atMs || Number(a.name === localClass) - Number(b.name === localClass) || (a.name < b.name ? -1 : 1),
    );
  const isPublished = index.get({ group: storageGroup, kind: "StorageClass", name: localClass }) !== undefined;
  return newest?.name ?? (isPublished ? undefined : localClass);
}

/** The default class for a claim that has none, such as one that a StatefulSet made. The built-in class is of no use to one that chooses its volume. */
export function missingDefaultClass(view: StorageView, claim: PersistentVolumeClaim): string | undefined {
  if (statedClassOf(claim) !== undefined || !isUnbound(claim)) return undefined;
  const name = defaultClassOf(view);
  return name === localClass && choosesVolume(claim) ? undefined : name;
}

/** The class of an unbound claim, if an external provisioner serves it. */
export function externalClassOf({ index }: StorageView, claim: PersistentVolumeClaim): StorageClass | undefined {
  const found = isUnbound(claim) ? index.usable<StorageClass>(storageClassRef(claim)) : undefined;
  const isExternal = found?.provisioner && !found.provisioner.startsWith("kubernetes.io/") && !isLocalClass(found);
  return isExternal ? found : undefined;
}

/** The claim as the provisioner of a class picks it up. */
export function forProvisioner(claim: PersistentVolumeClaim, { provisioner }: StorageClass): PersistentVolumeClaim {
  return withAnnotations(claim, {
    "volume.kubernetes.io/storage-provisioner": provisioner,
    "volume.beta.kubernetes.io/storage-provisioner": provisioner,
    [externalClaimAnnotation]: "true",
  });
}

export function awaitedProvisioner({ provisioner }: StorageClass): string {
  return `waits for the provisioner ${provisioner} to create its volume`;
}

/** The node for which the volume is being created. A provisioner that cannot do so removes it. */
export function selectedNodeOf({ metadata }: PersistentVolumeClaim): string | undefined {
  return metadata.annotations?.[selectedNodeAnnotation];
}

/** The nodes that were selected so far, and the wall time from which they may be tried again. */
export function attemptsOf({ metadata }: PersistentVolumeClaim): {
  readonly nodes: readonly string[];
  readonly retryAtMs: number;
} {
  const [lastMs, ...nodes] = metadata.annotations?.[attemptsAnnotation]?.split(" ") ?? [];
  return { nodes, retryAtMs: (Number(lastMs) || 0) + attemptRetryMs };
}

export function withSelectedNode(claim: PersistentVolumeClaim, node: string, wallMs: number): PersistentVolumeClaim {
  const attempts = [Math.floor(wallMs), ...new Set([...attemptsOf(claim).nodes, node])].join(" ");
  return withAnnotations(claim, { [selectedNodeAnnotation]: node, [attemptsAnnotation]: attempts });
}

export function withoutAttempts(claim: PersistentVolumeClaim): PersistentVolumeClaim {
  return withAnnotations(claim, { [attemptsAnnotation]: undefined });
}
