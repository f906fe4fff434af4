import { standbyProvisioner } from "@revoada/workload/internal/objects";
import type { KubernetesObject, PodSpec } from "@revoada/workload/objects";
import { deletedConfigName, type Program } from "./programs.ts";

export const maxLossMs = 40_000;

function object(apiVersion: string, kind: string, name: string, fields: object): KubernetesObject {
  const metadata = kind.endsWith("Class") ? { name } : { name, namespace: "default" };
  return { apiVersion, kind, metadata, ...fields };
}

/** The objects that programs refer to. */
export function sharedManifests(copies: number): readonly KubernetesObject[] {
  const storageClass = (name: string, maxLoss: string): KubernetesObject =>
    object("storage.k8s.io/v1", "StorageClass", name, {
      provisioner: standbyProvisioner,
      volumeBindingMode: "WaitForFirstConsumer",
      parameters: { copies: String(copies), interval: "3s", maxLoss },
    });
  return [
    storageClass("standby", `${maxLossMs}ms`),
    storageClass("lossless", "0s"),
    object("scheduling.k8s.io/v1", "PriorityClass", "important", { value: 1000 }),
    object("v1", "ConfigMap", deletedConfigName, { data: {} }),
  ];
}

function claimsOf({ name, claims = [] }: Program): readonly KubernetesObject[] {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "16Mi" } } };
  return claims.map((storageClassName, index) =>
    object("v1", "PersistentVolumeClaim", `${name}-data${index}`, {
      spec: storageClassName === "local" ? spec : { ...spec, storageClassName },
    }),
  );
}

/** The claims of a program, and its controller or pod. `container` says what it runs. */
export function programManifests(
  program: Program,
  container: Partial<PodSpec["containers"][number]>,
): readonly KubernetesObject[] {
  const { name, kind, replicas, annotations = {}, controller } = program;
  const claims = claimsOf(program);
  const labels = { app: name };
  const spec = {
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    restartPolicy: kind === "Job" ? "Never" : "Always",
    containers: [{ name: "main", ...container, ...program.container }],
    volumes: claims.map(({ metadata }, index) => ({
      name: `data${index}`,
      persistentVolumeClaim: { claimName: metadata.name },
    })),
    ...program.pod,
  };
  const template = { metadata: { labels, annotations }, spec };
  if (kind === "Pod") {
    const pod = object("v1", kind, `${name}-0`, { spec });
    return [...claims, { ...pod, metadata: { ...pod.metadata, ...template.metadata } }];
  }
  if (kind === "Job") return [...claims, object("batch/v1", kind, name, { spec: { template, ...controller } })];
  const set = { selector: { matchLabels: labels }, template, ...(kind !== "DaemonSet" && { replicas }), ...controller };
  return [...claims, object("apps/v1", kind, name, { spec: set })];
}
