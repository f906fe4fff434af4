import type { DeviceCount, NodeId } from "@revoada/fabric";
import { conditionOf, withCondition } from "../helpers/conditions.ts";
import type { Node, NodeStatus } from "../types/core.ts";
import type { Quantity } from "../types/meta.ts";
import { guardsFeature } from "./guards.ts";
import { publicAddressAnnotation } from "./visitor-addresses.ts";

/** The facts that an agent reports about its node. */
export interface NodeRegistration {
  readonly id: NodeId;
  /** The ids before its last key rotations. */
  readonly formerIds?: readonly NodeId[] | undefined;
  readonly name: string;
  /** `cpu`, `memory`, `ephemeral-storage`, `pods`. */
  readonly capacity: Readonly<Record<string, Quantity>>;
  /** The share available to pods. Default: `capacity`. */
  readonly allocatable?: Readonly<Record<string, Quantity>>;
  /** The extended resources of device plugins. Default: as registered before. */
  readonly devices?: Readonly<Record<string, DeviceCount>> | undefined;
  /** Runtimes that are switched on here, such as `process` and `cri`. */
  readonly runtimes: readonly string[];
  /** The `declaredFeatures` that not every node of this release has. */
  readonly features?: readonly string[];
  readonly addresses: NonNullable<NodeStatus["addresses"]>;
  /** True if visitors cannot reach the machine. */
  readonly takesNoVisitors?: boolean | undefined;
  /** The port of the node's metrics, or 0 for none. Default: as registered before. */
  readonly port?: number | undefined;
  /** `kernelVersion`, `osImage`, `architecture`, `kubeletVersion`, … */
  readonly nodeInfo?: Readonly<Record<string, string>>;
}

/** The prefix of `spec.providerID`; the node's id follows. */
export const providerPrefix: string = "revoada://";

const firstIdAnnotation = "revoada.dev/first-id";

/** The id under which a machine first registered its Node. It stays through key rotations, but not when another machine takes the name over. */
export function firstIdOf(node: Node | undefined): string {
  return node?.metadata.annotations?.[firstIdAnnotation] ?? node?.spec?.providerID?.slice(providerPrefix.length) ?? "";
}

/** The first and the current id of the machine that has a Node. */
export function machineIdsOf(node: Node | undefined): readonly string[] {
  return [...new Set([firstIdOf(node), node?.spec?.providerID?.slice(providerPrefix.length) ?? ""])];
}

/** True if the Node was last registered by this machine, and not by another one of its name. */
export function isOwnNode(
  node: Node | undefined,
  { id, formerIds = [] }: Pick<NodeRegistration, "id" | "formerIds">,
): boolean {
  return [id, ...formerIds].some((one) => node?.spec?.providerID === providerPrefix + one);
}

function metadataOf(current: Node | undefined, { id, name, formerIds = [] }: NodeRegistration): Node["metadata"] {
  const metadata = { ...current?.metadata, name };
  const before = current?.spec?.providerID?.slice(providerPrefix.length);
  if (before === undefined || before === id) return metadata;
  const { [firstIdAnnotation]: _, ...others } = metadata.annotations ?? {};
  const first = formerIds.includes(before as NodeId) ? { [firstIdAnnotation]: firstIdOf(current) } : {};
  return { ...metadata, annotations: { ...others, ...first } };
}

function withVisitorMark(metadata: Node["metadata"], { takesNoVisitors }: NodeRegistration): Node["metadata"] {
  const { [publicAddressAnnotation]: before, ...others } = metadata.annotations ?? {};
  if (takesNoVisitors === true) return { ...metadata, annotations: { ...others, [publicAddressAnnotation]: "none" } };
  return before === undefined ? metadata : { ...metadata, annotations: others };
}

type Amounts = NodeRegistration["capacity"];

/** True for a name such as `example.org/dongle`. */
export function isExtendedResource(name: string): boolean {
  return name.includes("/") && !name.includes("kubernetes.io/");
}

function isExtended([name]: readonly [string, Quantity]): boolean {
  return isExtendedResource(name);
}

/** Replaces the extended resources of `amounts`, such as `example.org/dongle`, with those of `source`. */
export function withExtendedResources(amounts: Amounts, source: Amounts | undefined): Amounts {
  const native = Object.entries(amounts).filter((entry) => !isExtended(entry));
  return Object.fromEntries([...native, ...Object.entries(source ?? {}).filter(isExtended)]);
}

/** Names the extended resources that the agent reports. An operator has added the others. */
const deviceResourcesAnnotation = "revoada.dev/device-resources";

