import { randomUUID } from "node:crypto";
import type { Revision } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { type CsiContext, timestamp } from "./context.ts";
import { CsiError } from "./core/errors.ts";
import { contentOf, type Metadata, storageGroup, storageRef, type Strings } from "./core/objects.ts";

/** A driver that has registered on this node. */
export interface Driver {
  readonly name: string;
  readonly socket: string;
  readonly abilities: readonly number[];
  readonly nodeId: string;
  readonly maxVolumes: number;
  readonly topology: Strings;
}

type Entry = {
  readonly name: string;
  readonly nodeID: string;
  readonly topologyKeys?: readonly string[] | null;
  readonly allocatable?: { readonly count: number };
};
type CsiNode = {
  readonly metadata: Metadata & { readonly ownerReferences?: readonly Strings[] };
  readonly spec?: { readonly drivers?: readonly Entry[] | null };
};
type Node = { readonly metadata: Metadata };

const zoneLabel = "topology.kubernetes.io/zone";
const idAnnotation = "csi.volume.kubernetes.io/nodeid";

function entryOf({ name, nodeId, topology, maxVolumes }: Driver): Entry {
  return {
    name,
    nodeID: nodeId,
    topologyKeys: Object.keys(topology).toSorted(),
    ...(maxVolumes > 0 && { allocatable: { count: maxVolumes } }),
  };
}

function digestOf(entries: readonly Entry[]): string {
  return JSON.stringify(entries.map((one) => [one.name, one.nodeID, one.topologyKeys ?? [], one.allocatable?.count]));
}

async function readNode({ objects, nodeName, signal }: CsiContext): Promise<Node> {
  const node = contentOf<Node>(await objects.get({ kind: "Node", name: nodeName }, { signal }));
  if (node === undefined) throw new CsiError("CSI_UNAVAILABLE", `node ${nodeName} is not registered yet`);
  return node;
}

/** Throws `CSI_INVALID` if the driver puts the node elsewhere than its labels do. */
export async function checkTopology(context: CsiContext, { topology }: Driver): Promise<void> {
  const { labels } = (await readNode(context)).metadata;
  for (const [key, value] of Object.entries(topology))
    if ((labels?.[key] ?? value) !== value)
      throw new CsiError(
        "CSI_INVALID",
        `the driver reports ${key}=${value}, but the node has the label ${key}=${labels?.[key]}${key === zoneLabel ? ", which --zone sets" : ""}`,
      );
}

/** Writes the drivers to the CSINode, and their ids and topology to the Node. `keepsOthers`: some have yet to answer. */
export async function announceDrivers(
  context: CsiContext,
  known: readonly Driver[],
  keepsOthers: boolean,
): Promise<void> {
  const { objects, nodeName: name, clock, signal } = context;
  const { uid } = (await readNode(context)).metadata;
  let drivers: readonly Entry[] = [];
  const changeCsiNode: Parameters<typeof updateObject>[2] = (stored) => {
    const current = contentOf<CsiNode>(stored);
    const listed = current?.spec?.drivers ?? [];
    const entries = new Map([...(keepsOthers ? listed : []), ...known.map(entryOf)].map((one) => [one.name, one]));
    drivers = [...entries.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const isOwned =
      current === undefined || uid === undefined || current.metadata.ownerReferences?.[0]?.["uid"] === uid;
    if (isOwned && digestOf(listed) === digestOf(drivers)) return "keep";
    const metadata = {
      ...(current?.metadata ?? { name, uid: randomUUID(), creationTimestamp: timestamp(clock.wallMs()) }),
      ...(uid !== undefined && { ownerReferences: [{ apiVersion: "v1", kind: "Node", name, uid }] }),
    };
    return { apiVersion: `${storageGroup}/v1`, kind: "CSINode", metadata, spec: { drivers } };
  };
  const changeNode: Parameters<typeof updateObject>[2] = (stored) => {
    const node = contentOf<Node>(stored);
    if (node === undefined) return "keep";
    const { [idAnnotation]: before = "{}", ...others } = node.metadata.annotations ?? {};
    const ids = JSON.stringify(Object.fromEntries(drivers.map((one) => [one.name, one.nodeID])));
    const missing = known
      .flatMap(({ topology }) => Object.entries(topology))
      .filter(([key]) => node.metadata.labels?.[key] === undefined);
    if (ids === before && missing.length === 0) return "keep";
    const annotations = drivers.length === 0 ? others : { ...others, [idAnnotation]: ids };
    return {
      ...node,
      metadata: { ...node.metadata, annotations, labels: { ...node.metadata.labels, ...Object.fromEntries(missing) } },
    };
  };
  // In this order: a worker may add only the labels that its CSINode lists.
  await updateObject(objects, storageRef("CSINode", name), changeCsiNode, { signal });
  await updateObject(objects, { kind: "Node", name }, changeNode, { signal });
}

/** Calls `announce` now, and after each change of the node's object of this kind, until the watch ends. */
export async function followOwn(
  { objects, nodeName, signal }: CsiContext,
  kind: "Node" | "CSINode",
  announce: () => Promise<void>,
): Promise<void> {
  const selector = { group: kind === "Node" ? "" : storageGroup, kind };
  const { revision } = await objects.list(selector, { limit: 1, count: false, signal });
  await announce();
  for await (const batch of objects.watch(selector, {
    fromRevision: (revision + 1) as Revision,
    previous: false,
    signal,
  })) {
    const changes = batch.type === "changes" ? batch.changes : [];
    if (changes.some((one) => (one.type === "put" ? one.object : one).ref.name === nodeName)) await announce();
  }
}
