import { formatIpv4 } from "@revoada/fabric/util";
import { timestamp } from "@revoada/workload/objects";
import type { ServedFaceContext } from "@revoada/fabric";
import { defaultBindings, defaultRoles } from "../access/default-roles.ts";
import { addressObject, type AddressRange } from "../admission/service-addresses.ts";
import type { KubeObject } from "../api/object.ts";
import { formationKinds } from "./formation-kinds.ts";
import { refOf } from "../kinds/kind.ts";
import type { KindRegistry } from "../kinds/registry.ts";
import type { Store } from "../store/store.ts";
import { randomUid } from "../write/random-names.ts";

function namespace(name: string): KubeObject {
  return {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name, labels: { "kubernetes.io/metadata.name": name } },
    spec: { finalizers: ["kubernetes"] },
    status: { phase: "Active" },
  };
}

function priority(name: string, value: number, description: string): KubeObject {
  return {
    apiVersion: "scheduling.k8s.io/v1",
    kind: "PriorityClass",
    metadata: { name, generation: 1 },
    value,
    description,
    preemptionPolicy: "PreemptLowerPriority",
  };
}

const initialObjects: readonly KubeObject[] = [
  ...["default", "kube-system", "kube-public", "kube-node-lease"].map(namespace),
  ...defaultRoles,
  ...defaultBindings,
  ...formationKinds,
  priority("system-cluster-critical", 2_000_000_000, "For pods without which the cluster does not work"),
  priority("system-node-critical", 2_000_001_000, "For pods without which their node does not work"),
];

/** The service range, and the Service `kubernetes` on its first address. */
function serviceObjects({ start, size }: AddressRange): readonly KubeObject[] {
  const clusterIP = formatIpv4(start + 1);
  const service = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "kubernetes", namespace: "default", labels: { component: "apiserver", provider: "kubernetes" } },
    spec: {
      type: "ClusterIP",
      clusterIP,
      clusterIPs: [clusterIP],
      ipFamilies: ["IPv4"],
      ipFamilyPolicy: "SingleStack",
      internalTrafficPolicy: "Cluster",
      sessionAffinity: "None",
      ports: [{ name: "https", port: 443, protocol: "TCP", targetPort: 6443 }],
    },
    status: { loadBalancer: {} },
  };
  const cidrs = [`${formatIpv4(start)}/${32 - Math.log2(size)}`];
  return [
    service,
    addressObject(clusterIP, service),
    { apiVersion: "networking.k8s.io/v1", kind: "ServiceCIDR", metadata: { name: "kubernetes" }, spec: { cidrs } },
  ];
}

/** The metrics API has none, so that metrics-server can create its own. The core group's name `v1.` is not a valid catalog key. */
function localApiServices({ groups }: KindRegistry): readonly KubeObject[] {
  return groups
    .filter(({ name, isCustom }) => !isCustom && name !== "" && name !== "metrics.k8s.io")
    .flatMap(({ name: group, versions }) =>
      versions.map(({ version }) => ({
        apiVersion: "apiregistration.k8s.io/v1",
        kind: "APIService",
        metadata: { name: `${version}.${group}` },
        spec: { group, version, groupPriorityMinimum: 17_000, versionPriority: 15 },
      })),
    );
}

/** Adds a uid and a creation time to an object that bypasses the write path. */
export function withIdentity(
  object: KubeObject,
  { clock, random }: Pick<ServedFaceContext, "clock" | "random">,
): KubeObject {
  return {
    ...object,
    metadata: { ...object.metadata, uid: randomUid(random), creationTimestamp: timestamp(clock.wallMs()) },
  };
}

/** Creates the standard namespaces, roles and other initial objects that are missing. Existing ones are left unchanged. */
export async function createInitialObjects(
  { store, registry }: { readonly store: Store; readonly registry: KindRegistry },
  context: ServedFaceContext,
  serviceRange: AddressRange,
): Promise<void> {
  const { signal } = context;
  const create = async (object: KubeObject): Promise<void> => {
    const kind = registry.ofObject(object);
    const { name = "", namespace: scope = "" } = object.metadata;
    if (kind === undefined || (await store.stored(kind, scope, name, { signal })) !== undefined) return;
    await store.write([{ ref: refOf(kind, scope, name), expect: 0, object: withIdentity(object, context) }], signal);
  };
  await Promise.all([...initialObjects, ...localApiServices(registry), ...serviceObjects(serviceRange)].map(create));
}
