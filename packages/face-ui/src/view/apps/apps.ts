import type { CatalogObject, ResourceSelector } from "@revoada/fabric";
import type { Informer } from "@revoada/workload/controller";
import { at, listAt, numberAt, textAt } from "@revoada/workload/unstable/programs";
import type { App, Condition } from "../../protocol.ts";
import { certificateOf, secretIdOf, type StoredCertificate } from "./certificates.ts";
import { type Route, routesOf } from "./routes.ts";

const ingresses = { group: "networking.k8s.io", kind: "Ingress" };
const classes = { group: "networking.k8s.io", kind: "IngressClass" };
const services = { group: "", kind: "Service" };
const slices = { group: "discovery.k8s.io", kind: "EndpointSlice" };
const installAdvice = "To install one, run: revoada manifest traefik | kubectl apply -f -";

export const appSelectors: readonly ResourceSelector[] = [ingresses, classes, services, slices];

/** What one user may read. */
export interface AppRights {
  mayList(resource: string, namespace: string, group: string): boolean;
  mayGetSecret(namespace: string, name: string): boolean;
}

function nowhere(why: string): Condition {
  return { state: "Leads nowhere", tone: "bad", why };
}

function addressOf({ ingress }: Route): string {
  const [first] = listAt(ingress.value, "status", "loadBalancer", "ingress");
  return textAt(first, "ip") || textAt(first, "hostname");
}

function portOf({ backend }: Route): number | string {
  return numberAt(backend, "service", "port", "number") || textAt(backend, "service", "port", "name");
}

/** With `publishNotReadyAddresses` every endpoint is `ready`, so `serving` counts too. */
function takesRequests(endpoint: unknown): boolean {
  const conditions = at(endpoint, "conditions");
  return at(conditions, "ready") !== false && at(conditions, "serving") !== false && !at(conditions, "terminating");
}

/** Follows each Ingress to its pods, in a cache of {@link appSelectors}. */
export class Apps {
  readonly #cache: Informer;
  readonly #slicesOf: (service: string) => readonly CatalogObject[];

  constructor(cache: Informer) {
    this.#cache = cache;
    this.#slicesOf = cache.groupBy(({ ref, value }) =>
      ref.kind === slices.kind
        ? [`${ref.namespace}/${textAt(value, "metadata", "labels", "kubernetes.io/service-name")}`]
        : [],
    );
  }

  routes(): readonly Route[] {
    return this.#cache.list(ingresses).flatMap(routesOf);
  }

  /** Nothing in a row comes from an object that the user may not read. */
  rows(
    rights: AppRights,
    certificates: ReadonlyMap<string, StoredCertificate> | undefined,
    nowMs: number,
  ): readonly App[] {
    const rowOf = (route: Route, index: number): App => {
      const { ingress, namespace, path, secret } = route;
      const host = route.host || addressOf(route) || "*";
      const service = textAt(route.backend, "service", "name");
      const stored =
        secret && rights.mayGetSecret(namespace, secret) ? certificates?.get(secretIdOf(route)) : undefined;
      return {
        id: `${namespace}/${ingress.ref.name}/${index}`,
        namespace,
        name: ingress.ref.name,
        url: `${secret === undefined ? "http" : "https"}://${host}${path === "/" ? "" : path}`,
        isLink: /^[a-z\d.-]+$/.test(host),
        address: addressOf(route),
        backend: service && `${service}:${portOf(route)}`,
        certificate: certificateOf(route, stored, nowMs),
        ...this.#condition(route, rights),
      };
    };
    return this.#cache
      .list(ingresses)
      .filter(({ ref }) => rights.mayList("ingresses", ref.namespace ?? "", ingresses.group))
      .flatMap((ingress) => routesOf(ingress).map(rowOf));
  }

  #condition(route: Route, rights: AppRights): Condition {
    const backend = this.#backendCondition(route, rights);
    if (backend.tone === "bad") return backend;
    if (rights.mayList("ingressclasses", "", classes.group)) {
      const known = this.#cache.list(classes).map(({ ref }) => ref.name);
      const wanted = textAt(route.ingress.value, "spec", "ingressClassName");
      // The address stays in the status after its controller is removed.
      if (wanted !== "" && !known.includes(wanted)) return nowhere(`there is no IngressClass ${wanted}`);
      if (known.length === 0 && addressOf(route) === "")
        return nowhere(`there is no ingress controller. ${installAdvice}`);
    }
    if (addressOf(route) !== "") return backend;
    return { state: "No address", tone: "warning", why: "no ingress controller has given it an address" };
  }

  #backendCondition(route: Route, rights: AppRights): Condition {
    const { namespace, backend } = route;
    const name = textAt(backend, "service", "name");
    const unknown = { state: "Unknown", tone: "idle" } as const;
    if (backend === undefined) return nowhere("its rule has no backend");
    if (name === "") return { ...unknown, why: "its backend is not a Service" };
    if (!rights.mayList("services", namespace, ""))
      return { ...unknown, why: "your roles do not let you list Services" };
    const service = this.#cache.get({ ...services, namespace, name })?.value;
    if (service === undefined) return nowhere(`there is no Service ${name}`);
    if (at(service, "spec", "type") === "ExternalName")
      return { ...unknown, why: `the Service ${name} is an ExternalName, which Traefik follows only if told to` };
    const wanted = portOf(route);
    const port = listAt(service, "spec", "ports").find(
      (one) => at(one, "port") === wanted || at(one, "name") === wanted,
    );
    if (port === undefined) return nowhere(`the Service ${name} has no port ${wanted}`);
    if (!rights.mayList("endpointslices", namespace, slices.group))
      return { ...unknown, why: "your roles do not let you list EndpointSlices" };
    const endpoints = this.#slicesOf(`${namespace}/${name}`)
      .filter(({ value }) => listAt(value, "ports").some((one) => textAt(one, "name") === textAt(port, "name")))
      .flatMap(({ value }) => listAt(value, "endpoints"));
    if (endpoints.length === 0) return nowhere(`the Service ${name} has no running pod for port ${wanted}`);
    return endpoints.some(takesRequests)
      ? { state: "Ready", tone: "good" }
      : nowhere(`no pod of the Service ${name} is ready`);
  }
}
