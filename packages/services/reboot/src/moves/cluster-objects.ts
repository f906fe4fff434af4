/** The objects on which moves are decided. */
import type { CatalogObject, ResourceRef, ServiceHost } from "@revoada/fabric";
import { recordOf, type VolumeRecord } from "@revoada/standby/internal";
import { Notifier, waitAtMost } from "@revoada/utils";
import { Informer } from "@revoada/workload/controller";
import { readObject } from "@revoada/workload/internal/agent";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import {
  controllerOf,
  isPodActive,
  type Node,
  type PersistentVolume,
  type PersistentVolumeClaim,
  refTo,
  standbyIdOf,
  standbyKind,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";

export const nomadAllocations = { group: "nomad.revoada.dev", kind: "NomadAllocation" } as const;

const selectors = [
  ...["Namespace", "Node", "PersistentVolume", "PersistentVolumeClaim", "Pod", "ReplicationController"].map((kind) => ({
    group: "",
    kind,
  })),
  ...["Deployment", "ReplicaSet", "StatefulSet"].map((kind) => ({ group: "apps", kind })),
  { group: "policy", kind: "PodDisruptionBudget" },
  { group: "node.k8s.io", kind: "RuntimeClass" },
  standbyKind,
  nomadAllocations,
];

const decoded = new WeakMap<CatalogObject, KubernetesObject>();

function decode<Type extends KubernetesObject>(stored: CatalogObject): Type {
  const object = decoded.get(stored) ?? usableObject(stored);
  decoded.set(stored, object);
  return object as Type;
}

type ObjectsHost = Pick<ServiceHost, "objects" | "nodes" | "clock" | "logger" | "signal">;

/** Follows the catalog for the time of one step, which ends with the host's signal. */
export class ClusterObjects {
  readonly informer: Informer;
  /** What the scheduler's filters read. */
  readonly index = {
    get: (ref: ResourceRef): ReturnType<typeof readObject>["item"] | undefined => {
      const stored = this.informer.get(ref);
      return stored && readObject(stored).item;
    },
  };
  readonly #host: ObjectsHost;
  readonly #changed = new Notifier();

  constructor(host: ObjectsHost) {
    this.#host = host;
    this.informer = new Informer(host, selectors, undefined, (stored) => storedFault(stored) === undefined);
    this.informer.onChange(() => this.#changed.notify());
  }

  get<Type extends KubernetesObject>(ref: ResourceRef): Type | undefined {
    const stored = this.informer.get(ref);
    return stored && decode<Type>(stored);
  }

  all<Type extends KubernetesObject>(kind: string): readonly Type[] {
    return Array.from(this.informer.ofKind(kind), (stored) => decode<Type>(stored));
  }

  node(name: string): Node | undefined {
    return this.get({ kind: "Node", name });
  }

  liveNodes(): readonly Node[] {
    return this.#host.nodes.list().flatMap(({ name, isAlive }) => (isAlive && this.node(name)) || []);
  }

  /** Those that have not finished, and are not being deleted. */
  activePods(): readonly Pod[] {
    return this.all<Pod>("Pod").filter(isPodActive);
  }

  /** The present state of a pod. Undefined once it is gone, also if another has its name. */
  current({ metadata: { name, namespace = "default", uid } }: Pod): Pod | undefined {
    const pod = this.get<Pod>({ kind: "Pod", namespace, name });
    return pod?.metadata.uid === uid ? pod : undefined;
  }

  ownerOf<Type extends KubernetesObject>(object: KubernetesObject | undefined): Type | undefined {
    const owner = object && controllerOf(object);
    return owner && this.get<Type>(refTo(owner, owner.name, object.metadata.namespace));
  }

  /** Without the pools that no PersistentVolume names, as after a restore. Nothing updates their copies. */
  volumes(): readonly VolumeRecord[] {
    return this.all<PersistentVolume>("PersistentVolume").flatMap((volume) => this.#recordOf(volume) ?? []);
  }

  /** Undefined unless the claim has a standby volume. */
  volumeOf({ spec }: PersistentVolumeClaim): VolumeRecord | undefined {
    const volume = this.get<PersistentVolume>({ kind: "PersistentVolume", name: spec?.volumeName ?? "" });
    return volume && this.#recordOf(volume);
  }

  /** Resolves with whether the condition came true in time. */
  async until(condition: () => boolean, withinMs: number): Promise<boolean> {
    const { clock, signal } = this.#host;
    const deadlineMs = clock.monotonicMs() + withinMs;
    while (!condition()) {
      const leftMs = deadlineMs - clock.monotonicMs();
      if (leftMs <= 0) return false;
      await waitAtMost(leftMs, this.#changed.next(signal), { clock, signal });
      signal.throwIfAborted();
    }
    return true;
  }

  #recordOf(volume: PersistentVolume): VolumeRecord | undefined {
    const id = standbyIdOf(volume);
    return id === undefined ? undefined : recordOf(this.informer.get({ ...standbyKind, name: id }));
  }
}
