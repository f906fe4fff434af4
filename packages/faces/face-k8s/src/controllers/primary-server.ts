import type { ServedFaceContext } from "@revoada/fabric";

/** The gossip key under which a node publishes the URL of its Kubernetes API. */
export const endpointKey = "face.kubernetes";

/** True on the live API server with the lowest node id. This only avoids duplicate work: writes are safe because they compare revisions. */
export function isPrimaryServer({ nodes, node }: Pick<ServedFaceContext, "nodes" | "node">): boolean {
  return !nodes.list().some(({ id, isAlive, facts }) => isAlive && facts.has(endpointKey) && id < node.id);
}

/** Calls `listener` whenever this server becomes the primary one, until the context's signal aborts. */
export function onBecomingPrimary(context: ServedFaceContext, listener: () => void): void {
  let wasPrimary = isPrimaryServer(context);
  const unsubscribe = context.nodes.onChange(() => {
    const isPrimary = isPrimaryServer(context);
    if (isPrimary && !wasPrimary) listener();
    wasPrimary = isPrimary;
  });
  context.signal.addEventListener("abort", unsubscribe);
}
