import { type CatalogObject, FabricError, type ObjectCatalog, type ObjectValue } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { field, text } from "./core/fields.ts";
import { type Cidr, formatCidr, isWithin, overlaps, parseCidr, subnets } from "./core/ipv4.ts";
import { gatewayOf, keyAnnotation, modeAnnotation, type RoutingMode, underlayAnnotation } from "./core/nodes.ts";

export const nodeRangeBits = 24;
const maxAttempts = 16;
const addressKind = { group: "networking.k8s.io", kind: "IPAddress" };

export interface RangeClaim {
  readonly node: string;
  readonly range: Cidr;
  readonly mode: RoutingMode;
  readonly underlay: string;
  /** The signed WireGuard key, which depends on the range. */
  readonly signedKey?: (pods: Cidr) => string | undefined;
}

function podRangeOf({ value }: CatalogObject): Cidr | undefined {
  return parseCidr(text(value, "spec", "podCIDR"));
}

function withAnnotations(node: ObjectValue, own: ObjectValue): ObjectValue {
  const {
    [modeAnnotation]: _mode,
    [underlayAnnotation]: _underlay,
    [keyAnnotation]: _key,
    ...others
  } = (field(node, "metadata", "annotations") ?? {}) as ObjectValue;
  return { ...node, metadata: { ...(node["metadata"] as ObjectValue), annotations: { ...others, ...own } } };
}

function gatewayObject(name: string, node: CatalogObject): ObjectValue {
  const uid = text(node.value, "metadata", "uid");
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "IPAddress",
    metadata: {
      name,
      ownerReferences: uid === "" ? [] : [{ apiVersion: "v1", kind: "Node", name: node.ref.name, uid }],
    },
    spec: { parentRef: { group: "", resource: "nodes", name: node.ref.name } },
  };
}

function chooseRange(self: CatalogObject, nodes: readonly CatalogObject[], range: Cidr): Cidr {
  const taken = nodes.flatMap((node) => podRangeOf(node) ?? []);
  const own = podRangeOf(self);
  const outside = (own === undefined ? taken : [own]).find((pods) => !isWithin(pods, range));
  if (outside !== undefined)
    throw new FabricError(
      "NETWORK_UNUSABLE",
      `the cluster already uses ${formatCidr(outside)}, which is outside this node's pod range ${formatCidr(range)}`,
    );
  if (own !== undefined) return own;
  for (const pods of subnets(range, nodeRangeBits)) if (!taken.some((other) => overlaps(other, pods))) return pods;
  throw new FabricError("NETWORK_UNUSABLE", `pod range ${formatCidr(range)} has no free /${nodeRangeBits} left`);
}

/**
 * Gives a Node a `spec.podCIDR` unless it has one, and publishes how its pods are reached. A range is free again as soon as no Node has it.
 *
 * The same transaction writes the IPAddress object of the range's gateway, so of two nodes that choose the same range, only one succeeds.
 */
export async function claimPodRange(
  objects: Pick<ObjectCatalog, "list" | "write">,
  claim: RangeClaim,
  signal: AbortSignal,
): Promise<void> {
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const { items, revision } = await objects.list({ group: "", kind: "Node" }, { signal });
    const self = items.find(({ ref }) => ref.name === claim.node);
    if (self === undefined) return;
    const pods = chooseRange(self, items, claim.range);
    const ref = { ...addressKind, name: gatewayOf({ pods }) };
    const gateway = (await objects.list(addressKind, { revision, signal })).items.find(
      (one) => one.ref.name === ref.name,
    );
    const signedKey = claim.signedKey?.(pods);
    const value = {
      ...withAnnotations(self.value, {
        [modeAnnotation]: claim.mode,
        [underlayAnnotation]: claim.underlay,
        ...(signedKey === undefined ? {} : { [keyAnnotation]: signedKey }),
      }),
      spec: { ...(self.value["spec"] as ObjectValue), podCIDR: formatCidr(pods), podCIDRs: [formatCidr(pods)] },
    };
    const { succeeded } = await objects.write(
      {
        expect: [
          { ref: self.ref, revision: self.revision },
          { ref, revision: gateway?.revision ?? 0 },
        ],
        writes: [
          { type: "put", ref: self.ref, value },
          { type: "put", ref, value: gatewayObject(ref.name, self) },
        ],
      },
      { signal },
    );
    if (succeeded) return;
  }
  throw new FabricError("CATALOG_CONFLICT", `failed to claim a pod range in ${maxAttempts} attempts`, {
    retryable: true,
  });
}

/** Tells the cluster that a node no longer routes to pods or serves load balancers. It keeps its range. */
export async function withdrawNode(
  objects: Pick<ObjectCatalog, "get" | "write">,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  await updateObject(
    objects,
    { kind: "Node", name },
    (node) => (node === undefined ? "keep" : withAnnotations(node.value, {})),
    { signal },
  );
}
