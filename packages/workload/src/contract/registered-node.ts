import type { NodeId } from "@revoada/fabric";
import type { Node, NodeStatus } from "../types/core.ts";
import type { Quantity } from "../types/meta.ts";

/** The facts that an agent reports about its node. */
export interface NodeRegistration {
  readonly id: NodeId;
  readonly name: string;
  /** `cpu`, `memory`, `ephemeral-storage`, `pods`. */
  readonly capacity: Readonly<Record<string, Quantity>>;
  /** The share available to pods. Default: `capacity`. */
  readonly allocatable?: Readonly<Record<string, Quantity>>;
  /** Runtimes that are switched on here, such as `process` and `cri`. */
  readonly runtimes: readonly string[];
  readonly addresses: NonNullable<NodeStatus["addresses"]>;
  /** `kernelVersion`, `osImage`, `architecture`, `kubeletVersion`, … */
  readonly nodeInfo?: Readonly<Record<string, string>>;
}

/** The prefix of `spec.providerID`; the node's id follows. */
export const providerPrefix: string = "revoada://";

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
  const { id, name, capacity, allocatable = capacity, runtimes, addresses, nodeInfo = {} } = registration;
  return {
    apiVersion: "v1",
    kind: "Node",
    ...current,
    metadata: { ...current?.metadata, name },
    spec: { ...current?.spec, providerID: `${providerPrefix}${id}` },
    status: {
      ...current?.status,
      capacity,
      allocatable,
      addresses,
      nodeInfo,
      runtimeHandlers: runtimes.map((runtime) => ({ name: runtime })),
    },
  };
}

/** True if a Node object stands for a current or former member of the cluster. */
export function isMemberNode(node: Node): boolean {
  return node.spec?.providerID?.startsWith(providerPrefix) === true;
}
