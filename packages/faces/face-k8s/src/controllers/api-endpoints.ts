import { isIPv4 } from "node:net";
import type { ClusterNode, ServedFaceContext } from "@revoada/fabric";
import { WorkQueue } from "@revoada/workload/controller";
import { frontProxyName } from "../access/system-users.ts";
import type { AddressRange } from "../admission/service-addresses.ts";
import { copy, equal, type KubeObject, textAt } from "../api/object.ts";
import type { Cluster } from "../cluster.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { refOf } from "../kinds/kind.ts";
import { createInitialObjects } from "./bootstrap.ts";
import { createDnsService } from "./dns-service.ts";
import { withIdentity } from "./identity.ts";
import { endpointKey, isPrimaryServer } from "./primary-server.ts";

const serviceNameLabel = "kubernetes.io/service-name";
const resyncMs = 10_000;

/** The host of the address that a node advertises to its peers. */
export function advertisedHost(node: ClusterNode | undefined): string | undefined {
  return node?.addresses[0]?.replace(/:\d+$/, "").replaceAll(/[[\]]/g, "");
}

/** The Endpoints and EndpointSlices of the Service `kubernetes`: live API servers that pods can reach. */
export function apiEndpoints(nodes: readonly ClusterNode[]): readonly KubeObject[] {
  const servers = nodes.flatMap((node) => {
    const url = URL.parse(node.facts.get(endpointKey) ?? "");
    if (url === null || !node.isAlive || url.hostname === "localhost" || url.hostname.startsWith("[")) return [];
    const ip = isIPv4(url.hostname) ? url.hostname : (advertisedHost(node) ?? "");
    return isIPv4(ip) && !ip.startsWith("127.") ? [{ ip, port: Number(url.port || 443) }] : [];
  });
  const subsets = [...Map.groupBy(servers, ({ port }) => port)].map(([port, group]) => ({
    addresses: group.map(({ ip }) => ({ ip })),
    ports: [{ name: "https", port, protocol: "TCP" }],
  }));
  const slices = subsets.map(({ addresses, ports }, index) => ({
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      name: index === 0 ? "kubernetes" : `kubernetes-${index}`,
      namespace: "default",
      labels: { [serviceNameLabel]: "kubernetes" },
    },
    addressType: "IPv4",
    endpoints: addresses.map(({ ip }) => ({ addresses: [ip], conditions: { ready: true } })),
    ports,
  }));
  const metadata = {
    name: "kubernetes",
    namespace: "default",
    labels: { "endpointslice.kubernetes.io/skip-mirror": "true" },
  };
  return [
    { apiVersion: "v1", kind: "Endpoints", metadata, subsets: subsets.length === 0 ? undefined : subsets },
    ...slices,
  ];
}

/** Tells extension servers how to authenticate clients and the aggregation layer. */
function extensionAuthentication(authority: string): KubeObject {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "extension-apiserver-authentication", namespace: "kube-system" },
    data: {
      "client-ca-file": authority,
      "requestheader-client-ca-file": authority,
      "requestheader-allowed-names": JSON.stringify([frontProxyName]),
      "requestheader-username-headers": '["X-Remote-User"]',
      "requestheader-group-headers": '["X-Remote-Group"]',
      "requestheader-extra-headers-prefix": '["X-Remote-Extra-"]',
    },
  };
}

/** Maintains the objects through which pods find and trust the API. */
export function publishApiEndpoints(cluster: Cluster, context: ServedFaceContext, serviceRange: AddressRange): void {
  const { store, registry, services } = cluster;
  const { nodes, access, signal } = context;
  const ensure = async (wanted: KubeObject): Promise<void> => {
    const { namespace = "", name = "" } = wanted.metadata;
    const kind = registry.ofObject(wanted);
    if (kind === undefined) return;
    const found = await store.get(kind, namespace, name, { freshness: "any", signal });
    const object = copy(
      found === undefined ? withIdentity(wanted, context) : { ...wanted, metadata: found.object.metadata },
    );
    if (!equal(object, found?.object))
      await store.write([{ ref: refOf(kind, namespace, name), expect: found?.revision ?? 0, object }], signal);
  };
  const queue = new WorkQueue(context, async () => {
    if (!isPrimaryServer(context)) return resyncMs;
    // The Service is missing after a deletion, or after restoring a snapshot of a cluster without this API.
    if (services.get("default", "kubernetes") === undefined) await createInitialObjects(cluster, context, serviceRange);
    const wanted = apiEndpoints(nodes.list());
    await Promise.all([...wanted, extensionAuthentication(await access.certificateAuthority())].map(ensure));
    const { items } = await store.snapshot(builtinKind("discovery.k8s.io", "EndpointSlice"), "default", {
      freshness: "any",
      signal,
    });
    const obsolete = items.filter(
      ({ ref, value }) =>
        textAt(value, "metadata", "labels", serviceNameLabel) === "kubernetes" &&
        !wanted.some(({ kind, metadata }) => kind === ref.kind && metadata.name === ref.name),
    );
    if (obsolete.length > 0)
      await store.write(
        obsolete.map(({ ref }) => ({ ref })),
        signal,
      );
    await createDnsService(cluster, context, serviceRange);
    return resyncMs;
  });
  const resync = (): void => queue.add("kubernetes");
  signal.addEventListener("abort", nodes.onChange(resync));
  const unsubscribe = access.onChange?.(resync);
  signal.addEventListener("abort", () => unsubscribe?.());
  services.onChange(({ ref }) => ref.name === "kubernetes" && resync());
}
