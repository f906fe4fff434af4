import { type AccessRecord, openEntry, traefikClass, withGuard } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { TraefikLabels } from "../access/traefik-labels.ts";
import type { Context } from "../context.ts";
import { certificateName, serviceLabelValue } from "../names.ts";
import { labelsOf, metadataOf, podOwnerOf, type Service } from "../project.ts";
import { type Port, portsOf } from "./ports.ts";

export interface Route {
  readonly service: Service;
  readonly host: string;
  /** The container's port, which speaks plain HTTP. */
  readonly port: number;
  /** True if only a label names the host. */
  readonly isOfLabel?: boolean;
}

const classAnnotation = "kubernetes.io/ingress.class";

/** SSH, mail, DNS, TLS and databases. */
const otherProtocols = new Set([
  22, 25, 53, 110, 143, 443, 465, 587, 853, 993, 995, 2222, 3306, 5432, 6379, 8443, 9443,
]);

export const speaksOtherProtocol = (port: number): boolean => otherProtocols.has(port);

const tcpPortsOf = (service: Service): readonly Port[] => portsOf(service).filter(({ protocol }) => protocol === "TCP");

function knownPortsOf(service: Service): readonly number[] {
  const exposed = service.fields
    .texts("expose")
    .flatMap((text) => (/^\d+(\/tcp)?$/.test(text) ? Number.parseInt(text, 10) : []));
  return [...new Set([...tcpPortsOf(service).map(({ target }) => target), ...exposed])];
}

/** Undefined unless `ports` and `expose` leave one choice. */
export function defaultHttpPort(service: Service): number | undefined {
  const known = knownPortsOf(service);
  const candidates = known.includes(80) ? [80] : known.filter((port) => !speaksOtherProtocol(port));
  return candidates.length === 1 ? candidates[0] : undefined;
}

function httpPortOf(service: Service, host: string, asked: number | undefined): number | undefined {
  const { fields, name } = service;
  const known = knownPortsOf(service);
  if (asked !== undefined) {
    const meant = known.includes(asked) ? undefined : tcpPortsOf(service).find(({ first }) => first === asked);
    meant?.fields.warn("", `${host} leads to port ${asked} of the container; did you mean ${meant.target}?`);
    return asked;
  }
  const found = known.length === 0 ? "names no TCP port" : `has the ports ${known.join(", ")}`;
  return (
    defaultHttpPort(service) ??
    fields.refuse("", `${found}; say which speaks plain HTTP with --host ${name}:PORT=${host}`)
  );
}

/** Those of the setting `host`. */
export function routesOf({ services, settings, report }: Context, { routers }: TraefikLabels): readonly Route[] {
  const routes = new Map<string, Route>();
  for (const service of services.values()) {
    const hosts = settings.get(`services.${service.name}.host`)?.toLowerCase();
    const labelled = new Set(
      routers.flatMap((one) => ([one.served, one.owner].includes(service) && one.speaksHttp ? (one.port ?? []) : [])),
    );
    // Earlier releases did not read the labels, and their choice stays.
    const [ofLabel] = labelled.size === 1 && defaultHttpPort(service) === undefined ? labelled : [];
    for (const text of new Set(hosts === "none" ? [] : hosts?.split(","))) {
      const [host = "", asked] = text.split(":");
      const port = httpPortOf(service, host, asked === undefined ? ofLabel : Number(asked));
      const other = routes.get(host)?.service.name;
      if (other !== undefined)
        report.refuse("host", `both ${other} and ${service.name} have ${host}; remove one with --host SERVICE=none`);
      if (port !== undefined) routes.set(host, { service, host, port });
    }
  }
  return [...routes.values()];
}

function objectsOf(
  context: Context,
  service: Service,
  routes: readonly Route[],
  access: AccessRecord,
): readonly KubernetesObject[] {
  const { guard, annotations: ofOwner } = access.services[serviceLabelValue(service.name)] ?? openEntry;
  const name = `revoada-http-${service.objectName}`;
  const ports = [...new Set(routes.map(({ port }) => port))];
  const backend = {
    apiVersion: "v1",
    kind: "Service",
    metadata: metadataOf(context, name, service),
    spec: {
      selector: labelsOf(context, podOwnerOf(context, service)),
      ports: ports.map((port) => ({ name: `http-${port}`, protocol: "TCP", port, targetPort: port })),
    },
  };
  const ownSecret = context.settings.get(`services.${service.name}.tls-secret`);
  const check = context.settings.get(`services.${service.name}.check`);
  const ingressClassName = context.options.cluster?.access?.ingressClass ?? traefikClass;
  // Controllers prefer this annotation to the field.
  const ownClass = ofOwner[classAnnotation] ?? ingressClassName;
  if (guard.length > 0 && ownClass !== ingressClassName)
    service.fields.refuse(
      "",
      `its guard needs Traefik, but its Ingress has ${classAnnotation}: ${ownClass}. Remove that annotation, or pass --public ${service.name}`,
    );
  const annotations = {
    // Plain HTTP is then redirected.
    "traefik.ingress.kubernetes.io/router.entrypoints": "websecure",
    ...(ownSecret === undefined && { "kubernetes.io/tls-acme": "true" }),
    ...ofOwner,
    ...(check !== undefined && { "apps.revoada.dev/check": check }),
  };
  const ingress = {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { ...metadataOf(context, service.objectName, service), annotations },
    spec: {
      // Another controller would ignore the guard.
      ...(guard.length > 0 && { ingressClassName }),
      // One certificate for each host, so that a host that fails does not hold up the others.
      tls: routes.map(({ host }) => ({ hosts: [host], secretName: ownSecret ?? certificateName(host) })),
      rules: routes.map(({ host, port }) => ({
        host,
        http: { paths: [{ path: "/", pathType: "Prefix", backend: { service: { name, port: { number: port } } } }] },
      })),
    },
  };
  return [withGuard(backend, guard), ingress];
}

export function ingressesOf(
  context: Context,
  routes: readonly Route[],
  access: AccessRecord,
): readonly KubernetesObject[] {
  const byService = Map.groupBy(routes, ({ service }) => service);
  // The owner has been told why such a service has no host.
  const isClosed = ({ name }: Service): boolean =>
    access.services[serviceLabelValue(name)]?.guard.some(({ type }) => type === "closed") === true;
  for (const service of context.services.values())
    for (const key of ["tls-secret", "check"])
      if (!byService.has(service) && !isClosed(service) && context.settings.has(`services.${service.name}.${key}`))
        service.fields.warn(`x-revoada.${key}`, "has no effect without a host");
  return [...byService].flatMap(([service, own]) => objectsOf(context, service, own, access));
}
