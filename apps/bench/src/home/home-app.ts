/** The web apps of a home, as their owner writes them: Compose files, and Kubernetes objects. */
import { randomUUID } from "node:crypto";

/** A web app at `https://NAME.example.org`. */
export interface HomeApp {
  /** Also its name in `revoada apps`. */
  readonly name: string;
  readonly kind: "compose" | "kubernetes";
  /** An app without data has two replicas, which are updated in turn. */
  readonly data: "local" | "standby" | "none";
  /** For an app without data, instead of two. */
  readonly replicas?: number;
  /** Keeps its records in PostgreSQL. For Compose only. */
  readonly hasDatabase?: boolean;
  /** What it answers at `/`, if not its records. */
  readonly frontPage?: "302" | "401" | "404";
}

export function hostOf(name: string): string {
  return `${name}.example.org`;
}

export function namespaceOf({ name, kind }: HomeApp): string {
  return kind === "compose" ? name : "default";
}

/** JSON is valid YAML. */
export function composeFileOf({ name, data, hasDatabase, frontPage }: HomeApp): object {
  const password = randomUUID();
  const web = {
    image: "home/web:1",
    restart: "always",
    environment: { FRONT: frontPage ?? "" },
    expose: [8080],
    volumes: ["files:/data"],
    "x-revoada": { host: hostOf(name), "tls-secret": `${name}-tls` },
  };
  const settings = data === "standby" ? { "max-loss": "1m" } : { "storage-class": "local-path" };
  if (!hasDatabase) return { name, "x-revoada": settings, services: { web }, volumes: { files: {} } };
  const db = {
    image: "postgres",
    restart: "always",
    environment: { POSTGRES_USER: "web", POSTGRES_PASSWORD: password },
    healthcheck: { test: ["CMD", "pg_isready", "-U", "web", "-h", "localhost"], interval: "10s" },
    volumes: ["database:/var/lib/postgresql/data"],
  };
  const client = {
    ...web,
    environment: { ...web.environment, PGHOST: "db", PGUSER: "web", PGPASSWORD: password },
    depends_on: { db: { condition: "service_healthy" } },
  };
  return { name, "x-revoada": settings, services: { web: client, db }, volumes: { files: {}, database: {} } };
}

function deploymentOf({ name, data, frontPage, replicas = 2 }: HomeApp): object {
  const labels = { app: name };
  const container = {
    name: "web",
    image: "home/web:1",
    env: [{ name: "FRONT", value: frontPage ?? "" }],
    envFrom: [{ secretRef: { name } }],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
    terminationMessagePolicy: "FallbackToLogsOnError",
    ...(data === "none" ? { readinessProbe: { tcpSocket: { port: 8080 } } } : {}),
  };
  const volume = data === "none" ? { emptyDir: {} } : { persistentVolumeClaim: { claimName: name } };
  const spec = {
    ...(data === "none" ? { replicas } : { strategy: { type: "Recreate" } }),
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [container], volumes: [{ name: "data", ...volume }] } },
  };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name, namespace: "default" }, spec };
}

export function objectsOf(app: HomeApp): readonly object[] {
  const { name, data } = app;
  const metadata = { name, namespace: "default" };
  const host = hostOf(name);
  const claim = {
    storageClassName: data === "standby" ? "standby" : "local-path",
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "64Mi" } },
  };
  const path = { path: "/", pathType: "Prefix", backend: { service: { name, port: { number: 80 } } } };
  const ingress = { tls: [{ hosts: [host], secretName: `${name}-tls` }], rules: [{ host, http: { paths: [path] } }] };
  const service = { selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }] };
  return [
    { apiVersion: "v1", kind: "Secret", metadata, stringData: { SESSION_KEY: randomUUID() } },
    ...(data === "none" ? [] : [{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: claim }]),
    deploymentOf(app),
    { apiVersion: "v1", kind: "Service", metadata, spec: service },
    { apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata, spec: ingress },
  ];
}
