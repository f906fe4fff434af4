/** Makes the steps of guards, and the objects that they need. */
import { accessLabel, type GuardStep, stepPrefix } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { digest } from "../names.ts";
import { labelsOf, podOwnerOf, type Project, type Service } from "../project.ts";

/** A guard that cannot be translated. */
export interface ForeignGuard {
  /** What the labels have, for people. */
  readonly what: string;
  /** The setting that can take its place. */
  readonly kind: "login" | "allow";
}

export function stepOf(type: GuardStep["type"], options: GuardStep["options"]): GuardStep {
  return { name: stepPrefix + digest([type, options], 16), type, options };
}

/** Collects the objects that steps refer to. Each is named after its content, so that no other version can take its place. */
export class GuardObjects {
  readonly #project: Project;
  readonly #ingressNamespace: string;
  readonly #byUse = new Map<string, KubernetesObject>();

  constructor(project: Project, ingressNamespace: string) {
    this.#project = project;
    this.#ingressNamespace = ingressNamespace;
  }

  /** Returns the name of a Secret with these lines of htpasswd. */
  addLogin(users: readonly string[]): string {
    const name = `revoada-login-${digest(users)}`;
    const data = { users: Buffer.from(users.join("\n")).toString("base64") };
    const secret = { apiVersion: "v1", kind: "Secret", metadata: this.#metadataOf(name), immutable: true, data };
    this.#byUse.set(name, secret);
    return name;
  }

  /** Lets the ingress controller ask a service of the project, for a step of forward auth. */
  addOpening({ name }: GuardStep, service: Service, port: number): void {
    const controller = {
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": this.#ingressNamespace } },
    };
    const spec = {
      podSelector: { matchLabels: labelsOf(this.#project, podOwnerOf(this.#project, service)) },
      policyTypes: ["Ingress"],
      ingress: [{ from: [controller], ports: [{ protocol: "TCP", port }] }],
    };
    const policy = {
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: this.#metadataOf(name),
      spec,
    };
    this.#byUse.set(name, policy);
  }

  /** Those of the collected objects that have one of these names. */
  named(names: ReadonlySet<string>): readonly KubernetesObject[] {
    return [...this.#byUse].flatMap(([name, object]) => (names.has(name) ? object : []));
  }

  #metadataOf(name: string): KubernetesObject["metadata"] {
    return { name, namespace: this.#project.namespace, labels: { [accessLabel]: "true" } };
  }
}

/** The Secrets that a guard reads. */
export function secretsOf(guard: readonly GuardStep[]): readonly string[] {
  return guard.flatMap(({ options: { secret } }) => (typeof secret === "string" ? secret : []));
}
