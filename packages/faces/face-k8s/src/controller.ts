/**
 * The controllers that run on one master, whether or not it serves the Kubernetes API.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import type { FaceControllerContext } from "@revoada/workload/controller";
import { watchForAbsentServers } from "./controllers/absent-servers.ts";
import { runAutoscalers } from "./controllers/autoscaler.ts";
import { trackQuotaUsage } from "./controllers/quota-usage.ts";
import { ReviewedWrites } from "./controllers/reviewed-writes.ts";

/** Starts the HorizontalPodAutoscaler and ResourceQuota controllers, and the stand-in for the API servers' admission. They stop when the context's signal aborts. */
export async function start(context: FaceControllerContext): Promise<void> {
  const writes = new ReviewedWrites(context);
  runAutoscalers(context, writes);
  trackQuotaUsage(context, writes);
  watchForAbsentServers(context, writes);
}
