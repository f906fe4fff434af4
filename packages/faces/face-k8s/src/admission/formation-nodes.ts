import { isFabricError, type ClusterAccess, type ClusterNodes, type NodeId } from "@revoada/fabric";
import {
  ifGone,
  nodeOfVolume,
  type PersistentVolume,
  placeOfVolume,
  providerPrefix,
} from "@revoada/workload/internal/objects";
import { at, type KubeObject, textAt } from "../api/object.ts";
import { conflict } from "../api/status.ts";
import type { AdmissionPlugin } from "./admission.ts";

const isCordoned = (node: KubeObject | undefined): boolean => at(node, "spec", "unschedulable") === true;

/** kubectl cannot ask before data is given up. */
function refuseLoss(node: string, volumes: readonly PersistentVolume[]): void {
  const claims = volumes
    .filter((one) => one.status?.phase === "Bound" && placeOfVolume(one) !== undefined && nodeOfVolume(one) === node)
    .map(({ spec }) => `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`);
  if (claims.length === 0) return;
  const remedy = `Move them with revoada volume move, or give them up with revoada node remove ${node}`;
  throw conflict({ group: "", resource: "nodes" }, node, `it has the only copy of ${claims.join(", ")}. ${remedy}`);
}

/** Applies cordon, uncordon and deletion of a Node to the formation before the object changes. */
export function formationRule(
  nodes: Pick<ClusterNodes, "list" | "order" | "checkOrder">,
  volumes: (signal: AbortSignal) => Promise<readonly PersistentVolume[]>,
  access: Pick<ClusterAccess, "removalWarning"> = {},
): AdmissionPlugin {
  const order = async (isDryRun: boolean, ...given: Parameters<ClusterNodes["order"]>): Promise<void> => {
    try {
      await (isDryRun ? nodes.checkOrder?.(...given) : nodes.order(...given));
    } catch (error) {
      if (!isFabricError(error) || error.retryable) throw error;
      const name = nodes.list().find(({ id }) => id === given[1])?.name ?? given[1];
      throw conflict({ group: "", resource: "nodes" }, name, error.message);
    }
  };
  const memberOf = (node: KubeObject | undefined): NodeId | undefined => {
    const provider = textAt(node, "spec", "providerID");
    if (!provider.startsWith(providerPrefix)) return undefined;
    return nodes.list().find(({ id }) => id === provider.slice(providerPrefix.length))?.id;
  };
  return {
    async validate({ target, operation, object, previous, isDryRun }) {
      const { kind, signal } = target;
      if (kind.group !== "" || kind.kind !== "Node" || operation === "CREATE") return;
      const member = memberOf(previous);
      if (member === undefined) return;
      if (operation === "DELETE") {
        refuseLoss(textAt(previous, "metadata", "name"), await volumes(signal));
        const isSilent = nodes.list().some(({ id, isAlive }) => id === member && !isAlive);
        const warning = await access.removalWarning?.(member);
        await order(isDryRun, "remove", member, { signal });
        if (warning !== undefined) target.warn(warning);
        if (isSilent) target.warn(`the node may still run pods. ${ifGone(textAt(previous, "metadata", "name"))}`);
      } else if (isCordoned(object) !== isCordoned(previous))
        await order(isDryRun, isCordoned(object) ? "cordon" : "restore", member, { signal });
    },
  };
}
