import type { ObjectValue } from "@revoada/fabric";
import type { NetworkObject } from "@revoada/pod-network";

/** A Service in the namespace `shop` and its EndpointSlice. A string stands for a ready endpoint. */
export function service(
  name: string,
  spec: ObjectValue,
  endpoints: readonly (string | ObjectValue)[] = [],
  port = 8080,
): NetworkObject[] {
  return [
    {
      ref: { kind: "Service", namespace: "shop", name },
      value: { spec: { clusterIP: "10.96.0.20", ports: [{ name: "http", port: 80 }], ...spec } },
    },
    slice(name, endpoints, port),
  ];
}

export function slice(name: string, endpoints: readonly (string | ObjectValue)[], port: number): NetworkObject {
  return {
    ref: { group: "discovery.k8s.io", kind: "EndpointSlice", namespace: "shop", name: `${name}-${port}` },
    value: {
      metadata: { labels: { "kubernetes.io/service-name": name } },
      ports: [{ name: "http", port }],
      endpoints: endpoints.map((one) => (typeof one === "string" ? { addresses: [one] } : one)),
    },
  };
}

/** The Services that give these addresses to the headless Service `owner`. */
export function reservations(owner: string, ...addresses: readonly string[]): NetworkObject[] {
  return addresses.map((clusterIP, at) => ({
    ref: { kind: "Service", namespace: "shop", name: `ip${at}-${owner}` },
    value: {
      metadata: { annotations: { "revoada.dev/address-of": owner } },
      spec: { clusterIP, ports: [{ port: 9 }] },
    },
  }));
}
