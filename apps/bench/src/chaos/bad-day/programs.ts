import { readFile } from "node:fs/promises";
import type { KubernetesObject, PodSpec } from "@revoada/workload/objects";
import { workload } from "../../workloads/manifests.ts";

/** A program's own record of its start. The cluster's view of its pods is not trusted. */
export interface Start {
  readonly program: string;
  readonly node: string;
  /** Since the epoch. */
  readonly atMs: number;
}

/** The programs that run all day, and their replicas. */
export const replicas = { postgres: 1, deployment: 3, singleton: 1 } as const;

const jobSeconds = 15;
const jobKinds = [
  ["plain", {}],
  ["no-retry", { backoffLimit: 0 }],
  ["no-overlap", { podReplacementPolicy: "Failed" }],
] as const;

export const isJob = (program: string): boolean => program.startsWith("job-");

/** PostgreSQL refuses to run as root. */
const nobody = 65_534;

function recording(journal: string, program: string, script: string): PodSpec["containers"][number] {
  return {
    name: "main",
    // Kubernetes turns `$$` into `$`, and would take `$(date)` for a variable.
    command: ["sh", "-ec", `echo ${program} $NODE $$(date +%s%3N) >>"$JOURNAL"; ${script}`],
    env: [
      { name: "JOURNAL", value: journal },
      { name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } },
    ],
  };
}

function jobPod(journal: string): { readonly spec: PodSpec } {
  const main = recording(journal, "$JOB", `exec sleep ${jobSeconds}`);
  const name = { name: "JOB", valueFrom: { fieldRef: { fieldPath: "metadata.labels['job-name']" } } };
  return { spec: { restartPolicy: "Never", containers: [{ ...main, env: [...(main.env ?? []), name] }] } };
}

/** PostgreSQL on a local volume, a Deployment, a singleton that may move, and a CronJob that forbids overlap. */
export function standingPrograms(journal: string, postgresDirectory: string): readonly KubernetesObject[] {
  const script = `cd /data
    if [ ! -d pg ]; then
      rm -rf new; ${postgresDirectory}/initdb --no-locale --auth=trust --username=postgres new
      echo host all all samenet trust >>new/pg_hba.conf; mv new pg
    fi
    exec ${postgresDirectory}/postgres -D pg -h 0.0.0.0 -p 5432 -k '' -c dynamic_shared_memory_type=mmap`;
  const server = {
    ...recording(journal, "postgres", script),
    ports: [{ containerPort: 5432, hostPort: 5432 }],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const claim = {
    ...{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data", namespace: "default" } },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  };
  const idle = (program: string): PodSpec => ({ containers: [recording(journal, program, "exec sleep 86400")] });
  const jobTemplate = { spec: { template: jobPod(journal) } };
  const cronJob = {
    ...{ apiVersion: "batch/v1", kind: "CronJob", metadata: { name: "job-forbid", namespace: "default" } },
    spec: { schedule: "* * * * *", concurrencyPolicy: "Forbid", jobTemplate },
  };
  return [
    claim,
    workload("StatefulSet", "postgres", {
      securityContext: { runAsUser: nobody, runAsGroup: nobody, fsGroup: nobody },
      containers: [server],
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
    }),
    workload("Deployment", "deployment", idle("deployment"), replicas.deployment),
    workload("StatefulSet", "singleton", idle("singleton")),
    cronJob,
  ];
}

/** A Job that outlasts several faults. Its name tells its kind. */
export function job(journal: string, serial: number): KubernetesObject {
  const [kind, settings] = jobKinds[serial % jobKinds.length] ?? jobKinds[0];
  const name = `job-${serial}-${kind}`;
  const fields = { spec: { ...settings, template: jobPod(journal) } };
  return { apiVersion: "batch/v1", kind: "Job", metadata: { name, namespace: "default" }, ...fields };
}

export async function readStarts(journal: string): Promise<readonly Start[]> {
  const lines = (await readFile(journal, "utf8")).matchAll(/^(\S+) (\S+) (\d+)\n/gm);
  return [...lines].map(([, program = "", node = "", atMs]) => ({ program, node, atMs: Number(atMs) }));
}
