import type { Duty, DutyContext } from "@revoada/fabric";
import { type DriverContext, WorkloadDriver } from "./driver.ts";
import type { WorkloadDutyOptions } from "./options.ts";

/**
 * Makes the duty `workloads`: controllers and scheduler for everything that runs on the cluster, on one master at a time.
 *
 * It follows the catalog and the failure detector, and writes what follows from both in transactions that hold only while nothing they rest on has changed, and
 * while this master holds the duty.
 *
 * @example
 * ```ts
 * workloadDuty({ codec, nodes: () => nodes, random: hostRandom(), placement: () => strategy.placement, leases });
 * ```
 */
export function workloadDuty(
  options: WorkloadDutyOptions,
): Omit<Duty, "start"> & { start(context: DutyContext | DriverContext): Promise<AsyncDisposable> } {
  return {
    name: "workloads",
    kind: "singleton",
    revokeOnEviction: true,
    start: async (context) => new WorkloadDriver(context, options),
  };
}
