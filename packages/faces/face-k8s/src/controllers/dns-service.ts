import type { ServedFaceContext } from "@revoada/fabric";
import { formatIpv4 } from "@revoada/utils";
import { addressObject, type AddressRange, dnsOffset } from "../admission/service-addresses.ts";
import type { KubeObject } from "../api/object.ts";
import type { Cluster } from "../cluster.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { refOf } from "../kinds/kind.ts";
import { withIdentity } from "./identity.ts";

const name = "kube-dns";
const namespace = "kube-system";

/** Without an address, the Service controller assigns one. */
function dnsService(clusterIP: string | undefined): KubeObject {
  const labels = { "k8s-app": name, "kubernetes.io/cluster-service": "true", "kubernetes.io/name": "CoreDNS" };
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, namespace, labels },
    spec: {
      type: "ClusterIP",
      ...(clusterIP !== undefined && { clusterIP, clusterIPs: [clusterIP] }),
      ipFamilies: ["IPv4"],
      ipFamilyPolicy: "SingleStack",
      internalTrafficPolicy: "Cluster",
      sessionAffinity: "None",
      selector: { "k8s-app": name },
      ports: [
        { name: "dns", port: 53, protocol: "UDP", targetPort: 53 },
        { name: "dns-tcp", port: 53, protocol: "TCP", targetPort: 53 },
      ],
    },
    status: { loadBalancer: {} },
  };
}

/** Creates the Service `kube-dns` if it is missing. Each node answers at its address, unless an operator's pods are behind it. */
export async function createDnsService(
  { store, services }: Pick<Cluster, "store" | "services">,
  context: ServedFaceContext,
  range: AddressRange,
): Promise<void> {
  if (services.get(namespace, name) !== undefined) return;
  const { signal } = context;
  const addresses = builtinKind("networking.k8s.io", "IPAddress");
  const usual = formatIpv4(range.start + dnsOffset);
  const isFree = dnsOffset < range.size - 1 && (await store.stored(addresses, "", usual, { signal })) === undefined;
  const service = dnsService(isFree ? usual : undefined);
  const kind = builtinKind("", "Service");
  if ((await store.stored(kind, namespace, name, { signal })) !== undefined) return;
  const writes = [
    { ref: refOf(kind, namespace, name), object: service },
    ...(isFree ? [{ ref: refOf(addresses, "", usual), object: addressObject(usual, service) }] : []),
  ];
  await store.write(
    writes.map(({ ref, object }) => ({ ref, expect: 0, object: withIdentity(object, context) })),
    signal,
  );
}
