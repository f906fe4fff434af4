/** What nodes and their drivers report about themselves. A restore keeps that of the present machines. */
import { type CsiNode, isMemberNode, type Node } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { kindOf, nameOf, ofKind, someOf } from "./kinds.ts";

/** What an IPAddress is reserved for, such as `services/shop/web`. */
export function holderOf(address: KubernetesObject): string {
  const { resource, namespace, name } =
    (address as { spec?: { parentRef?: Record<string, string> } }).spec?.parentRef ?? {};
  return `${resource}/${namespace}/${name}`;
}

const all = (): boolean => true;
const matchers = new Map<string, (object: KubernetesObject) => boolean>([
  ["Node", isMemberNode],
  ["Endpoints", (one) => nameOf(one) === "default/kubernetes"],
  ["addresses.revoada.dev/FloatingAddress", all],
  ["coordination.k8s.io/Lease", ({ metadata }) => metadata.namespace === "kube-node-lease"],
  [
    "discovery.k8s.io/EndpointSlice",
    ({ metadata }) =>
      metadata.namespace === "default" && metadata.labels?.["kubernetes.io/service-name"] === "kubernetes",
  ],
  // A history follows the pools that the machines have, and a saved request must not run again.
  ["history.revoada.dev/AppHistory", all],
  ["history.revoada.dev/HistoryRequest", all],
  ["images.revoada.dev/ImageHandover", all],
  ["images.revoada.dev/ImageHold", all],
  ["networking.k8s.io/IPAddress", (one) => holderOf(one).startsWith("nodes/")],
  ["resource.k8s.io/ResourceSlice", all],
  ["revoada.dev/Formation", all],
  ["revoada.dev/RoleShift", all],
  ["storage.k8s.io/CSINode", all],
  ["storage.k8s.io/CSIStorageCapacity", all],
  ["storage.k8s.io/VolumeAttachment", all],
  ["volumes.revoada.dev/StandbyVolume", all],
]);

export const machineKinds: readonly string[] = [...matchers.keys()];

export function describesMachines(object: KubernetesObject): boolean {
  return matchers.get(kindOf(object))?.(object) === true;
}

/** Keys that the cluster, kubelet's plugins and feature discovery derive from a machine. */
const derivedKeys = [
  /^(revoada\.dev|kubernetes\.io)\//,
  /^([^/]+\.)?(node|volumes?|alpha|beta|cloudprovider)\.kubernetes\.io\/(?!exclude-from-external-load-balancers$)/,
  /^node-role\.kubernetes\.io\/(control-plane|worker|observer|arbiter|bootstrap|vote-only)$/,
  /^topology\.kubernetes\.io\//,
  /^([^/]+\.)?csi\.[^/]+\//,
];
/** Network plugins record a node's addresses in annotations of their own. */
const address = /\b\d{1,3}(\.\d{1,3}){3}\b|\b[\da-f]{2}(:[\da-f]{2}){5}\b/;

/** A node with the labels, annotations and taints that operators gave to the one that it stands for. Its own have precedence. */
export function withMarksOf(before: Node, node: Node, csiNodes: readonly CsiNode[] = []): Node {
  const drivers = csiNodes.flatMap(({ spec }) => spec?.drivers ?? []);
  const isReported = (key: unknown): boolean =>
    typeof key !== "string" ||
    derivedKeys.some((pattern) => pattern.test(key)) ||
    drivers.some(({ name, topologyKeys }) => key.startsWith(`${name}/`) || topologyKeys?.includes(key));
  const given = (field: "labels" | "annotations") =>
    Object.entries(before.metadata[field] ?? {}).filter(([key]) => !isReported(key));
  const labels = { ...Object.fromEntries(given("labels")), ...node.metadata.labels };
  const annotations = {
    ...Object.fromEntries(given("annotations").filter(([, value]) => !address.test(value))),
    ...node.metadata.annotations,
  };
  const { taints = [] } = node.spec ?? {};
  const added = before.spec?.taints?.filter(({ key }) => !isReported(key) && taints.every((one) => one.key !== key));
  return {
    ...node,
    metadata: { ...node.metadata, labels, annotations },
    ...(added?.length ? { spec: { ...node.spec, taints: [...taints, ...added] } } : {}),
  };
}

/** The labels and extended resources that pods may ask for, apart from those that the cluster gives to every node. */
function offersOf({ metadata, status }: Node): readonly string[] {
  const resources = Object.keys(status?.capacity ?? {}).filter((name) => name.includes("/"));
  const ofEveryNode = /^((node-role\.)?kubernetes\.io\/|topology\.kubernetes\.io\/zone$)/;
  return [...Object.keys(metadata.labels ?? {}).filter((key) => !ofEveryNode.test(key)), ...resources];
}

/** The present objects that describe machines. `successorOf` names the node that stands for a saved one. */
export function keptMachines(
  saved: readonly KubernetesObject[],
  present: readonly KubernetesObject[],
  successorOf: (name: string) => string,
): { readonly kept: readonly KubernetesObject[]; readonly notes: readonly string[] } {
  const csiNodes = [...saved, ...present].filter((one) => kindOf(one) === "storage.k8s.io/CSINode") as CsiNode[];
  const before = [...ofKind<Node>(saved, "Node").values()].filter(isMemberNode);
  const notes: string[] = [];
  const marked = (node: Node): Node => {
    const sources = before.filter((one) => successorOf(nameOf(one)) === nameOf(node));
    // The taints of one would keep off the pods of the others.
    const donors = sources.length > 1 ? sources.map((one) => ({ ...one, spec: {} })) : sources;
    const next = donors.reduce((sum: Node, one) => withMarksOf(one, sum, csiNodes), node);
    const lacking = [...new Set(sources.flatMap(offersOf))].filter((key) => !offersOf(next).includes(key));
    if (lacking.length > 0)
      notes.push(`not restored: ${someOf(lacking)} of node ${nameOf(node)}, which described the former machine`);
    return next;
  };
  return { kept: present.filter(describesMachines).map((one) => (one.kind === "Node" ? marked(one) : one)), notes };
}
