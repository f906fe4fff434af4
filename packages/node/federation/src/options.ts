import { InvalidValueError } from "@revoada/fabric";
import { isRecord } from "@revoada/utils";

/** Refuses options that would have no effect. The error quotes no value, since it may be a credential. */
export function checkOptions(path: string, options: unknown, known: readonly string[]): void {
  if (!isRecord(options)) throw new InvalidValueError(path, typeof options, "an object");
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new InvalidValueError(path, unknown, `only ${known.join(", ")}`);
}
