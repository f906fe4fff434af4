import type { CatalogObject, ResourceRef } from "@revoada/fabric";
import { type ClaimName, claimsOf, claimText, type Stored } from "@revoada/pod-host/internal/volumes";
import { Informer, type InformerContext } from "@revoada/workload/controller";
import { needsCopies } from "@revoada/workload/internal/agent";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import {
  attachedVolumeAnnotation,
  controllerOf,
  holdRef,
  isConditionTrue,
  isPodFinished,
  isViewer,
  type Job,
  type PersistentVolume,
  type PersistentVolumeClaim,
  standbyIdOf,
  standbyKind,
  uniqueVolumeName,
  type VolumeAttachment,
  volumeHoldKind,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { holdersOf, type VolumeRecord } from "../core/record.ts";
import { recordOf } from "../records.ts";

const selectors = [
  standbyKind,
  volumeHoldKind,
  ...["Namespace", "Node", "PersistentVolume", "PersistentVolumeClaim", "Pod"].map((kind) => ({ group: "", kind })),
  ...["StorageClass", "VolumeAttachment"].map((kind) => ({ group: "storage.k8s.io", kind })),
  { group: "batch", kind: "Job" },
  { group: "node.k8s.io", kind: "RuntimeClass" },
];

const decoded = new WeakMap<CatalogObject, KubernetesObject>();

/** Dry runs make many caches of the same objects. */
const validity = new WeakMap<CatalogObject, boolean>();

function isValid(stored: CatalogObject): boolean {
  const verdict = validity.get(stored) ?? storedFault(stored) === undefined;
  validity.set(stored, verdict);
  return verdict;
}

export function typed<Type extends KubernetesObject>(stored: CatalogObject): Stored<Type> {
  const object = decoded.get(stored) ?? usableObject(stored);
  decoded.set(stored, object);
  return { ref: stored.ref, revision: stored.revision, object: object as Type };
}

function isOpenJob(stored: CatalogObject): boolean {
  const { object } = typed<Job>(stored);
  return object.metadata.deletionTimestamp === undefined && needsCopies(object);
}

/** The objects that the controller reads, all at one revision. */
export class ClusterCache {
  readonly informer: Informer;
  readonly #volumesById: (id: string) => readonly CatalogObject[];
  readonly #podsByClaim: (claim: string) => readonly CatalogObject[];
  readonly #podsByNode: (node: string) => readonly CatalogObject[];
  readonly #attachmentsByVolume: (uniqueName: string) => readonly CatalogObject[];
  readonly #recordsByNode: (node: string) => readonly CatalogObject[];
  readonly #recordsByNamespace: (namespace: string) => readonly CatalogObject[];
  readonly #openJobsByNamespace: (namespace: string) => readonly CatalogObject[];
  readonly #podsByJob: (uid: string) => readonly CatalogObject[];

  constructor(host: InformerContext) {
    const informer = new Informer(host, selectors, undefined, isValid);
    const index = (kind: string, keysOf: (stored: CatalogObject) => readonly string[] | string | undefined) =>
      informer.groupBy((stored) => (stored.ref.kind === kind ? [keysOf(stored) ?? []].flat() : []));
    this.informer = informer;
    this.#volumesById = index("PersistentVolume", (stored) => standbyIdOf(typed(stored).object));
    this.#podsByClaim = index("Pod", (stored) => claimsOf(typed<Pod>(stored).object).map(claimText));
    this.#podsByNode = index("Pod", (stored) => typed<Pod>(stored).object.spec.nodeName);
    this.#attachmentsByVolume = index(
      "VolumeAttachment",
      (stored) => typed(stored).object.metadata.annotations?.[attachedVolumeAnnotation],
    );
    this.#recordsByNode = index(standbyKind.kind, (stored) => {
      const record = recordOf(stored);
      return record && holdersOf(record);
    });
    this.#recordsByNamespace = index(standbyKind.kind, (stored) => recordOf(stored)?.claim.namespace);
    this.#openJobsByNamespace = index("Job", (stored) => (isOpenJob(stored) ? stored.ref.namespace : undefined));
    this.#podsByJob = index("Pod", (stored) => {
      const owner = controllerOf(typed(stored).object);
      return owner?.kind === "Job" ? owner.uid : undefined;
    });
  }

  get<Type extends KubernetesObject>(ref: ResourceRef): Stored<Type> | undefined {
    const stored = this.informer.get(ref);
    return stored && typed<Type>(stored);
  }

  claim(name: ClaimName): Stored<PersistentVolumeClaim> | undefined {
    return this.get({ kind: "PersistentVolumeClaim", ...name });
  }

  /** An operator may have made a second PersistentVolume for the data, to give it to a new claim. That counts once the first has lost its claim. */
  volumeWith(id: string): Stored<PersistentVolume> | undefined {
    const volumes = this.#volumesById(id)
      .toSorted((one, other) => one.createRevision - other.createRevision)
      .map((stored) => typed<PersistentVolume>(stored));
    return volumes.find(({ object }) => this.claimOf(object) !== undefined) ?? volumes.at(-1);
  }

  claimOf({ spec }: PersistentVolume): Stored<PersistentVolumeClaim> | undefined {
    const { namespace = "default", name = "", uid } = spec?.claimRef ?? {};
    const claim = this.claim({ namespace, name });
    return claim?.object.metadata.uid === uid ? claim : undefined;
  }

  /** The uid of the claim's hold. One from a backup has no lease, and does not count. */
  holdOn(name: ClaimName): string | undefined {
    const stored = this.informer.get(holdRef(name));
    return stored?.lease === undefined ? undefined : typed(stored).object.metadata.uid;
  }

  idOfVolume(name: string | undefined): string | undefined {
    const volume = this.get({ kind: "PersistentVolume", name: name ?? "" });
    return volume && standbyIdOf(volume.object);
  }

  idOfClaim(name: ClaimName): string | undefined {
    return this.idOfVolume(this.claim(name)?.object.spec?.volumeName);
  }

  /** The unfinished ones, except those that only view its history. */
  podsOf(volume: PersistentVolume): readonly Stored<Pod>[] {
    const { namespace = "default", name = "" } = this.claimOf(volume)?.ref ?? {};
    return this.#podsByClaim(claimText({ namespace, name }))
      .map((stored) => typed<Pod>(stored))
      .filter(({ object }) => !isPodFinished(object) && !isViewer(object));
  }

  podsOn(node: string): readonly Pod[] {
    return this.#podsByNode(node).map((stored) => typed<Pod>(stored).object);
  }

  recordsOn(node: string): readonly VolumeRecord[] {
    return this.#recordsByNode(node).flatMap((stored) => recordOf(stored) ?? []);
  }

  recordsIn(namespace: string): readonly VolumeRecord[] {
    return this.#recordsByNamespace(namespace).flatMap((stored) => recordOf(stored) ?? []);
  }

  /** Those that will wait for copies, or do. */
  openJobsIn(namespace: string): readonly Stored<Job>[] {
    return this.#openJobsByNamespace(namespace).map((stored) => typed<Job>(stored));
  }

  podsOfJob({ metadata }: Job): readonly Stored<Pod>[] {
    return this.#podsByJob(metadata.uid ?? "").map((stored) => typed<Pod>(stored));
  }

  /** The nodes that have been granted the volume. Only a restore makes them more than one. */
  attachedTo(volume: PersistentVolume): readonly string[] {
    const attachments = this.#attachmentsByVolume(uniqueVolumeName(volume) ?? "");
    return attachments.map((stored) => typed<VolumeAttachment>(stored).object.spec.nodeName);
  }

  idsOn(node: string): readonly string[] {
    return this.#recordsByNode(node).map(({ ref }) => ref.name);
  }

  /** The volumes that a change of this object concerns. Changes of nodes, classes and other pods are found at the next look. */
  idsAffectedBy(stored: CatalogObject): readonly (string | undefined)[] {
    switch (stored.ref.kind) {
      case standbyKind.kind:
        return [stored.ref.name];
      case volumeHoldKind.kind:
        return [this.idOfClaim({ namespace: stored.ref.namespace ?? "default", name: stored.ref.name })];
      case "PersistentVolume":
        return [standbyIdOf(typed(stored).object)];
      case "PersistentVolumeClaim":
        return [
          this.idOfVolume(typed<PersistentVolumeClaim>(stored).object.spec?.volumeName),
          // A replaced pool expires only while its claim has data.
          ...this.recordsIn(stored.ref.namespace ?? "")
            .filter(({ claim, isReplaced }) => isReplaced && claim.name === stored.ref.name)
            .map(({ id }) => id),
        ];
      case "VolumeAttachment":
        return [this.idOfVolume(typed<VolumeAttachment>(stored).object.spec.source.persistentVolumeName)];
      case "Pod":
        return claimsOf(typed<Pod>(stored).object).map((claim) => this.idOfClaim(claim));
      case "Job":
        return isOpenJob(stored) && isConditionTrue(typed<Job>(stored).object.status?.conditions, "SuccessCriteriaMet")
          ? this.recordsIn(stored.ref.namespace ?? "").map(({ id }) => id)
          : [];
      default:
        return [];
    }
  }
}
