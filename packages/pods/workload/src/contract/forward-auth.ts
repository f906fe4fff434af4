/**
 * Where forward auth may lead. Traefik sends the request, and NetworkPolicies let it reach every app behind its guard. So a step may name only what its
 * namespace could reach anyway.
 */
import { isSame } from "../helpers/canonical.ts";
import type { Node } from "../types/core.ts";
import type { Service } from "../types/service.ts";
import { composeServiceOf, ownMiddlewaresAnnotation, type ProjectIngress, routingOf } from "./access-record.ts";
import { isWithinNetworks } from "./allowed-networks.ts";
import { guardAnnotation } from "./guards.ts";

/** The objects of all namespaces. */
export interface Reachable {
  readonly nodes: readonly Node[];
  /** Undefined if they are not known. No address is then refused for their sake. */
  readonly services: readonly Service[] | undefined;
  readonly ingresses: readonly ProjectIngress[];
}

/** Traefik's own pod, and the link of its machine. */
const localNetworks = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16"];

/** Whether a host leads anybody to this port of a Compose service's pod. */
function isPublic(target: Service, port: number, { services = [], ingresses }: Reachable): boolean {
  const { namespace } = target.metadata;
  return ingresses.some((ingress) => {
    const { metadata } = ingress;
    if (metadata.namespace !== namespace || composeServiceOf(ingress) === undefined) return false;
    const { backends, ports } = routingOf(ingress);
    const backend = services.find((one) => one.metadata.namespace === namespace && one.metadata.name === backends[0]);
    const guard = metadata.annotations?.[ownMiddlewaresAnnotation] ?? backend?.metadata.annotations?.[guardAnnotation];
    const hasSamePods = backend !== undefined && isSame(backend.spec?.selector, target.spec?.selector);
    return guard === undefined && ports.includes(port) && hasSamePods;
  });
}

/** Says why the guards of `namespace` must not ask this address. Undefined if they may. */
export function forwardAuthFault(address: string, namespace: string, cluster: Reachable): string | undefined {
  const url = URL.parse(address);
  // Traefik could read another spelling differently.
  if (url?.href !== address || !/^https?:$/.test(url.protocol) || url.username + url.password !== "")
    return "it is no plain HTTP URL";
  // Traefik checks the certificate, and the ports behind hosts speak plain HTTP.
  if (url.protocol === "https:") return undefined;
  const { nodes, services } = cluster;
  if (/^[\d.]+$/.test(url.hostname)) {
    const inner = [
      ...localNetworks,
      ...nodes.flatMap(({ spec }) => spec?.podCIDR ?? []),
      ...(services ?? []).flatMap(({ spec }) => spec?.clusterIP ?? []),
    ];
    return isWithinNetworks(url.hostname, inner)
      ? "that address is inside the cluster. Name the service as SERVICE.PROJECT.svc.cluster.local"
      : undefined;
  }
  const [, name, owner] = /^([^.]+)\.([^.]+)\.svc\.cluster\.local\.$/.exec(url.hostname) ?? [];
  if (owner === undefined)
    return "without TLS, that host could lead to any app. Use https, its IPv4 address, or SERVICE.PROJECT.svc.cluster.local";
  if (services === undefined) return undefined;
  const target = services.find(({ metadata }) => metadata.namespace === owner && metadata.name === name);
  if (target === undefined) return `${owner} has no service ${name}. Start it first`;
  if (target.spec?.type === "ExternalName") return `${name} is only another name, which could lead to any app`;
  const port = Number(url.port || 80);
  if (owner === namespace || (target.spec?.clusterIP === "None" && isPublic(target, port, cluster))) return undefined;
  return `the project ${owner} does not let everybody visit port ${port} of ${name}. Give that a host without a guard`;
}