function deviceResourcesOf(node: Node | undefined): readonly string[] {
  return node?.metadata.annotations?.[deviceResourcesAnnotation]?.split(",") ?? [];
}

/** The extended resources that pods can have: all that an operator has added to the capacity, and the healthy devices. */
export function extendedAllocatableOf(node: Node | undefined): Amounts {
  const { capacity = {}, allocatable = {} } = node?.status ?? {};
  const devices = deviceResourcesOf(node);
  return Object.fromEntries(
    Object.entries(capacity)
      .filter(isExtended)
      .map(([name, amount]) => [name, devices.includes(name) ? (allocatable[name] ?? "0") : amount]),
  );
}

/** Replaces the devices that were reported before. */
function withDeviceCounts(node: Node, devices: NodeRegistration["devices"]): Node {
  const former = deviceResourcesOf(node);
  const names = Object.keys(devices ?? {}).toSorted();
  if (devices === undefined || former.length + names.length === 0) return node;
  const amounts = (before: Amounts | undefined, field: keyof DeviceCount): Amounts =>
    Object.fromEntries([
      ...Object.entries(before ?? {}).filter(([name]) => !former.includes(name)),
      ...Object.entries(devices).map(([name, count]) => [name, String(count[field])] as const),
    ]);
  const { [deviceResourcesAnnotation]: _, ...others } = node.metadata.annotations ?? {};
  const annotations = names.length === 0 ? others : { ...others, [deviceResourcesAnnotation]: names.join() };
  return {
    ...node,
    metadata: { ...node.metadata, annotations },
    status: {
      ...node.status,
      capacity: amounts(node.status?.capacity, "total"),
      allocatable: amounts(node.status?.allocatable, "healthy"),
    },
  };
}

const runtimeCondition = "RuntimeUnavailable";

/** Marks a node whose agent cannot start. Controllers treat it as lost until an agent registers it. */
export function withRuntimeProblem(node: Node, message: string, now: string): Node {
  const condition = { type: runtimeCondition, status: "True", reason: runtimeCondition, message } as const;
  return { ...node, status: { ...node.status, conditions: withCondition(node.status?.conditions, condition, now) } };
}

/** The message given to {@link withRuntimeProblem}; undefined if there is none. */
export function runtimeProblemOf(node: Node | undefined): string | undefined {
  const conditions = node?.status?.conditions;
  // The status of a Node that was applied without the Kubernetes API is not validated.
  return Array.isArray(conditions) && !conditions.includes(null)
    ? conditionOf(conditions, runtimeCondition)?.message
    : undefined;
}

/**
 * The Node object after an agent registered: what the agent knows is replaced, all else stays as it is. Controllers add conditions, labels and taints.
 *
 * @example
 * ```ts
 * await updateObject(objects, { kind: "Node", name }, (current) =>
 *   valueOf(registeredNode(current === undefined ? undefined : objectOf<Node>(current), registration)));
 * ```
 */
export function registeredNode(current: Node | undefined, registration: NodeRegistration): Node {
  const { id, capacity, allocatable = capacity, runtimes, addresses, port, nodeInfo = {} } = registration;
  const conditions = runtimeProblemOf(current) === undefined ? undefined : current?.status?.conditions;
  const { volumesAttached, ...status } = current?.status ?? {};
  const node: Node = {
    apiVersion: "v1",
    kind: "Node",
    ...current,
    metadata: withVisitorMark(metadataOf(current, registration), registration),
    spec: { ...current?.spec, providerID: `${providerPrefix}${id}` },
    status: {
      ...status,
      // The former machine of this name may still have them mounted.
      ...(volumesAttached && isOwnNode(current, registration) && { volumesAttached }),
      ...(conditions && { conditions: conditions.filter(({ type }) => type !== runtimeCondition) }),
      // Operators advertise extended resources by patching the capacity.
      capacity: { ...withExtendedResources({}, current?.status?.capacity), ...capacity },
      allocatable: { ...extendedAllocatableOf(current), ...allocatable },
      addresses,
      ...(port !== undefined && { daemonEndpoints: { kubeletEndpoint: { Port: port } } }),
      nodeInfo,
      runtimeHandlers: runtimes.map((runtime) => ({ name: runtime })),
      declaredFeatures: [guardsFeature, ...(registration.features ?? [])],
    },
  };
  return withDeviceCounts(node, registration.devices);
}

/** True if a Node object stands for a current or former member of the cluster. */
export function isMemberNode(node: Node): boolean {
  return node.spec?.providerID?.startsWith(providerPrefix) === true;
}
