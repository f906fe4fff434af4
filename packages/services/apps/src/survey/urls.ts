/** The URLs of the Ingresses, and how each is to be asked. */
import type { AppFault, CatalogObject } from "@revoada/fabric";
import { at, type Cache, numberAt, type Route, routesOf, textAt } from "@revoada/workload/internal/objects";
import { checkAnnotation, isPlainPath } from "../visit/annotation.ts";
import { guardIn } from "../visit/guard.ts";
import type { Target } from "../visit/visit.ts";
import { addressesOf, type Backend, type Services } from "./services.ts";

export const ingressKind = { group: "networking.k8s.io", kind: "Ingress" } as const;
export const classKind = { group: "networking.k8s.io", kind: "IngressClass" } as const;
const entryPointsAnnotation = "traefik.ingress.kubernetes.io/router.entrypoints";
/** `@revoada/https` writes it on each Ingress whose certificate it looks after. */
const httpsAnnotation = "revoada.dev/https";

/** The first path of one host that leads to one Service. */
export interface Url {
  readonly key: string;
  readonly url: string;
  readonly ingress: CatalogObject;
  readonly service: string;
  readonly addresses: readonly string[];
  readonly target: Omit<Target, "address">;
  readonly backend: Backend;
  /** Present if no visitor can get through, whatever a request would find. */
  readonly fault?: AppFault | undefined;
  /** Why it is not asked. */
  readonly skip?: string | undefined;
  /** True if an annotation says that it is not to be judged. */
  readonly isOff: boolean;
  /** True if an annotation names the path. */
  readonly hasOwnPath: boolean;
  /** True if another Ingress sends its visitors elsewhere. */
  readonly isContested: boolean;
}

const annotationOf = ({ value }: CatalogObject, name: string): string => textAt(value, "metadata", "annotations", name);
const classOf = ({ value }: CatalogObject): string => textAt(value, "spec", "ingressClassName");
const serviceOf = ({ backend }: Route): string => textAt(backend, "service", "name");
const entryPointsOf = (ingress: CatalogObject): readonly string[] =>
  annotationOf(ingress, entryPointsAnnotation)
    .split(",")
    .map((name) => name.trim())
    .filter(Boolean);

/** Routes with the same key compete for the same requests. */
function matchOf({ ingress, host, path }: Route): string {
  const isCanary = annotationOf(ingress, "nginx.ingress.kubernetes.io/canary");
  return [classOf(ingress), entryPointsOf(ingress), isCanary, host, path].join(" ");
}

/** With automatic HTTPS off, an Ingress that asks for it keeps the proxy's own certificate, and `compose up` has said so. */
function needsCertificate({ ingress, host, secret }: Route): boolean {
  const waitsForHttps =
    annotationOf(ingress, "kubernetes.io/tls-acme") === "true" && annotationOf(ingress, httpsAnnotation) === "";
  return host !== "" && secret !== undefined && secret !== "" && !waitsForHttps;
}

function skipOf({ ingress, path }: Route, asked: string): string | undefined {
  const entryPoints = entryPointsOf(ingress);
  if (asked === "off") return "its check is turned off";
  if (asked !== "" && !isPlainPath(asked))
    return `the annotation ${checkAnnotation} must be off, or a path that begins with /`;
  if (asked === "" && (!isPlainPath(path) || /[(*[{^$|?+\\]/.test(path)))
    return `its path is a pattern. Name one with the annotation ${checkAnnotation}`;
  if (entryPoints.length > 0 && !entryPoints.some((name) => ["web", "websecure"].includes(name)))
    return "it is not served on port 80 or 443";
  return addressesOf(ingress.value).length === 0 ? "no ingress controller has given it an address" : undefined;
}

export class Urls {
  readonly #services: Services;
  readonly #routes: readonly Route[];
  readonly #rivals: ReadonlyMap<string, readonly Route[]>;
  readonly #classes: ReadonlySet<string>;
  /** Those whose controller is known to publish addresses. */
  readonly #publishing: ReadonlySet<string>;

  constructor(cache: Cache, services: Services) {
    const ingresses = cache.list(ingressKind);
    this.#services = services;
    this.#routes = ingresses.flatMap(routesOf).filter((route) => serviceOf(route) !== "");
    this.#rivals = Map.groupBy(this.#routes, matchOf);
    this.#classes = new Set(cache.list(classKind).map(({ ref }) => ref.name));
    this.#publishing = new Set(ingresses.filter(({ value }) => addressesOf(value).length > 0).map(classOf));
  }

  *[Symbol.iterator](): Generator<Url> {
    const keyOf = (route: Route): string =>
      [route.namespace, route.ingress.ref.name, route.host, serviceOf(route)].join("/");
    for (const [key, routes] of Map.groupBy(this.#routes, keyOf)) {
      const [route] = routes.toSorted((one, other) => one.path.length - other.path.length);
      if (route !== undefined) yield this.#urlOf(key, route);
    }
  }

  #urlOf(key: string, route: Route): Url {
    const { ingress, namespace, host, path, secret } = route;
    const service = serviceOf(route);
    const port = at(route.backend, "service", "port");
    const backend = this.#services.backendOf(namespace, service, numberAt(port, "number") || textAt(port, "name"));
    const addresses = addressesOf(ingress.value);
    const asked = annotationOf(ingress, checkAnnotation);
    const entryPoints = entryPointsOf(ingress);
    const isTls = entryPoints.length === 0 ? secret !== undefined : entryPoints.includes("websecure");
    const leadsElsewhere = (other: Route): boolean => other.namespace !== namespace || serviceOf(other) !== service;
    return {
      key,
      url: `${isTls ? "https" : "http"}://${host || addresses[0] || "*"}${path === "/" ? "" : path}`,
      ingress,
      service,
      addresses,
      target: {
        host: host.replace("*", "any"),
        path: asked || path,
        isTls,
        needsCertificate: needsCertificate(route),
        program: backend.parts[0]?.label ?? service,
        guard: guardIn(
          (name) => annotationOf(ingress, name),
          (name) => this.#services.annotationOf(namespace, service, name),
        ),
      },
      backend,
      fault: this.#controllerFault(ingress),
      skip: skipOf(route, asked),
      isOff: asked === "off",
      hasOwnPath: asked !== "" && asked !== path,
      isContested:
        this.#rivals.get(matchOf(route))?.some((other) => other.ingress !== ingress && leadsElsewhere(other)) === true,
    };
  }

  #controllerFault(ingress: CatalogObject): AppFault | undefined {
    if (addressesOf(ingress.value).length > 0) return undefined;
    const wanted = classOf(ingress);
    if (this.#classes.size === 0) {
      const message =
        "there is no ingress controller. To install one, run: revoada manifest traefik | kubectl apply -f -";
      return { link: "proxy", message, cause: "proxy" };
    }
    if (wanted !== "" && !this.#classes.has(wanted))
      return { link: "proxy", message: `there is no IngressClass ${wanted}` };
    const message = `no ingress controller has taken the Ingress ${ingress.ref.name}`;
    return this.#publishing.has(wanted) ? { link: "proxy", message } : undefined;
  }
}
