import { ignore, waitAtMost } from "@revoada/utils";
import { isDecodable } from "@revoada/workload/internal/controller";
import { lacksNamespaceUsers, type Node } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { RuntimeContext } from "./runtime-plugin.ts";

/** A worker asks a replica, and its programs must also restart while none answers. */
const answerWaitMs = 2_000;

type Context = Pick<RuntimeContext, "node" | "objects" | "clock" | "signal">;

/**
 * Makes a check for other nodes that still run processes as `nobody`. Those that are down count, because they may return. Without an answer from a
 * replica, it repeats its last result.
 */
export function earlierNodesCheck({ node, objects, clock, signal }: Context): () => Promise<boolean> {
  let hasAny = false;
  return async () => {
    const listing = objects.list({ group: "", kind: "Node" }, { consistency: "stale", signal });
    const page = await waitAtMost(answerWaitMs, listing, { clock }).catch(ignore("the last result holds"));
    // This node's own object may still be that of its former release.
    const others = page?.items.filter((one) => one.ref.name !== node.name && isDecodable(one));
    hasAny = others?.some((one) => lacksNamespaceUsers(objectOf<Node>(one))) ?? hasAny;
    return hasAny;
  };
}
