/** The objects of the project `shop`, as `revoada compose up` writes them. */
import { withDefaults } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";

export const namespace = "shop";

export function own(apiVersion: string, kind: string, name: string, rest: object = {}, annotations: object = {}) {
  const labels = { "compose.revoada.dev/project": namespace };
  return { apiVersion, kind, metadata: { name, namespace, labels, annotations }, ...rest } as KubernetesObject;
}

export interface ServiceOptions {
  /** The command of its container. */
  readonly version?: string;
  readonly after?: string;
  readonly replicas?: number;
  readonly restart?: string;
  readonly pod?: object;
}

function templateOf(name: string, { version = "v1", after, pod }: ServiceOptions) {
  const labels = { "compose.revoada.dev/project": namespace, "compose.revoada.dev/service": name };
  const annotations = after && { "revoada.dev/start-after": JSON.stringify([{ name: after, condition: "started" }]) };
  const containers = [{ name, image: `example.org/${name}:latest`, command: [version] }];
  return { metadata: { labels, ...(annotations && { annotations }) }, spec: { containers, ...pod } };
}

export function service(name: string, options: ServiceOptions = {}): KubernetesObject {
  const { replicas = 1, restart = "always" } = options;
  const template = templateOf(name, options);
  const spec = { replicas, revisionHistoryLimit: 0, selector: { matchLabels: template.metadata.labels }, template };
  return withDefaults(own("apps/v1", "Deployment", name, { spec }, { "revoada.dev/restart": restart }));
}

/** Its pod fails if the version is `bad`, and runs on if it is `slow`. */
export function job(name: string, version: string): KubernetesObject {
  const template = templateOf(name, { version, pod: { restartPolicy: "Never" } });
  const rules = [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget", status: "True" }] }];
  return withDefaults(
    own("batch/v1", "Job", name, { spec: { backoffLimit: 0, podFailurePolicy: { rules }, template } }),
  );
}

export const record = (flags: object = {}) =>
  own("v1", "ConfigMap", "revoada-compose", { data: { version: "1", flags: JSON.stringify(flags) } });

export const secret = (name: string, text: string) =>
  own("v1", "Secret", name, { data: { value: Buffer.from(text).toString("base64") } });

export const ingress = (...hosts: readonly string[]) =>
  own("networking.k8s.io/v1", "Ingress", "web", {
    spec: { rules: hosts.map((host) => ({ host })), tls: hosts.map((host) => ({ hosts: [host], secretName: host })) },
  });
