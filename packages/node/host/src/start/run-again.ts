import { isFabricError } from "@revoada/fabric";
import type { NodeEnd } from "../node-process.ts";

/** Limits repairs per process, in case the disk keeps corrupting the store. */
const maxRepairs = 3;

/**
 * Runs a node, restarting it in-process after a key rotation, store corruption or a fork. The restart moves a corrupt store
 * aside and refills it.
 */
export async function runAgain(run: () => Promise<NodeEnd>, signal: AbortSignal): Promise<NodeEnd> {
  for (let repairs = 0; ;) {
    const end = await run();
    const isDamaged =
      end.reason === "failed" &&
      isFabricError(end.error, "CATALOG_STORE_CORRUPT", "CLUSTER_STATE_DIVERGED", "RAFT_LOG_FORKED");
    if (isDamaged) repairs += 1;
    if (signal.aborted || !(end.reason === "rotated" || (isDamaged && repairs <= maxRepairs))) return end;
  }
}
