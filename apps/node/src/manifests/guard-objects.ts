/** The objects that masters derive from the guards and allow lists of Services. */
import {
  admittedNetworks,
  forwardAuthFault,
  guardLabel,
  guardOf,
  type GuardStep,
  listAt,
  type Node,
  portListOf,
  portRangesOf,
  type Reachable,
  type Service,
  textAt,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";

export interface Derived extends KubernetesObject {
  readonly spec?: object;
  readonly status?: object;
}

export const traefikGroup = "traefik.io";

/** Traefik reads no Middleware unless all these kinds exist. */
const traefikKinds = [
  "IngressRoute",
  "IngressRouteTCP",
  "IngressRouteUDP",
  "Middleware",
  "MiddlewareTCP",
  "ServersTransport",
  "ServersTransportTCP",
  "TLSOption",
  "TLSStore",
  "TraefikService",
];

/** They are not in the manifest, whose `kubectl apply` would overwrite Traefik's own, and whose `kubectl delete` would delete all their objects. */
export function traefikDefinitions(): readonly Derived[] {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return traefikKinds.map((kind) => {
    const singular = kind.toLowerCase();
    return {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: `${singular}s.${traefikGroup}` },
      spec: {
        group: traefikGroup,
        scope: "Namespaced",
        names: { kind, listKind: `${kind}List`, singular, plural: `${singular}s` },
        conversion: { strategy: "None" },
        versions: [{ name: "v1alpha1", served: true, storage: true, schema }],
      },
      status: { conditions: [], acceptedNames: { plural: "", kind: "" }, storedVersions: ["v1alpha1"] },
    };
  });
}

/** Traefik rejects an empty list, and to a load balancer it means everybody. No visitor has this address. */
const orNobody = (ranges: readonly string[]): readonly string[] => (ranges.length === 0 ? ["0.0.0.0/32"] : ranges);

function specOf({ type, options }: GuardStep, nodes: readonly Node[], floating: readonly string[]): object {
  if (type === "login") return { basicAuth: options };
  if (type === "forward-auth") return { forwardAuth: options };
  const list = [options["sourceRange"] ?? []].flat().map(String);
  return { ipAllowList: { sourceRange: orNobody(admittedNetworks(list, nodes, floating)) } };
}

/** The middlewares that the Services name. A step that must not ask its address gets none, which closes its hosts. */
export function middlewaresFor(cluster: Reachable): readonly Derived[] {
  const { services = [], nodes } = cluster;
  const floating = services
    .flatMap((service) => listAt(service, "status", "loadBalancer", "ingress"))
    .map((one) => textAt(one, "ip"));
  const byName = new Map<string, Derived>();
  for (const service of services)
    for (const step of guardOf(service)) {
      const { namespace = "" } = service.metadata;
      const { name, type, options } = step;
      if (type === "forward-auth" && forwardAuthFault(String(options["address"]), namespace, cluster)) continue;
      byName.set(`${namespace}/${name}`, {
        apiVersion: `${traefikGroup}/v1alpha1`,
        kind: "Middleware",
        metadata: { name, namespace, labels: { [guardLabel]: "true" } },
        spec: specOf(step, nodes, floating),
      });
    }
  return [...byName.values()];
}

/** The `loadBalancerSourceRanges` that a Service needs with these nodes. Undefined if it has no allow list. */
export function sourceRangesFor(service: Service, nodes: readonly Node[]): readonly string[] | undefined {
  const { portList } = portListOf(service);
  if (portList === undefined || service.spec?.type !== "LoadBalancer") return undefined;
  return orNobody(portRangesOf(portList, nodes));
}
