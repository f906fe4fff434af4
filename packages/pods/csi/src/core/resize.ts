/** The node's part of a resize, as the resizer sidecar hands it over in the status of a claim. */
import type { Claim } from "./objects.ts";

const errorCondition = "NodeResizeError";
const resizeConditions = new Set(["Resizing", "FileSystemResizePending", "ControllerResizeError", errorCondition]);

export function awaitsNode({ status }: Claim): boolean {
  const stage = status?.allocatedResourceStatuses?.["storage"];
  if (stage !== undefined) return stage === "NodeResizePending" || stage === "NodeResizeInProgress";
  return status?.conditions?.some(({ type }) => type === "FileSystemResizePending") === true;
}

export function resized(claim: Claim, storage: string): Claim {
  const { conditions: before, allocatedResourceStatuses: _, ...status } = claim.status ?? {};
  const conditions = (before ?? []).filter(({ type = "" }) => !resizeConditions.has(type));
  return {
    ...claim,
    status: { ...status, capacity: { ...status.capacity, storage }, ...(conditions.length > 0 && { conditions }) },
  };
}

/** Undefined if the claim already says so. */
export function withResizeError(claim: Claim, message: string, now: string): Claim | undefined {
  const before = claim.status?.conditions ?? [];
  if (before.some((one) => one["type"] === errorCondition && one["message"] === message)) return undefined;
  const others = before.filter(({ type }) => type !== errorCondition);
  const conditions = [...others, { type: errorCondition, status: "True", lastTransitionTime: now, message }];
  return { ...claim, status: { ...claim.status, conditions } };
}
