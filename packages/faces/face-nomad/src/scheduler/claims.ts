// Which nodes can have the claims of a group.
import { isSingleWriter, volumeFilter } from "@revoada/workload/internal/controller";
import { isPodFinished } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { quote } from "../errors.ts";
import type { TaskGroup, VolumeRequest } from "../job/types.ts";
import { claimName, claimRequests, isSingleNode, isSoleWriter } from "../job/volumes.ts";
import { scoped } from "../names.ts";
import type { State } from "../state/state.ts";
import { claimVolumes } from "./pods.ts";

/** A change in one of these may unblock a placement. */
export const storageTables = [
  "claims",
  "volumes",
  "storageClasses",
  "csiDrivers",
  "csiNodes",
  "capacities",
  "attachments",
  "volumeHolds",
] as const;

export interface ClaimDemand {
  readonly namespace: string;
  readonly group: TaskGroup;
  readonly slot: number;
  /** The allocation that ends before the new one starts. */
  readonly replacedId: string | undefined;
}

type NodeFilter = (node: string) => string | undefined;

/** Applies `access_mode`. Pods that are stopping still count as users. */
function accessFilter(
  state: State,
  { namespace, slot }: ClaimDemand,
  request: VolumeRequest,
  pods: readonly Pod[],
): NodeFilter {
  const name = claimName(request, slot);
  const claim = state.get("claims", scoped(namespace, name));
  if (claim !== undefined && isSingleWriter(claim) && !isSingleNode(request))
    return () => `claim ${quote(name)} is for one node, but access_mode is ${request.AccessMode}`;
  if (claim?.spec?.volumeMode === "Block") return () => `claim ${quote(name)} is a block device`;
  const users = pods.flatMap((pod) =>
    (pod.spec.volumes ?? []).flatMap(({ persistentVolumeClaim: source }) =>
      pod.metadata.namespace === namespace && source?.claimName === name
        ? { pod, writes: source.readOnly !== true }
        : [],
    ),
  );
  return (node) => {
    const other = users.find(
      ({ pod, writes }) => (writes && isSoleWriter(request)) || (isSingleNode(request) && pod.spec.nodeName !== node),
    );
    return other && `claim ${quote(name)} is in use by ${other.pod.metadata.name}`;
  };
}

/** The result says why the node of a name cannot have the claims. */
export function claimFilter(state: State, demand: ClaimDemand): NodeFilter {
  const { namespace, group, slot, replacedId } = demand;
  const requests = claimRequests(group);
  if (requests.length === 0) return () => undefined;
  const pods = state
    .all("pods")
    .filter(({ spec }) => spec.nodeName && spec.volumes?.some((one) => one.persistentVolumeClaim ?? one.ephemeral))
    .filter((pod) => !isPodFinished(pod) && pod.metadata.uid !== replacedId);
  const storage = volumeFilter([...storageTables.flatMap((table) => state.all(table)), ...pods], {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "", namespace },
    spec: { containers: [], volumes: claimVolumes(group, slot) },
  });
  const access = requests.map((request) => accessFilter(state, demand, request, pods));
  return (name) => {
    const node = state.get("kubeNodes", name);
    if (node === undefined) return "node is not registered";
    return storage(node) ?? access.map((filter) => filter(name)).find(Boolean);
  };
}
