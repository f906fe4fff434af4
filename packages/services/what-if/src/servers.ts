/** Tells whether a server that programs rely on is a part of the cluster. No name is resolved. */
import type { ClusterNode } from "@revoada/fabric";
import { fieldOf, hostOf } from "@revoada/utils";
import type { Service } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";

export const ingressKind = { group: "networking.k8s.io", kind: "Ingress" } as const;

export interface Server {
  readonly host: string;
  readonly port?: number | undefined;
}

/** The objects through which the cluster serves addresses and names. */
export interface Entrances {
  readonly services: readonly Service[];
  readonly ingresses: readonly KubernetesObject[];
}

function at(value: unknown, ...path: readonly string[]): readonly unknown[] {
  return path.reduce<readonly unknown[]>((all, field) => all.flatMap((one) => fieldOf(one, field) ?? []), [value]);
}

/** Those in the status of a Service or an Ingress. */
export function publishedAddresses(object: KubernetesObject): readonly string[] {
  return at(object, "status", "loadBalancer", "ingress", "ip").map(String);
}

/** Those of an Ingress's rules. */
export function hostsOf(ingress: KubernetesObject): readonly string[] {
  return [...new Set(at(ingress, "spec", "rules", "host").map(String))];
}

export function isKnownAs({ name, addresses }: ClusterNode, host: string): boolean {
  return host === name || host.startsWith(`${name}.`) || addresses.map(hostOf).includes(host);
}

function answersAt(service: Service, { host, port }: Server, isNode: boolean): boolean {
  const { name, namespace = "default" } = service.metadata;
  const ports = service.spec?.ports ?? [];
  if (isNode && ports.some(({ nodePort }) => port !== undefined && nodePort === port)) return true;
  const addresses = [
    ...at(service.spec, "clusterIP"),
    ...at(service.spec, "externalIPs"),
    ...publishedAddresses(service),
  ];
  const isNamed = `${host}.`.startsWith(`${name}.${namespace}.svc.`) || host === `${name}.${namespace}`;
  return (isNamed || addresses.includes(host)) && (port === undefined || ports.some((one) => one.port === port));
}

/** The Services that a connection to the server leads to, also through an Ingress. `isNode` is true for an address of a machine. */
export function servicesAt(server: Server, { services, ingresses }: Entrances, isNode: boolean): readonly Service[] {
  const routed = ingresses.flatMap((ingress) =>
    at(ingress, "spec", "rules")
      .filter((rule) => fieldOf(rule, "host") === server.host)
      .flatMap((rule) => at(rule, "http", "paths", "backend", "service", "name"))
      .map((name) => `${ingress.metadata.namespace}/${String(name)}`),
  );
  return services.filter(
    (one) => routed.includes(`${one.metadata.namespace}/${one.metadata.name}`) || answersAt(one, server, isNode),
  );
}

/** Reads `HOST[:PORT]` at the start of a text, after any scheme and user. */
export function serverIn(text: string): Server | undefined {
  const pattern = /^(?:\w*:?\/\/)?(?:[^/]*@)?(?:\[([^\]]+)\]|([^:/]+))(?::(\d+)(?=\/|$))?/;
  const [, bracketed, plain, port] = pattern.exec(text) ?? [];
  const host = bracketed ?? plain;
  return host === undefined ? undefined : { host, port: port === undefined ? undefined : Number(port) };
}

export function isLocalHost(host: string): boolean {
  return /^(127\.|::1$|localhost$)/.test(host);
}
