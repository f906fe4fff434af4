import { shortId } from "@revoada/fabric";
import { nodeDisk } from "@revoada/fabric/node";
import { messageOf } from "@revoada/fabric/util";
import { sleep } from "@revoada/workload/controller";
import { snapshotDefaults } from "../../defaults.ts";
import type { NodeOptions } from "../../options.ts";
import type { NodeService, ServiceContext } from "../../service.ts";

const checkMs = 60_000;
/** Snapshots must not take the last disk space from the log. */
const minFreeBytes = 256 * 2 ** 20;

async function keepSaving(context: ServiceContext, keep: number, intervalMs: number): Promise<void> {
  const { cluster, directory, node, provided, clock, logger, metrics, signal } = context;
  const spareBytes = async (): Promise<number> =>
    (await nodeDisk(directory).freeBytes()) - Math.max(minFreeBytes, 1.25 * (provided.programs?.diskReserveBytes ?? 0));
  for (let waitMs = checkMs; ;) {
    await sleep(Math.min(waitMs, intervalMs), { clock, signal });
    if (signal.aborted) return;
    waitMs = checkMs;
    try {
      if (cluster.formation().nodes.get(node.id)?.replica !== "voter") continue;
      const { saveIfDue } = await import("./save.ts");
      await saveIfDue({
        ...{ directory, keep, intervalMs, spareBytes, signal },
        cluster: shortId(cluster.origin().genesis.clusterId),
        catalog: cluster.catalog(),
        nowMs: clock.wallMs(),
      });
    } catch (error) {
      if (signal.aborted) return;
      waitMs = 10 * checkMs;
      metrics.count("revoada_local_snapshot_failures_total");
      logger.warn("failed to save a local snapshot", { error: messageOf(error) });
    }
  }
}

/** Keeps recent snapshots in the data directory while this node is a voter. */
export function snapshotService(options: NodeOptions["snapshots"] = {}): NodeService {
  const { keep = snapshotDefaults.keep, intervalMs = snapshotDefaults.intervalMs } = options;
  const start = (context: ServiceContext): AsyncDisposable => {
    const abort = new AbortController();
    const saving = keep > 0 ? keepSaving({ ...context, signal: abort.signal }, keep, intervalMs) : undefined;
    return {
      async [Symbol.asyncDispose]() {
        abort.abort();
        await saving;
      },
    };
  };
  return { name: "snapshots", create: () => ({ start }) };
}
