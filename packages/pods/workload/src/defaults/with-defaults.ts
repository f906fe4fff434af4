import type { Namespace, Node, Secret } from "../types/core.ts";
import type { KubernetesObject } from "../types/meta.ts";
import type { Endpoints } from "../types/service.ts";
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
const defaults = new Map<string, (object: never) => KubernetesObject>([
  ["v1 Pod", withPodDefaults],
  ["v1 Service", withServiceDefaults],
  ["v1 Secret", (object: Secret) => fill(object, { type: "Opaque" })],
  ["v1 Namespace", withNamespaceDefaults],
  ["v1 Node", withNodeDefaults],
  ["v1 Endpoints", withEndpointsDefaults],
  ["v1 PersistentVolumeClaim", withClaimDefaults],
  ["apps/v1 Deployment", withDeploymentDefaults],
  ["apps/v1 ReplicaSet", withReplicaSetDefaults],
  ["apps/v1 StatefulSet", withStatefulSetDefaults],
  ["apps/v1 DaemonSet", withDaemonSetDefaults],
  ["batch/v1 Job", withJobDefaults],
  ["batch/v1 CronJob", withCronJobDefaults],
]);

/**
 * Applies kube-apiserver's defaults without changing the argument. Unknown kinds are returned as they are. Validate
 * untrusted objects first.
 */
export function withDefaults<Type extends KubernetesObject>(object: Type): Type {
  const complete = defaults.get(`${object.apiVersion} ${object.kind}`);
  return complete === undefined ? object : (complete(object as never) as Type);
}
