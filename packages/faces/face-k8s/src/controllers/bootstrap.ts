import { formatIpv4 } from "@revoada/utils";
import { isDefaultClass, localStorageClass, timestamp } from "@revoada/workload/internal/objects";
import type { ServedFaceContext } from "@revoada/fabric";
import { defaultBindings, defaultRoles } from "../access/default-roles.ts";
import { addressObject, type AddressRange } from "../admission/service-addresses.ts";
import { type KubeObject, typed, untyped } from "../api/object.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { builtinApiServices } from "./local-api-services.ts";
import { formationKinds } from "./formation-kinds.ts";
import { historyKinds } from "./history-kinds.ts";
import { refOf } from "../kinds/kind.ts";
import type { KindRegistry } from "../kinds/registry.ts";
import { upgraded } from "../migrations/initial-objects.ts";
import type { Store } from "../store/store.ts";
import { withIdentity } from "./identity.ts";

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
  ...historyKinds,
  priority("system-cluster-critical", 2_000_000_000, "For pods without which the cluster does not work"),
  priority("system-node-critical", 2_000_001_000, "For pods without which their node does not work"),
];

/** The service range, and the Service `kubernetes` on its first address. */
function serviceObjects({ start, size }: AddressRange, now: string): readonly KubeObject[] {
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
  const range = {
    apiVersion: "networking.k8s.io/v1",
    kind: "ServiceCIDR",
    metadata: { name: "kubernetes" },
    spec: { cidrs: [`${formatIpv4(start)}/${32 - Math.log2(size)}`] },
    status: {
      conditions: [
        {
          type: "Ready",
          status: "True",
          reason: "",
          message: "cluster IPs come from this range",
          lastTransitionTime: now,
        },
      ],
    },
  };
  return [service, addressObject(clusterIP, service), range];
}

/** The built-in class, which installers look for before they make a claim. It is the default unless another one is. */
async function storageClass(store: Store, signal: AbortSignal): Promise<KubeObject> {
  const { objects } = await store.list(builtinKind("storage.k8s.io", "StorageClass"), signal);
  return untyped(localStorageClass(!objects.some(({ object }) => isDefaultClass(typed(object)))));
}

/** Creates the standard namespaces, roles and other initial objects that are missing. What an operator has changed stays. */
export async function createInitialObjects(
  { store, registry }: { readonly store: Store; readonly registry: KindRegistry },
  context: ServedFaceContext,
  serviceRange: AddressRange,
): Promise<void> {
  const { clock, signal } = context;
  const ensure = async (wanted: KubeObject): Promise<void> => {
    const kind = registry.ofObject(wanted);
    if (kind === undefined) return;
    const { name = "", namespace: scope = "" } = wanted.metadata;
    const stored = await store.stored(kind, scope, name, { signal });
    // An object that cannot be read must not keep the API from starting.
    const current = stored && store.listable.present(kind, stored);
    const object = stored === undefined ? withIdentity(wanted, context) : current && upgraded(current, wanted);
    if (object !== undefined)
      await store.write([{ ref: refOf(kind, scope, name), expect: stored?.revision ?? 0, object }], signal);
  };
  const objects = [
    ...initialObjects,
    ...builtinApiServices(registry),
    ...serviceObjects(serviceRange, timestamp(clock.wallMs())),
    await storageClass(store, signal),
  ];
  await Promise.all(objects.map(ensure));
}
