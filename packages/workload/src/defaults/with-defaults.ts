import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from "../types/apps.ts";
import type { CronJob, Job } from "../types/batch.ts";
import type { Namespace, Node, Secret } from "../types/core.ts";
import type { KubernetesObject } from "../types/meta.ts";
import type { Pod } from "../types/pod.ts";
import type { Endpoints, Service } from "../types/service.ts";
import type { PersistentVolumeClaim } from "../types/volume.ts";
import { change, changeEach, fill } from "./fill.ts";
import { withPodDefaults } from "./pod.ts";
import { withServiceDefaults } from "./service.ts";
import { withClaimDefaults } from "./volume.ts";
import {
  withCronJobDefaults,
  withDaemonSetDefaults,
  withDeploymentDefaults,
  withJobDefaults,
  withReplicaSetDefaults,
  withStatefulSetDefaults,
} from "./workloads.ts";

function withNamespaceDefaults(namespace: Namespace): Namespace {
  const { name, labels } = namespace.metadata;
  return {
    ...namespace,
    metadata: { ...namespace.metadata, labels: { ...labels, "kubernetes.io/metadata.name": name } },
    status: fill(namespace.status ?? {}, { phase: "Active" }),
  };
}

function withNodeDefaults(node: Node): Node {
  return change(node, "status", (status) =>
    status.capacity === undefined ? status : fill(status, { allocatable: status.capacity }),
  );
}

function withEndpointsDefaults(endpoints: Endpoints): Endpoints {
  return changeEach(endpoints, "subsets", (subset) =>
    changeEach(subset, "ports", (port) => fill(port, { protocol: "TCP" })),
  );
}

/** By group and kind. */
const defaults: ReadonlyMap<string, (object: never) => KubernetesObject> = new Map<
  string,
  (object: never) => KubernetesObject
>([
  ["v1 Pod", (object: Pod) => withPodDefaults(object)],
  ["v1 Service", (object: Service) => withServiceDefaults(object)],
  ["v1 Secret", (object: Secret) => fill(object, { type: "Opaque" })],
  ["v1 Namespace", (object: Namespace) => withNamespaceDefaults(object)],
  ["v1 Node", (object: Node) => withNodeDefaults(object)],
  ["v1 Endpoints", (object: Endpoints) => withEndpointsDefaults(object)],
  ["v1 PersistentVolumeClaim", (object: PersistentVolumeClaim) => withClaimDefaults(object)],
  ["apps/v1 Deployment", (object: Deployment) => withDeploymentDefaults(object)],
  ["apps/v1 ReplicaSet", (object: ReplicaSet) => withReplicaSetDefaults(object)],
  ["apps/v1 StatefulSet", (object: StatefulSet) => withStatefulSetDefaults(object)],
  ["apps/v1 DaemonSet", (object: DaemonSet) => withDaemonSetDefaults(object)],
  ["batch/v1 Job", (object: Job) => withJobDefaults(object)],
  ["batch/v1 CronJob", (object: CronJob) => withCronJobDefaults(object)],
]);

/**
 * Applies kube-apiserver's defaults without changing the argument. Unknown kinds are returned as they are. Validate
 * untrusted objects first.
 */
export function withDefaults<Type extends KubernetesObject>(object: Type): Type {
  const complete = defaults.get(`${object.apiVersion} ${object.kind}`);
  return complete === undefined ? object : (complete(object as never) as Type);
}
