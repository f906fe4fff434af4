import type { RuntimeResources } from "@revoada/fabric";
import { ignore, waitAtMost } from "@revoada/utils";
import type { DiskUnit, DiskUse } from "../../core/agent/eviction.ts";
import type { TaskContext } from "../../helpers/retry.ts";
import { deviceOf, measureDirectories } from "./disk-usage.ts";
import type { PodWorker } from "../pods/pod-worker.ts";

/** A hung runtime must not hold up the eviction of other pods. */
export const runtimeWaitMs = 2_000;

interface MeasureContext extends TaskContext {
  readonly runtimes: readonly RuntimeResources[];
}

/** The size of each pod's directories and layers that exist and are accepted by `counts`. */
export async function measurePods(
  context: MeasureContext,
  workers: readonly PodWorker[],
  unit: DiskUnit,
  counts: (place: Omit<DiskUse, "amount">, device: number) => boolean,
): Promise<ReadonlyMap<PodWorker, readonly DiskUse[]>> {
  const layers = workers.length === 0 ? [] : await layersOf(context, unit);
  const places: (Omit<DiskUse, "amount"> & { readonly worker: PodWorker; readonly amount?: number })[] = [];
  for (const worker of workers) {
    for (const place of [...worker.directories(), ...layers.filter(({ pod }) => pod === worker.uid)]) {
      const device = await deviceOf(place.path);
      if (device !== undefined && counts(place, device)) places.push({ ...place, worker });
    }
  }
  const paths = places.filter(({ amount }) => amount === undefined).map(({ path }) => path);
  const sizes = await measureDirectories(paths, unit, context.signal);
  const uses = places.flatMap(({ path, amount = sizes.get(path), ...place }) =>
    amount === undefined ? [] : { ...place, path, amount },
  );
  return Map.groupBy(uses, ({ worker }) => worker);
}

/** Leaves out runtimes that do not answer. */
async function layersOf(
  context: MeasureContext,
  unit: DiskUnit,
): Promise<readonly (DiskUse & { readonly pod: string })[]> {
  const found = context.runtimes
    .flatMap(({ storage }) => storage ?? [])
    .map(async (storage) => {
      const layers =
        (await waitAtMost(runtimeWaitMs, storage.layers(), context).catch(
          ignore("an unreachable runtime is reported by the node's status", []),
        )) ?? [];
      return layers.map((one) => ({
        pod: one.pod,
        container: one.program,
        path: storage.directory,
        amount: one[unit],
      }));
    });
  return (await Promise.all(found)).flat();
}
