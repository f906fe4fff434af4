/** The class and the programs of the runs on standby volumes. */
import { noLimitBytes } from "@revoada/workload/internal/objects";
import { postgresDirectory as postgres } from "../chaos/host.ts";

export const maxLossMs = 60_000;
/** The default history, with hours of 10 s. Earlier releases refuse the parameter. */
export const fastHistory = "10s for 4m, 4m for 28m";
export const sqlitePort = 5500;

const nobody = 65_534;
const table = "create table if not exists rows (id integer primary key, filler text)";

/** A shell script with a volume at `/data`. */
export interface Program {
  readonly name: string;
  readonly script: string;
  readonly user?: number;
}

/** The class `standby`, with a copy on both other machines. */
export function standbyClass(interval?: string, history?: string): object {
  return {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "standby" },
    provisioner: "revoada.dev/standby",
    volumeBindingMode: "WaitForFirstConsumer",
    parameters: { copies: "2", maxLoss: `${maxLossMs / 1000}s`, interval, history },
  };
}

/** PostgreSQL with page checksums, on loopback. */
export function postgresProgram(port = 5432): Program {
  // The machines share /dev/shm.
  const settings = "-D pg -c dynamic_shared_memory_type=sysv";
  const script = `cd /data
    if [ ! -d pg ]; then
      ${postgres}/initdb --no-sync --data-checksums --no-locale --auth=trust --username=postgres pg
      echo '${table}; create extension amcheck' | ${postgres}/postgres --single ${settings} postgres
      sync -f pg
    fi
    chmod 700 pg
    exec ${postgres}/postgres ${settings} -h 127.0.0.1 -p ${port} -k ''`;
  return { name: "postgres", script };
}

/** A shell of SQLite for each connection on loopback. Every commit is synced. */
export const sqliteProgram: Program = {
  name: "sqlite",
  // PostgreSQL does not start if a process of its own user has the pid in its old lock file.
  user: nobody - 1,
  script: `cd /data
    sqlite3 db 'pragma journal_mode = wal; ${table}'
    printf '.timeout 20000\\npragma synchronous = full;\\n' >settings
    exec socat -t 60 TCP-LISTEN:${sqlitePort},bind=127.0.0.1,reuseaddr,fork EXEC:'sqlite3 -batch -bail -init settings db'`,
};

/** One pod with these programs, which share the claim `data-NAME-0`. */
export function statefulSet(
  name: string,
  programs: readonly Program[],
  storage: string,
  storageClassName = "standby",
): object {
  const labels = { app: name };
  const containers = programs.map((program) => ({
    name: program.name,
    command: ["sh", "-ec", program.script],
    securityContext: { runAsUser: program.user ?? nobody, runAsGroup: nobody },
    // At SIGTERM, PostgreSQL would wait for its clients.
    lifecycle: { stopSignal: "SIGINT" },
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  }));
  const securityContext = { fsGroup: nobody, fsGroupChangePolicy: "OnRootMismatch" };
  const claim = { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } };
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name, namespace: "default" },
    spec: {
      replicas: 1,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { os: { name: "linux" }, securityContext, containers } },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
    },
  };
}

/** A pod on one machine with a volume that has no limit. It makes a file of its name there, and sleeps. */
export function unlimitedApp(name: string, node: string): readonly object[] {
  const metadata = { name, namespace: "default" };
  const resources = { requests: { storage: String(noLimitBytes) } };
  const container = {
    name,
    command: ["sh", "-ec", `touch /data/${name}; exec sleep infinity`],
    securityContext: { runAsUser: nobody - 2, runAsGroup: nobody },
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const claim = { storageClassName: "standby", accessModes: ["ReadWriteOnce"], resources };
  const pod = {
    nodeSelector: { "kubernetes.io/hostname": node },
    terminationGracePeriodSeconds: 1,
    containers: [container],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: name } }],
  };
  return [
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: claim },
    { apiVersion: "v1", kind: "Pod", metadata, spec: pod },
  ];
}
