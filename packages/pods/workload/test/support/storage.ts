import { type KubernetesObject, objectOf, type Pod } from "@revoada/workload/objects";
import { isVolumeGranted, uniqueVolumeName } from "../../src/contract/external-volume.ts";
import { claimRange, parseClaim, subjectOfKey } from "../../src/contract/session.ts";
import { refOf } from "../../src/helpers/objects.ts";
import { isPodActive } from "../../src/helpers/pods.ts";
import type { Node } from "../../src/types/core.ts";
import type { VolumeAttachment } from "../../src/types/storage.ts";
import { TestCluster } from "../support.ts";

export const driverName = "disk.example.org";
export const nodeNames = ["one", "two", "three"] as const;
export const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
export const fencing = (value: string) => ({ "revoada.dev/fencing": value });

export function storage(kind: string, name: string, rest: object, annotations: object = {}): any {
  return { apiVersion: "storage.k8s.io/v1", kind, metadata: { name, annotations }, ...rest };
}

export const storageClass = (rest: object = {}, annotations: object = {}) =>
  storage("StorageClass", "disks", { provisioner: driverName, ...rest }, annotations);
export const csiDriver = (spec: object = {}, annotations: object = {}) =>
  storage("CSIDriver", driverName, { spec }, annotations);
export const csiNode = (name: string, entry: object = {}) =>
  storage("CSINode", name, { spec: { drivers: [{ name: driverName, nodeID: name, ...entry }] } });

export function claim(name = "data", spec: object = {}): any {
  const wanted = {
    storageClassName: "disks",
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "1Gi" } },
  };
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name, namespace: "default" },
    spec: { ...wanted, ...spec },
  };
}

export function volume(name = "disk", spec: object = {}): any {
  const source = "nfs" in spec ? {} : { csi: { driver: driverName, volumeHandle: name } };
  const offered = { storageClassName: "disks", accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" } };
  return { apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec: { ...offered, ...source, ...spec } };
}

export function pod(name: string, spec: object = {}): Pod {
  const containers = [{ name: "main", command: ["db"] }];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default" },
    spec: { containers, volumes, ...spec },
  };
}

/** The real controllers, with models of an attacher and of three machines that mount the volume `disk`. Each call of a model takes one step. */
export class StorageCluster extends TestCluster {
  /** By node: the uid of the attachment through which the storage system gives it access. */
  readonly access = new Map<string, string | undefined>();
  /** By node: its access at the time of the mount. A mount stays, with its dirty pages, while the node is cut off. */
  readonly mounts = new Map<string, string | undefined>();
  /** By node: the pods that may use its mount. */
  readonly #users = new Map<string, readonly (string | undefined)[]>();

  static async start(...objects: readonly any[]): Promise<StorageCluster> {
    const cluster = new StorageCluster(nodeNames.map((name) => ({ name })));
    await cluster.takeDuty();
    await cluster.clock.advanceAsync(50);
    await cluster.register();
    for (const name of nodeNames) await cluster.openSession(name);
    await cluster.settle(...nodeNames.map((name) => csiNode(name)), ...objects);
    return cluster;
  }

  /** Reads only the kind's own range, because the models list in every step. */
  override async list<Type extends KubernetesObject>(kind: string): Promise<readonly Type[]> {
    const { items } = await this.objects.list({ group: kind === "VolumeAttachment" ? "storage.k8s.io" : "", kind });
    return items.map((item) => objectOf<Type>(item));
  }

  async settle(...objects: readonly any[]): Promise<void> {
    for (const object of objects) await this.apply(object);
    for (let step = 0; step < 10; step += 1) {
      await this.clock.advanceAsync(50);
      await this.stepAttacher();
      for (const name of nodeNames) await this.stepAgent(name);
    }
  }

  async stepAttacher(): Promise<void> {
    for (const listed of await this.list<VolumeAttachment>("VolumeAttachment"))
      await this.change<VolumeAttachment>(refOf(listed), (one) => {
        const { metadata, spec, status } = one;
        if (spec.attacher !== driverName) return one;
        if (metadata.deletionTimestamp !== undefined) return void this.access.delete(spec.nodeName);
        if (metadata.finalizers === undefined) return { ...one, metadata: { ...metadata, finalizers: ["attacher"] } };
        this.access.set(spec.nodeName, metadata.uid);
        return status?.attached ? one : { ...one, status: { attached: true } };
      });
  }

  async stepAgent(node: string): Promise<void> {
    const disk = await this.get({ kind: "PersistentVolume", name: "disk" });
    if (!this.nodes.isAlive(node) || disk === undefined) return;
    const name = uniqueVolumeName(disk) ?? "";
    const pods = (await this.list<Pod>("Pod")).filter(({ spec }) => spec.nodeName === node);
    const wanting = pods.filter(isPodActive).map(({ metadata }) => metadata.uid);
    const ended = this.#users.get(node)?.filter((uid) => !wanting.includes(uid)) ?? [];
    const isUnused = ended.length === (this.#users.get(node)?.length ?? 0);
    const hasUnmounted = isUnused && this.mounts.delete(node);
    this.#users.set(node, wanting);
    for (const one of pods.filter((other) => !isPodActive(other))) await this.change(refOf(one), () => undefined);
    await this.#endClaims(node);
    let isInUse = this.mounts.has(node);
    await this.change<Node>({ kind: "Node", name: node }, (now) => {
      isInUse = this.mounts.has(node) || (!hasUnmounted && wanting.length > 0 && isVolumeGranted(now, name));
      const isListed = now.status?.volumesInUse?.includes(name) === true;
      return isInUse === isListed ? now : { ...now, status: { ...now.status, volumesInUse: isInUse ? [name] : [] } };
    });
    if (isInUse && !this.mounts.has(node)) this.mounts.set(node, this.access.get(node));
  }

  async #endClaims(node: string): Promise<void> {
    const { entries } = await this.keys.range(claimRange);
    const uids = (await this.list<Pod>("Pod")).map(({ metadata }) => metadata.uid);
    for (const { key, value } of entries)
      if (parseClaim(value).node === node && !uids.includes(subjectOfKey(key))) await this.endClaim(subjectOfKey(key));
  }

  async lose(node: string): Promise<void> {
    this.nodes.set(node, { isAlive: false });
    await this.endSession(node);
    await this.settle();
  }

  async revive(node: string): Promise<void> {
    this.nodes.set(node, { isAlive: true });
    await this.openSession(node);
  }

  setOutOfService(name: string, isSet = true): Promise<void> {
    const taints = isSet ? [{ key: "node.kubernetes.io/out-of-service", effect: "NoExecute" } as const] : [];
    return this.change<Node>({ kind: "Node", name }, (node) => ({ ...node, spec: { ...node.spec, taints } }));
  }

  async attachedNodes(): Promise<readonly string[]> {
    return (await this.list<VolumeAttachment>("VolumeAttachment")).map(({ spec }) => spec.nodeName);
  }

  /** The messages in the conditions of all pods. */
  async conditions(): Promise<string> {
    const pods = await this.list<Pod>("Pod");
    return pods.flatMap(({ status }) => status?.conditions?.map(({ message }) => message) ?? []).join("\n");
  }

  async events(): Promise<string> {
    return (await this.list<any>("Event")).map(({ reason, message }) => `${reason}: ${message}`).join("\n");
  }
}
