/**
 * The controllers that run on one master, whether or not it serves the Kubernetes API.
 *
 * @packageDocumentation
 */
import type { FaceControllerContext } from "@revoada/workload/controller";
import { runAutoscalers } from "./controllers/autoscaler.ts";
import { trackQuotaUsage } from "./controllers/quota-usage.ts";

/** Starts the HorizontalPodAutoscaler and ResourceQuota controllers. They stop when the context's signal aborts. */
export async function start(context: FaceControllerContext): Promise<void> {
  runAutoscalers(context);
  trackQuotaUsage(context);
}
