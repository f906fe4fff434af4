import { replicasOf } from "@revoada/fabric";
import type { CoreContext } from "@revoada/host/internal/service";
import { cutPairs } from "@revoada/utils";
import { addressChange, mayBeRemoved } from "./address-change.ts";

/** What to do while this node reaches no quorum. Undefined if it reaches one. */
export function quorumRemedy(context: CoreContext): string | undefined {
  const { cluster, nodes } = context;
  const { members } = nodes.membership();
  const voters = replicasOf(nodes.formation(), "voter");
  const missing = voters.filter((id) => members.get(id)?.status !== "alive");
  const dispensable = Math.max(0, Math.ceil(voters.length / 2) - 1);
  const needed = missing.length - dispensable;
  const { quorum } = cluster.replica().consensus.status();
  // A node without a replica has only gossip to go by.
  if (cluster.replica().holdsReplica() ? quorum : needed <= 0) return undefined;
  const change = addressChange(context);
  if (change !== undefined) return change;
  if (cutPairs(nodes).length > 0) return "Repair the paths between the voters. To see them, run: revoada network check";
  const names = nodes.list().flatMap(({ id, name }) => (missing.includes(id) ? name : []));
  return needed <= 0
    ? "A majority of the voters is alive and has no leader yet. If that lasts, run revoada health on each voter."
    : `Check this node's network, then start ${needed} of these voters: ${names.join(", ")}. ` +
        `If they run, their addresses may have changed: run revoada health there. ${mayBeRemoved(context)} ` +
        "Only if their data is lost for good, see revoada recover --help.";
}
