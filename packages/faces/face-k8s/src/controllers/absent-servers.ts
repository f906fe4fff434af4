import { type FaceControllerContext, WorkQueue } from "@revoada/workload/controller";
import { endpointKey } from "./primary-server.ts";
import type { ReviewedWrites } from "./reviewed-writes.ts";

/** A server can start or stop on a node that stays alive. */
const resyncMs = 10_000;

/** Stands in for the API servers while the cluster has policies or webhooks, and no server is alive. */
export function watchForAbsentServers(context: FaceControllerContext, writes: ReviewedWrites): void {
  const { nodes, signal } = context;
  let standIn: AbortController | undefined;
  const queue = new WorkQueue(context, async () => {
    const hasRules = await writes.hasRules();
    if (!hasRules || nodes.list().some(({ isAlive, facts }) => isAlive && facts.has(endpointKey))) {
      standIn?.abort();
      standIn = undefined;
    } else if (standIn === undefined) {
      const { standInForServers } = await import("./stand-in-admission.ts");
      const stop = new AbortController();
      await standInForServers({ ...context, signal: AbortSignal.any([signal, stop.signal]) });
      standIn = stop;
    }
    return hasRules ? resyncMs : undefined;
  });
  const check = (): void => queue.add("servers");
  signal.addEventListener("abort", nodes.onChange(check));
  writes.onRulesChange(check);
  check();
}
