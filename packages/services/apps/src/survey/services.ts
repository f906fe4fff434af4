/** Follows Services to their programs. */
import type { AppFault, CatalogObject } from "@revoada/fabric";
import { isRecord } from "@revoada/utils";
import { at, type Cache, labelsOf, listAt, numberAt, textAt } from "@revoada/workload/internal/objects";
import type { Part } from "./part.ts";
import { projectLabel } from "./parts.ts";

export const serviceKind = { group: "", kind: "Service" } as const;
export const sliceKind = { group: "discovery.k8s.io", kind: "EndpointSlice" } as const;

/** A ready pod and its port. */
export interface Endpoint {
  readonly node: string;
  readonly address: string;
  readonly port: number;
}

/** What is behind one port of a Service. */
export interface Backend {
  /** Those that the Service selects. */
  readonly parts: readonly Part[];
  readonly endpoints: readonly Endpoint[];
  /** Present if the Service cannot lead to a pod, however well its programs are. */
  readonly fault?: AppFault | undefined;
}

/** A Service that is reached from outside the cluster. */
export interface Published {
  readonly service: CatalogObject;
  readonly backend: Backend;
  /** Those of a load balancer. */
  readonly addresses: readonly string[];
  /** Why a load balancer has no address, in one word. The message may name Services of other namespaces. */
  readonly refusal: string | undefined;
}

export function addressesOf(object: unknown): readonly string[] {
  return listAt(object, "status", "loadBalancer", "ingress")
    .map((one) => textAt(one, "ip") || textAt(one, "hostname"))
    .filter(Boolean);
}

export function isWeb(service: unknown): boolean {
  return listAt(service, "spec", "ports").some((one) => at(one, "port") === 80 || at(one, "port") === 443);
}

export function projectOf({ ref, value }: CatalogObject): string | undefined {
  return projectLabel in labelsOf(value) ? ref.namespace : undefined;
}

export class Services {
  readonly #cache: Cache;
  readonly #slices: ReadonlyMap<string, readonly CatalogObject[]>;
  /** By namespace and label. */
  readonly #labelled = new Map<string, Part[]>();

  constructor(cache: Cache, parts: readonly Part[]) {
    this.#cache = cache;
    this.#slices = Map.groupBy(
      cache.list(sliceKind),
      ({ ref, value }) => `${ref.namespace}/${textAt(value, "metadata", "labels", "kubernetes.io/service-name")}`,
    );
    for (const part of parts.filter(({ isJob }) => !isJob))
      for (const [name, value] of Object.entries(part.labels)) {
        const key = `${part.program.namespace || "default"}/${name}=${value}`;
        const others = this.#labelled.get(key);
        if (others === undefined) this.#labelled.set(key, [part]);
        else others.push(part);
      }
  }

  annotationOf(namespace: string, name: string, key: string): string {
    return textAt(this.#cache.get({ ...serviceKind, namespace, name })?.value, "metadata", "annotations", key);
  }

  /** Without `wanted`, for any port. */
  backendOf(namespace: string, name: string, wanted?: number | string): Backend {
    const broken = (message: string, parts: readonly Part[] = []): Backend => ({
      parts,
      endpoints: [],
      fault: { link: "service", message },
    });
    const service = this.#cache.get({ ...serviceKind, namespace, name })?.value;
    if (service === undefined) return broken(`there is no Service ${name}`);
    const selector = at(service, "spec", "selector");
    const labels = isRecord(selector) && at(service, "spec", "type") !== "ExternalName" ? Object.entries(selector) : [];
    // Its endpoints are not the cluster's to judge.
    if (labels.length === 0) return { parts: [], endpoints: [] };
    const parts = this.#selected(namespace, name, labels);
    const ports = listAt(service, "spec", "ports").filter(
      (one) => wanted === undefined || at(one, "port") === wanted || at(one, "name") === wanted,
    );
    if (ports.length === 0) return broken(`the Service ${name} has no port ${wanted ?? "at all"}`, parts);
    if (parts.length === 0) return broken(`the Service ${name} selects no pod`);
    const endpoints = this.#endpoints(namespace, name, ports, parts);
    const hasReadyPods = parts.every(({ readyPods }) => readyPods.length > 0);
    return endpoints.length === 0 && hasReadyPods
      ? broken(`the Service ${name} leads to no port of ${parts[0]?.label}`, parts)
      : { parts, endpoints };
  }

  published(): readonly Published[] {
    return this.#cache
      .list(serviceKind)
      .filter(({ value }) => ["LoadBalancer", "NodePort"].includes(textAt(value, "spec", "type")))
      .map((service) => {
        const addresses = addressesOf(service.value);
        const conditions = addresses.length > 0 ? [] : listAt(service.value, "status", "conditions");
        const refusal = conditions.map((one) => textAt(one, "reason")).find(Boolean);
        return { service, backend: this.backendOf(service.ref.namespace ?? "", service.ref.name), addresses, refusal };
      });
  }

  /** By the labels of their templates, or else by the pods in the slices, which also covers a label that only one pod has. */
  #selected(namespace: string, name: string, labels: readonly (readonly [string, unknown])[]): readonly Part[] {
    const candidates = labels.map(([key, value]) => this.#labelled.get(`${namespace}/${key}=${String(value)}`) ?? []);
    const [fewest = []] = candidates.toSorted((one, other) => one.length - other.length);
    const parts = fewest.filter((part) => labels.every(([key, value]) => part.labels[key] === value));
    if (parts.length > 0) return parts;
    const pods = new Set(
      (this.#slices.get(`${namespace}/${name}`) ?? [])
        .flatMap(({ value }) => listAt(value, "endpoints"))
        .map((endpoint) => `${namespace}/${textAt(endpoint, "targetRef", "name")}`),
    );
    if (pods.size === 0) return [];
    const all = new Set([...this.#labelled.values()].flat());
    return [...all].filter(({ program, readyPods }) =>
      [...program.pods, ...readyPods.map(({ id }) => id)].some((id) => pods.has(id)),
    );
  }

  #endpoints(namespace: string, name: string, ports: readonly unknown[], parts: readonly Part[]): readonly Endpoint[] {
    const names = new Set(ports.map((one) => textAt(one, "name")));
    const ready = new Map(parts.flatMap(({ readyPods }) => readyPods.map((pod) => [pod.id, pod] as const)));
    return (this.#slices.get(`${namespace}/${name}`) ?? []).flatMap(({ value }) => {
      const port = numberAt(
        listAt(value, "ports").find((one) => names.has(textAt(one, "name"))),
        "port",
      );
      return listAt(value, "endpoints").flatMap((endpoint) => {
        const pod = ready.get(`${namespace}/${textAt(endpoint, "targetRef", "name")}`);
        return pod === undefined || port === undefined ? [] : { node: pod.node, address: pod.address, port };
      });
    });
  }
}
