import { BlockList, isIPv4 } from "node:net";
import { shellWord } from "@revoada/utils";
import { providerPrefix } from "../contract/registered-node.ts";
import { publicAddressAnnotation } from "../contract/visitor-addresses.ts";
import { isSame } from "../helpers/canonical.ts";
import { objectOf } from "../helpers/objects.ts";
import type { Node } from "../types/core.ts";
import type { KubernetesObject } from "../types/meta.ts";
import type { ObjectChange, RuleContext, Verdict } from "./scope.ts";
import { isTopologyLabel } from "./storage-rules.ts";
import { usedPortsFault } from "./used-ports-rule.ts";

/** What the agent and the pod network note on their Node. */
const ownAnnotations = new Set(
  ["device-resources", "first-id", "pod-network", "pulled-images", "underlay", "used-ports", "wireguard-key"].map(
    (name) => `revoada.dev/${name}`,
  ),
)
  .add("csi.volume.kubernetes.io/nodeid")
  .add(publicAddressAnnotation);

interface IpAddress extends KubernetesObject {
  readonly spec?: object;
}

/** Everything that draws pods to a node or keeps them away is the operator's: labels, taints and the cordon. */
function operatorsPart(node: Node): object {
  const { status: _, spec, metadata, ...others } = node;
  const { providerID: _id, podCIDR: _range, podCIDRs: _ranges, ...fixed } = spec ?? {};
  const annotations = Object.entries(metadata.annotations ?? {}).filter(([key]) => !ownAnnotations.has(key));
  return { ...others, spec: fixed, metadata: { ...metadata, annotations: Object.fromEntries(annotations) } };
}

/** A node registers itself, reports its status, and claims one pod range. */
export async function nodeRule({ ref, before, after }: ObjectChange<Node>, context: RuleContext): Promise<Verdict> {
  const { id, name } = context.node;
  if (ref.name !== name) return "it is another node";
  // A new Node would have none of the operator's taints.
  if (after === undefined) return "a node leaves with revoada leave";
  const bare: Node = { apiVersion: "v1", kind: "Node", metadata: { name } };
  const { metadata, ...former } = before ?? bare;
  const added = Object.entries(after.metadata.labels ?? {}).filter(([key]) => metadata.labels?.[key] === undefined);
  for (const [key, value] of added)
    if (!(await isTopologyLabel(key, context)))
      return `a node changes neither its labels nor its taints; an operator can run kubectl label node ${name} ${shellWord(`${key}=${value}`)}`;
  const labels = { ...metadata.labels, ...Object.fromEntries(added) };
  if (!isSame(operatorsPart({ ...former, metadata: { ...metadata, labels } }), operatorsPart(after)))
    return "a node changes neither its labels nor its taints";
  const portsFault = await usedPortsFault(before, after, context);
  if (portsFault !== undefined) return portsFault;
  const grants = after.status?.volumesAttached;
  const dropsInherited = grants === undefined && before?.spec?.providerID !== after.spec?.providerID;
  if (!dropsInherited && !isSame(before?.status?.volumesAttached ?? [], grants ?? []))
    return "only controllers grant volumes";
  if (![`${providerPrefix}${id}`, before?.spec?.providerID].includes(after.spec?.providerID))
    return "its providerID is the node's id";
  const { podCIDR, podCIDRs } = after.spec ?? {};
  if (podCIDR === before?.spec?.podCIDR && isSame(podCIDRs, before?.spec?.podCIDRs)) return undefined;
  if (podCIDR === undefined || (before?.spec?.podCIDR ?? podCIDR) !== podCIDR || !isSame(podCIDRs, [podCIDR]))
    return "a node keeps its pod range";
  return podCIDR === before?.spec?.podCIDR ? undefined : rangeFault(podCIDR, context);
}

/** The address of a node's bridge; undefined unless `range` is a /24. */
function gatewayOf(range: unknown): string | undefined {
  const gateway = typeof range === "string" ? range.replace(/\.0\/24$/, ".1") : undefined;
  return gateway !== range && isIPv4(gateway ?? "") ? gateway : undefined;
}

function isInside(address: string, range: unknown): boolean {
  const [, network = "", bits] = /^([\d.]+)\/([12]?\d|3[0-2])$/.exec(String(range)) ?? [];
  if (!isIPv4(network)) return false;
  const list = new BlockList();
  list.addSubnet(network, Number(bits));
  return list.check(address);
}

/** All nodes route a range to the node that has it. */
async function rangeFault(range: string, { podRange, objects, all }: RuleContext): Promise<Verdict> {
  const gateway = gatewayOf(range);
  if (gateway === undefined || !isInside(gateway, podRange))
    return `${range} is no /24 of ${podRange}, which is the --pod-range of the master that was asked`;
  // This write makes two claims of one range conflict.
  if (!all.some(({ ref }) => ref.kind === "IPAddress" && ref.name === gateway))
    return "a pod range is claimed together with its gateway";
  const { items } = await objects.list({ group: "", kind: "Node" });
  const isTaken = items.some((other) => isInside(gateway, objectOf<Node>(other).spec?.podCIDR));
  return isTaken ? `another node has the pod range ${range}` : undefined;
}

/** The IPAddress of the gateway of a node's pod range is written together with its Node. */
export function gatewayRule({ ref, after }: ObjectChange<IpAddress>, { node, all }: RuleContext): Verdict {
  const own: Node | undefined = all.find((one) => one.ref.kind === "Node" && one.ref.name === node.name)?.after;
  if (after === undefined || own === undefined || gatewayOf(own.spec?.podCIDR) !== ref.name)
    return "it is not the gateway of this node's pod range";
  const { name, uid } = own.metadata;
  const ownerReferences = uid === undefined ? [] : [{ apiVersion: "v1", kind: "Node", name, uid }];
  const wanted = {
    apiVersion: "networking.k8s.io/v1",
    kind: ref.kind,
    metadata: { name: ref.name, ownerReferences },
    spec: { parentRef: { group: "", resource: "nodes", name } },
  };
  return isSame(after, wanted) ? undefined : "a gateway belongs to its Node";
}
