import { type ClusterNode, type Formation, type MembershipView, shortId } from "@revoada/fabric";
import { replicasOf } from "@revoada/fabric/formation";
import { cutPairs } from "@revoada/fabric/unstable/paths";
import { nameKey } from "../join/name-rules.ts";

/** One sentence for each pair of live voters that do not reach each other. */
export function describeCutPaths(formation: Formation, { members }: MembershipView): readonly string[] {
  const voters = replicasOf(formation, "voter").map((id): ClusterNode => {
    const { status, addresses = [], keys = new Map<string, string>() } = members.get(id) ?? {};
    const isAlive = status === "alive" || status === "suspect";
    return { id, name: keys.get(nameKey) ?? shortId(id), addresses, isAlive, facts: keys };
  });
  return cutPairs({ formation: () => formation, list: () => voters }).map(
    ({ nodes: [one, other], cause }) => `the voters ${one.name} and ${other.name} do not reach each other: ${cause}`,
  );
}
