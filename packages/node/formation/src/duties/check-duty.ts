import { type Duty, type DutyKind, InvalidValueError, parseDutyName } from "@revoada/fabric";
import { requireBooleans, requireOneOf } from "@revoada/utils";

const kinds: readonly DutyKind[] = ["singleton", "everywhere-on-masters"];

/**
 * Refuses a malformed duty. One of an unknown kind would run on every master at once. Throws `FABRIC_INVALID_VALUE`.
 *
 * @internal
 */
export function checkDuty(duty: Duty): void {
  const path = `duty ${parseDutyName(duty.name)}`;
  requireOneOf(`${path}.kind`, duty.kind, kinds);
  requireBooleans(path, duty, ["revokeOnEviction"]);
  const start: unknown = Reflect.get(duty, "start");
  if (typeof start !== "function") throw new InvalidValueError(`${path}.start`, start, "a function");
}
