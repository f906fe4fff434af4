import type { Condition } from "../types/meta.ts";

/** The condition of this type. */
export function conditionOf(conditions: readonly Condition[] | undefined, type: string): Condition | undefined {
  return conditions?.find((one) => one.type === type);
}

/** True if the condition of this type is `True`. */
export function isConditionTrue(conditions: readonly Condition[] | undefined, type: string): boolean {
  return conditionOf(conditions, type)?.status === "True";
}

/** Sets a condition, updating `lastTransitionTime` if its status changed. Returns the same array if nothing changed. */
export function withCondition(
  conditions: readonly Condition[] | undefined,
  condition: Condition,
  now: string,
): readonly Condition[] {
  const all = conditions ?? [];
  const before = conditionOf(all, condition.type);
  const isSame =
    before !== undefined &&
    before.status === condition.status &&
    before.reason === condition.reason &&
    before.message === condition.message &&
    before.observedGeneration === (condition.observedGeneration ?? before.observedGeneration) &&
    before.lastUpdateTime === (condition.lastUpdateTime ?? before.lastUpdateTime);
  if (isSame) return all;
  const lastTransitionTime =
    before?.status === condition.status ? (before.lastTransitionTime ?? now) : (condition.lastTransitionTime ?? now);
  const next: Condition = { ...condition, lastTransitionTime };
  return before === undefined ? [...all, next] : all.map((one) => (one === before ? next : one));
}
