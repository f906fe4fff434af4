/** How long a service may take to become healthy. */
import {
  conditionOf,
  type HealthTimings,
  healthTimingsAnnotation,
  imageTimingsCondition,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { containersIn, dockerOptionsIn, isJob, type Workload } from "./workloads.ts";

const minUnhealthyMs = 30_000;
const defaultSeconds = 30;

function parseTimings(json = "{}"): ReadonlyMap<string, HealthTimings> {
  return new Map(Object.entries<HealthTimings>(JSON.parse(json)));
}

export function hasStatedHealthCheck({ metadata }: Workload): boolean {
  return metadata.annotations?.[healthTimingsAnnotation] !== undefined;
}

function allowanceMs(ofFile: HealthTimings = {}, ofImage: HealthTimings = {}): number {
  const { startPeriodSeconds = 0, periodSeconds = defaultSeconds, failureThreshold = 3 } = { ...ofImage, ...ofFile };
  // Most checks fail at once. Only a timeout that somebody has chosen suggests one that hangs.
  const hangSeconds = ofFile.timeoutSeconds ?? (ofImage.timeoutSeconds === defaultSeconds ? 0 : ofImage.timeoutSeconds);
  const seconds = startPeriodSeconds + periodSeconds + failureThreshold * (periodSeconds + (hangSeconds ?? 0));
  return Math.max(minUnhealthyMs, seconds * 1000);
}

/** When Docker would call the pod unhealthy, counted from its start. Undefined if no health check of it is known. */
export function unhealthyAfterMs(workload: Workload, pod: Pod | undefined): number | undefined {
  if (isJob(workload)) return undefined;
  const ofFile = parseTimings(workload.metadata.annotations?.[healthTimingsAnnotation]);
  const ofImage = parseTimings(conditionOf(pod?.status?.conditions, imageTimingsCondition)?.message);
  const limits = containersIn(workload).flatMap(({ name }) => {
    const stated = ofFile.get(name) ?? dockerOptionsIn(workload, name).imageHealthCheck;
    return ofFile.has(name) || ofImage.has(name) ? allowanceMs(stated, ofImage.get(name)) : [];
  });
  return limits.length === 0 ? undefined : Math.max(...limits);
}
