/** Reads what the cluster has stored about the data on its disks. */
import { type DataOnDisks, readDataOnDisks } from "@revoada/backup/internal";
import type { ObjectCatalog, ServiceHost } from "@revoada/fabric";
import { overlay } from "@revoada/host/internal/service";
import { allStored } from "@revoada/pod-host/internal/volumes";
import { ignore, waitAtMost } from "@revoada/utils";
import { usableObject } from "@revoada/workload/internal/controller";
import {
  type Job,
  type Node,
  type PersistentVolume,
  type PersistentVolumeClaim,
  volumeHoldKind,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";

const quorumMs = 2_000;

export interface Facts extends DataOnDisks {
  /** They are from this node's replica, which no quorum has confirmed. */
  readonly isStale: boolean;
  readonly nowMs: number;
  readonly volumes: readonly PersistentVolume[];
  readonly claims: readonly PersistentVolumeClaim[];
  /** The claims that are being moved or restored, as `namespace/name`. */
  readonly held: ReadonlySet<string>;
  readonly pods: readonly Pod[];
  readonly jobs: readonly Job[];
  readonly nodes: readonly Node[];
}

function staleObjects(objects: ObjectCatalog): ObjectCatalog {
  return overlay(objects, {
    get: (ref, options) => objects.get(ref, { ...options, consistency: "stale" }),
    list: (selector, options) => objects.list(selector, { ...options, consistency: "stale" }),
  });
}

/** Full disks may have cost the quorum, so this falls back on the local replica. */
export async function readFacts(host: ServiceHost): Promise<Facts> {
  const probe = host.objects.get({ kind: "Node", name: host.node.name }).then(() => true, ignore("there is no quorum"));
  const isStale = (await waitAtMost(quorumMs, probe, host)) !== true && host.cluster.replica().holdsReplica();
  const objects = isStale ? staleObjects(host.objects) : host.objects;
  const list = async <Type extends KubernetesObject>(kind: string, group = ""): Promise<readonly Type[]> =>
    (await allStored({ objects }, { group, kind })).map((stored) => usableObject<Type>(stored));
  const holds = (await allStored({ objects }, volumeHoldKind)).filter(({ lease }) => lease !== undefined);
  return {
    ...(await readDataOnDisks({ ...host, objects }, isStale ? { consistency: "stale" } : {})),
    isStale,
    nowMs: host.clock.wallMs(),
    held: new Set(holds.map(({ ref }) => `${ref.namespace}/${ref.name}`)),
    volumes: await list("PersistentVolume"),
    claims: await list("PersistentVolumeClaim"),
    pods: await list("Pod"),
    jobs: await list("Job", "batch"),
    nodes: await list("Node"),
  };
}
