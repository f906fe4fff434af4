/** The programs of a soak. */
import { testImage } from "@revoada/harness/machines";
import type { PodSpec } from "@revoada/workload/objects";
import { standbyClass } from "../standby/objects.ts";
import { workload } from "../workloads/manifests.ts";

type Container = PodSpec["containers"][number];

const port = 8080;
const nobody = 65_534;
const terminationGracePeriodSeconds = 1;
const settings = { name: "settings", configMap: { name: "settings" } };

function metadataOf(name: string): object {
  return { name, namespace: "default" };
}

function shell(script: string): Container {
  return { name: "main", command: ["sh", "-c", script] };
}

/** A web server with a probe of each kind. */
function web(image?: string): PodSpec {
  const container = {
    ...shell(`exec busybox httpd -f -p \${PORT:-${port}} -h /settings`),
    ...(image !== undefined && { image }),
    ports: [{ containerPort: port }],
    volumeMounts: [{ name: settings.name, mountPath: "/settings" }],
    startupProbe: { tcpSocket: { port }, periodSeconds: 1, failureThreshold: 60 },
    readinessProbe: { httpGet: { port, path: "/greeting" }, periodSeconds: 1, timeoutSeconds: 10 },
    livenessProbe: { exec: { command: ["true"] }, periodSeconds: 3, timeoutSeconds: 10 },
  };
  return { terminationGracePeriodSeconds, containers: [container], volumes: [settings] };
}

/** Rewrites a file of a standby volume. */
const writer: PodSpec = {
  nodeSelector: { "kubernetes.io/hostname": "n2" },
  securityContext: { runAsUser: nobody, runAsGroup: nobody, fsGroup: nobody },
  containers: [
    {
      ...shell("while sleep 1; do head -c 1000000 /dev/urandom 1<>/data/file; done"),
      volumeMounts: [{ name: "data", mountPath: "/data" }],
    },
  ],
  volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
};

/** What exists from start to end. */
export function standingObjects(): readonly object[] {
  const crash = { terminationGracePeriodSeconds, containers: [shell("echo failing; exit 1")] };
  const chatter = shell("while sleep 1; do head -c 400000 /dev/zero | base64 -w 1000; done");
  const claim = {
    storageClassName: "standby",
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "64Mi" } },
  };
  const service = { selector: { app: "rolled-web" }, ports: [{ port }] };
  return [
    standbyClass("5s"),
    { apiVersion: "v1", kind: "ConfigMap", metadata: metadataOf("settings"), data: { greeting: "hello" } },
    { apiVersion: "v1", kind: "ConfigMap", metadata: metadataOf("bulk") },
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: metadataOf("data"), spec: claim },
    { apiVersion: "v1", kind: "Service", metadata: metadataOf("web"), spec: service },
    workload("StatefulSet", "writer", writer),
    workload("StatefulSet", "chatter", { nodeSelector: { "kubernetes.io/hostname": "n2" }, containers: [chatter] }),
    workload("Deployment", "web", web(), 3),
    workload("Deployment", "crash", crash),
    workload("Deployment", "rolled-web", web(testImage)),
    workload("Deployment", "fresh-crash", crash, 2),
  ];
}

/** A short Job that is deleted soon after its end. Some run in a container, and some fail. */
export function job(serial: number): object {
  const container = {
    ...shell(`cat /settings/greeting; exit ${serial % 7 === 0 ? 1 : 0}`),
    ...(serial % 10 === 0 && { image: testImage }),
    volumeMounts: [{ name: settings.name, mountPath: "/settings" }],
  };
  const template = { spec: { restartPolicy: "Never", containers: [container], volumes: [settings] } };
  const spec = { backoffLimit: 0, ttlSecondsAfterFinished: 3, template };
  return { apiVersion: "batch/v1", kind: "Job", metadata: metadataOf(`job-${serial}`), spec };
}
