import type { NodeService, ServiceInstance } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { nodeDisk } from "@revoada/fabric/node";
import { snapshotDefaults } from "@revoada/host/internal/client";
import { type CoreContext, faceCatalogKey } from "@revoada/host/internal/service";
import { programsKey } from "@revoada/pod-host/internal/keys";
import { sleep, TaskFailures } from "@revoada/utils";
import { snapshotNotes } from "../methods.ts";
import { keepingMachines } from "./restore.ts";

const checkMs = 60_000;
/** Snapshots must not take the last disk space from the log. */
const minFreeBytes = 256 * 2 ** 20;

async function keepSaving(context: CoreContext, keep: number, intervalMs: number): Promise<void> {
  const { cluster, directory, node, service, clock, logger, metrics, signal } = context;
  const spareBytes = async (): Promise<number> =>
    (await nodeDisk(directory).freeBytes()) -
    Math.max(minFreeBytes, 1.25 * (service(programsKey)?.diskReserveBytes ?? 0));
  // Snapshots give way on a disk that fills up.
  const failures = new TaskFailures("failed to save a local snapshot", {
    clock,
    logger,
    signal,
    expectedCodes: ["DISK_FULL"],
    expectedLevel: "warn",
  });
  for (let waitMs = checkMs; ;) {
    await sleep(Math.min(waitMs, intervalMs), { clock, signal });
    if (signal.aborted) return;
    waitMs = checkMs;
    try {
      if (cluster.formation().nodes.get(node.id)?.replica !== "voter") {
        failures.clear();
        continue;
      }
      const { saveIfDue } = await import("./save.ts");
      await saveIfDue({
        directory,
        keep,
        intervalMs,
        spareBytes,
        signal,
        cluster: shortId(cluster.origin().genesis.clusterId),
        catalog: cluster.catalog(),
        nowMs: clock.wallMs(),
      });
      failures.clear();
    } catch (error) {
      if (signal.aborted) return;
      waitMs = 10 * checkMs;
      metrics.count("revoada_local_snapshot_failures_total");
      failures.record(error);
    }
  }
}

function create(keep: number, intervalMs: number): ServiceInstance<CoreContext> {
  const started = Promise.withResolvers<CoreContext>();
  return {
    start(context) {
      started.resolve(context);
      const abort = new AbortController();
      const saving = keep > 0 ? keepSaving({ ...context, signal: abort.signal }, keep, intervalMs) : undefined;
      return {
        async [Symbol.asyncDispose]() {
          abort.abort();
          await saving;
        },
      };
    },
    offers: [faceCatalogKey.offer((catalog) => keepingMachines(catalog, started.promise))],
    methods: [
      snapshotNotes.handle(async (_, { host }) => (await import("@revoada/backup")).readSnapshotNotes(host.catalog)),
    ],
  };
}

/** Keeps recent snapshots in the data directory while this node is a voter, and adapts a snapshot that is restored. */
export function snapshotService(
  options: { readonly keep?: number | undefined; readonly intervalMs?: number | undefined } = {},
): NodeService<CoreContext> {
  const { keep = snapshotDefaults.keep, intervalMs = snapshotDefaults.intervalMs } = options;
  return { name: "snapshots", create: () => create(keep, intervalMs) };
}
