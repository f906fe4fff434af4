/**
 * Runs the unit manager on one master.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import type { FaceControllerContext } from "@revoada/workload/controller";
import { Driver } from "./controller/driver.ts";

export { scheduledRuns } from "./controller/timer-runs.ts";

/** Starts the manager. It runs until the context's signal aborts. */
export async function start(context: FaceControllerContext): Promise<void> {
  await new Driver(context).start();
}
