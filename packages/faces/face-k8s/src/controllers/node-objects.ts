/** The Lease and the CSINode that a kubelet keeps beside its Node. Only clients of the API read them, so an API server writes them. */
import type { ServedFaceContext } from "@revoada/fabric";
import { WorkQueue } from "@revoada/workload/controller";
import { isMemberNode } from "@revoada/workload/internal/objects";
import { at, equal, type KubeObject, listAt, textAt, typed } from "../api/object.ts";
import type { Cluster } from "../cluster.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { refOf } from "../kinds/kind.ts";
import type { Store } from "../store/store.ts";
import { withIdentity } from "./identity.ts";
import { isPrimaryServer, onBecomingPrimary } from "./primary-server.ts";

const leases = builtinKind("coordination.k8s.io", "Lease");
const csiNodes = builtinKind("storage.k8s.io", "CSINode");
const leaseNamespace = "kube-node-lease";

/** Gossip finds dead nodes, so a Lease is renewed rarely, to keep an idle cluster's log quiet. It is cut short when its node is lost. */
const renewalMs = 600_000;
const liveSeconds = 2_400;
/** The kubelet's duration. */
const lostSeconds = 40;
const conflictRetryMs = 1_000;

function isLost(node: KubeObject): boolean {
  return listAt(node, "status", "conditions").some(
    (one) => textAt(one, "type") === "Ready" && textAt(one, "reason") === "NodeStatusUnknown",
  );
}

/** The garbage collector deletes the object with its Node. */
function ownedBy({ metadata: { name = "", uid = "" } }: KubeObject): KubeObject["metadata"] {
  return { name, ownerReferences: [{ apiVersion: "v1", kind: "Node", name, uid }] };
}

function leaseSpec(node: KubeObject, current: KubeObject | undefined, nowMs: number): object {
  const renewTime = textAt(current, "spec", "renewTime");
  const isFresh =
    at(current, "spec", "leaseDurationSeconds") === liveSeconds && Math.abs(nowMs - Date.parse(renewTime)) < renewalMs;
  const isKept = isLost(node) ? renewTime !== "" : isFresh;
  return {
    holderIdentity: node.metadata.name,
    leaseDurationSeconds: isLost(node) ? lostSeconds : liveSeconds,
    renewTime: isKept ? renewTime : new Date(nowMs).toISOString().replace("Z", "000Z"),
  };
}

/** Resolves with false after a conflict. */
async function keepLease(node: KubeObject, store: Store, context: ServedFaceContext): Promise<boolean> {
  const { clock, signal } = context;
  const { name = "" } = node.metadata;
  const found = await store.get(leases, leaseNamespace, name, { freshness: "any", signal });
  const metadata = { ...found?.object.metadata, ...ownedBy(node), namespace: leaseNamespace };
  const spec = leaseSpec(node, found?.object, clock.wallMs());
  const lease = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata, spec };
  if (equal(lease, found?.object)) return true;
  const object = found === undefined ? withIdentity(lease, context) : lease;
  const write = { ref: refOf(leases, leaseNamespace, name), expect: found?.revision ?? 0, object } as const;
  return (await store.write([write], signal)) !== undefined;
}

/** The node adds its drivers as they register. */
async function createCsiNode(node: KubeObject, store: Store, context: ServedFaceContext): Promise<void> {
  const { signal } = context;
  const { name = "" } = node.metadata;
  if ((await store.stored(csiNodes, "", name, { freshness: "any", signal })) !== undefined) return;
  const csiNode = { apiVersion: "storage.k8s.io/v1", kind: "CSINode", metadata: ownedBy(node), spec: { drivers: [] } };
  await store.write([{ ref: refOf(csiNodes, "", name), expect: 0, object: withIdentity(csiNode, context) }], signal);
}

/** Keeps both objects for the Node of each member. */
export function keepNodeObjects(cluster: Cluster, context: ServedFaceContext): void {
  const { store, namespaces } = cluster;
  const nodes = cluster.informer("", "Node");
  const queue = new WorkQueue(context, async (name) => {
    const node = nodes.get("", name);
    if (node === undefined || !isMemberNode(typed(node)) || !isPrimaryServer(context)) return undefined;
    await createCsiNode(node, store, context);
    const namespace = namespaces.get("", leaseNamespace);
    // A Lease would keep its namespace from being deleted.
    if (namespace === undefined || namespace.metadata.deletionTimestamp !== undefined) return renewalMs;
    // Half the period, so that a timer which fires early does not skip a renewal.
    return (await keepLease(node, store, context)) ? renewalMs / 2 : conflictRetryMs;
  });
  nodes.onChange(({ ref }) => queue.add(ref.name));
  onBecomingPrimary(context, () => {
    for (const { metadata } of nodes.all()) queue.add(metadata.name ?? "");
  });
}
